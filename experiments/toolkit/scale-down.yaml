title: Chaos Toolkit scales the application down by one replica
description: >-
  The other pods must keep serving. The rollback restores the number of replicas. For a StatefulSet, the action is
  `scale_statefulset`.
tags: [F-62]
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
    name: scale-down
    provider:
      type: python
      module: chaosk8s.deployment.actions
      func: scale_deployment
      arguments: {ns: '${app_namespace}', name: '${app_name}', replicas: '${app_replicas}'}
extensions:
  - name: evenkeel
    arguments: {fault: scale-down, target: one}
