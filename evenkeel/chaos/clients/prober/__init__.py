"""The prober, which sends requests on a fixed schedule and records the outcome of each one.

`prober.py` starts `__main__.py` as a child process. There, `schedule.py` sends the probes through `http.py`, `grpc.py`
or `transport.py`, and writes the results to a file that the parent reads. `inside/` is a second prober, written in C,
that runs in a pod. `evenkeel.chaos.clients.outages` computes outages from the samples of both.
"""
