title: The whole control plane is down
description: >-
  Every API server is stopped. Nothing can be changed or repaired meanwhile, but running workloads must keep
  serving, and the control plane must return by itself once it can start.
tags: [F-45]
controls:  # Checks permission, points the probes at the cluster under test, and sets the app_* variables.
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
steady-state-hypothesis:
  title: The application runs all of its replicas, and every node is Ready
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
    - type: probe
      name: nodes-are-ready
      tolerance: true
      provider:
        type: python
        module: chaosk8s.node.probes
        func: all_nodes_must_be_ready_to_schedule
method:
  - type: action
    name: control-plane-down
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: control-plane-down, target: api-servers, observe_s: [8, 8], settle_s: 12}
