"""Refuses what no rollback can undo. Every fault and repair on a cluster that is not disposable is checked here.

Source: Kubernetes documentation, "Volumes", "Finalizers" and "Jobs".
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum, auto
from http import HTTPStatus
from itertools import chain, zip_longest
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.profile import matches_any_glob
from evenkeel.chaos.safety import database_files, overlap, pod_data, run_namespace
from evenkeel.chaos.safety.blast_radius import Effect, Footprint, read_pods
from evenkeel.chaos.safety.pod_data import Data, Loss
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.kube.objects.base import Metadata, Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod, PodTemplate
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.objects.workload import Deployment, StatefulSet, StatefulSetSpec
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches_map
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.indexes import deployment_name
from evenkeel.kube.snapshot.views.software import config_map_names, image_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software import replication

_RELIABLE_FINALIZERS = frozenset({"batch.kubernetes.io/job-tracking", "foregroundDeletion", "orphan"})
DELETIONS = (Effect.STOPPED, Effect.DELETED)


class Harm(StrEnum):
    """The kinds of damage that outlast a rollback."""

    ERASES_DATA = auto()
    SECOND_WRITER = auto()
    ENDS_JOB = auto()
    ENDS_UNMANAGED_POD = auto()
    HELD_BY_FINALIZER = auto()
    ONE_WAY_CHANGE = auto()


class Irreversible(Refusal, frozen=True):
    """A refusal that neither --accept-outage nor `disruption.beyond` lifts."""

    harm: Harm


class _Owner(NamedTuple):
    """The workload of a pod, or the pod itself if it has no controller."""

    kind: str
    namespace: str
    name: str

    @classmethod
    def of(cls, pod: Pod) -> _Owner:
        if pod.controller is None:
            return cls("Pod", pod.namespace, pod.name)
        if name := deployment_name(pod):
            return cls("Deployment", pod.namespace, name)
        if revision := pod.labels.get("rollouts-pod-template-hash"):
            return cls("Rollout", pod.namespace, pod.controller.name.removesuffix(f"-{revision}"))
        return cls(pod.controller.kind, pod.namespace, pod.controller.name)

    @property
    def key(self) -> str:
        return f"{self.namespace}/{self.name}"

    def __str__(self) -> str:
        return f"{self.kind} {self.key}"


_Workloads = dict[_Owner, list[Pod]]


def refusals(
    rest: Rest,
    footprints: Sequence[Footprint],
    pods: Sequence[Pod],
    others: Sequence[Footprint] = (),
    disposable_data: Sequence[str] = (),
    *,
    may_recall: bool = False,
) -> list[Refusal]:
    """Return a refusal for each harm that a fault with these footprints may do to a workload.

    `pods` are all pods of the footprints' namespaces. `others` are the footprints of the faults that are in place.
    `may_recall` accepts an earlier look into a container, which is enough for a dry run.
    """
    workloads: _Workloads = defaultdict(list)
    for pod in pods:
        if workload_name(pod):
            workloads[_Owner.of(pod)].append(pod)
    protected = {owner: each for owner, each in workloads.items() if not matches_any_glob(owner.key, disposable_data)}
    written = _written_data(rest, footprints, protected, may_recall)
    found: list[Refusal] = []
    for owner, members in sorted(workloads.items()):
        ended = [pod for pod in members if any(_ends(footprint, pod) for footprint in footprints)]
        deleted = [pod for pod in ended if _is_deleted(footprints, pod)]
        if not ended:
            continue
        if lost := _never_replaced(owner, ended, deleted):
            found.append(lost)
            continue
        found += _held(owner, deleted)
        # A glob that is meant for a namespace's caches must not expose the volume of its database.
        if owner.key not in disposable_data:
            found += _second_writer(rest, owner, footprints, deleted, members)
        if owner in protected:
            loss = _loss(footprints, [other.remaining(pods) for other in others], members)
            found += _erased(rest, owner, loss, ended, deleted, workloads, written.get(owner))
    return found


def ended_pods(footprints: Sequence[Footprint], pods: Iterable[Pod]) -> list[Pod]:
    """Return the pods whose containers may end, so that new ones must take over."""
    return [pod for pod in pods if any(_ends(footprint, pod) for footprint in footprints)]


def workload_name(pod: Pod) -> str:
    """Return a name such as "Job shop/backup", or an empty string for a pod whose loss can do no lasting damage."""
    is_expendable = pod.finished or pod.static or pod.metadata.deletion_timestamp or _is_evenkeels(pod)
    return "" if is_expendable else str(_Owner.of(pod))


def added_writers(
    rest: Rest, workload: Deployment | StatefulSet, added: float, disposable_data: Sequence[str]
) -> Iterator[Irreversible]:
    """Refuse `added` more pods if they give a claim its second writer. A claim that has several is meant for that."""
    owner = _Owner(type(workload).__name__, workload.namespace, workload.name)
    templates = workload.spec.volume_claim_templates if isinstance(workload, StatefulSet) else None
    per_pod = {template.name for template in templates or ()}
    claims = {
        claim for name, claim in overlap.written_claims(workload.spec.template.spec).items() if name not in per_pod
    }
    if added <= 0 or not claims or owner.key in disposable_data:
        return
    pods = [pod for pod in read_pods(rest, owner.namespace) if not (pod.finished or pod.metadata.deletion_timestamp)]
    for claim in sorted(claims):
        writers = [pod for pod in pods if claim in overlap.written_claims(pod.spec).values()]
        # A pod that is not Ready, or that runs another program, does not show that the claim can be shared.
        is_shared = sum(pod.ready and _Owner.of(pod) == owner for pod in writers) > 1
        if not is_shared and len(writers) + added > 1 and not _has_exclusive_claim(rest, owner.namespace, claims):
            advice = f"use a ReadWriteOncePod claim, or {_declaration(owner)}"
            yield Irreversible(
                str(owner), f"a new pod would be a second writer of claim {claim}", advice, Harm.SECOND_WRITER
            )


def _is_evenkeels(pod: Pod) -> bool:
    is_labelled = pod.labels.get("app.kubernetes.io/managed-by") == "evenkeel"
    return pod.controller is None and (is_labelled or pod.namespace == run_namespace.NAMESPACE)


def _effect(footprint: Footprint, pod: Pod) -> Effect:
    if not footprint.includes(pod):
        return Effect.NONE
    if footprint.effect is Effect.UNRESPONSIVE:
        has_probe = any(container.liveness_probe for container in pod.spec.running_containers)
        return Effect.RESTARTED if has_probe else Effect.NONE
    # The pod of a DaemonSet stays on a drained or failed node.
    stays = _Owner.of(pod).kind == "DaemonSet" and pod.metadata.uid not in footprint.uids
    return Effect.RESTARTED if stays and footprint.effect in DELETIONS else footprint.effect


def _ends(footprint: Footprint, pod: Pod) -> bool:
    return _effect(footprint, pod) is not Effect.NONE


def _is_deleted(footprints: Sequence[Footprint], pod: Pod) -> bool:
    return any(_effect(footprint, pod) in DELETIONS for footprint in footprints)


def _written_data(
    rest: Rest, footprints: Sequence[Footprint], workloads: _Workloads, may_recall: bool
) -> dict[_Owner, Data]:
    """Return the data that a look into the containers that the fault ends has shown."""
    ended = (
        [pod for pod in members if any(_ends(footprint, pod) for footprint in footprints)]
        for members in workloads.values()
    )
    owners = {
        look: _Owner.of(pod)
        for pod in filter(None, chain(*zip_longest(*ended)))  # one pod of each workload first, in case time runs out
        for look in database_files.looks(pod, is_deleted=_is_deleted(footprints, pod))
    }
    found = database_files.find(rest.client, list(owners), may_recall=may_recall)
    return {owners[look]: Data(Loss.SOME_PODS, evidence) for look, evidence in found.items()}


def _never_replaced(owner: _Owner, ended: Sequence[Pod], deleted: Sequence[Pod]) -> Irreversible | None:
    """Refuse to end a pod that runs to completion, such as a Job's or a workflow's, or that has no controller."""
    if owner.kind == "Pod" and (deleted or ended[0].spec.restart_policy == "Never"):
        observed = "the fault may end it, and no controller would replace it"
        return Irreversible(str(owner), observed, "move it or delete it yourself", Harm.ENDS_UNMANAGED_POD)
    # Some operators replace pods instead of letting them restart. A pod that serves has a readiness probe.
    is_served = any(container.readiness_probe for container in ended[0].spec.running_containers)
    if owner.kind == "Job" or (ended[0].spec.restart_policy != "Always" and not is_served):
        observed = f"the fault may end its pod {ended[0].name}, whose work would be lost"
        return Irreversible(str(owner), observed, "wait until it has finished", Harm.ENDS_JOB)
    return None


def _held(owner: _Owner, deleted: Sequence[Pod]) -> Iterator[Irreversible]:
    if finalizers := {name for pod in deleted for name in pod.metadata.finalizers or ()} - _RELIABLE_FINALIZERS:
        observed = f"the finalizer {', '.join(sorted(finalizers))} may keep a deleted pod Terminating for good"
        advice = "remove it from the pods, or choose a fault that deletes none"
        yield Irreversible(str(owner), observed, advice, Harm.HELD_BY_FINALIZER)


def _second_writer(
    rest: Rest, owner: _Owner, footprints: Sequence[Footprint], deleted: Sequence[Pod], members: Sequence[Pod]
) -> Iterator[Irreversible]:
    """Refuse a deletion after which a pod may still write to a volume that its replacement uses."""
    for pod in deleted:
        may_still_run = any(_effect(footprint, pod) is Effect.DELETED for footprint in footprints)
        overlaps = [
            *(overlap.after_any_deletion([pod], members) if may_still_run else ()),
            *overlap.without_grace_period([pod]),
        ]
        if overlaps and not _has_exclusive_claim(rest, pod.namespace, overlap.written_claims(pod.spec).values()):
            advice = f"use a ReadWriteOncePod claim, or {_declaration(owner)}"
            yield Irreversible(str(owner), overlaps[0], advice, Harm.SECOND_WRITER)
            return


def _has_exclusive_claim(rest: Rest, namespace: str, names: Iterable[str]) -> bool:
    """Return whether one of a pod's claims keeps the scheduler from placing a second pod while the first exists."""
    claims = (_read(rest, "persistentvolumeclaims", namespace, name, PersistentVolumeClaim) for name in names)
    return any(claim and "ReadWriteOncePod" in (claim.spec.access_modes or ()) for claim in claims)


