"""Builds a generated cluster with the real Karpenter, disrupts its NodePools, and follows each service's pods."""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from datetime import UTC, datetime
from math import ceil

from benchmarks.oracle import objects
from benchmarks.oracle.karpenter.generator import DO_NOT_DISRUPT, NAMESPACE, SLOW_START_ANNOTATION, Cluster
from benchmarks.oracle.karpenter.recording import Observation, Rotation, Rotations, Trigger
from benchmarks.oracle.karpenter.trials import Nodes, Trial, trials
from benchmarks.oracle.recorder import progress
from benchmarks.oracle.recording import ObservedImpact, Recording, Run
from benchmarks.oracle.workload import WORKLOAD_LABEL, Manifest
from evenkeel.audit.rehearsal import karpenter, kubelets
from evenkeel.audit.rehearsal.api import path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.settling import wait_for
from evenkeel.base.cpus import usable_cpus
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S
from evenkeel.model.simulation.cloud import KARPENTER_NODE_POOL

_POLL_S = 0.5
_EXPIRES_IN_S = 10
_SLOW_STAGES = kubelets.TIMED_STAGES.replace(kubelets.START_ANNOTATION, SLOW_START_ANNOTATION)


class Follower:
    """Follows the pods of each service. It gets every change of a pod, so no outage is too short for it.

    A pod serves from when it is Ready until it is gone. That includes its preStop hook, because kube-proxy uses
    terminating endpoints while there are no others.
    """

    def __init__(self) -> None:
        self.services: dict[str, Observation] = defaultdict(Observation)
        self._serving: dict[str, dict[str, Pod]] = defaultdict(dict)
        self._out_since: dict[str, float] = {}

    @property
    def down(self) -> set[str]:
        """The services that are out now."""
        return set(self._out_since)

    def record(self, pod: Pod, gone: bool, now: float) -> None:
        """Take note of a pod's state at the time `now`."""
        service, uid = _service_of(pod), pod.metadata.uid
        observation, serving = self.services[service], self._serving[service]
        observation.evictions += gone
        if pod.status.condition_is_true("Ready") and not gone:
            serving[uid] = pod
            self._end_outage(service, now)
        elif serving.pop(uid, None) and not serving:
            observation.outages += 1
            self._out_since[service] = now
        observation.lost_all_ready_pods |= not any(backend.ready for backend in serving.values())

    def finish(self, now: float) -> set[str]:
        """Count the outages that have not ended until `now`, and return their services."""
        down = self.down
        for service in down:
            self._end_outage(service, now)
        return down

    def _end_outage(self, service: str, now: float) -> None:
        if service in self._out_since:
            observation, seconds = self.services[service], round(now - self._out_since.pop(service), 2)
            observation.out_s = max(observation.out_s, seconds)


def record(plane: ControlPlane, cluster: Cluster, searches: int) -> Iterator[Rotations]:
    """Build the cluster on an unused control plane, and yield the recording after each disruption.

    `searches` limits the disruptions of a few nodes, which look for further outages.
    """
    _build(plane, cluster)
    plane.checkpoint()
    pods = plane.state.list(Pod)
    recording = Recording(
        name=f"seed-{cluster.seed}",
        kubernetes_version=plane.version(),
        taken=datetime.now(UTC),
        services=sorted({_service_of(pod) for pod in pods}),
        runs=[],
        objects=[*objects.read(plane), *_karpenter_objects(plane, cluster)],
    )
    result = Rotations(cluster=recording, rotations=[])
    pools = _grouped((node.labels[KARPENTER_NODE_POOL], node.name) for node in plane.state.list(Node))
    hosts = _grouped((_service_of(pod), pod.spec.node_name) for pod in pods)
    for trial in trials(cluster, pools, hosts, result, searches):
        plane.reset()
        plane.restart_kubelets(_SLOW_STAGES if trial.slow_pods else kubelets.TIMED_STAGES)
        rotation, outcomes = _rotate(plane, cluster, trial)
        progress(f"{recording.name}: {trial.trigger} left {len(rotation.nodes_left)} nodes after {rotation.seconds} s")
        targets = list(trial.order) or [trial.trigger.value]
        repeat = bool(recording.runs)
        recording.runs.append(Run(scenario=Scenario.UPGRADE, targets=targets, outcomes=outcomes, repeat=repeat))
        result.rotations.append(rotation)
        yield result


def _grouped(pairs: Iterable[tuple[str, str]]) -> dict[str, Nodes]:
    groups: dict[str, Nodes] = defaultdict(frozenset)
    for key, node in pairs:
        groups[key] |= {node}
    return groups


def _rotate(plane: ControlPlane, cluster: Cluster, trial: Trial) -> tuple[Rotation, dict[str, ObservedImpact]]:
    old_nodes = set(trial.order) or {node.name for node in plane.state.list(Node)}
    follower = Follower()
    with plane.state.lock:
        for pod in plane.state.list(Pod):
            follower.record(pod, False, time.monotonic())
        plane.state.pod_listener = lambda pod, gone: follower.record(pod, gone, time.monotonic())
    _begin(plane, cluster, trial)
    started, load, finished = time.monotonic(), 0.0, not trial.is_partial
    for _ in karpenter.while_active(plane, max(cluster.longest_wait_s, trial.node_start_s)):
        load = max(load, os.getloadavg()[0] / usable_cpus())
        if not _remaining(plane, old_nodes) and (trial.is_partial or not follower.down):
            time.sleep(2 * NEGLIGIBLE_OUTAGE_S)  # shows whether an outage that has just begun counts
            break
        if time.monotonic() - started > trial.limit_s:
            finished = False
            break
    with plane.state.lock:
        plane.state.pod_listener = None
        down = follower.finish(time.monotonic())
    outcomes = {service: ObservedImpact(Effect.OUT) for service, seen in follower.services.items() if seen.outages}
    if finished:
        outcomes |= _blockers(plane, _remaining(plane, old_nodes)) if trial.trigger is Trigger.DRIFT else {}
        outcomes |= dict.fromkeys(down, ObservedImpact(Effect.STUCK, "no pod became Ready again"))
    rotation = Rotation(
        trigger=trial.trigger,
        node_start_s=trial.node_start_s,
        slow_pods=trial.slow_pods,
        nodes_left=sorted(_remaining(plane, old_nodes)),
        seconds=round(time.monotonic() - started),
        finished=finished,
        load=round(load, 1),
        services=dict(follower.services),
    )
    return rotation, outcomes


