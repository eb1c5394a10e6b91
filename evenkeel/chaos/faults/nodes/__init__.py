"""Faults that hit one node: power cuts, reboots, drains, stopped services, exhausted resources and clock skew.

Most of these faults select the worker that runs the most pods of the application, and then observe how the cluster
replaces those pods. The shared code for that is in `evenkeel.chaos.faults.node_failures`. `eviction` supports the
drain, and `inodes` and `neighbours` support `resource_hog`. Read `node_power_cut.py` first.
"""
