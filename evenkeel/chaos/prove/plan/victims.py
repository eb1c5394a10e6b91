"""Finds the victims on which a fault runs a test the way that its estimate assumes."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.base.result.measurement import estimate_for_target, is_worst_case
from evenkeel.base.result.plan import PlannedTest, Stage
from evenkeel.chaos.context.application import TEMPLATE_KINDS
from evenkeel.chaos.prove.plan.model import Application, Service, hits_nodes, own_victim
from evenkeel.report.wording import count


class UnsupportedError(Exception):
    """No fault can run the test. The message says why."""


def victims_for(application: Application, test: PlannedTest) -> list[str]:
    """Return the victims of which any one would cover `test`. Raises `UnsupportedError` if there is none."""
    service = application.services.get(test.service)
    is_current = test in application.by_workload(replace(test, workload=""))
    if service is None or not is_current or (test.dependency and not application.has_call(test)):
        raise UnsupportedError("it has disappeared during the run")
    if service.unsupported_reason:
        raise UnsupportedError(service.unsupported_reason)
    if test.kind in (Stage.GONE, Stage.AWAY_AT_START):
        _require_own(application, test)
    elif test.kind is Stage.RESTARTED:
        _require_restartable(application.prerequisites.get(test.dependency))
    elif test.dependency and not application.call(test).reference:
        raise UnsupportedError("no Service selects the dependency, so the calls to it can't be disturbed")
    if test.scenario is Scenario.ROLLOUT and service.kind not in TEMPLATE_KINDS:
        raise UnsupportedError(f"a {service.kind} has no pod template to change; test its update with `chaos.patched`")
    if not hits_nodes(test.kind):
        return [own_victim(test)]
    if not service.row.probed_as:
        raise UnsupportedError("no Service selects its pods, so a fault on nodes would measure nothing of it")
    if (cell := application.cell(test)) is None:
        raise UnsupportedError("the failure matrix no longer has that cell")
    return _nodes_or_zones(application, service.nodes, cell)


def beyond_cluster(application: Application, test: PlannedTest, victims: Sequence[str]) -> str:
    """Return why this cluster could not lose any of the nodes or zones even if it were healthy; empty if it could."""
    control_planes = application.control_planes
    workers = application.zones.keys() - control_planes

    def reason(victim: str) -> str:
        in_zone = {node for node, zone in application.zones.items() if zone == victim}
        lost = in_zone if test.kind is Scenario.ZONE else {victim or min(control_planes, default="")}
        if control_planes and 2 * len(control_planes - lost) <= len(control_planes):
            return f"the cluster has {count(len(control_planes), 'control-plane node')}, and would lose its majority"
        return f"the cluster has {count(len(workers), 'worker')}, and would keep none" if workers <= lost else ""

    reasons = list(map(reason, victims)) if hits_nodes(test.kind) and workers else []
    return reasons[0] if reasons and all(reasons) else ""


def _require_restartable(prerequisite: Service | None) -> None:
    if prerequisite is None:
        raise UnsupportedError("the prerequisite has been replaced during the run")
    if prerequisite.unsupported_reason:
        raise UnsupportedError(prerequisite.unsupported_reason)
    if not prerequisite.has_data_volume:
        raise UnsupportedError("a restart would erase the prerequisite's files; give it a volume, such as an emptyDir")


def _require_own(application: Application, test: PlannedTest) -> None:
    if test.dependency in application.prerequisites:
        raise UnsupportedError("a prerequisite is only made silent and slow, and restarted")
    dependency = application.services.get(test.dependency)
    if dependency is None:
        raise UnsupportedError("the dependency is outside the namespace, so only the calls to it are disturbed")
    if dependency.unsupported_reason:
        raise UnsupportedError(dependency.unsupported_reason)
    call = application.call(test)
    if test.kind is Stage.AWAY_AT_START and (call.to_pods or not call.service):
        raise UnsupportedError("the dependency is not called through one Service")


def _nodes_or_zones(application: Application, hosts: frozenset[str], cell: Cell) -> list[str]:
    """Return the nodes or zones whose failure tests a cell. `hosts` are the nodes that run the service's pods.

    The estimate's worst cases are preferred, and among them those that run a pod of the service. An empty name stands
    for the control-plane node of etcd's leader. Raises `UnsupportedError` if nothing fits.
    """
    if cell.scenario is Scenario.ZONE:
        kind = "Zone"
        candidates = set(application.zones.values()) - {""}
        hosting = candidates & {application.zones.get(node) for node in hosts}
    else:
        kind = "Node"
        workers = (application.zones.keys() | hosts) - application.control_planes
        candidates = set(application.control_planes) if cell.scenario is Scenario.CONTROL_PLANE else workers
        hosting = candidates & hosts
    worst = {name for name in candidates if is_worst_case(cell, f"{kind} {name}")}
    is_caused_by_dependency = bool(cell.chain)
    if is_caused_by_dependency and hosting and not hosting & worst:
        # The worst case would hit only the dependency, so take the worst of those that run the service itself.
        severities = {name: estimate_for_target(cell, f"{kind} {name}").severity for name in hosting}
        chosen = {name for name in hosting if severities[name] == max(severities.values())}
    elif cell.effect not in (Effect.OK, Effect.UNKNOWN):  # the estimate predicts harm
        chosen = (hosting & worst) or worst
    elif cell.scenario is Scenario.CONTROL_PLANE and not hosting:
        chosen = {"", *candidates}  # the cell claims that the service runs on without any one of them
    else:
        chosen = (hosting & worst) or hosting
    if not chosen:
        raise UnsupportedError(
            "its pods are in no known zone" if kind == "Zone" else "its worst case is on a control-plane node"
        )
    return sorted(chosen)
