"""Takes one fault through its life cycle, from the preflight checks to the verdict.

A *block* is the period in which a fault is prepared, injected, kept in place and rolled back. An *experiment* is a
block that Evenkeel measures with its own probes and judges by the policy.

Read `block.py` first. Its class `Block` calls the functions in `steps/` in order, and they share their state through an
`ExperimentRun`. The clients in `block_clients.py` add the measurements of `measuring/`. At the end, `conclusion/`
copies everything into a `History`, from which `evenkeel.chaos.checks` computes the verdict. Callers start an experiment
by name through `runner.py`.
"""
