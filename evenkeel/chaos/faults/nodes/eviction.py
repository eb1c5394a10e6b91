"""Emptying a node through the Eviction API, as disruption budgets allow it.

Of our own, because what chaostoolkit-kubernetes offers gives up at the first 429 and leaves the node cordoned.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence

from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.clusters.nodes.shells import pod as node_shell
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, name, resource
from evenkeel.safety.undo import undoes
from evenkeel.timing.waiting import attempts

MIRROR = "kubernetes.io/config.mirror"
PAUSE_S = 0.5
# An API server takes the room out of the budget first and deletes the pod then. Who hangs up between the two leaves the
# room taken for two minutes, until the disruption controller gives the pod up: so nobody is in a hurry here.
ANSWER_S = 30.0


def evictable(rest: Rest, node: str) -> list[Pod]:
    """The pods that a drain must move: neither a DaemonSet's, which would come back at once, nor static ones, nor
    finished ones, nor the one by which we enter the node. Raises `RestError`."""
    pods = rest.items("/api/v1/pods", Pod, {"fieldSelector": f"spec.nodeName={node}"})
    return [
        p
        for p in pods
        if not p.finished
        and p.namespace != node_shell.NAMESPACE
        and MIRROR not in p.annotations
        and not (p.controller is not None and p.controller.kind in ("DaemonSet", "Node"))
    ]


def evict_all(
    rest: Rest,
    node: str,
    within_s: float,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> None:
    """Evict every evictable pod and wait until the last one is gone.

    A budget's 429 is tried again, as are API servers that don't answer. Raises `ClusterError` naming what is left and
    why after `within_s` seconds; the node stays cordoned then, which is the caller's to undo.
    """
    why: dict[str, str] = {}
    left: Sequence[Pod] = ()
    for _ in attempts(within_s, PAUSE_S, clock, sleep):
        try:
            left = evictable(rest, node)
        except RestError as error:
            why["the API"] = str(error)
            left = ()
        else:
            if not left:
                return
        for pod in left:
            if pod.metadata.deletion_timestamp:
                why[pod.metadata.uid] = "is still ending"
                continue
            try:
                _evict(rest, pod)
                why[pod.metadata.uid] = "was evicted"
            except RestError as error:
                why[pod.metadata.uid] = str(error)
    waiting = [f"{p.namespace}/{p.name} ({why.get(p.metadata.uid, '')})" for p in left]
    raise ClusterError(
        f"node {node} is not empty after {within_s:.0f} s: {', '.join(waiting) or why.get('the API')}; see "
        "`kubectl get pdb -A` for budgets that never have room"
    )


def _evict(rest: Rest, pod: Pod) -> None:
    """Ask for one eviction; gone already is fine. Raises `RestError`, with 429 when a budget has no room."""
    body = {
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": pod.name, "namespace": pod.namespace},
        "deleteOptions": {"preconditions": {"uid": pod.metadata.uid}},
    }
    try:
        path = resource("pods", pod.namespace, pod.name, "eviction")
        rest.post(path, body, timeout_s=ANSWER_S)
    except RestError as error:
        if error.status not in (404, 409):  # gone, or another one of this name by now
            raise


def cordon(rest: Rest, node: str, unschedulable: bool) -> None:
    """Close a node for new pods, or open it. Raises `RestError`."""
    rest.merge(f"/api/v1/nodes/{name(node)}", {"spec": {"unschedulable": unschedulable or None}})


@undoes
def uncordon(cluster: Cluster, node: str, provider_id: str = "") -> None:
    """Uncordon the node. Does nothing if it was deleted, or if its machine is no longer `provider_id`."""
    rest = Rest.of(cluster)
    if provider_id and all(one.spec.provider_id != provider_id for one in rest.items("/api/v1/nodes", Node)):
        return
    try:
        cordon(rest, node, unschedulable=False)
    except RestError as error:
        if error.status != 404:
            raise
