"""Detects when the controller manager and the scheduler have caught up, with a canary pod that fits on no node.

The canary belongs to a ReplicaSet. Both components handle pod events in order, and the scheduler takes the pod with the
lowest priority last. So once a deleted canary has been replaced, and its replacement has been found unschedulable, both
have processed all earlier events.
"""

from __future__ import annotations

from evenkeel.audit.rehearsal.api import Api

NAME = "evenkeel-canary"
"""The name of the namespace, the PriorityClass and the ReplicaSet."""
_LOWEST_PRIORITY = -(2**31)


def create(api: Api) -> None:
    """Create the canary's objects."""
    labels = {"evenkeel.dev/canary": "true"}
    pod_spec = {"containers": [{"name": "canary", "image": "none"}], "nodeSelector": labels, "priorityClassName": NAME}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod_spec}}
    api.create({"kind": "Namespace", "metadata": {"name": NAME}})
    api.create(
        {"kind": "PriorityClass", "metadata": {"name": NAME}, "value": _LOWEST_PRIORITY, "preemptionPolicy": "Never"}
    )
    api.create({"kind": "ReplicaSet", "metadata": {"name": NAME, "namespace": NAME}, "spec": spec})