def _begin(plane: ControlPlane, cluster: Cluster, trial: Trial) -> None:
    if trial.is_partial:
        for node in (candidate for candidate in plane.state.list(Node) if candidate.name not in trial.order):
            plane.api.patch(node, {"metadata": {"annotations": {DO_NOT_DISRUPT: "true"}}})
    karpenter.start(plane, trial.node_start_s, settings=trial.settings)
    if trial.trigger is Trigger.DRIFT:
        karpenter.drift(plane, trial.order)
    elif trial.trigger is Trigger.EXPIRY:
        _expire(plane, {pool.name for pool in cluster.pools if pool.expires})
    karpenter.set_budgets(plane, {pool.name: pool.budgets for pool in cluster.pools})


def _remaining(plane: ControlPlane, nodes: set[str]) -> set[str]:
    return nodes & {node.name for node in plane.state.list(Node)}


def _build(plane: ControlPlane, cluster: Cluster) -> None:
    """Launch the nodes before the pods exist. Otherwise the pods' ages would include the start of a node."""
    plane.start_api()
    crds = karpenter.definitions(plane)
    for crd in crds:
        if crd["spec"]["names"]["kind"] == "NodeClaim":  # `_expire` changes the spec, which is immutable
            for version in crd["spec"]["versions"]:
                del version["schema"]["openAPIV3Schema"]["properties"]["spec"]["x-kubernetes-validations"]
    karpenter.install(plane, crds)
    karpenter.start(plane, cluster.node_start_s)
    plane.restart_kubelets(kubelets.TIMED_STAGES)
    plane.start_controllers()
    plane.api.create({"kind": "Namespace", "metadata": {"name": NAMESPACE}})
    placeholders = [pod for pool in cluster.pools for pod in pool.placeholders()]
    for manifest in (*(pool.manifest() for pool in cluster.pools), *placeholders):
        plane.api.create(manifest)
    _wait_for_pods(plane, len(placeholders))
    plane.api.request("DELETE", path("Pod", NAMESPACE))
    _wait_for_pods(plane, 0)
    for manifest in cluster.app_manifests():
        plane.api.create(manifest)
    _wait_for_pods(plane, sum(app.replicas for app in cluster.apps))
    wait_for(plane.state, plane.check_programs, lambda: _launching(plane))
    plane.settle()


def _wait_for_pods(plane: ControlPlane, count: int) -> None:
    def outstanding() -> str:
        pods = plane.state.list(Pod)
        time.sleep(_POLL_S)
        return "" if len(pods) == count and all(pod.ready for pod in pods) else f"exactly {count} Ready pods"

    wait_for(plane.state, plane.check_programs, outstanding)


def _launching(plane: ControlPlane) -> str:
    time.sleep(_POLL_S)
    return "a NodeClaim's node" if len(karpenter.node_claims(plane)) != len(plane.state.list(Node)) else ""


def _karpenter_objects(plane: ControlPlane, cluster: Cluster) -> list[Manifest]:
    """Return the NodePools with the budgets that they get in each trial, and the NodeClaims."""
    budgets = {pool.name: pool.budgets for pool in cluster.pools}
    pools, claims = plane.api.list_manifests("NodePool"), karpenter.node_claims(plane)
    for pool in pools:
        pool["spec"]["disruption"]["budgets"] = budgets[pool["metadata"]["name"]]
    for manifest in (*pools, *claims):
        manifest["metadata"].pop("managedFields", None)
    return [*pools, *claims]


def _expire(plane: ControlPlane, pools: Collection[str]) -> None:
    """Shorten the life of the pools' nodes alike, as if the time had passed. Their replacements get the NodePool's."""
    everyone = (claim["metadata"] for claim in karpenter.node_claims(plane))
    claims = [claim for claim in everyone if claim["labels"][KARPENTER_NODE_POOL] in pools]
    oldest = min(datetime.fromisoformat(claim["creationTimestamp"]) for claim in claims)
    life_s = ceil((datetime.now(UTC) - oldest).total_seconds()) + _EXPIRES_IN_S
    for claim in claims:
        plane.api.request("PATCH", path("NodeClaim", name=claim["name"]), {"spec": {"expireAfter": f"{life_s}s"}})


def _blockers(plane: ControlPlane, nodes: Collection[str]) -> dict[str, ObservedImpact]:
    """Return the services whose pods keep Karpenter from removing these nodes."""
    reasons = ((pod, karpenter.refusal(plane, pod)) for pod in _staying(plane.state.list(Pod), nodes))
    return {_service_of(pod): ObservedImpact(Effect.STUCK, reason) for pod, reason in reasons if reason}


def _staying(pods: Collection[Pod], nodes: Collection[str]) -> list[Pod]:
    return [pod for pod in pods if pod.spec.node_name in nodes and not pod.metadata.deletion_timestamp]


def _service_of(pod: Pod) -> str:
    return f"{pod.namespace}/{pod.labels[WORKLOAD_LABEL]}"
