"""Clients that call a function or a pytest test that the user has written.

Read `schedule.py` first: it calls a function at a steady rate, and records the calls as a `CallHistory`. `caller.py`
makes each call in another thread, so that a call that hangs can be abandoned. `journeys.py` builds the user's journeys
on these two, `fixtures.py` sets them up and cleans up, and `settling.py` evaluates the checks that a journey returns.
"""
