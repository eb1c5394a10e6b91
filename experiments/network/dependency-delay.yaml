title: A dependency is slow for one caller
description: >-
  For 12 s, what the caller sends to the dependency over TCP arrives at least 0.5 s late. Its probes show whether it
  slows down or fails. It must not hang, and must recover by itself.
tags: [F-50]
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
    name: dependency-delay
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: dependency-delay, target: edges, observe_s: [12, 13], healthy_within_s: 30}
