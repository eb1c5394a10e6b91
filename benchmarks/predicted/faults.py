"""Evenkeel's own faults, applied to the victims that the matrix names, while every service is probed."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from benchmarks.predicted.services import LABEL
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.control_plane.master_power_cut import ControlPlanePowerCut
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.nodes.eviction import cordon, evict_all, evictable
from evenkeel.chaos.faults.nodes.node_drain import NodeDrain
from evenkeel.chaos.faults.nodes.node_power_cut import NodePowerCut
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Send, Until
from evenkeel.chaos.faults.pods.pod_kill import KILL_VARIANT, PodKill
from evenkeel.chaos.faults.pods.rolling_update import RollingUpdate
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.base import ObjectList
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, quote_name

STAGGER_S = 1.5  # between two pod kills or rollouts, because starting pods uses much CPU
DRAIN_TIMEOUT_S = 30.0
API_TIMEOUT_S = 20.0
PATHS = {"Deployment": "deployments", "StatefulSet": "statefulsets", "DaemonSet": "daemonsets"}


class TargetedFault(Fault):
    """A fault with a given victim. `held` collects the services that block a drain or a rollout."""

    def __init__(self, victim: Victim, further_probes: Sequence[Probe], namespace: str) -> None:
        self.victim = victim
        self.further_probes = further_probes
        self.namespace = namespace
        self.held: set[str] = set()
        self.disruption = replace(self.disruption, safeguards=())  # the outages are intended
        self.observers = (Send(lambda context: further_probes), Until(self.is_complete))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return self.victim

    def is_complete(self, observation: Observation) -> bool:
        """Return True, so that the observation ends as soon as every service responds."""
        return True


class NodeFailure(TargetedFault, NodePowerCut):
    pass


class ControlPlaneFailure(TargetedFault, ControlPlanePowerCut):
    pass


class ZoneFailure(TargetedFault, ZoneOutage):
    pass


class PodFailures(TargetedFault, PodKill):
    """Kills the pods that the victim names in turn."""

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        uids = {pod.name: pod.metadata.uid for pod in pods(context.rest, self.namespace)}
        return {f"UID of {pod}": uids.get(pod, "gone") for pod in victim.names}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        uids = {pod.name: pod.metadata.uid for pod in pods(context.rest, self.namespace)}
        for pod in victim.names:
            pod_victim = Victim(kind="Pod", name=pod, namespace=self.namespace, uids=(uids[pod],), variant=KILL_VARIANT)
            retry_change(partial(PodKill.inject, self, context, pod_victim))
            time.sleep(STAGGER_S)


class Drain(TargetedFault, NodeDrain):
    """A drain that tolerates blocked evictions, so that the other services can still be measured."""

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        cordon(context.rest, victim.node)
        with suppress(ClusterError):
            evict_all(context.rest, victim.node, DRAIN_TIMEOUT_S)
        remaining = evictable(context.rest, victim.node)
        self.held = {pod.labels[LABEL] for pod in remaining if pod.namespace == self.namespace}

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return the evidence of a drain, without the pods whose eviction is blocked."""
        remaining = sorted(
            pod.name
            for pod in evictable(context.rest, victim.node)
            if pod.namespace != self.namespace or pod.labels[LABEL] not in self.held
        )
        return {**super().evidence(context, victim), f"evictable pods on {victim.node}": ", ".join(remaining) or "none"}


class Rollouts(TargetedFault, RollingUpdate):
    """Rolls out the services that the victim names in turn, by changing an annotation of their pod templates."""

    def rollback(self, context: ExperimentContext, victim: Victim) -> None:
        """Do nothing: the annotation is deleted with the namespace."""

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        pod_ids: dict[str, list[str]] = {}
        for pod in pods(context.rest, self.namespace):
            if pod.labels[LABEL] in victim.names:
                pod_ids.setdefault(f"pods of {pod.labels.get(LABEL)}", []).append(pod.name + pod.metadata.uid)
        return {key: " ".join(sorted(names)) for key, names in pod_ids.items()}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        patch = {"spec": {"template": {"metadata": {"annotations": {"evenkeel.dev/updated": victim.tag}}}}}
        for path, workload in workloads(context.rest, self.namespace):
            if _service_of(workload) in victim.names:
                retry_change(partial(context.rest.merge, path, patch))
                time.sleep(STAGGER_S)

    def is_complete(self, observation: Observation) -> bool:
        time.sleep(1.0)  # each check makes three LIST requests
        self.held = {
            _service_of(workload)
            for _, workload in workloads(observation.context.rest, self.namespace)
            if not is_rolled_out(workload)
        }
        return not self.held


FAULT_BY_SCENARIO: Mapping[Scenario, type[TargetedFault]] = {
    Scenario.POD: PodFailures,
    Scenario.NODE: NodeFailure,
    Scenario.ZONE: ZoneFailure,
    Scenario.CONTROL_PLANE: ControlPlaneFailure,
    Scenario.DRAIN: Drain,
    Scenario.ROLLOUT: Rollouts,
}


def _service_of(workload: Mapping[str, Any]) -> str:
    return str(workload["spec"]["template"]["metadata"]["labels"][LABEL])


def retry_change(change: Callable[[], object]) -> None:
    """Repeat a change until the API server answers. Not found then means that an earlier attempt deleted the object."""
    last_error: RestError | None = None
    for _ in attempts(API_TIMEOUT_S, every_s=0.5):
        try:
            change()
            return
        except RestError as error:
            if error.status == 404:
                return
            if error.status:
                raise
            last_error = error
    assert last_error is not None
    raise last_error


def pods(rest: Rest, namespace: str) -> list[Pod]:
    """Return the pods that are neither finished nor terminating."""
    items = rest.get(f"/api/v1/namespaces/{quote_name(namespace)}/pods", ObjectList[Pod]).items
    return [pod for pod in items if not pod.finished and not pod.metadata.deletion_timestamp]


def workloads(rest: Rest, namespace: str) -> list[tuple[str, dict[str, Any]]]:
    """Return the API path and the object of every Deployment, StatefulSet and DaemonSet in the namespace."""
    entries = []
    for kind in PATHS.values():
        base = f"/apis/apps/v1/namespaces/{quote_name(namespace)}/{kind}"
        items: dict[str, Any] = rest.get(base, dict)
        entries += [(f"{base}/{quote_name(workload['metadata']['name'])}", workload) for workload in items["items"]]
    return entries


def is_rolled_out(workload: Mapping[str, Any]) -> bool:
    """Return whether all pods of the workload have the newest template and are Ready."""
    status = workload["status"]
    if status.get("observedGeneration", 0) < workload["metadata"]["generation"]:
        return False
    if "desiredNumberScheduled" in status:
        desired = status["desiredNumberScheduled"]
        status_fields: tuple[str, ...] = ("updatedNumberScheduled", "numberReady")
    else:
        desired = workload["spec"].get("replicas", 1)
        status_fields = ("updatedReplicas", "readyReplicas", "replicas")
    return all(status.get(field, 0) == desired for field in status_fields)


def zone(cluster: Cluster, zone_name: str) -> list[str]:
    """Return the names of the nodes in a zone."""
    return sorted(node.name for node in cluster.nodes() if node.zone == zone_name)
