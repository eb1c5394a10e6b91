"""Builds a generated cluster with the real Karpenter, disrupts its NodePools, and follows each service's pods."""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Collection
from datetime import UTC, datetime
from math import ceil

import msgspec

from benchmarks.oracle import objects
from benchmarks.oracle.karpenter.generator import DO_NOT_DISRUPT, NAMESPACE, Cluster
from benchmarks.oracle.karpenter.recording import Observation, Rotation, Trigger
from benchmarks.oracle.recorder import progress
from benchmarks.oracle.recording import Outcome, Recording, Run
from benchmarks.oracle.workload import WORKLOAD_LABEL, Manifest
from evenkeel.audit.rehearsal import karpenter
from evenkeel.audit.rehearsal.api import ApiError, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.settling import wait_for
from evenkeel.base.cpus import usable_cpus
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod

TIME_LIMIT_S = 900.0
_POLL_S = 0.5
_REACTION_S = 40.0  # Karpenter polls every 10 s, validates a consolidation for 15 s, and batches pods for up to 10 s
_EXPIRES_IN_S = 10
_TOO_MANY_REQUESTS = 429


class Follower:
    """Follows the Ready pods of each service. It gets every change of a pod, so no outage is too short for it."""

    def __init__(self) -> None:
        self.services: dict[str, Observation] = defaultdict(Observation)
        self._ready: dict[str, set[str]] = defaultdict(set)
        self._evicted: set[str] = set()
        self._out_since: dict[str, float] = {}

    def record(self, pod: Pod, gone: bool, now: float) -> None:
        """Take note of a pod's state at the time `now`."""
        service, uid = _service_of(pod), pod.metadata.uid
        observation, ready = self.services[service], self._ready[service]
        if (gone or pod.metadata.deletion_timestamp) and uid not in self._evicted:
            self._evicted.add(uid)
            observation.evictions += 1
        if pod.ready and not gone:
            ready.add(uid)
            self._end_outage(service, now)
        elif uid in ready:
            ready.remove(uid)
            if not ready:
                observation.outages += 1
                self._out_since[service] = now

    def finish(self, now: float) -> set[str]:
        """Count the outages that have not ended until `now`, and return their services."""
        down = set(self._out_since)
        for service in down:
            self._end_outage(service, now)
        return down

    def _end_outage(self, service: str, now: float) -> None:
        if service in self._out_since:
            observation, seconds = self.services[service], round(now - self._out_since.pop(service), 2)
            observation.out_s = max(observation.out_s, seconds)
            observation.total_out_s += seconds


def record(plane: ControlPlane, name: str, cluster: Cluster) -> Rotation:
    """Build the cluster on an unused control plane, disrupt it, and follow it until nothing changes any more."""
    _build(plane, cluster)
    progress(f"{name}: {len(plane.state.list(Node))} nodes run; {cluster.trigger} begins")
    follower = Follower()
    with karpenter.paused(plane):
        for pool in cluster.pools:
            changes = {"spec": {"disruption": {"budgets": pool.budgets}}}
            plane.api.request("PATCH", path("NodePool", name=pool.name), changes)
        manifests = [*objects.read(plane), *_list(plane, "NodePool"), *_list(plane, "NodeClaim")]
        taken, old_nodes = datetime.now(UTC), {node.name for node in plane.state.list(Node)}
        with plane.state.lock:
            for pod in plane.state.list(Pod):
                follower.record(pod, False, time.monotonic())
            plane.state.pod_listener = lambda pod, gone: follower.record(pod, gone, time.monotonic())
        if cluster.trigger is Trigger.DRIFT:
            for pool in cluster.pools:
                karpenter.drift(plane, pool.name)
        elif cluster.trigger is Trigger.EXPIRY:
            _expire(plane)
    seconds, finished, load = _follow(plane, cluster, follower)
    with plane.state.lock:
        plane.state.pod_listener = None
        down = follower.finish(time.monotonic())
    remaining = old_nodes & {node.name for node in plane.state.list(Node)}
    outcomes = {service: Outcome(Effect.OUT) for service, seen in follower.services.items() if seen.outages}
    if finished:
        outcomes |= {} if cluster.trigger is Trigger.CONSOLIDATION else _blockers(plane, remaining)
        outcomes |= dict.fromkeys(down, Outcome(Effect.STUCK, "no pod became Ready again"))
    run = Run(scenario=Scenario.UPGRADE, targets=[pool.name for pool in cluster.pools], outcomes=outcomes)
    return Rotation(
        cluster=Recording(
            name=name,
            kubernetes_version=plane.version(),
            taken=taken,
            services=list(follower.services),
            runs=[run],
            objects=manifests,
        ),
        trigger=cluster.trigger,
        node_start_s=cluster.node_start_s,
        nodes=len(old_nodes),
        nodes_removed=len(old_nodes - remaining),
        seconds=round(seconds, 1),
        finished=finished,
        load=round(load, 1),
        services=dict(follower.services),
    )


