title: A dependency does the work, but its responses are lost
description: >-
  For the first 10 s, requests arrive, but a TCP connection on which the dependency sends data receives nothing any
  more, as behind a NAT that has forgotten it. Other connections work afterwards, and the rollback resets the dead
  ones. The caller must not hang, and must recover by itself. If it retries, the dependency may do the work twice.
tags: [F-54]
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
    name: dependency-response-loss
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: dependency-response-loss, target: edges, observe_s: [12, 13], healthy_within_s: 30}
