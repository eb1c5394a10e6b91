"""`evenkeel prove`, which injects faults into a running application to find its weaknesses.

`plan` decides which faults test what, `run` injects them while clients send requests, and `judge` finds the weaknesses
in what was recorded. The main loop is in `run/plan_run.py`.
"""
