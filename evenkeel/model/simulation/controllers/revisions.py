"""Provides the helpers that the rollouts of all controllers share, such as building a pod of the next revision."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from msgspec import structs

from evenkeel.kube.objects.pod import Affinity, PodSpec, Resources
from evenkeel.model.scheduling.pods import PodInfo, parse_resources
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Owner, SimulatedPod
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind

REVISION_LABELS = ("pod-template-hash", "controller-revision-hash", "rollouts-pod-template-hash")


def next_revision(simulation: Simulation, pod: SimulatedPod) -> PodInfo:
    """Return the pod that a rollout creates for `pod`. It has a new revision label, and follows the template."""
    info = pod.replacement_info
    revisions = simulation.cluster.next_revisions
    if info not in revisions:
        labels = {key: "next" if key in REVISION_LABELS else value for key, value in info.labels.items()}
        workload = pod.owner.workload if not simulation.cluster.from_manifests else None
        spec = info.spec if workload is None else _following_template(info.spec, workload.spec)
        revisions[info] = replace(info, labels=labels, spec=spec)
    return revisions[info]


def _following_template(spec: PodSpec, template: PodSpec) -> PodSpec:
    """Return the spec of a running pod, with the constraints of a template that was changed since.

    The pod's spec is the basis, because it has what admission adds, such as sidecars and default requests.
    """
    wanted = {container.name: container.resources for container in template.containers or ()}
    containers = [
        structs.replace(container, resources=wanted[container.name])
        if container.name in wanted and _exceeds(wanted[container.name], container.resources)
        else container
        for container in spec.containers or ()
    ]
    return structs.replace(
        spec,
        containers=containers,
        node_selector=(spec.node_selector or {}) | (template.node_selector or {}) or None,
        affinity=spec.affinity if template.affinity == Affinity() else template.affinity,
        topology_spread_constraints=template.topology_spread_constraints or spec.topology_spread_constraints,
    )


def _exceeds(wanted: Resources, current: Resources) -> bool:
    if wanted == current:
        return False
    requests = parse_resources(current.requests)
    return any(amount > requests.get(name, 0) for name, amount in parse_resources(wanted.requests).items())


def record_stuck_rollout(simulation: Simulation, owner: Owner) -> None:
    """Record that the owner's rollout never ends, with what last held up one of its pods."""
    unready_pod = Obstacle(ObstacleKind.ORDERED_STARTUP, owner.pods[0])
    simulation.timeline.blocked[owner] = simulation.timeline.obstacles.get(owner, unready_pod)


def revision_of(labels: Mapping[str, str]) -> str:
    """Return the revision in the labels of a pod or ReplicaSet, or an empty string if its controller sets none."""
    return next((labels[key] for key in REVISION_LABELS if key in labels), "")
