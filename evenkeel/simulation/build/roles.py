"""Detects what serves no client requests: metrics-only Services, and arbiters of replicated data stores."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping

from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.snapshot.views.mounts import has_persistent_mount
from evenkeel.snapshot.views.ports import is_metrics_port
from evenkeel.snapshot.views.routes import Routes
from evenkeel.snapshot.views.services import Services
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload, all_workloads


def metrics_only_service_ids(services: Services) -> Collection[int]:
    """Return the `id()` of each Service that has only metrics ports and is not the target of any route.

    Services with other ports are never included, because no object shows who calls them. The result is empty if the
    routes cannot be read.
    """
    candidates = [
        service for service in services.with_selector() if _has_only_metrics_ports(service, services.workloads(service))
    ]
    try:
        routed = {target.service for target in Routes(services.snapshot, services.profile).targets()}
    except Unreadable:
        return ()
    return {id(service) for service in candidates if service.key not in routed}


def _has_only_metrics_ports(service: Service, workloads: Collection[Workload]) -> bool:
    ports = service.spec.ports or ()
    if not ports or service.spec.type != "ClusterIP":
        return False
    containers = [container for workload in workloads for container in workload.containers]
    return bool(workloads) and all(is_metrics_port(port, containers) for port in ports)


def find_arbiters(snapshot: Snapshot) -> Mapping[Workload, Workload]:
    """Return a mapping from each arbiter StatefulSet to the StatefulSet whose elections it votes in.

    An arbiter has the same image and ports as the data store, but no persistent data and no client Service of its own.
    Call this through `Snapshot.derive`.
    """
    groups: dict[object, list[Workload]] = defaultdict(list)
    for workload in snapshot.derive(all_workloads):
        if isinstance(workload.object, StatefulSet) and workload.spec.containers:
            container = workload.spec.containers[0]
            ports = frozenset(port.container_port for port in container.ports or ())
            groups[workload.namespace, image_name(container.image), ports].append(workload)
    arbiters = {}
    for group in groups.values():
        data_stores = [workload for workload in group if _keeps_data(workload)]
        for workload in group:
            data_store = next(
                (candidate for candidate in data_stores if _has_no_own_clients(workload, candidate)), None
            )
            if data_store is not None and workload not in data_stores:
                arbiters[workload] = data_store
    return arbiters


def _keeps_data(workload: Workload) -> bool:
    return has_persistent_mount(workload, (workload.spec.containers or [])[0])


def _has_no_own_clients(workload: Workload, other: Workload) -> bool:
    """Return whether each Service of `workload` is headless or also selects `other`."""
    return all(service.headless or service in other.services for service in workload.services)
