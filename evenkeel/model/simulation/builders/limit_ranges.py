"""Checks the resources of a new pod against the LimitRanges of its namespace.

Source: Kubernetes documentation, "Limit Ranges".
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from msgspec import structs

from evenkeel.kube import unstructured
from evenkeel.kube.objects.policy import LimitRange
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import Snapshot, by_namespace
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.scheduling.pods import ResourceList, effective_requests, parse_resources
from evenkeel.model.simulation.builders.admission_defaults import with_admission_defaults
from evenkeel.model.simulation.builders.reading import list_if_readable


def limit_range_violations(workload: Workload) -> Iterator[str]:
    """Yield each reason for which a LimitRange rejects the workload's new pods, after the defaults are applied."""
    limit_ranges = workload.snapshot.derive(_limit_ranges).get(workload.namespace)
    if not limit_ranges:
        return
    spec = with_admission_defaults(workload.spec, workload.namespace, workload.snapshot)
    containers = [
        (
            f"container {container.name}",
            parse_resources(container.resources.requests),
            parse_resources(container.resources.limits),
        )
        for _, container in spec.all_containers
    ]
    pod = structs.replace(spec, overhead=None)
    subjects = {
        "Container": containers,
        "Pod": [("the pod", effective_requests(pod), effective_requests(pod, limits=True))],
    }
    for limit_range in limit_ranges:
        for item in limit_range.spec.limits or ():
            for subject, requests, limits in subjects.get(unstructured.text(item, "type"), ()):
                for violation in _violations(requests, limits, item):
                    yield f"{limit_range.reference} rejects {subject}: {violation}"


def _limit_ranges(snapshot: Snapshot) -> dict[str, list[LimitRange]]:
    return by_namespace(list_if_readable(snapshot, LimitRange))


def _violations(requests: ResourceList, limits: ResourceList, item: dict[str, object]) -> Iterator[str]:
    for resource, request in requests.items() if item.get("type") == "Container" else ():
        if request > limits.get(resource, request):
            yield f"its {resource} request is above the default limit"
    for resource, minimum in parse_resources(unstructured.quantities(item, "min")).items():
        if requests.get(resource, 0) < minimum:
            yield f"its {resource} request is below the minimum"
    for resource, maximum in parse_resources(unstructured.quantities(item, "max")).items():
        if resource not in limits:
            yield f"it has no {resource} limit"
        elif max(limits[resource], requests.get(resource, 0)) > maximum:
            yield f"its {resource} limit is above the maximum"
    for resource, ratio in unstructured.quantities(item, "maxLimitRequestRatio").items():
        if not limits.get(resource) or not requests.get(resource):
            yield f"maxLimitRequestRatio needs a {resource} request and limit"
            continue
        with suppress(InvalidValueError):
            if limits[resource] > quantity(ratio) * requests[resource]:
                yield f"its {resource} limit is more than {ratio} times its request"
