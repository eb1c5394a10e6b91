"""The lab's simulated machines: their namespaces, cgroups, processes, power and network links."""
