"""Whom clients ask: neither a Service that offers only metrics, nor pods that help others to keep data."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping

from evenkeel.audit.access.routes import Routes
from evenkeel.impact.world import World
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.snapshot.views.mounts import persistent
from evenkeel.snapshot.views.ports import scraped
from evenkeel.snapshot.views.services import Services
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload, all_workloads


def only_scraped(world: World) -> Collection[int]:
    """The Services, by identity, that only a monitoring system asks: every port is for metrics, and nothing leads to it
    from outside. Who calls a port that is for more than metrics no object says.
    """
    services = Services(world.snapshot, world.profile)
    found = [service for service in services.selecting() if _offers_metrics(service, services.workloads(service))]
    try:
        routed = {target.service for target in Routes(world.snapshot, world.profile).targets()}
    except Unreadable:
        return ()
    return {id(service) for service in found if service.key not in routed}


def _offers_metrics(service: Service, workloads: Collection[Workload]) -> bool:
    ports = service.spec.ports or ()
    if not ports or service.spec.type != "ClusterIP":
        return False
    containers = [each for workload in workloads for each in workload.containers]
    return bool(workloads) and all(scraped(port, containers) for port in ports)


def helpers(snapshot: Snapshot) -> Mapping[Workload, Workload]:
    """StatefulSets that keep no data, each with the one that it helps: that runs the same program and keeps data. They
    vote, as an arbiter does. One with a Service for clients of its own is none of them. For `Snapshot.derive`.
    """
    alike: dict[object, list[Workload]] = defaultdict(list)
    for workload in snapshot.derive(all_workloads):
        if isinstance(workload.object, StatefulSet) and workload.spec.containers:
            first = workload.spec.containers[0]
            ports = frozenset(port.container_port for port in first.ports or ())
            alike[workload.namespace, image_name(first.image), ports].append(workload)
    found = {}
    for group in alike.values():
        keeping = [workload for workload in group if _keeps_data(workload)]
        for workload in group:
            helped = next((each for each in keeping if _unasked(workload, each)), None)
            if helped is not None and workload not in keeping:
                found[workload] = helped
    return found


def _keeps_data(workload: Workload) -> bool:
    return persistent(workload, (workload.spec.containers or [])[0])


def _unasked(workload: Workload, other: Workload) -> bool:
    """Whether its Services are there for its members' names, or lead to the other as well."""
    return all(service.headless or service in other.services for service in workload.services)