def _loss(footprints: Sequence[Footprint], others: Sequence[Footprint], members: Sequence[Pod]) -> Loss:
    """Return how much of a workload the fault takes, together with the `others` that are in place."""
    controllers = [pod.controller.name for pod in members if pod.controller]
    if len(controllers) == len(set(controllers)):  # a stuck rollout adds a pod, but no copy of the data
        return Loss.ONLY_POD
    holders = [pod for pod in members if pod.ready] or members
    own = [footprint for footprint in footprints if any(_ends(footprint, pod) for pod in holders)]
    others = [footprint for footprint in others if any(_ends(footprint, pod) for pod in holders)]
    if any(footprint.covers_with(others, holders) for footprint in own):
        return Loss.ALL_PODS_AT_ONCE
    together = [*own, *others]
    most = sum(
        min(footprint.max_pods if footprint.once else math.inf, sum(map(footprint.includes, holders)))
        for footprint in together
    )
    reaches_all = all(any(footprint.includes(pod) for footprint in together) for pod in holders)
    return Loss.ALL_PODS if reaches_all and most >= len(holders) else Loss.SOME_PODS


def _erased(
    rest: Rest,
    owner: _Owner,
    loss: Loss,
    ended: Sequence[Pod],
    deleted: Sequence[Pod],
    workloads: _Workloads,
    written: Data | None,
) -> Iterator[Irreversible]:
    started = [pod for pod in deleted or ended if pod.status.phase != "Pending"]
    if not started:
        return
    workload = _as_workload(rest, owner, started[0])
    data = written or pod_data.at_risk(workload, is_deleted=bool(deleted))
    if data is None or loss < data.erased_by:
        return
    workload = _with_declarations(rest, owner, workload, started[0])
    if workload.annotations.get(replication.STATE_ANNOTATION) == "none":
        return
    if data.erased_by is Loss.ONLY_POD and (_is_autoscaled(rest, owner) or _is_canary(rest, started[0], workloads)):
        return
    if loss is Loss.SOME_PODS and _has_other_copies(workload, ended):
        return
    observed = f"the fault may erase the only copy of its data: {data.evidence}"
    yield Irreversible(str(owner), observed, _declaration(owner), Harm.ERASES_DATA)


