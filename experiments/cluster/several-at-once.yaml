title: Several nodes fail, at once or in turn
description: >-
  The target `pair` powers off two nodes together: the control-plane node of etcd's leader and the busiest worker.
  The target `rolling` reboots every worker, one after another, each when the cluster is healthy again.
tags: [F-29]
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
    name: several-at-once
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: several-at-once, target: pair, observe_s: [10, 460], healthy_within_s: 240}
