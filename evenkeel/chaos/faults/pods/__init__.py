"""Faults that hit pods: their processes, their containers, their rollouts, and the controllers that manage them.

Most of these faults choose Ready pods of the application through `app_pods`, which also checks the
PodDisruptionBudgets. They then change the pods through the API server, or send signals from the pods' nodes.
`endpoint_loss` and `metrics_gone` create test workloads of their own, with `endpoints` and `autoscaled`.
`rolling_update` creates a test revision with `revisions`, and removes it with `replica_sets` or `controller_revisions`.
Read `pod_kill.py` first.
"""
