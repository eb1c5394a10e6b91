title: DNS fails for the application
description: >-
  Its pods get no response to their lookups for 35 s, which outlasts the usual caches. All other pods are left
  alone. The application must keep serving with the addresses that it knows. Pods with `hostNetwork` are refused.
tags: [F-53]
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
    name: dns-failure
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: dns-failure, target: all, observe_s: [35, 36], healthy_within_s: 60}
