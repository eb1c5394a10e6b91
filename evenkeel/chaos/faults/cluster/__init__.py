"""Faults that hit several nodes: a pair of nodes, every worker in turn, a zone, or the whole cluster.

Each fault selects a `Victim` with several nodes, and powers them off or reboots them through the cluster's provider.
The nodes' boot ids are the evidence, and the rollback powers the nodes on. The shared code is in
`evenkeel.chaos.faults.node_failures`. Read `zone_outage.py` first.
"""
