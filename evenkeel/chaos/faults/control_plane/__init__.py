"""Faults that hit the control plane: API servers, elected leaders, nodes, certificates and admission webhooks.

Most of these faults select a control-plane node or one of its static pods, and change it through the cluster's
provider. They therefore need access to the nodes. `certificates` and `helper_webhook` hold shared code, and every other
module defines one fault. The faults on etcd are in the package `etcd`. Read `api_server_kill.py` first.
"""
