title: All pods of the application on one node are killed
description: >-
  The pods on the worker that runs most of them are killed at once, as by `pod-kill`. The other pods must keep
  serving, and replacements must be Ready soon.
tags: [F-03]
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
    name: node-pods-kill
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: node-pods-kill, target: kill}
