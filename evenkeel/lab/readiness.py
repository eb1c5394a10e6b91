"""Waits for parts of a lab to become ready. Each `*_missing` function returns descriptions of what is not ready yet."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from typing import Any

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.base import ObjectList
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.layout import LabNode
from evenkeel.lab.spec import LabSpec

_POLL_S = 0.1


def wait_for(description: str, missing: Callable[[], Sequence[str] | None], timeout_s: float) -> None:
    """Poll `missing` until it returns nothing, and retry if it raises `RestError`.

    `missing` may also be an idempotent change to the cluster. Such a change can fail while the lab starts, because a
    load balancer closes the open connections of an API server that fails a health check.

    Raises:
        ClusterError: The timeout expired. The message has `description` and what was still missing.
    """
    pending: Sequence[str] | None = None
    for _ in attempts(timeout_s, _POLL_S):
        try:
            pending = missing()
        except RestError as error:
            pending = [str(error)]
        if not pending:
            return
    raise ClusterError(f"timed out after {timeout_s:g} s waiting for {description}: {', '.join(pending or ())}")


def api_missing(rest: Rest) -> list[str]:
    """Return a description of the API if /readyz fails, and otherwise an empty list."""
    try:
        rest.request("GET", "/readyz", timeout_s=2.0)
    except RestError:
        return ["the API behind its balancer"]
    return []


def rounded_now() -> datetime:
    """Return the current UTC time rounded down to whole seconds, like the API's timestamps."""
    return datetime.now(UTC).replace(microsecond=0)


def nodes_missing(rest: Rest, nodes: Sequence[LabNode], since: datetime) -> list[str]:
    """Return the nodes that have not reported Ready since `since`.

    Earlier reports don't count, because a lab that is restored from a checkpoint starts with the saved statuses.
    """
    ready = {
        node["metadata"]["name"]
        for node in rest.get("/api/v1/nodes?resourceVersion=0", dict).get("items") or []
        for condition in node["status"].get("conditions", [])
        if condition["type"] == "Ready" and condition["status"] == "True"
        if datetime.fromisoformat(condition["lastHeartbeatTime"]) >= since
    }
    return [f"node {node.name} Ready" for node in nodes if node.name not in ready]


def workload_missing(rest: Rest, path: str) -> list[str]:
    """Return what keeps the workload at the API path `path` from being fully updated and available.

    During a rollout, replicas of the previous revision do not count.
    """
    name = path.rsplit("/", 1)[-1]
    workload = rest.get(path, dict)
    status = workload.get("status", {})
    if status.get("observedGeneration", 0) < workload["metadata"]["generation"]:
        return [f"{name} observed"]
    desired = workload["spec"].get("replicas", status.get("desiredNumberScheduled", 1))
    available = status.get("availableReplicas", status.get("numberAvailable", 0))
    updated = status.get("updatedReplicas", status.get("updatedNumberScheduled", 0))
    if updated < status.get("replicas", desired):
        return [f"{name} {updated} of {desired} updated"]
    return [] if available >= desired > 0 else [f"{name} {available} of {desired} available"]


def pods_missing(rest: Rest, namespace: str, selector: str, count: int, since: datetime) -> list[str]:
    """Return a description unless `count` pods have only ready containers that started at or after `since`.

    Earlier starts don't count, because a lab that is restored from a checkpoint starts with the saved statuses.
    """
    pods = rest.get(f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}&resourceVersion=0", dict)

    def is_ready(container: dict[str, Any]) -> bool:
        started = container["state"].get("running", {}).get("startedAt")
        return bool(container["ready"] and started and datetime.fromisoformat(started) >= since)

    containers = [pod["status"].get("containerStatuses") for pod in pods.get("items") or []]
    ready = sum(bool(statuses) and all(map(is_ready, statuses)) for statuses in containers)
    return [] if ready >= count else [f"{namespace} {selector}: {ready} of {count} pods ready"]


def static_pods_missing(rest: Rest, spec: LabSpec) -> list[str]:
    """Return the control-plane static pods that the API does not show as Ready. Kubelets report them with a delay."""
    pods = rest.get(
        "/api/v1/namespaces/kube-system/pods?labelSelector=tier=control-plane&resourceVersion=0", ObjectList[Pod]
    )
    ready = {pod.name for pod in pods.items if pod.ready}
    expected = [f"{component}-{node.name}" for component in spec.static_pods for node in spec.control_planes]
    return [f"pod {name} Ready" for name in expected if name not in ready]
