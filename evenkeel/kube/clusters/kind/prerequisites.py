"""Schedules the pods of an environment's `kind.prerequisites` on an additional worker node.

That node belongs to no zone and no fault targets it, so the prerequisites stay available during the tests.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.kube.objects.cluster import PREREQUISITE_LABEL, Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path

NODE = {"role": "worker", "labels": {PREREQUISITE_LABEL: "true"}}
"""The last entry under `nodes` in kind's configuration, if the prerequisites have pods."""
_TAINT = {"key": PREREQUISITE_LABEL, "effect": "NoSchedule"}


@contextmanager
def on_their_node(rest: Rest) -> Iterator[None]:
    """Schedule the pods that start within a `with` statement on that worker, label them, and keep later ones off it.

    The other nodes are cordoned meanwhile. Unlike a node selector, that also works for Helm's hooks and for the pods
    of operators. Only DaemonSets still start everywhere.

    Raises:
        RestError: A request failed.
    """
    nodes = rest.items("/api/v1/nodes", Node)
    earlier = {pod.metadata.uid for pod in rest.items("/api/v1/pods", Pod)}
    for node in nodes:
        rest.merge(f"/api/v1/nodes/{node.name}", {"spec": {"unschedulable": not node.is_for_prerequisites}})
    yield
    for node in nodes:
        spec = {"taints": [_TAINT]} if node.is_for_prerequisites else {"unschedulable": False}
        rest.merge(f"/api/v1/nodes/{node.name}", {"spec": spec})
    for pod in rest.items("/api/v1/pods", Pod):
        if not (pod.metadata.uid in earlier or pod.finished or pod.metadata.deletion_timestamp):
            rest.merge(resource_path("pods", pod.namespace, pod.name), {"metadata": {"labels": NODE["labels"]}})
