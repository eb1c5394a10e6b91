"""Detects the arbiters of replicated data stores, which vote in elections but serve no requests."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping

from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.mounts import has_persistent_mount
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads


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
