"""Finds the kind of storage behind a container's path, and whether its data outlives the pod."""

from __future__ import annotations

import re
from contextlib import suppress
from typing import Literal

from evenkeel.kube.objects.pod import Container, Volume
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.kube.objects.workload import DaemonSet, StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.eviction import NODE_FAILURE_TAINTS
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads

StorageType = Literal["host", "claim", "empty", "read-only", "none"]
""""host" is a hostPath, "claim" a PersistentVolumeClaim, "empty" an emptyDir, "read-only" a read-only mount or any
other volume, and "none" the container's writable layer.
"""
PERSISTENT_TYPES: frozenset[StorageType] = frozenset({"claim", "host"})
"""The storage types whose data survives the replacement of a pod."""
_SPECIAL_HOST_PATH_TYPES = ("Socket", "CharDevice", "BlockDevice")
_NODE_PATH = re.compile(
    r"^/$|\.(sock|socket|lock)$|/kubelet(/|$)|"
    r"^/(dev|sys|proc|run|etc|boot|lib|lib64|usr|bin|sbin|opt/cni|home/kubernetes|var/(run|log|lock))(/|$)|"
    r"^/var/lib/(docker|containerd|containers|crio|cni|calico|cilium|iscsi|csi|kubelet-plugins)(/|$)|"
    r"^/(var/lib/(dbus|kubernetes|minikube/certs|rancher/(k3s|rke2)/(agent|server))|srv/kubernetes|opt/bin)(/|$)"
)
"""Paths through which an agent reaches its node: devices, sockets, logs, and the kubelet's and runtime's files."""
_DISPOSABLE_PATH = re.compile(r"(^|[/._-])(logs?|cache|te?mp|(core|heap)?dumps?)(/|$)")
"""Mount paths whose files a program can do without."""


def host_data_path(volume: Volume) -> str:
    """Return the volume's hostPath if it may hold an application's data, and otherwise an empty string."""
    if volume.host_path is None or volume.host_path.type in _SPECIAL_HOST_PATH_TYPES:
        return ""
    path = volume.host_path.path.rstrip("/") or "/"
    is_socket = not {"socket", "sock", "sockets"}.isdisjoint(volume.name.split("-"))
    return "" if is_socket or _NODE_PATH.search(path) else path


def claim_of(workload: Workload, volume: Volume) -> PersistentVolumeClaim | None:
    """Return the claim that the volume names, or None if it names none, or the claim is absent or was not read."""
    if volume.persistent_volume_claim is not None:
        with suppress(Unreadable):
            name = volume.persistent_volume_claim.claim_name
            return workload.snapshot.get_object(PersistentVolumeClaim, workload.namespace, name)
    return None


def claims(workload: Workload) -> list[PersistentVolumeClaim]:
    """Return a StatefulSet's claim templates, and the claims in the snapshot that the workload's volumes refer to."""
    owner = workload.object
    templates = owner.spec.volume_claim_templates if isinstance(owner, StatefulSet) else None
    return [*(templates or ()), *filter(None, (claim_of(workload, volume) for volume in workload.spec.volumes or ()))]


def node_data_path(workload: Workload, volume: Volume) -> str:
    """Return the volume's host directory if its content differs from node to node, and otherwise an empty string.

    The content differs for a hostPath volume, and for a claim of a hostPath PersistentVolume without node affinity. The
    exception is a hostPath that the workload only reads and that a DaemonSet fills on all of the workload's nodes. If a
    claim could bind to several such PersistentVolumes, the result is a description instead of a path.
    """
    claim = claim_of(workload, volume)
    if claim is None:
        path = host_data_path(volume)
        return "" if path and _is_copied_to_every_node(workload, volume, path) else path
    with suppress(Unreadable):
        if claim.spec.volume_name:
            candidates = [workload.snapshot.get_object(PersistentVolume, "", claim.spec.volume_name)]
        else:
            storage_class = claim.spec.storage_class_name or ""
            volumes = workload.snapshot.list_objects(PersistentVolume)
            candidates = [
                persistent for persistent in volumes if (persistent.spec.storage_class_name or "") == storage_class
            ]
        paths = [
            candidate.spec.host_path.path
            if candidate and candidate.spec.host_path and not candidate.spec.node_affinity
            else ""
            for candidate in candidates
        ]
        if paths and all(paths):
            return paths[0] if len(paths) == 1 else f"the hostPath of claim {claim.name}"
    return ""


