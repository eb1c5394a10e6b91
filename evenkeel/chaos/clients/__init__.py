"""The clients that use an application during a fault, and the measurements that are computed from their calls.

There are four kinds of client: probes (`probes/` chooses the requests, and `prober/` sends them), the users of a
locustfile (`traffic/`), writers to a database or queue (`data/`), and functions that a user has written (`functions/`).
`addresses/` lets clients on this machine reach a Service in the cluster.

Each client records its requests as `evenkeel.chaos.history.calls.Call` objects. `outages.py` computes outages from
these calls, and `figures.py` computes the numbers that a test asserts on, such as the success rate. Read `outages.py`
first.
"""
