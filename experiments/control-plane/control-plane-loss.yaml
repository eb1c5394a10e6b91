title: A control-plane node is lost permanently
description: >-
  The machine and its disks are gone, it is removed from the cluster, and a new machine joins in its place. All
  control-plane nodes must be Ready again, and no acknowledged write may be lost.
tags: [F-31]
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
    name: control-plane-loss
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: control-plane-loss, target: follower, observe_s: [8, 30], healthy_within_s: 300}
