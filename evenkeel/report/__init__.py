"""Records the results of a run in run.json, and renders that file in each report format.

In a pytest run, `recorder.py` collects the results of the tests into a `Run` (see `evenkeel.base.result.model`).
`writer.py` saves the `Run` in a run directory (`runs.py`), and calls the renderers that `formats.py` lists. The package
imports neither the audit nor the faults, so a report can be rendered again from a saved run.

Read `writer.py` first, and then `formats.py`.
"""
