"""The data model of run.json, the file that records the results of a run.

Audits, experiments and load tests add their results to a `Run`. `verdict.summarize` derives the run's summary from
those results, `model.encode` serializes the run, and all reports are rendered from it. Most other modules define one
part of a run, such as the failure matrix (`matrix`) or the load tests (`loads`).

Read `model.py` first, and then `verdict.py`.
"""
