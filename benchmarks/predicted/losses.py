"""The product's own faults, aimed where an estimate says that it hurts most, while every service is probed."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from benchmarks.predicted.services import LABEL
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.control_plane.master_power_cut import MasterPowerCut
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Victim
from evenkeel.chaos.faults.nodes.eviction import cordon, evict_all, evictable
from evenkeel.chaos.faults.nodes.node_drain import NodeDrain
from evenkeel.chaos.faults.nodes.node_power_cut import NodePowerCut
from evenkeel.chaos.faults.pods.pod_kill import KILL, PodKill
from evenkeel.chaos.faults.pods.rolling_update import RollingUpdate
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.base import Items
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, name
from evenkeel.prober.config import Target
from evenkeel.result.matrix import Scenario
from evenkeel.safety.preflight import ClusterState, Refusal
from evenkeel.timing.waiting import attempts

APART_S = 1.5  # between two pods that are killed, or workloads that are updated: starts take the machine's processors
DRAINED_WITHIN_S = 40.0
ANSWERED_WITHIN_S = 20.0
PATHS = {"Deployment": "deployments", "StatefulSet": "statefulsets", "DaemonSet": "daemonsets"}


class Aimed(Fault):
    """What it breaks is given. `held` is filled by those that can't be carried through: the services that stop them."""

    def __init__(self, victim: Victim, doors: Sequence[Target], namespace: str) -> None:
        self.victim, self.doors, self.namespace = victim, doors, namespace
        self.held: set[str] = set()

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        return self.victim

    def blast(self, context: ExperimentContext, cluster_state: ClusterState, victim: Victim) -> list[Refusal]:
        """Services are lost on purpose."""
        return []

    def probes(self, context: ExperimentContext) -> Sequence[Target]:
        return self.doors

    def over(self, seen: Observation) -> bool:
        """As soon as every service answers."""
        return True


class NodeDies(Aimed, NodePowerCut):
    pass


class MasterDies(Aimed, MasterPowerCut):
    pass


class ZoneDies(Aimed, ZoneOutage):
    pass


class PodsDie(Aimed, PodKill):
    """One pod of each service, one after the other. The victim's names are theirs, with commas between them."""

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        there = {pod.name: pod.metadata.uid for pod in pods(context.rest, self.namespace)}
        return {f"UID of {pod}": there.get(pod, "gone") for pod in victim.name.split(",")}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        there = {pod.name: pod.metadata.uid for pod in pods(context.rest, self.namespace)}
        for pod in victim.name.split(","):
            one = Victim(kind="Pod", name=pod, namespace=self.namespace, uid=there[pod], target=KILL)
            _surely(partial(PodKill.inject, self, context, one))
            time.sleep(APART_S)


class NodeDrained(Aimed, NodeDrain):
    """Who lets no pod go does not keep the others from being measured."""

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        cordon(context.rest, victim.node, unschedulable=True)
        with suppress(ClusterError):
            evict_all(context.rest, victim.node, DRAINED_WITHIN_S)
        self.held = {pod.labels.get(LABEL, "") for pod in evictable(context.rest, victim.node)}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Closed, and no pod there but those that are held."""
        return Fault.proven(self, victim, before, after)


class AllUpdated(Aimed, RollingUpdate):
    """Every workload gets a template that differs by an annotation, one after the other."""

    def rollback(self, context: ExperimentContext, victim: Victim) -> None:
        """None: the annotation goes with the namespace."""

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        found: dict[str, list[str]] = {}
        for pod in pods(context.rest, self.namespace):
            if pod.controller is not None:
                found.setdefault(f"pods of {pod.labels.get(LABEL)}", []).append(pod.name + pod.metadata.uid)
        return {who: " ".join(sorted(names)) for who, names in found.items()}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        marked = {"spec": {"template": {"metadata": {"annotations": {"evenkeel.dev/updated": victim.mark}}}}}
        for path, _ in workloads(context.rest, self.namespace):
            _surely(partial(context.rest.merge, path, marked))
            time.sleep(APART_S)

    def over(self, seen: Observation) -> bool:
        time.sleep(1.0)  # three lists each time
        self.held = {
            one["spec"]["template"]["metadata"]["labels"][LABEL]
            for _, one in workloads(seen.context.rest, self.namespace)
            if not updated(one)
        }
        return not self.held


BY_LOSS: Mapping[Scenario, type[Aimed]] = {
    Scenario.POD: PodsDie,
    Scenario.NODE: NodeDies,
    Scenario.ZONE: ZoneDies,
    Scenario.MASTER: MasterDies,
    Scenario.DRAIN: NodeDrained,
    Scenario.ROLLOUT: AllUpdated,
}


def _surely(change: Callable[[], object]) -> None:
    """Repeat a change until the API server answers. Not found then means that an earlier attempt deleted the object."""
    why: RestError | None = None
    for _ in attempts(ANSWERED_WITHIN_S, every_s=0.5):
        try:
            change()
            return
        except RestError as error:
            if error.status == 404:
                return
            if error.status:
                raise
            why = error
    assert why is not None
    raise why


def pods(rest: Rest, namespace: str) -> list[Pod]:
    """Those that have not finished and are not ending."""
    found = rest.get(f"/api/v1/namespaces/{name(namespace)}/pods", Items[Pod]).items
    return [pod for pod in found if not pod.finished and not pod.metadata.deletion_timestamp]


def workloads(rest: Rest, namespace: str) -> list[tuple[str, dict[str, Any]]]:
    """Each with its path."""
    found = []
    for kind in PATHS.values():
        base = f"/apis/apps/v1/namespaces/{name(namespace)}/{kind}"
        items: dict[str, Any] = rest.get(base, dict)
        found += [(f"{base}/{name(one['metadata']['name'])}", one) for one in items["items"]]
    return found


def updated(workload: Mapping[str, Any]) -> bool:
    """Whether every pod is of the newest template and Ready. DaemonSets have other words for it."""
    status = workload["status"]
    if status.get("observedGeneration", 0) < workload["metadata"]["generation"]:
        return False
    if "desiredNumberScheduled" in status:
        wanted = status["desiredNumberScheduled"]
        words: tuple[str, ...] = ("updatedNumberScheduled", "numberReady")
    else:
        wanted = workload["spec"].get("replicas", 1)
        words = ("updatedReplicas", "readyReplicas", "replicas")
    return all(status.get(word, 0) == wanted for word in words)


def zone(cluster: Cluster, wanted: str) -> list[str]:
    """The nodes of a zone."""
    return sorted(node.name for node in cluster.nodes() if node.zone == wanted)
