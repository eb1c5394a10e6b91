"""Reads and controls Kubernetes clusters, and represents their objects.

`kubeconfig` finds a context, and `client` connects to its API server with the settings from `connection`. `rest` sends
typed requests over that connection. `snapshot` reads a cluster or a set of manifests into the typed classes of
`objects`, which audits then evaluate. `clusters` defines the `Cluster` interface, through which faults act on nodes.
The top-level modules also implement Kubernetes' own rules, such as label selectors and resource quantities.

Read `snapshot/snapshot.py` first to follow an audit, or `clusters/cluster.py` to follow a fault.
"""
