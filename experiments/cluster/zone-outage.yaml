title: A zone loses power
description: >-
  Every node of it at once, masters and workers. Target leader is the zone of the master that leads etcd, target
  follower another one.
tags: [F-09]
controls:
  - name: evenkeel
    provider: {type: python, module: evenkeel.chaos.toolkit}
method:
  - type: action
    name: zone-outage
    provider:
      type: python
      module: evenkeel.chaos.toolkit
      func: run_fault
      arguments: {fault: F-09, target: leader, observe_s: [8, 460], healthy_within_s: 240}
