"""Runs the user's own locustfile and evaluates the user's Prometheus objectives, during a fault or a load scenario.

Read `user_traffic.py` first: it follows the traffic from its baseline to its end. `locustfile.py` runs Locust in a
child process, and `outages.py` gives a verdict for each request name. Independently of Locust, `objectives.py` compares
PromQL queries with their limits.
"""
