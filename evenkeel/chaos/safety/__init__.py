"""Keeps faults within their limits, and makes sure that every change of the cluster is rolled back.

Before a fault, `preflight.py` and `blast_radius.py` find the reasons to refuse it, and `lease.py` keeps other runs out.
Before each change, its rollback (`rollback.py`) is written to a journal on disk (`journal.py`). During the fault,
`monitor.py` evaluates the stop conditions. Afterwards `heal.py` runs the rollbacks in the journal.

The process that injects the faults is called the runner. If it dies or hangs, a separate process (`watchdog.py`) runs
the rollbacks. If both die, `evenkeel cluster heal` or the next run does (`earlier_runs.py`): from the journal
(`leftovers.py`), or on another machine from the run's record in the cluster (`takeover.py`). `mirror.py` writes that
record (`records.py`), and `portable.py` decides what it may hold. `lever.py` stops runs from any machine.

Read `safety_session.py` first, because it ties these parts together.
"""
