"""Loads a snapshot into an empty local API server, with every pod on its node, and starts the controllers.

Loading causes no pod replacement and no rollout, because the controllers find the ReplicaSets and revisions that they
expect.
"""

from __future__ import annotations

import uuid
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence

from evenkeel.audit.rehearsal import manifests
from evenkeel.audit.rehearsal.api import (
    CONFLICT,
    PARALLEL_REQUESTS,
    Api,
    ApiError,
    Manifest,
    RehearsalError,
    api_version,
)
from evenkeel.audit.rehearsal.kubelets import Pace
from evenkeel.audit.rehearsal.manifests import base, fields
from evenkeel.audit.rehearsal.state import WORKLOAD_MODELS
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace, Node
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import LimitRange, PodDisruptionBudget, PriorityClass, ResourceQuota
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim, StorageClass
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views import indexes
lazy from evenkeel.audit.rehearsal.control_plane import ControlPlane

Key = tuple[str, str, str]  # kind, namespace, name

COPIED_MODELS: tuple[type[Object], ...] = (
    *(Namespace, PriorityClass, Node, StorageClass, PersistentVolumeClaim, PersistentVolume, Service),
    *WORKLOAD_MODELS,
    *(Pod, PodDisruptionBudget, LimitRange, ResourceQuota),
)
_REVISION_ANNOTATION = "deployment.kubernetes.io/revision"
_TEMPLATE_HASH_LABEL = "pod-template-hash"
_REVISION_HASH_LABEL = "controller-revision-hash"


def workload_reference(snapshot: Snapshot, pod: Pod) -> str:
    """Return the pod's top-level owner, such as `Deployment shop/web`, or the pod itself if it has none."""
    owner = snapshot.derive(indexes.owners).get(id(pod))
    return pod.reference if owner is None or pod.static else f"{owner[1]} {owner[0]}/{owner[2]}"


def check_complete(snapshot: Snapshot) -> None:
    """Raise `RehearsalError` unless the snapshot holds a whole cluster and every kind that is copied."""
    if not snapshot.live or snapshot.namespace:
        raise RehearsalError("a rehearsal needs the nodes and the pods of all namespaces; read the whole cluster")
    try:
        for model in COPIED_MODELS:
            snapshot.list_objects(model)
    except Unreadable as error:
        raise RehearsalError(f"{error}; `evenkeel cluster role` prints the permissions that are needed") from error


def load(
    plane: ControlPlane,
    snapshot: Snapshot,
    progress: Callable[[str], None] = lambda _: None,
    paces: Mapping[str, Pace] | None = None,
) -> dict[Key, str]:
    """Copy a snapshot into a control plane after its `start_api`, and wait until the copy has settled.

    `paces` says how long the pods of each workload, such as `Deployment shop/web`, take to start and to stop.
    Returns the API server's reason for each object that it refused, by kind, namespace and name.

    Raises:
        RehearsalError: The snapshot is incomplete, or the control plane fails.
    """
    check_complete(snapshot)
    loader = _Loader(plane.api, snapshot, paces or {})
    progress(f"copying {len(snapshot.list_objects(Node)):,} nodes and {len(loader.pods):,} pods")
    loader.load_infrastructure()
    loader.load_workloads()
    loader.load_pods()
    loader.load_policies()
    progress("starting the pods")
    plane.start_kubelets()  # before the controllers, which would otherwise update each status once per pod
    progress("starting the scheduler and the controllers")
    plane.start_controllers()
    return loader.refusals


