"""Finds the requests that fail in the cluster as it is now, without any disruption.

`entries` lists the requests that each Service receives from routes and from the callers in the dependency graph.
`paths` passes every request to the checks in `hops`, such as those for DNS, NetworkPolicies and ports. A check returns
a `Break` for each problem that it finds, and the breaks are collected in a `Paths` object.

Read `request.py` first for the types, and then `trace_requests` in `paths.py`.
"""
