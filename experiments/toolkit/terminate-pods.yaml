title: Chaos Toolkit terminates a pod of the application
description: >-
  The pod gets its grace period. The other pods must keep serving, and a replacement must be Ready soon.
tags: [F-60]
controls:  # Checks permission, points the probes at the cluster under test, and sets the app_* variables.
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
steady-state-hypothesis:
  title: The application runs the replicas that are expected during the fault
  probes:
    - type: probe
      name: application-replicas-are-running
      tolerance: true
      provider:
        type: python
        module: chaosk8s.pod.probes
        func: count_min_pods
        arguments: {ns: "${app_namespace}", label_selector: "${app_selector}", min_count: "${app_replicas}"}
method:  # Evenkeel chooses the victim, checks its blast radius, records the rollback, and then sets these variables.
  - type: action
    name: terminate-pods
    provider:
      type: python
      module: chaosk8s.pod.actions
      func: terminate_pods
      arguments: {ns: '${app_namespace}', name_pattern: '${pod_pattern}'}
extensions:
  - name: evenkeel
    arguments: {fault: terminate-pods, target: one}
