"""Answers questions that relate several objects of a snapshot, such as which Services select a workload's pods.

Each module covers one topic. Subclasses of `View`, such as `Workloads`, are the pytest fixtures through which controls
read a snapshot within the policy's scope. The plain functions take a snapshot or some of its objects. Results that are
expensive to compute, such as those of `indexes`, are cached with `Snapshot.derive`.

Read `workloads.py` first.
"""
