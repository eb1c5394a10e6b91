"""Creates and controls kind clusters, whose nodes are containers on this machine.

`kind` finds an existing cluster, or creates one for a run and deletes it afterwards. `size` generates the configuration
of a new cluster, and `machine` checks that the host has the resources for it. After an application is installed,
`startup` watches its workloads and explains why any of them can't start. `prometheus` runs a Prometheus beside the
nodes.

Read `kind.py` first.
"""
