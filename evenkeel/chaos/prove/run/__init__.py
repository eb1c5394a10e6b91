"""Runs the faults of a plan, while the clients of `traffic` send requests.

`plan_run` has the main loop. `execution` takes the steps of one fault, and `repair` restarts what stays broken.
"""
