"""Faults that hit the network: node links, partitions, load balancers, DNS, kube-proxy and the traffic of pods."""
