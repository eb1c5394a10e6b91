"""The lab's load balancers, host proxy, network partitions and link impairments."""
