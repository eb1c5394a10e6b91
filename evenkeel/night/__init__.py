"""Runs a night as one pytest session: controls, load tests, planned faults and the user's own tests.

`evenkeel.chaos.context.night` decides whether a run is a night. Read `night_run.py` first.
"""
