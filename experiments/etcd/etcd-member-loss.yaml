title: A member of etcd is lost permanently
description: >-
  Its data is gone and it is removed from the member list. The other members must continue without it, and a new
  member must take its place without affecting clients.
tags: [F-14]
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
    name: etcd-member-loss
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: etcd-member-loss, target: follower, observe_s: [5, 20], healthy_within_s: 240}
