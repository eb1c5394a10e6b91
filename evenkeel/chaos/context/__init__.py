"""Describes what a fault acts on: the run's settings, the cluster, and the applications under test.

The options of a command or of pytest become `Settings`. `application`, `edges` and `aim` parse the values of `--app`,
`--edge` and `on`. From these, `experiment.steps.preparation.open_run` builds the `ExperimentContext`, which every fault
gets as an argument. Read `experiment_context.py` first.
"""
