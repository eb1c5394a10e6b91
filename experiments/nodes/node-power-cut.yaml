title: A worker loses power
description: >-
  The worker with most pods of the application. The access layer must do without it at once; its pods are replaced
  elsewhere when the cluster knows that it is dead.
tags: [F-04]
controls:
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
method:
  - type: action
    name: node-power-cut
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: F-04, target: worker, observe_s: [8, 460]}
