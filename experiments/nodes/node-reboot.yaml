title: A worker reboots
description: >-
  As node-power-cut, but power returns at once, so the node comes back by itself.
tags: [F-05]
controls:
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
method:
  - type: action
    name: node-reboot
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: F-05, target: worker, observe_s: [8, 460]}
