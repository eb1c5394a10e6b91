"""Turns the measurements of a finished block into a history and into results for the report.

Read `collection.py` first. It copies the state of an `ExperimentRun` and its `Measurement` into a `History`, which
`evenkeel.chaos.checks` judges without access to the cluster. `grafana` annotates dashboards. `disruptions`
produces the results of `--during`, where Evenkeel only observes.
"""
