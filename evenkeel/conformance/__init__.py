"""Runs the HA core, and decides whether a cluster conforms. `evenkeel.base.result.ha_core` lists the core's tests.

Read `plugin.py` first. It takes what the run can't do from `preview.py`, the limits in force from `limits.py`, and the
result from `assessment.py`. The tests are `suites/*/test_core.py`, and their fixtures are in `fixtures/`.
"""