def _is_autoscaled(rest: Rest, owner: _Owner) -> bool:
    """Return whether an autoscaler adds and removes the workload's pods, which are then meant to be replaceable."""
    path = resource_path("autoscaling/v2/horizontalpodautoscalers", owner.namespace)
    return any(
        (scaler.target.kind, scaler.target.name) == (owner.kind, owner.name) and scaler.max_replicas > 1
        for scaler in rest.readable_items(path, HorizontalPodAutoscaler)
    )


def _is_canary(rest: Rest, pod: Pod, workloads: _Workloads) -> bool:
    """Return whether each Service of `pod` also leads to the replicas of another Deployment of the same program.

    Any of these pods may then get any request, so `pod` is as replaceable as the replicas are.
    """
    replicas = [
        other
        for owner, members in workloads.items()
        if (owner.kind, owner.namespace) == ("Deployment", pod.namespace) and owner != _Owner.of(pod)
        if sum(member.ready for member in members) > 1
        for other in members
        if _programs(other) == _programs(pod)
    ]
    services = rest.readable_items(resource_path("services", pod.namespace), Service) if replicas else ()
    own = [service for service in services if matches_map(service.spec.selector, pod.labels)]
    return any(not service.headless for service in own) and any(
        all(matches_map(service.spec.selector, replica.labels) for service in own) for replica in replicas
    )


