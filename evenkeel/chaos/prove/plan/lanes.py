"""Divides an application into lanes, whose faults may run at the same time, and chooses the fault that starts next.

Services that share a call, a workload, a journey or a PodDisruptionBudget are in one lane. A fault without a lane runs
while no other does.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from evenkeel.base.result.plan import PlannedTest
from evenkeel.chaos.prove.plan.model import MAX_VICTIMS, Application, Lane, PlannedFault
from evenkeel.kube.objects.policy import ResourceQuota
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.workloads import workloads_by_budget

MAX_LANES = 5


class Running(NamedTuple):
    fault: PlannedFault
    remaining_s: float = 0.0  # by its estimate
    is_injected: bool = True  # afterwards it only watches and repairs


def divide(application: Application, tests: Iterable[PlannedTest], snapshot: Snapshot) -> list[Lane]:
    """Return lanes with about the same number of tests each, or none if there would be only one.

    Each fault checks a quota or a budget only for itself, so two faults must not draw on the same one.
    """
    journeys = application.clients.journeys if application.clients else ()
    if not all(journeys):  # one of them may reach any service
        return []
    try:
        if any(snapshot.list_in_namespace(ResourceQuota, name) for name in application.namespaces):
            return []
        budgets = [{each.reference for each in selected} for selected in snapshot.derive(workloads_by_budget).values()]
    except Unreadable:
        return []
    services = application.services
    links = [application.connected_to({name}) | set(service.row.workloads) for name, service in services.items()]
    groups: list[set[str]] = []
    for link in (*links, *map(set, journeys), *filter(None, budgets)):
        linked = [group for group in groups if group & link]
        groups = [*(group for group in groups if group not in linked), link.union(*linked)]
    counts = Counter(test.service for test in tests)

    def size(names: Collection[str]) -> int:
        return sum(counts[name] for name in names)

    lanes: list[set[str]] = [set() for _ in range(min(MAX_LANES, sum(size(group) > 0 for group in groups)))]
    if len(lanes) < 2:
        return []
    for group in sorted(groups, key=lambda group: (-size(group), min(group))):
        min(lanes, key=size).update(group & services.keys())
    return list(map(frozenset, lanes))


def next_fault(
    application: Application, faults: Sequence[PlannedFault], running: Sequence[Running], max_faults: int = MAX_LANES
) -> PlannedFault | None:
    """Return the first of the planned `faults` that may start beside the `running` ones, if any.

    Together they hit no more victims, and start no more pods, than one shared fault may.
    """
    if not running:
        return next(iter(faults), None)
    if len(running) >= max_faults:
        return None
    injected = [other.fault for other in running if other.is_injected]
    occupied = {other.fault.lane for other in running}
    for fault in faults:
        if not fault.lane:
            return None
        together = [fault, *injected]
        has_room = sum(each.starts for each in together) <= application.max_starts or not fault.starts
        if fault.lane not in occupied and has_room and sum(len(each.victims) for each in together) <= MAX_VICTIMS:
            return fault
        occupied.add(fault.lane)  # the faults of a lane keep their order
    return None
