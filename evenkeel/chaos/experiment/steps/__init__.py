"""The steps that `Block` takes for every fault. They don't depend on which clients measure the fault.

The steps share an `ExperimentRun`, and run in this order: `preparation` (preflight checks and watchdog), `injection`
(choose the victim, record the rollback, inject and verify) and `recovery` (observe, roll back and wait for health).
Read them in that order. `selection` and `consent` help to choose and approve the victim. `sustaining`,
`stop_conditions` and `interference` watch the fault while it is in place. In a dry run, `admission` predicts what the
cluster's admission rules would reject.
"""
