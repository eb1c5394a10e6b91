"""Resources: requests and limits of containers, and whether programs are configured to keep to them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import chain

from evenkeel.audit.application import resources
from evenkeel.audit.application.resource_settings import (
    ResourceSetting,
    config_maps_named_after,
    namespaces_with_settings,
    parse_settings,
)
from evenkeel.audit.fixtures import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.objects.workload import CronJob, Job
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.references import config_maps
from evenkeel.kube.snapshot.views.usage import memory_usage

MAX_MEMORY_SHARE = 0.9
"""The share of its limit above which a container has little memory left for the requests of a lost pod."""


@control(
    "APP-22",
    "Containers have CPU and memory requests and a memory limit, and are configured to stay below it",
    severity="medium",
    for_services=True,
    reason="Without requests the scheduler overloads nodes, and autoscaling can't compute utilization. Without a "
    "memory limit, one leak takes memory from all pods of the node. A container whose heap may grow above its limit "
    "is killed under load.",
    remedy="Set resources.requests.cpu and requests.memory to the measured usage, and limits.memory above its peak; "
    "configure heap sizes below the limit.",
)
def test_containers_have_requests_and_memory_limit(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Every container and sidecar of a long-running workload must have a CPU request, a memory request and a memory
    limit. They may come from the container, the pod-level resources, the namespace's LimitRange or, on a cluster, from
    all of its pods (as a vertical autoscaler sets them). A limit without a request counts as both. Memory and CPU
    settings in its variables, arguments and ConfigMaps (memory-limit, -Xmx, --max-old-space-size, GOMEMLIMIT) must not
    exceed its limit, and a heap must be below it. A ConfigMap that no container reads counts for the workload that it
    is named after. A container that has a memory request gets only advice about what else is missing. Sidecars get only
    advice too. So does a chart that is rendered without values, because by convention its installer sets the resources.
    Usage above 90 % of the memory limit is advice: it includes caches, and need not grow with the requests of a lost
    pod. A Job or CronJob that is retried needs a memory request or limit, or it may exhaust one node after the other.
    """
    defaults_by_namespace = snapshot.derive(resources.limit_range_defaults)
    for job in filter(_is_retried_job, workloads.all()):
        defaults = defaults_by_namespace.get(job.namespace, resources.NO_RESOURCE_AMOUNTS)
        if job.containers:
            path, container = job.containers[0]
            missing = resources.missing_resources(resources.effective_amounts(container, defaults), job.spec)
            message = f"container {container.name} has no memory request or limit, and each retry may exhaust a node"
            # A chart without values, or a container without an image, is completed by something else.
            only_advise = job.reference in snapshot.chart_defaults or not container.image
            expect(job, "requests.memory" not in missing, message, path=f"{path}.resources", minor=only_advise)
    for workload in workloads.long_running():
        defaults = defaults_by_namespace.get(workload.namespace, resources.NO_RESOURCE_AMOUNTS)
        only_advise = workload.reference in snapshot.chart_defaults
        for container_path, container in workload.containers:
            amounts = resources.effective_amounts(container, defaults)
            missing = resources.missing_resources(amounts, workload.spec)
            if missing and workload.pods:
                missing = _missing_in_pods(workload, container.name)
            declared = container.resources
            evidence = {"requests": declared.requests or {}, "limits": declared.limits or {}}
            message = f"container {container.name} has no {', '.join(missing)}"
            path = f"{container_path}.resources"
            lacks_memory_request = "requests.memory" in missing
            expect(
                workload, not missing, message, path=path, value=evidence, minor=only_advise or not lacks_memory_request
            )
            only_advise = True  # the containers after the first are sidecars, which get only advice
            for source, setting in _resource_settings(workload, container):
                limit = amounts.get(f"limits.{setting.resource}")
                message = f"{source} sets {setting.text}, but the limit of container {container.name} is {limit}"
                path = f"{container_path}.resources.limits.{setting.resource}"
                expect(workload, setting.fits_limit(limit), message, path=path, value=limit)
            if (share := _memory_share(workload, container, amounts.get("limits.memory"))) > MAX_MEMORY_SHARE:
                message = (
                    f"container {container.name} uses {share:.0%} of its memory limit: more load may get it killed"
                )
                expect(workload, False, message, path=f"{container_path}.resources.limits", minor=True)


def _is_retried_job(workload: Workload) -> bool:
    job = workload.object
    if isinstance(job, CronJob):
        return not job.spec.suspend and job.spec.job_template.spec.backoff_limit != 0
    return isinstance(job, Job) and not (job.finished or job.spec.suspend) and job.spec.backoff_limit != 0


def _memory_share(workload: Workload, container: Container, limit: str | int | float | None) -> float:
    """Return the share of its limit that the container uses, or 0 if that is not known."""
    with suppress(Unreadable, InvalidValueError):
        used = workload.snapshot.derive(memory_usage).get((workload.reference, container.name))
        if used and limit and quantity(limit):
            return used / float(quantity(limit))
    return 0


@control(
    "APP-43",
    "Pods have a limit on local storage",
    severity="low",
    advice=True,
    reason="Logs and temporary files without a limit can fill a node's disk, and get other pods evicted.",
    remedy="Set resources.limits.ephemeral-storage, or a default for it in the namespace's LimitRange.",
    source="Kubernetes: Local ephemeral storage",
)
def test_pods_have_local_storage_limit(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """If the first container of a workload with several replicas has a memory limit, it must also have a limit on
    ephemeral-storage, of its own or from a LimitRange. APP-22 reports the containers without any limits.
    """
    defaults_by_namespace = snapshot.derive(resources.limit_range_defaults)
    for workload in workloads.long_running_replicas():
        defaults = defaults_by_namespace.get(workload.namespace, resources.NO_RESOURCE_AMOUNTS)
        if workload.effective_replicas > 1 and workload.containers:
            path, container = workload.containers[0]
            amounts = resources.effective_amounts(container, defaults)
            is_bounded = "limits.ephemeral-storage" in amounts or "limits.memory" not in amounts
            message = f"container {container.name} has no limits.ephemeral-storage"
            expect(workload, is_bounded, message, path=f"{path}.resources.limits", minor=True)


def _missing_in_pods(workload: Workload, name: str) -> list[str]:
    """Return the requests and limits that the container with this name lacks in at least one of the workload's pods."""
    missing: dict[str, None] = {}
    for pod in workload.pods:
        for container in pod.spec.running_containers:
            if container.name == name:
                missing.update(
                    dict.fromkeys(resources.missing_resources(resources.effective_amounts(container), pod.spec))
                )
    return list(missing)


def _resource_settings(workload: Workload, container: Container) -> Iterator[tuple[str, ResourceSetting]]:
    """Yield the source and value of each resource setting in the container's variables, arguments and ConfigMaps."""
    for variable in container.env or ():
        for setting in parse_settings(variable.name, variable.value):
            yield f"variable {variable.name}", setting
    for argument in (*(container.command or ()), *(container.args or ())):
        for setting in parse_settings("", argument):
            yield "its command line", setting
    # Skip the search if no ConfigMap in the namespace has such a setting.
    if workload.namespace not in workload.snapshot.derive(namespaces_with_settings):
        return
    names = sorted(config_maps(container, workload.spec))
    referenced = (workload.snapshot.get_object(ConfigMap, workload.namespace, name) for name in names)
    for config in chain(filter(None, referenced), config_maps_named_after(workload)):
        for key, value in (config.data or {}).items():
            for setting in parse_settings(key, value):
                yield f"ConfigMap {config.name}", setting
