"""Helpers for the controls in `suites/application`, which check the configuration of workloads.

The modules take workloads and containers from a snapshot, and derive facts about their probes, resources, autoscalers
and hard-coded addresses. The controls turn those facts into findings. Read `probes.py` first.
"""
