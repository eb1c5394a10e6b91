"""Describes each kind of planned fault as data, for the planner, the executor and the generated tests."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage


class Hits(Enum):
    """What the target of a fault is, from the point of view of the service under test."""

    ITSELF = auto()
    CALL = auto()
    DEPENDENCY = auto()
    NODES = auto()


@dataclass(frozen=True)
class Procedure:
    """A `fault` of the catalogue in one of its variants, and how a plan uses it."""

    hits: Hits
    fault: str
    variant: str = ""
    is_held: bool = False  # it is a filter that stays for a set time; any other fault stays until the recovery
    replaces_pods: bool = False  # so replacing the target's pods once more is no cure
    restarts_container: bool = False  # the kubelet's back-off grows with each restart, so the outage fills no cell


PROCEDURES: Mapping[Scenario | Stage, Procedure] = {
    Scenario.POD: Procedure(Hits.ITSELF, "pod-kill", replaces_pods=True),
    Scenario.ROLLOUT: Procedure(Hits.ITSELF, "rolling-update", replaces_pods=True),
    Scenario.NODE: Procedure(Hits.NODES, "node-power-cut"),
    Scenario.ZONE: Procedure(Hits.NODES, "zone-outage"),
    Scenario.CONTROL_PLANE: Procedure(Hits.NODES, "master-power-cut"),
    Scenario.DRAIN: Procedure(Hits.NODES, "node-drain"),
    Stage.CRASH: Procedure(Hits.ITSELF, "container-kill", restarts_container=True),
    Stage.DNS: Procedure(Hits.ITSELF, "dns-failure", is_held=True),
    Stage.SILENT: Procedure(Hits.CALL, "dependency-block", "reset", is_held=True),
    Stage.SLOW: Procedure(Hits.CALL, "dependency-delay", is_held=True),
    Stage.GONE: Procedure(Hits.DEPENDENCY, "pod-cut-off", "deleted", replaces_pods=True),
    Stage.RESTARTED: Procedure(Hits.DEPENDENCY, "container-kill", restarts_container=True),
    Stage.AWAY_AT_START: Procedure(Hits.DEPENDENCY, "pod-kill", "delete"),  # of the caller, within a patch
}
