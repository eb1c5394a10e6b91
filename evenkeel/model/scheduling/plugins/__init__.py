"""Models the filters and scores of kube-scheduler's default profile, with one module for each plugin.

Each module defines `PLUGIN`, a `framework.Plugin`, and `scheduling/scheduler.py` finds the modules automatically. Given
a pod and the cluster's state, a plugin's filter says why a node cannot take the pod, and its score ranks the nodes that
can.

Read `node_name.py` first for a short example.
"""
