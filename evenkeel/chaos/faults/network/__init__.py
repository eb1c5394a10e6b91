"""Faults that hit the network: node links, partitions, load balancers, DNS, kube-proxy and the traffic of pods.

An edge is the traffic from one workload (the caller) to a Service or an address (the dependency). The three
`dependency_*` faults hit edges. For them, `edge_resolution` finds the caller's pods and the dependency's addresses,
`edge_filters` installs packet filters in those pods and reads the filters' counters as evidence, and `edge_escapes`
looks for traffic that bypassed the filters. Every other module defines one fault.

Read `partition.py` first. For the faults on edges, start with `dependency_block.py`.
"""