def _build(plane: ControlPlane, cluster: Cluster) -> None:
    """Launch the nodes before the pods exist. Otherwise the pods' ages would include the start of a node."""
    plane.start_api()
    crds = karpenter.definitions(plane)
    for crd in crds:
        if crd["spec"]["names"]["kind"] == "NodeClaim":  # `_expire` changes the spec, which is immutable
            for version in crd["spec"]["versions"]:
                del version["schema"]["openAPIV3Schema"]["properties"]["spec"]["x-kubernetes-validations"]
    karpenter.start(plane, crds, cluster.node_start_s)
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
    return "a NodeClaim's node" if len(_list(plane, "NodeClaim")) != len(plane.state.list(Node)) else ""


def _list(plane: ControlPlane, kind: str) -> list[Manifest]:
    items: list[Manifest] = msgspec.json.decode(plane.api.request("GET", path(kind)))["items"]
    for item in items:
        item["metadata"].pop("managedFields", None)
    return items


def _expire(plane: ControlPlane) -> None:
    """Shorten the life of all nodes alike, as if the time had passed. Their replacements get the NodePool's."""
    claims = [claim["metadata"] for claim in _list(plane, "NodeClaim")]
    oldest = min(datetime.fromisoformat(claim["creationTimestamp"]) for claim in claims)
    life_s = ceil((datetime.now(UTC) - oldest).total_seconds()) + _EXPIRES_IN_S
    for claim in claims:
        plane.api.request("PATCH", path("NodeClaim", name=claim["name"]), {"spec": {"expireAfter": f"{life_s}s"}})


def _follow(plane: ControlPlane, cluster: Cluster, follower: Follower) -> tuple[float, bool, float]:
    """Wait until nothing changes. Return the seconds until the last change, whether it was the last, and the load."""
    started = changed_at = polled_at = time.monotonic()
    previous: object = None
    load = 0.0
    while polled_at - started < TIME_LIMIT_S:
        time.sleep(_POLL_S)
        plane.check_programs()
        plane.state.check()
        now, pods, nodes = time.monotonic(), plane.state.list(Pod), plane.state.list(Node)
        draining = {node.name for node in nodes if node.metadata.deletion_timestamp}
        for service in {_service_of(pod) for pod in _staying(pods, draining)}:
            follower.services[service].held_s += now - polled_at
        current = (
            draining,
            {(node.name, len(node.spec.taints or ())) for node in nodes},
            {(pod.metadata.uid, pod.spec.node_name, pod.ready) for pod in pods},
        )
        if current != previous:
            previous, changed_at = current, now
        polled_at, load = now, max(load, os.getloadavg()[0] / usable_cpus())
        if now - changed_at > cluster.longest_wait_s + _REACTION_S:
            return changed_at - started, True, load
    return changed_at - started, False, load


def _blockers(plane: ControlPlane, nodes: Collection[str]) -> dict[str, Outcome]:
    """Return the services whose pods keep Karpenter from removing these nodes."""
    reasons = ((pod, _refusal(plane, pod)) for pod in _staying(plane.state.list(Pod), nodes))
    return {_service_of(pod): Outcome(Effect.STUCK, reason) for pod, reason in reasons if reason}


def _refusal(plane: ControlPlane, pod: Pod) -> str:
    stored = msgspec.json.decode(plane.api.request("GET", path("Pod", *pod.key)))
    if DO_NOT_DISRUPT in stored["metadata"]["annotations"]:
        return f"{pod.name} has the annotation {DO_NOT_DISRUPT}"
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}}
    try:
        plane.api.request("POST", f"{path('Pod', *pod.key)}/eviction?dryRun=All", eviction)
    except ApiError as error:
        if error.status != _TOO_MANY_REQUESTS:
            raise
        return str(error)
    return ""


def _staying(pods: Collection[Pod], nodes: Collection[str]) -> list[Pod]:
    return [pod for pod in pods if pod.spec.node_name in nodes and not pod.metadata.deletion_timestamp]


def _service_of(pod: Pod) -> str:
    return f"{pod.namespace}/{pod.labels[WORKLOAD_LABEL]}"
