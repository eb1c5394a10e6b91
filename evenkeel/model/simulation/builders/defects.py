"""Finds workloads whose pods are running but could not be created or started again."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.policy import PriorityClass, RuntimeClass
from evenkeel.kube.snapshot.image_answers import Availability
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.unread import could_hold
from evenkeel.kube.snapshot.views.references import AUTO_CREATED_CONFIG_MAPS, references
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.simulation.builders.limit_ranges import limit_range_violations
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.software.images import image_problem


def find_defect(workload: Workload) -> str:
    """Return why no new pod of the workload would become Ready, or an empty string."""
    snapshot = workload.snapshot
    missing = next(_missing_objects(workload), "") if snapshot.live else ""
    missing = missing or image_problem(workload, Availability.GONE)
    return missing or next(limit_range_violations(workload), "") or _reported_failure(workload)


def _reported_failure(workload: Workload) -> str:
    """Return why the controller cannot create pods now. Quotas are simulated, because an eviction frees them."""
    condition = workload.observed_status and workload.observed_status.condition("ReplicaFailure")
    if not condition or condition.status != "True" or "exceeded quota" in condition.message:
        return ""
    return f"its status has the condition ReplicaFailure ({condition.reason})"


def _missing_objects(workload: Workload) -> Iterator[str]:
    """Yield a description of each object or ConfigMap key that a new pod needs, but that is missing or being deleted.

    An object counts as missing only if the snapshot is known to list all objects of its kind.
    """
    snapshot = workload.snapshot
    priority_class = workload.spec.priority_class_name
    custom_class = priority_class and not priority_class.startswith("system-") and _is_listed(snapshot, PriorityClass)
    if custom_class and snapshot.get_object(PriorityClass, "", priority_class) is None:
        yield f"there is no PriorityClass {priority_class}"
    runtime_class = workload.spec.runtime_class_name
    known_classes = runtime_class and _is_listed(snapshot, RuntimeClass)
    if known_classes and snapshot.get_object(RuntimeClass, "", runtime_class or "") is None:
        yield f"there is no RuntimeClass {runtime_class}"
    for reference in references(workload):
        if (
            reference.optional
            or reference.name in AUTO_CREATED_CONFIG_MAPS
            or not _is_listed(snapshot, reference.kind, workload.namespace)
        ):
            continue
        name = f"{reference.kind.__name__} {reference.name}"
        target = snapshot.get_object(reference.kind, workload.namespace, reference.name)
        if target is None:
            yield f"there is no {name}"
        elif target.metadata.deletion_timestamp:
            yield f"{name} is being deleted"
        elif isinstance(target, ConfigMap) and reference.key and reference.key not in (target.data or {}):
            yield f"{name} has no key {reference.key}"


def _is_listed(snapshot: Snapshot, model: type[Object], *namespaces: str) -> bool:
    """Return whether the snapshot has all objects of the kind. One without any was probably not asked for it."""
    undecodable = any(
        problem.kind and could_hold(problem, [model.__name__], namespaces) for problem in snapshot.problems
    )
    return bool(list_if_readable(snapshot, model)) and not undecodable
