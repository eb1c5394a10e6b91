"""Finds the targets on which a fault tests a subject the way that its estimate assumes."""

from __future__ import annotations

from evenkeel.base.result.matrix import ROLLOUT_KINDS, Cell, Effect, Scenario
from evenkeel.base.result.measurement import is_worst_case
from evenkeel.base.result.plan import Subject
from evenkeel.chaos.prove.model import Application


class UnsupportedError(Exception):
    """No fault can test the subject. The message says why."""


def targets_for(application: Application, subject: Subject) -> list[str]:
    """Return the targets, as in `Aim`, of which any one tests `subject`.

    Raises:
        UnsupportedError: There is none.
    """
    service = application.services[subject.service]
    if service.unsupported_reason:
        raise UnsupportedError(service.unsupported_reason)
    if subject.scenario is None:
        if not service.functional:
            raise UnsupportedError("only a real request shows what it does; define one under `probes` in the policy")
        return [f"{subject.service}={subject.dependency}"]
    cell = application.cell(subject)
    if subject.scenario.traits.hits_one_workload:
        return [_service_to_hit(application, subject.service, cell)]
    return _nodes_or_zones(application, service.nodes, cell)


def _service_to_hit(application: Application, name: str, cell: Cell) -> str:
    """Return the service itself, or the dependency whose pod or rollout is its worst case."""
    cause = application.services.get(cell.chain[-1]) if cell.chain else None
    service = application.services[name] if cause is None or cause.unsupported_reason else cause
    if cell.scenario is Scenario.ROLLOUT and service.kind not in ROLLOUT_KINDS:
        raise UnsupportedError(f"only a {' or '.join(ROLLOUT_KINDS)} can be rolled out by a plan")
    return service.row.name


def _nodes_or_zones(application: Application, hosts: frozenset[str], cell: Cell) -> list[str]:
    if cell.scenario is Scenario.ZONE:
        kind = "Zone"
        candidates = set(application.zones.values()) - {""}
        own = candidates & {application.zones.get(node) for node in hosts}
    else:
        kind = "Node"
        workers = (application.zones.keys() | hosts) - application.control_planes
        candidates = set(application.control_planes) if cell.scenario is Scenario.CONTROL_PLANE else workers
        own = candidates & hosts
    worst = {name for name in candidates if is_worst_case(cell, f"{kind} {name}")}
    if cell.effect not in (Effect.OK, Effect.UNKNOWN):
        chosen = worst
    elif cell.scenario is Scenario.CONTROL_PLANE and not own:
        chosen = {"", *candidates}  # the cell claims that the service runs on without any one of them
    else:
        chosen = own & worst or own
    if not chosen:
        raise UnsupportedError(
            "its pods are in no known zone" if kind == "Zone" else "its worst case is on a control-plane node"
        )
    return sorted(chosen)
