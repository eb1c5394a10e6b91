title: Several nodes fail, at once or in turn
description: >-
  Target pair cuts the power of the leading master and the busiest worker together. Target rolling reboots every
  worker, one after the other, each when all is well again.
tags: [F-29]
controls:
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
method:
  - type: action
    name: several-at-once
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: F-29, target: pair, observe_s: [10, 460], healthy_within_s: 240}
