"""Builds a generated cluster on the real control plane, and records what each scenario does to it."""

from __future__ import annotations

import sys
import time
from collections.abc import Sequence
from datetime import UTC, datetime
from random import Random

import msgspec

from benchmarks.oracle import generator, objects
from benchmarks.oracle.nodes import ZONE
from benchmarks.oracle.recording import ObservedImpact, Recording, Run
from benchmarks.oracle.workload import Manifest
from evenkeel.audit.rehearsal import scenarios
from evenkeel.audit.rehearsal.api import PARALLEL_REQUESTS, RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.kubelets import MODE_ANNOTATION, Mode
from evenkeel.audit.rehearsal.outcome import RehearsedDisruption, Result
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.timing.waiting import map_in_threads


def record_seed(plane: ControlPlane, seed: int) -> Recording:
    """Return the recording of a seed's cluster, with a run for every node, zone and batch of rollouts."""
    cluster = generator.generate(seed)
    placed = _place(plane, cluster)
    recording = prepare(plane, f"seed-{seed}", _add_history(Random(seed), cluster, placed))
    workloads = [workload for workload in cluster.workloads if workload.key in recording.services]
    progress(f"{recording.name}: {len(workloads)} of {len(cluster.workloads)} workloads run")
    zones = _zones_by_node(recording)
    runs = [Run(scenario=scenario, targets=[node]) for scenario in (Scenario.DRAIN, Scenario.NODE) for node in zones]
    runs += [Run(scenario=Scenario.ZONE, targets=[zone]) for zone in sorted(set(zones.values()))]
    runs += [Run(scenario=Scenario.ROLLOUT, targets=batch) for batch in generator.rollout_batches(workloads)]
    add_runs(plane, recording, runs)
    return recording


def _place(plane: ControlPlane, cluster: generator.Cluster) -> list[Manifest]:
    """Have the controllers make the pods and the scheduler place them. Return the objects of those that all run."""
    plane.start_api()
    manifests = cluster.shared_manifests() + [node.manifest() for node in cluster.nodes if not node.late]
    manifests += [manifest for workload in cluster.workloads for manifest in workload.manifests()]
    # Claims are bound only after their volumes exist, and otherwise only at the next resync.
    for kind in ("PersistentVolume", *(kind for kind in objects.KINDS if kind != "PersistentVolume")):
        map_in_threads(plane.api.create, objects.of_kind(manifests, kind), PARALLEL_REQUESTS)
    plane.start_controllers()
    plane.settle(confirm=True)
    placed = objects.read(plane)
    return objects.without_workloads(placed, objects.incomplete_workloads(placed))


def _add_history(rng: Random, cluster: generator.Cluster, manifests: list[Manifest]) -> list[Manifest]:
    """Apply what happens after the pods were placed: nodes join or are cordoned, and pods fail their probes."""
    cordoned = {node.name for node in cluster.nodes if node.cordoned}
    for node in objects.of_kind(manifests, "Node"):
        node["spec"]["unschedulable"] = node["metadata"]["name"] in cordoned
    for workload in cluster.workloads:
        pods = [pod for pod in objects.of_kind(manifests, "Pod") if objects.workload_name(pod) == workload.name]
        for pod in rng.sample(pods, min(workload.unready_pods, max(len(pods) - 1, 0))):
            pod["metadata"].setdefault("annotations", {})[MODE_ANNOTATION] = Mode.UNREADY
    return manifests + [node.manifest() for node in cluster.nodes if node.late]


def prepare(plane: ControlPlane, name: str, manifests: Sequence[Manifest]) -> Recording:
    """Make these objects the plane's checkpoint, and return a recording of them that has no runs yet.

    Workloads whose pods do not all run are dropped.
    """
    while True:
        objects.restore(plane, manifests)
        manifests = objects.read(plane)
        incomplete = objects.incomplete_workloads(manifests)
        if not incomplete:
            break
        manifests = objects.without_workloads(manifests, incomplete)
    plane.checkpoint()
    return Recording(
        name=name,
        kubernetes_version=msgspec.json.decode(plane.api.request("GET", "/version"))["gitVersion"],
        taken=datetime.now(UTC),
        services=sorted(map(objects.key, objects.of_kind(manifests, *objects.WORKLOAD_KINDS))),
        runs=[],
        objects=manifests,
    )


def applicable_runs(recording: Recording, runs: Sequence[Run]) -> list[Run]:
    """Return runs of a larger cluster, without their outcomes and without the targets that this one lacks."""
    zones = _zones_by_node(recording)
    workloads = objects.of_kind(recording.objects, *objects.WORKLOAD_KINDS)
    existing = {*zones, *zones.values(), *map(objects.key, workloads)}
    reduced = [Run(scenario=run.scenario, targets=sorted(existing.intersection(run.targets))) for run in runs]
    return [run for run in reduced if run.targets]


def add_runs(plane: ControlPlane, recording: Recording, runs: Sequence[Run]) -> None:
    """Carry out the runs, each from the plane's checkpoint, and add them to the recording with their outcomes."""
    for number, run in enumerate(runs, start=1):
        started = time.monotonic()
        result = _rehearse(plane, RehearsedDisruption(run.scenario, _disrupted_objects(recording, run)))
        outcomes = {service: result.services[service] for service in recording.services}
        affected = {
            service: ObservedImpact(outcome.effect, outcome.reason)
            for service, outcome in outcomes.items()
            if outcome.effect is not Effect.OK
        }
        recording.runs.append(msgspec.structs.replace(run, outcomes=affected))
        target = run.targets[0] if len(run.targets) == 1 else f"of {len(run.targets)} workloads"
        progress(f"{recording.name}: {number}/{len(runs)} {run.scenario} {target}, {time.monotonic() - started:.0f} s")


def _rehearse(plane: ControlPlane, disruption: RehearsedDisruption) -> Result:
    """Repeat a run once if it ends without a result, so that one timeout does not cost a whole recording."""
    try:
        return scenarios.rehearse(plane, disruption)
    except RehearsalError as error:
        progress(f"{error}; trying once more")
        plane.reset()
        return scenarios.rehearse(plane, disruption)


def _disrupted_objects(recording: Recording, run: Run) -> tuple[str, ...]:
    if run.scenario is Scenario.ZONE:
        return tuple(node for node, zone in _zones_by_node(recording).items() if zone in run.targets)
    if run.scenario is Scenario.ROLLOUT:
        workloads = objects.of_kind(recording.objects, *objects.WORKLOAD_KINDS)
        return tuple(
            f"{workload['kind']} {objects.key(workload)}"
            for workload in workloads
            if objects.key(workload) in run.targets
        )
    return tuple(run.targets)


def _zones_by_node(recording: Recording) -> dict[str, str]:
    nodes = objects.of_kind(recording.objects, "Node")
    return {node["metadata"]["name"]: node["metadata"]["labels"][ZONE] for node in nodes}


def progress(message: str) -> None:
    print(message, file=sys.stderr, flush=True)
