"""Runs commands on the nodes of any cluster, controls their power, and injects node-level faults.

`access.detect` selects a shell (see `shells`) and a power switch (see `switches`) for the cluster. Modules such as
`partition`, `impairment` and `pod_filter` generate the shell scripts that inject and roll back a fault, and a `Machine`
runs these scripts on a node. `timer` starts a process on the node that rolls the fault back even if the node becomes
unreachable.

Read `operations.py` first, which implements the node operations of `Cluster` with these parts.
"""
