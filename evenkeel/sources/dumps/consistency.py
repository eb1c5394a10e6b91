"""Compares the pods of a dump with its workloads, to find missing objects and unexpected numbers of pods."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.workload import WorkloadStatus
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.sources.dumps.coverage import WORKLOAD_KINDS

_LONG_RUNNING_KINDS = frozenset(model.__name__ for model in WORKLOAD_KINDS) - {"Job", "CronJob"}


def missing_owners(snapshot: Snapshot) -> Iterator[Problem]:
    """Yield a problem for each kind of workload that has pods in the dump, but is not in it itself."""
    dumped = {(obj.namespace, obj.kind, obj.name) for model in WORKLOAD_KINDS for obj in snapshot.list_objects(model)}
    missing = {kind for _, kind, _ in snapshot.derive(indexes.pods_by_owner).keys() - dumped}
    for kind in sorted(missing & _LONG_RUNNING_KINDS):
        yield Problem(kind=kind, message=f"the dump has only the pods of some {kind}s", not_dumped=True)


def workloads_without_pods(snapshot: Snapshot, namespaces: frozenset[str] | None) -> list[Workload]:
    """Return the workloads that should have pods, but whose pods were not dumped.

    A workload without pods counts if its status has Ready replicas, or if it is outside `namespaces`. Those are the
    namespaces whose pods were dumped, or None for all. Any other workload may really have no pods.
    """
    return [
        workload
        for workload in snapshot.derive(all_workloads)
        if workload.replicated
        and workload.replicas
        and not workload.pods
        and (_ready_replicas(workload) or (namespaces is not None and workload.namespace not in namespaces))
    ]


def with_their_services(workloads: list[Workload]) -> Iterator[Object]:
    """Yield the workloads' objects, and the Services that would seem to have no pods because of them."""
    for workload in workloads:
        yield workload.object
        if Service not in workload.snapshot.unreadable:
            pods = workload.snapshot.derive(indexes.pods_by_labels)
            for service in workload.services:
                candidates = pods.candidates(service.namespace, service.spec.selector or {})
                if not any(indexes.selects(service, pod.labels) for pod in candidates):
                    yield service


def wrong_pod_counts(snapshot: Snapshot) -> Iterator[Problem]:
    """Yield a problem for each workload of which the dump has only some pods, or pods from different times.

    Pods seem to be from different times if they are in several files, and are more than the workload's status counts.
    """
    for workload in snapshot.derive(all_workloads):
        status = workload.observed_status
        count = len(workload.pods)
        if status is None or not count or not status.replicas:
            continue
        mixes_times = count > status.replicas and len({pod.file for pod in workload.pods}) > 1
        if mixes_times or count < min(status.ready_replicas, workload.replicas):
            yield pods_problem(workload, f"its status counts {status.replicas} pods, but the dump has {count}")


def pods_problem(workload: Workload, message: str) -> Problem:
    """Return a problem with the pods of a workload. No cell in its namespace is then `ok`."""
    return Problem(
        kind="Pod",
        namespace=workload.namespace,
        object=workload.reference,
        message=message,
        file=workload.file,
        line=workload.line,
    )


def fill_in_statuses(snapshot: Snapshot) -> None:
    """Fill in each empty workload status from the dumped pods. The workload would otherwise seem to have no pods."""
    for workload in snapshot.derive(all_workloads):
        status = workload.observed_status
        if status is not None and status == WorkloadStatus():
            # Surplus pods in several files may be from different times. The status then gets only the desired count,
            # so that `wrong_pod_counts` still notices the surplus.
            mixes_times = len({pod.file for pod in workload.pods}) > 1 and 0 < workload.replicas < len(workload.pods)
            status.replicas = status.updated_replicas = workload.replicas if mixes_times else len(workload.pods)
            status.ready_replicas = status.available_replicas = len(workload.ready_pods)
            status.observed_generation = workload.object.metadata.generation


def _ready_replicas(workload: Workload) -> int:
    return workload.observed_status.ready_replicas if workload.observed_status else 0
