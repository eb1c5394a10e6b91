"""Checks the steps (hops) that a request takes on its way to a pod, with one module for each step.

`reachability/paths.py` finds the modules automatically. Each module defines one or more of the following functions,
which return a `Break` for each problem and may raise `Unreadable`:

- `check_service(snapshot, service)` finds problems that affect every client of a Service.
- `check_request(snapshot, request)` finds problems that depend on the client.
- `check_workload(snapshot, component)` finds problems that affect a workload regardless of what it calls.
- `check_outside_call(snapshot, call)` finds problems with a call to a host outside the cluster.

Read `endpoints.py` first for a short example.
"""
