"""Waits until a lab is ready; after a timeout the error says what is missing."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from typing import Any

from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.objects.base import Items
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.layout import STATIC_PODS, Node
from evenkeel.timing.waiting import attempts

_POLL_S = 0.1


def wait_for(what: str, missing: Callable[[], Sequence[str] | None], timeout_s: float) -> None:
    """Call `missing` until it says that nothing is. Raises ClusterError with what it said last.

    It may also be a change of the cluster that does no harm twice: what the API refuses is tried again. A balancer that
    takes an API server out closes its connections, whatever is under way on them, and API servers that start on a busy
    machine are out and in again: the start of a lab met `unexpected EOF` in the middle of an apply.
    """
    left: Sequence[str] | None = None
    for _ in attempts(timeout_s, _POLL_S):
        try:
            left = missing()
        except RestError as error:
            left = [str(error)]
        if not left:
            return
    raise ClusterError(f"timed out after {timeout_s:g} s waiting for {what}: {', '.join(left or ())}")


def api_missing(rest: Rest) -> list[str]:
    try:
        rest.request("GET", "/readyz", timeout_s=2.0)
    except RestError:
        return ["the API behind its balancer"]
    return []


def rounded_now() -> datetime:
    """As the API has times: rounded down to whole seconds."""
    return datetime.now(UTC).replace(microsecond=0)


def nodes_missing(rest: Rest, nodes: Sequence[Node], since: datetime) -> list[str]:
    """Nodes that have not said Ready themselves since `since` (a restored lab remembers older words)."""
    ready = {
        node["metadata"]["name"]
        for node in rest.get("/api/v1/nodes?resourceVersion=0", dict).get("items") or []
        for condition in node["status"].get("conditions", [])
        if condition["type"] == "Ready" and condition["status"] == "True"
        if datetime.fromisoformat(condition["lastHeartbeatTime"]) >= since
    }
    return [f"node {node.name} Ready" for node in nodes if node.name not in ready]


def workload_missing(rest: Rest, path: str) -> list[str]:
    """Replicas of a workload that are wanted and not available: Ready for `minReadySeconds`. `path` is its API path.
    While an update is rolled out, those of the earlier release don't count."""
    name = path.rsplit("/", 1)[-1]
    obj = rest.get(path, dict)
    status = obj.get("status", {})
    if status.get("observedGeneration", 0) < obj["metadata"]["generation"]:
        return [f"{name} observed"]
    wanted = obj["spec"].get("replicas", status.get("desiredNumberScheduled", 1))
    there = status.get("availableReplicas", status.get("numberAvailable", 0))
    updated = status.get("updatedReplicas", status.get("updatedNumberScheduled", 0))
    if updated < status.get("replicas", wanted):
        return [f"{name} {updated} of {wanted} updated"]
    return [] if there >= wanted > 0 else [f"{name} {there} of {wanted} available"]


def pods_missing(rest: Rest, namespace: str, selector: str, count: int, since: datetime) -> list[str]:
    """Pods whose containers all run since `since`: after a restore the statuses of the earlier life are still there."""
    pods = rest.get(f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}&resourceVersion=0", dict)

    def runs(container: dict[str, Any]) -> bool:
        started = container["state"].get("running", {}).get("startedAt")
        return bool(container["ready"] and started and datetime.fromisoformat(started) >= since)

    containers = [pod["status"].get("containerStatuses") for pod in pods.get("items") or []]
    ready = sum(bool(of_pod) and all(map(runs, of_pod)) for of_pod in containers)
    return [] if ready >= count else [f"{namespace} {selector}: {ready} of {count} pods ready"]


def static_pods_missing(rest: Rest, masters: Sequence[Node]) -> list[str]:
    """Components of the control plane that the API does not show Ready: kubelets tell it of them in their own time."""
    pods = rest.get(
        "/api/v1/namespaces/kube-system/pods?labelSelector=tier=control-plane&resourceVersion=0", Items[Pod]
    )
    ready = {pod.name for pod in pods.items if pod.ready}
    wanted = [f"{component}-{master.name}" for component in STATIC_PODS for master in masters]
    return [f"pod {name} Ready" for name in wanted if name not in ready]
