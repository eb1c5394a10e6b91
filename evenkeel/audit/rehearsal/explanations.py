"""Collects Kubernetes' own reasons why workloads of the local cluster lack a pod."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

import msgspec

from evenkeel.audit.rehearsal.api import path
from evenkeel.audit.rehearsal.outcome import Need
from evenkeel.audit.rehearsal.settling import incomplete_workloads
from evenkeel.audit.rehearsal.state import ClusterState
from evenkeel.kube.objects.base import Reference
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, ReplicaSet, StatefulSet


class Explanation(NamedTuple):
    """Why a pod is missing, and what it waits for."""

    text: str
    need: Need | None = None


class _Event(msgspec.Struct, rename="camel"):
    involved_object: Reference
    message: str = ""


class _EventList(msgspec.Struct):
    items: list[_Event]


def explain_missing_pods(state: ClusterState, failed_nodes: Collection[str]) -> dict[str, Explanation]:
    """Return an explanation for each workload that lacks a pod, by its reference. The most specific one is chosen."""
    return dict([*_on_failed_nodes(state, failed_nodes), *_not_created(state), *_unschedulable(state)])


def _on_failed_nodes(state: ClusterState, failed_nodes: Collection[str]) -> Iterator[tuple[str, Explanation]]:
    for pod in state.list(Pod):
        if pod.spec.node_name not in failed_nodes:
            continue
        workload = state.workload_reference(pod)
        if not pod.metadata.deletion_timestamp:
            yield workload, Explanation(f"pod {pod.name} is not evicted from the failed node", Need.NODE_DELETION)
        elif workload.startswith("StatefulSet "):  # other controllers don't wait for it
            yield workload, Explanation(f"pod {pod.name} stays Terminating on the failed node", Need.NODE_DELETION)


def _not_created(state: ClusterState) -> Iterator[tuple[str, Explanation]]:
    response = state.api.request("GET", f"{path('Event')}?fieldSelector=reason%3DFailedCreate")
    messages = {
        (event.involved_object.kind, event.involved_object.namespace, event.involved_object.name): event.message
        for event in msgspec.json.decode(response, type=_EventList).items
    }
    for workload in incomplete_workloads(state):
        if isinstance(workload, StatefulSet | DaemonSet):  # they have no condition for it
            if message := messages.get((workload.kind, *workload.key)):
                yield workload.reference, Explanation(f"FailedCreate: {message}")
        elif (failure := workload.status.condition("ReplicaFailure")) is not None:
            owner = (workload.controller if isinstance(workload, ReplicaSet) else None) or workload
            yield f"{owner.kind} {workload.namespace}/{owner.name}", Explanation(f"ReplicaFailure: {failure.message}")


def _unschedulable(state: ClusterState) -> Iterator[tuple[str, Explanation]]:
    for pod in state.list(Pod):
        condition = pod.status.condition("PodScheduled")
        if not pod.spec.node_name and condition is not None:
            filters = condition.message.partition(". ")[0]  # the rest is about preemption and resource claims
            yield state.workload_reference(pod), Explanation(f"pod {pod.name} is Pending: {filters}", Need.NEW_NODE)
