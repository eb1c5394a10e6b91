"""Variants of the failure matrix's faults for a planned run: on a given node or zone, or on several workloads at once.

They keep the ids, safeguards and limits of the faults that they derive from, and are not part of the catalogue. A node
or zone may be chosen for a dependency that runs there, so these have no `application_targets`: `evenkeel.chaos.prove`
decides for each service whether it was hit.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures, replacements
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.control_plane.master_power_cut import ControlPlanePowerCut
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.chaos.faults.fault_checks import During
from evenkeel.chaos.faults.nodes.node_drain import NodeDrain
from evenkeel.chaos.faults.nodes.node_power_cut import NodePowerCut
from evenkeel.chaos.faults.observation import Observation, Step
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.pods import app_pods, revisions, rolling_update
from evenkeel.chaos.faults.pods.pod_kill import PodKill
from evenkeel.chaos.faults.pods.rolling_update import RollingUpdate
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import Poller, pod_states
from evenkeel.chaos.result import Check
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.chaos.safety.rollback import Rollback, rollback


def _node_victim(context: ExperimentContext, node: str) -> Victim:
    return node_failures.with_lost_replica_count(context, Victim("Node", node, nodes=(node,)))


class PowerCutOf(NodePowerCut):
    """The given worker loses power."""

    application_targets = ()

    def __init__(self, node: str) -> None:
        self._node = node

    def select(self, context: ExperimentContext, target: str) -> Victim:
        # A plan that was made without the nodes takes each host for a worker, but this fault does not measure the
        # control plane closely.
        if any(node.control_plane for node in context.nodes() if node.name == self._node):
            raise NoVictimError(f"{self._node} is a control-plane node; test it with --fault {ControlPlanePowerCut.id}")
        return _node_victim(context, self._node)


class DrainOf(NodeDrain):
    """The given worker is drained."""

    application_targets = ()

    def __init__(self, node: str) -> None:
        self._node = node

    def select(self, context: ExperimentContext, target: str) -> Victim:
        return _node_victim(context, self._node)


class ControlPlanePowerCutOf(ControlPlanePowerCut):
    """The given control-plane node loses power, or that of etcd's leader if the name is empty."""

    def __init__(self, node: str) -> None:
        self._node = node

    def select(self, context: ExperimentContext, target: str) -> Victim:
        if not self._node:
            return super().select(context, target)
        victim = node_failures.nodes_with_leaders(context, [self._node], etcd.leadership(context).leader)
        return node_failures.with_lost_replica_count(context, victim)


class OutageOf(ZoneOutage):
    """The given zone loses power."""

    application_targets = ()

    def __init__(self, zone: str) -> None:
        self._zone = zone

    def select(self, context: ExperimentContext, target: str) -> Victim:
        nodes = sorted(node.name for node in context.cluster.nodes() if node.zone == self._zone)
        if not nodes:
            raise NoVictimError(f"no node is in zone {self._zone}; check the labels topology.kubernetes.io/zone")
        victim = node_failures.nodes_with_leaders(context, nodes, etcd.leadership(context).leader, "Zone", self._zone)
        return node_failures.with_lost_replica_count(context, victim)


