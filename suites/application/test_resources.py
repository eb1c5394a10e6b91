"""Resources: requests and limits of containers, and whether programs are configured to keep to them."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain

from evenkeel.audit.application import resources
from evenkeel.audit.application.promises import Promise, meant_for, promised, promising
from evenkeel.audit.nouns import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.pod import Container
from evenkeel.snapshot.views.references import config_maps


@control(
    "APP-22",
    "Containers have CPU and memory requests and a memory limit, and are configured to stay below it",
    severity="medium",
    reason="Without requests the scheduler overloads nodes, and autoscaling can't compute utilization. Without a "
    "memory limit, one leak takes memory from all pods of the node. A container whose heap may grow above its limit "
    "is killed under load.",
    remedy="Set resources.requests.cpu, requests.memory and limits.memory; configure heap sizes below the limit.",
    source="S3-6, S3-11, S3-21",
)
def test_resources(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Every container and sidecar of a long-running workload has all three, set by itself, by its pod as a whole, by
    the namespace's LimitRange, or on a cluster in all of its pods (as a vertical autoscaler does). A limit without
    request counts as both. What its variables, arguments and the ConfigMaps it reads say about memory or CPU
    (memory-limit, -Xmx, --max-old-space-size, GOMEMLIMIT) is not above its limit; a heap is below it. A ConfigMap that
    no container reads counts for the workload that it is named after.
    """
    every = snapshot.derive(resources.defaults)
    for workload in workloads.long_running():
        defaults = every.get(workload.namespace, resources.NONE)
        for place, container in workload.containers:
            amounts = resources.effective(container, defaults)
            missing = resources.missing(amounts, workload.spec)
            if missing and workload.pods:
                missing = _missing_in_pods(workload, container.name)
            given = container.resources
            shown = {"requests": given.requests or {}, "limits": given.limits or {}}
            message = f"container {container.name} has no {', '.join(missing)}"
            expect(workload, not missing, message, path=f"{place}.resources", value=shown)
            for source, promise in _promises(workload, container):
                limit = amounts.get(f"limits.{promise.resource}")
                message = f"{source} sets {promise.text}, but the limit of container {container.name} is {limit}"
                path = f"{place}.resources.limits.{promise.resource}"
                expect(workload, promise.kept(limit), message, path=path, value=limit)


def _missing_in_pods(workload: Workload, name: str) -> list[str]:
    found: dict[str, None] = {}
    for pod in workload.pods:
        for container in pod.spec.running_containers:
            if container.name == name:
                found.update(dict.fromkeys(resources.missing(resources.effective(container), pod.spec)))
    return list(found)


def _promises(workload: Workload, container: Container) -> Iterator[tuple[str, Promise]]:
    """What its variables, its command line and its ConfigMaps say, and where."""
    for variable in container.env or ():
        for promise in promised(variable.name, variable.value):
            yield f"variable {variable.name}", promise
    for word in (*(container.command or ()), *(container.args or ())):
        for promise in promised("", word):
            yield "its command line", promise
    if workload.namespace not in workload.snapshot.derive(promising):
        return
    names = sorted(config_maps(container, workload.spec))
    read = (workload.snapshot.named(ConfigMap, workload.namespace, name) for name in names)
    for config in chain(filter(None, read), meant_for(workload)):
        for key, value in (config.data or {}).items():
            for promise in promised(key, value):
                yield f"ConfigMap {config.name}", promise
