title: Chaos Toolkit drains a worker
description: >-
  All pods of the worker are evicted at once, also those with emptyDir volumes, so their disruption budgets must
  allow that. `node-drain` waits for the budgets instead.
tags: [F-61]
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
    name: drain-node
    provider:
      type: python
      module: chaosk8s.node.actions
      func: drain_nodes
      arguments: {name: '${node}', delete_pods_with_local_storage: true}
extensions:
  - name: evenkeel
    arguments: {fault: drain-node, target: worker, healthy_within_s: 240}
