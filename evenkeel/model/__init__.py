"""Predicts how a cluster reacts to a disruption, and what the clients of each service would see.

The input is a `Snapshot` of a cluster or of manifests, and the user's `Profile`. The model never changes a cluster.
Each of these subpackages builds on the ones before it:

- `software` recognizes the product that a workload runs, and whether it holds state.
- `scheduling` models kube-scheduler, and `dependencies` finds which workloads call which Services.
- `reachability` finds the requests that already fail without any disruption.
- `simulation` runs one disruption, such as a node drain, and returns a timeline.
- `impact` turns the timelines into the failure matrix.

Read `simulation/builders/model.py` first, and then `impact/matrix.py`.
"""
