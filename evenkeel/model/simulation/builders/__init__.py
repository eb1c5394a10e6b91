"""Turns a snapshot into the cluster that a simulation starts from.

First, `custom_resources` adds the workloads that operators would create, and `inferred_workloads` adds the workloads
that a dump lacks. Then `cluster` assembles the nodes, pods and backends, using the other modules for details such as
volumes and PodDisruptionBudgets. Manifests have no nodes, so `synthetic` makes some up and places the pods on them.

Read `build_model` in `model.py` first, and then `cluster.py`.
"""