class _Loader:
    """Creates objects owners first, because the API server gives each a new uid."""

    def __init__(self, api: Api, snapshot: Snapshot, paces: Mapping[str, Pace]) -> None:
        self._paces = paces
        self._api = api
        self._snapshot = snapshot
        self._created: dict[Key, Manifest] = {}
        self._revision_hashes: dict[Key, str] = {}
        self.refusals: dict[Key, str] = {}
        self.pods = [
            pod for pod in snapshot.list_objects(Pod) if not pod.finished and not pod.metadata.deletion_timestamp
        ]
        self._pods_by_owner = _by_owner(sorted(self.pods, key=lambda pod: pod.metadata.creation_timestamp or ""))
        self._replica_sets_by_owner = _by_owner(snapshot.list_objects(ReplicaSet))

    def load_infrastructure(self) -> None:
        self._copy(Namespace, base)
        self._copy(PriorityClass, lambda source: base(source, **fields(source, "value", "preemptionPolicy")))
        self._copy(Node, manifests.node)
        self._copy(StorageClass, lambda source: base(source, **fields(source, "provisioner", "volumeBindingMode")))
        self._copy(PersistentVolumeClaim, manifests.claim)
        claims = {
            claim["spec"].get("volumeName"): claim
            for (kind, _, _), claim in self._created.items()
            if kind == "PersistentVolumeClaim"
        }
        self._copy(
            PersistentVolume,
            lambda source: manifests.volume(source, claims[source.name]),
            lambda source: source.name in claims,
        )
        self._copy(Service, manifests.service, lambda source: source.spec.type != "ExternalName")

    def load_workloads(self) -> None:
        self._copy(Deployment, self._deployment)
        self._copy(ReplicaSet, self._replica_set, lambda source: source.spec.replicas != 0 or self._is_current(source))
        self._copy(ReplicationController, self._replicated)
        self._copy(StatefulSet, self._stateful_set)
        self._copy(DaemonSet, self._daemon_set)
        owners = [key for key in self._created if key[0] in ("StatefulSet", "DaemonSet")]
        map_in_threads(lambda key: self._create(self._revision(key)), owners, PARALLEL_REQUESTS)

    def load_pods(self) -> None:
        map_in_threads(lambda pod: self._create(self._pod(pod), pod), self.pods, PARALLEL_REQUESTS)

    def load_policies(self) -> None:
        """Create what admission applies to new pods. It comes last, because the existing pods may predate it."""
        self._copy(PodDisruptionBudget, lambda source: base(source, **fields(source, "spec")))
        self._copy(LimitRange, lambda source: base(source, **fields(source, "spec")))
        self._copy(ResourceQuota, lambda source: base(source, **fields(source, "spec")))
        for priority_class in self._snapshot.list_objects(PriorityClass):
            if priority_class.global_default and _key(priority_class) in self._created:
                self._api.patch(priority_class, {"globalDefault": True})

    def _copy[T: Object](
        self, model: type[T], convert: Callable[[T], Manifest], keep: Callable[[T], bool] | None = None
    ) -> None:
        sources = [source for source in self._snapshot.list_objects(model) if keep is None or keep(source)]
        map_in_threads(lambda source: self._create(convert(source), source), sources, PARALLEL_REQUESTS)

    def _create(self, manifest: Manifest, source: Object | None = None) -> None:
        """Create an object, with a reference to the owner of its original, `source`. A refusal is recorded."""
        metadata = manifest["metadata"]
        key = (manifest["kind"], metadata["namespace"], metadata["name"])
        if source is not None and (owner := source.controller) is not None:
            owner_key = (owner.kind, source.namespace, owner.name)
            metadata["ownerReferences"] = [self._owner_reference(owner_key, owner.api_version)]
        try:
            created = self._api.create(manifest)
        except ApiError as error:
            if error.status != CONFLICT:  # the API server creates some namespaces and priority classes itself
                self.refusals[key] = str(error)
        else:
            if manifest["kind"] != "Pod":  # they own nothing, and would take the most memory
                self._created[key] = created

    def _owner_reference(self, key: Key, version: str = "") -> Manifest:
        """Return a reference to an owner. One that is not copied, such as a Job or an operator's, gets any uid."""
        kind, _, name = key
        uid = self._created[key]["metadata"]["uid"] if key in self._created else str(uuid.uuid4())
        return {"apiVersion": version or api_version(kind), "kind": kind, "name": name, "uid": uid, "controller": True}

    def _template(self, source: Deployment | StatefulSet | DaemonSet | ReplicaSet | ReplicationController) -> Manifest:
        """Return the pod template, with the additions of admission to its newest pod and its start and stop times."""
        pod_owner = (self._current_replica_set(_key(source)) or source) if isinstance(source, Deployment) else source
        pods = self._pods_by_owner.get(_key(pod_owner))
        template = manifests.template(source.spec.template, pods[-1] if pods else None)
        template["metadata"]["annotations"] |= self._pace(source.reference)
        return template

    def _pace(self, workload: str) -> dict[str, str]:
        return self._paces[workload].annotations if workload in self._paces else {}

    def _replicated(self, source: Deployment | StatefulSet | ReplicaSet | ReplicationController) -> Manifest:
        return base(source, spec=fields(source.spec, "replicas", "selector") | {"template": self._template(source)})

    def _deployment(self, source: Deployment) -> Manifest:
        manifest = self._replicated(source)
        manifest["spec"] |= fields(source.spec, "strategy", "paused")
        return manifest

    def _current_replica_set(self, deployment: Key) -> ReplicaSet | None:
        return max(self._replica_sets_by_owner.get(deployment, ()), key=_revision_order, default=None)

    def _is_current(self, replica_set: ReplicaSet) -> bool:
        deployment = _owner_key(replica_set)
        return deployment in self._created and self._current_replica_set(deployment) is replica_set

    def _replica_set(self, source: ReplicaSet) -> Manifest:
        """Return a ReplicaSet whose template equals its Deployment's if, and only if, it is the current one."""
        manifest = self._replicated(source)
        manifest["metadata"]["annotations"] = {_REVISION_ANNOTATION: str(_revision_order(source)[0])}
        template = manifest["spec"]["template"]
        if self._is_current(source):
            current = self._created[_owner_key(source)]["spec"]["template"]
            template_hash = {key: value for key, value in source.labels.items() if key == _TEMPLATE_HASH_LABEL}
            labels = current["metadata"].get("labels", {}) | template_hash
            manifest["spec"]["template"] = current | {"metadata": current["metadata"] | {"labels": labels}}
        else:
            # Old revisions may differ only in fields that are not copied, such as the image. Keep them distinct.
            template["metadata"]["annotations"] = {"evenkeel.dev/replica-set": source.name}
        return manifest

    def _stateful_set(self, source: StatefulSet) -> Manifest:
        manifest = self._replicated(source)
        manifest["spec"] |= fields(source.spec, "serviceName", "updateStrategy", "podManagementPolicy", "ordinals")
        manifest["spec"]["volumeClaimTemplates"] = [
            {"metadata": {"name": claim.name}, "spec": manifests.claim_spec(claim)}
            for claim in source.spec.volume_claim_templates or ()
        ]
        return manifest

    def _daemon_set(self, source: DaemonSet) -> Manifest:
        spec = fields(source.spec, "selector", "updateStrategy") | {"template": self._template(source)}
        return base(source, spec=spec)

    def _revision(self, key: Key) -> Manifest:
        """Return the ControllerRevision that makes all pods of a StatefulSet or DaemonSet up to date.

        Source: `getPatch` in pkg/controller/statefulset and pkg/controller/daemon of Kubernetes.
        """
        kind, namespace, name = key
        template = self._created[key]["spec"]["template"]
        pods = self._pods_by_owner.get(key)
        # Reuse the hash of the newest pod, or else a placeholder. `_pod` later labels all of the pods with it.
        revision_hash = (pods[-1].labels.get(_REVISION_HASH_LABEL) if pods else "") or "copy"
        self._revision_hashes[key] = revision_hash
        if kind == "StatefulSet" and revision_hash == "copy":  # its label is the whole name of the revision
            revision_hash = self._revision_hashes[key] = f"{name}-copy"
        metadata = {
            "name": revision_hash if kind == "StatefulSet" else f"{name}-ds-{revision_hash}",
            "namespace": namespace,
            "labels": template["metadata"].get("labels", {}) | {_REVISION_HASH_LABEL: revision_hash},
            "ownerReferences": [self._owner_reference(key)],
        }
        data = {"spec": {"template": template | {"$patch": "replace"}}}
        return {"kind": "ControllerRevision", "metadata": metadata, "revision": 1, "data": data}

    def _pod(self, source: Pod) -> Manifest:
        manifest = manifests.pod(source)
        manifest["metadata"]["annotations"] |= self._pace(workload_reference(self._snapshot, source))
        if revision_hash := self._revision_hashes.get(_owner_key(source)):
            manifest["metadata"]["labels"][_REVISION_HASH_LABEL] = revision_hash
        return manifest


def _key(obj: Object) -> Key:
    return type(obj).__name__, obj.namespace, obj.name


def _owner_key(obj: Object) -> Key:
    owner = obj.controller
    return ("", "", "") if owner is None else (owner.kind, obj.namespace, owner.name)


def _by_owner[T: Object](objects: Iterable[T]) -> dict[Key, Sequence[T]]:
    groups: dict[Key, list[T]] = defaultdict(list)
    for obj in objects:
        groups[_owner_key(obj)].append(obj)
    return dict(groups)


def _revision_order(replica_set: ReplicaSet) -> tuple[int, bool, str]:
    revision = replica_set.annotations.get(_REVISION_ANNOTATION, "")
    number = int(revision) if revision.isdecimal() else 1
    return number, replica_set.spec.replicas != 0, replica_set.metadata.creation_timestamp or ""
