"""Finds the pods whose deletion would start an update that the strategy OnDelete is holding back.

The replacement of such a pod would run the new revision, and Evenkeel's rollback could not revert that.

Source: Kubernetes documentation, "StatefulSets", section "Update strategies".
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache
from typing import Any

from evenkeel.chaos.safety.preflight import Permission, Refusal
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.unstructured import mapping, text

PERMISSIONS = (Permission("get", "statefulsets", "apps"), Permission("get", "daemonsets", "apps"))


def refusals(rest: Rest, pods: Iterable[Pod]) -> list[Refusal]:
    @cache
    def read(kind: str, namespace: str, name: str) -> dict[str, Any]:
        return rest.find(resource_path(f"apps/v1/{kind.lower()}s", namespace, name), dict) or {}

    found = []
    for pod in pods:
        owner = pod.controller
        if owner is None or owner.kind not in ("StatefulSet", "DaemonSet"):
            continue
        workload = read(owner.kind, pod.namespace, owner.name)
        if text(workload, "spec.updateStrategy.type") == "OnDelete" and _is_outdated(pod, owner.kind, workload):
            observed = f"its replacement would start the update that {owner.kind} {owner.name} holds back"
            found.append(Refusal(f"Pod {pod.namespace}/{pod.name}", observed, "finish or revert that update first"))
    return found


def _is_outdated(pod: Pod, kind: str, workload: dict[str, Any]) -> bool:
    status = mapping(workload, "status")
    if kind == "StatefulSet":
        return pod.labels.get("controller-revision-hash") != status.get("updateRevision")
    # A DaemonSet's status names no revision. If any of its pods is not updated, assume that this one is not.
    return bool(status.get("updatedNumberScheduled", 0) < status.get("currentNumberScheduled", 0))