def _is_copied_to_every_node(workload: Workload, volume: Volume, path: str) -> bool:
    """Return whether the workload only reads the hostPath, and a DaemonSet writes it on all of the workload's nodes."""
    mounts = (mount for _, container in workload.spec.all_containers for mount in container.volume_mounts or ())
    if any(mount.name == volume.name and not mount.read_only for mount in mounts):
        return False
    with suppress(Unreadable):
        writers = [
            writer
            for writer, written in workload.snapshot.derive(_host_writers)
            if f"{path}/".startswith(f"{written}/")
        ]
        # A writer that is not a DaemonSet changes only the nodes on which its pods have run, so the nodes would differ.
        only_daemon_sets_write = all(isinstance(writer.object, DaemonSet) for writer in writers)
        return only_daemon_sets_write and any(_runs_on_all_nodes_of(writer, workload) for writer in writers)
    return False


def _host_writers(snapshot: Snapshot) -> list[tuple[Workload, str]]:
    """Return each workload with each directory of its node that it may write data to, also in an init container."""
    return [
        (workload, path)
        for workload in snapshot.derive(all_workloads)
        for _, volume in workload.volumes
        if (path := host_data_path(volume))
        for _, container in workload.spec.all_containers
        if any(mount.name == volume.name and not mount.read_only for mount in container.volume_mounts or ())
    ]


def _runs_on_all_nodes_of(agent: Workload, workload: Workload) -> bool:
    """Return whether the DaemonSet `agent` can run on every node on which `workload` can run.

    The agent must have no node selector or required node affinity that the workload lacks, and must have the workload's
    tolerations, apart from those for node failures.
    """
    tolerations = agent.spec.tolerations or ()
    tolerates_all = any(
        not toleration.key and not toleration.effect and toleration.operator == "Exists" for toleration in tolerations
    )
    needed = (toleration for toleration in workload.spec.tolerations or () if toleration.key not in NODE_FAILURE_TAINTS)
    # The workload is assumed to run on Linux, unless it selects another system.
    selector = {"kubernetes.io/os": "linux"} | dict(workload.spec.node_selector or {})
    return (
        (agent.spec.node_selector or {}).items() <= selector.items()
        and _required_nodes(agent) in (None, _required_nodes(workload))
        and (tolerates_all or all(toleration in tolerations for toleration in needed))
    )


def _required_nodes(workload: Workload) -> object:
    affinity = workload.spec.affinity.node_affinity
    return affinity.required if affinity else None


def writable_mount_paths(workload: Workload, volume: Volume) -> list[str]:
    """Return the paths at which the workload's long-running containers may write to the volume."""
    if volume.persistent_volume_claim is not None and volume.persistent_volume_claim.read_only:
        return []
    mounts = (mount for container in workload.spec.running_containers for mount in container.volume_mounts or ())
    return [mount.mount_path for mount in mounts if mount.name == volume.name and not mount.read_only]


def holds_needed_files(workload: Workload, volume: Volume) -> bool:
    """Return whether a container mounts the volume for something other than logs, a cache or temporary files."""
    mounts = (mount for _, container in workload.spec.all_containers for mount in container.volume_mounts or ())
    paths = (mount.mount_path for mount in mounts if mount.name == volume.name)
    return any(not path.startswith("/var/log/") and not _DISPOSABLE_PATH.search(path) for path in paths)


def storage_type_at(workload: Workload, container: Container, path: str) -> StorageType:
    """Return the type of storage at `path` in a container, decided by the longest mount path that contains it."""
    containing = [m for m in container.volume_mounts or () if f"{path}/".startswith(f"{m.mount_path.rstrip('/')}/")]
    if not containing:
        return "none"
    nearest = max(containing, key=lambda mount: len(mount.mount_path))
    return "read-only" if nearest.read_only else volume_storage_type(workload, nearest.name)


def volume_storage_type(workload: Workload, name: str) -> StorageType:
    """Return the storage type of the named volume. A StatefulSet's claim templates take precedence over volumes."""
    owner = workload.object
    if isinstance(owner, StatefulSet) and any(name == item.name for item in owner.spec.volume_claim_templates or ()):
        return "claim"
    volume = next((item for item in workload.spec.volumes or () if item.name == name), None)
    if volume is None:
        return "none"
    if volume.persistent_volume_claim:
        return "claim"
    if volume.host_path:
        return "host"
    return "empty" if volume.empty_dir else "read-only"


def has_persistent_mount(workload: Workload, container: Container) -> bool:
    """Return whether the container mounts a volume that outlives its pod."""
    return any(volume_storage_type(workload, mount.name) in PERSISTENT_TYPES for mount in container.volume_mounts or ())
