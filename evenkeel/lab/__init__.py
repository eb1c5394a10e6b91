"""The lab: a highly available Kubernetes cluster in Linux namespaces on one machine.

It is registered through entry points like any other provider. The rest of Evenkeel does not import it.
"""