class PodKills(PodKill):
    """One pod of each of the first `count` applications is killed. They must be in one namespace."""

    def __init__(self, count: int) -> None:
        self._count = count
        self.disruption = dataclasses.replace(PodKill.disruption, safeguards=(self._require_allowed_disruptions,))
        self.observers = (Poll(self._other_pods_poller), Steps(self._replacement_steps))

    def select(self, context: ExperimentContext, target: str) -> Victim:
        if self._count == 1:
            return super().select(context, target)
        pods = [app_pods.ready_pods(each)[0] for each in _contexts(context, self._count)]
        victim = Victim.from_pods(*pods, reason="one of each workload, without grace", target=target)
        return replace(victim, name=", ".join(victim.names))

    def _require_allowed_disruptions(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return app_pods.require_allowed_disruptions(_contexts(context, self._count), victim)

    def _other_pods_poller(self, context: ExperimentContext) -> Poller:
        """Return a poller for the applications after the first, which every experiment polls."""
        selectors = [(each, each.workload().spec.selector) for each in _contexts(context, self._count)[1:]]
        return Poller(
            "other-pods",
            lambda: {f"pods/{each.app_name}": pod_states(each.app_pods(selector)) for each, selector in selectors},
        )

    def _replacement_steps(self, observation: Observation) -> list[Step]:
        return [
            replace(step, subject=each.app_name) if self._count > 1 else step
            for each in _contexts(observation.context, self._count)
            for step in replacements.replacement_steps(replace(observation, context=each))
        ]


class RollingUpdates(RollingUpdate):
    """A good revision of each of the first `count` applications is rolled out. They must be in one namespace."""

    def __init__(self, count: int) -> None:
        self._count = count
        self.disruption = dataclasses.replace(
            RollingUpdate.disruption, safeguards=(self._require_working_strategies,), footprints=self._footprints
        )
        self.observers = (Poll(self._poller), Steps(self._steps))
        self.checks = (During(self._check, pollers=(revisions.POLLER_NAME,)),)

    def select(self, context: ExperimentContext, target: str) -> Victim:
        first = super().select(context, target)
        names = tuple(each.deployment().name for each in _contexts(context, self._count))
        return replace(first, name=", ".join(names), members=names, reason=self.targets[target])

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        for each, part in self._parts(context, victim):
            super().inject(each, part)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        evidence: dict[str, Any] = {}
        for each, part in self._parts(context, victim):
            evidence |= {f"{key} of {part.name}": value for key, value in super().evidence(each, part).items()}
        return evidence

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        deployments = [rolling_update.restore_arguments(*part) for part in self._parts(context, victim)]
        text = f"roll {victim.namespace}/{victim.name} back to the template it had"
        arguments = {"namespace": victim.namespace, "deployments": deployments}
        return rollback(revisions.restore_deployments, text, context.cluster, arguments)

    def _parts(self, context: ExperimentContext, victim: Victim) -> list[tuple[ExperimentContext, Victim]]:
        """Return the context and the victim of each rollout. A tag identifies the ReplicaSet of one Deployment."""
        return [
            (each, replace(victim, name=each.app_name, members=(), tag=f"{victim.tag}-{index}"))
            for index, each in enumerate(_contexts(context, self._count))
        ]

    def _require_working_strategies(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        parts = self._parts(context, victim)
        return [refusal for part in parts for refusal in rolling_update.require_working_strategy(*part)]

    def _footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        parts = self._parts(context, victim)
        footprints = [footprint for part in parts for footprint in rolling_update.rollout_footprints(*part)]
        # A Service that selects several of the Deployments may lose the pods of all of them at once.
        stopped = {uid for each in footprints if each.max_pods >= len(each.uids) for uid in each.uids}
        return [*footprints, Footprint(uids=stopped, namespace=victim.namespace)]

    def _poller(self, context: ExperimentContext) -> Poller:
        pollers = [revisions.rollout_poller(each) for each in _contexts(context, self._count)]

        def poll() -> Mapping[str, Any]:
            return {subject: state for poller in pollers for subject, state in poller.poll().items()}

        return Poller(revisions.POLLER_NAME, poll, pollers[0].every_s * len(pollers))

    def _observations(self, observation: Observation) -> list[Observation]:
        parts = self._parts(observation.context, observation.victim)
        return [replace(observation, context=each, victim=part) for each, part in parts]

    def _steps(self, observation: Observation) -> list[Step]:
        return [
            replace(step, subject=each.victim.name)
            for each in self._observations(observation)
            for step in rolling_update.rollout_steps(each)
        ]

    def _check(self, observation: Observation) -> list[Check]:
        return [
            replace(check, subject=each.victim.name)
            for each in self._observations(observation)
            for check in rolling_update.check_rollout(each)
        ]


def _contexts(context: ExperimentContext, count: int) -> Sequence[ExperimentContext]:
    return [context.about(app) for app in context.applications[:count]]
