title: etcd loses all of its data and is restored from a snapshot
description: >-
  A snapshot is taken, and then every member's data is removed. After the restore, every write acknowledged before
  the snapshot must exist, and running pods must have kept serving. Writes acknowledged after the snapshot are
  counted.
tags: [F-33]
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
    name: etcd-restore
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: etcd-restore, target: all, observe_s: [2, 8], healthy_within_s: 300, settle_s: 12}
