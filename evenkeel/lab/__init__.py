"""The lab: a highly available Kubernetes cluster in Linux namespaces on one machine.

`artifacts` prepares the binaries and images. `start.up` then boots the simulated machines (`machines`), creates the
cluster on them (`kubeadm`) and starts the load balancers (`network`). Tests control the running cluster through
`lab.Lab`, which implements the `Cluster` interface. `systems` deploys optional software such as Redis, and `stop.down`
removes the lab.

The lab is registered through entry points like any other provider, and the rest of Evenkeel does not import it. Read
`layout.py` first for the machines and their addresses, and then `start.py`.
"""