def _programs(pod: Pod) -> list[object]:
    """Return what the pod's containers run, in whatever version."""
    return [(image_name(container.image), container.command, container.args) for container in pod.spec.containers or ()]


def _has_other_copies(workload: Workload, ended: Sequence[Pod]) -> bool:
    """Return whether the other pods have the data. A primary that restarts empty makes its replicas empty too."""
    loses_primary = replication.has_primary(workload) and any(pod.name == f"{workload.name}-0" for pod in ended)
    return replication.has_copies(workload) and not loses_primary


def _as_workload(rest: Rest, owner: _Owner, pod: Pod) -> Workload:
    """Return the owner as the model sees a workload, with what `pod` really runs as its template."""
    metadata = Metadata(name=owner.name, namespace=owner.namespace)
    spec = StatefulSetSpec(template=PodTemplate(metadata=pod.metadata, spec=pod.spec))
    has_ports = any(container.ports for container in (pod.spec.containers or ())[:1])
    services = [] if has_ports else rest.readable_items(resource_path("services", owner.namespace), Service)
    return Workload(
        Snapshot({Service: services}, source="live"), StatefulSet(kind=owner.kind, metadata=metadata, spec=spec)
    )


def _with_declarations(rest: Rest, owner: _Owner, workload: Workload, pod: Pod) -> Workload:
    """Add the workload's annotations, operator and ConfigMaps. What the account can't read is no evidence."""
    found: Object | None = None
    if owner.kind in ("Deployment", "StatefulSet", "DaemonSet"):
        found = _read(rest, f"apps/v1/{owner.kind.lower()}s", owner.namespace, owner.name, Object)
    elif owner.kind not in ("ReplicaSet", "ReplicationController", "Rollout"):
        found = pod  # whose controller is an operator
    metadata = replace(
        workload.object.metadata,
        annotations=pod.annotations | (found.annotations if found else {}),
        owner_references=found.metadata.owner_references if found else None,
    )
    read = (_read(rest, "configmaps", owner.namespace, name, ConfigMap) for name in config_map_names(workload))
    objects = dict(workload.snapshot.objects)
    objects[ConfigMap] = [config_map for config_map in read if config_map]
    return Workload(Snapshot(objects, source="live"), replace(workload.object, metadata=metadata))


def _read[T: Object](rest: Rest, kind: str, namespace: str, name: str, model: type[T]) -> T | None:
    try:
        return rest.find(resource_path(kind, namespace, name), model)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        return None


def _declaration(owner: _Owner) -> str:
    return f"if its data may be lost, add this to your --policy file: `disruption: {{disposable_data: [{owner.key}]}}`"
