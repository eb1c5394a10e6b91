title: Metrics become unavailable
description: >-
  The target `metrics-server` stops the metrics API while an autoscaler depends on it. The workload must keep its
  replicas, and the autoscaler must report that it cannot scale. The target `prometheus` stops the Prometheus beside
  the cluster, which must affect nothing.
tags: [F-25]
controls:  # Checks permission, points the probes at the cluster under test, and sets the app_* variables.
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
steady-state-hypothesis:
  title: The application runs all of its replicas
  probes:
    - type: probe
      name: application-replicas-are-running
      tolerance: true
      provider:
        type: python
        module: chaosk8s.pod.probes
        func: count_min_pods
        arguments: {ns: "${app_namespace}", label_selector: "${app_selector}", min_count: "${app_replicas}"}
    - type: probe
      name: application-replicas-are-ready
      tolerance: true
      provider: {type: python, module: evenkeel.chaos.toolkit, func: all_replicas_are_ready}
method:
  - type: action
    name: metrics-gone
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: metrics-gone, target: metrics-server, observe_s: [20, 90]}
