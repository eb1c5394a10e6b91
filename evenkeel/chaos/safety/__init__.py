"""Keeps faults within their limits, and makes sure that every change of the cluster is rolled back.

Before a fault, `preflight.py` and `blast_radius.py` find the reasons to refuse it, and `lease.py` keeps other runs out.
Before each change, its rollback (`rollback.py`) is written to a journal on disk (`journal.py`). During the fault,
`monitor.py` evaluates the stop conditions. Afterwards `heal.py` runs the rollbacks in the journal.

The process that injects the faults is called the runner. If it dies or hangs, a separate process (`watchdog.py`) runs
the rollbacks. If both die, `evenkeel cluster heal` does (`leftovers.py`). Read `safety_session.py` first, because it
ties the journal, the watchdog and the Lease together.
"""
