"""A ReplicaSet whose one pod fits no node. It shows when the controller manager and the scheduler have caught up.

Both handle pod events in order, and the scheduler takes the pod with the lowest priority last. So once a deleted canary
has been replaced, and its replacement found unschedulable, they have seen everything that happened before.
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
