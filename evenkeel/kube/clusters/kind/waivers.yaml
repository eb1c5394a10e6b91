# Waivers for controls that a kind cluster cannot and need not pass.
waivers:
  - control: SYS-29
    justification: kind's API servers write no audit log unless the cluster's file asks for one.
    owner: evenkeel
    expires: 2030-01-01
  - control: SYS-31
    justification: kind's balancer sees at once that a server has ended, and its clients are on the same machine.
    owner: evenkeel
    expires: 2030-01-01
  - control: SYS-32
    justification: kind puts one balancer, a container, in front of its API servers.
    owner: evenkeel
    expires: 2030-01-01
  - control: SYS-35
    justification: The nodes are containers of one machine; there is nothing to add nodes from.
    owner: evenkeel
    expires: 2030-01-01
