"""Routes traffic from this machine into the lab, and injects network faults between the lab's machines.

A client on this machine connects to `host_proxy`, which forwards the connection into the lab. There, the load balancer
that holds the virtual IP (`balancers`) passes it to an API server or to the application. `partition` and `impairment`
drop or delay packets, with the help of `link_simulator` if the kernel lacks netem.

Read `balancers.py` first.
"""
