"""Keeps faults within their limits, and makes sure that every change of the cluster is rolled back.

Each rollback is journaled before its change. If the runner, which injects the faults, dies or hangs, its watchdog runs
the rollbacks. If both die, `evenkeel cluster heal` or the next run does, from the journal or from the run's record in
the cluster. `safety_session.py` ties the parts together.
"""
