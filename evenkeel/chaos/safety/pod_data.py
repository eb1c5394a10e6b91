"""Decides which data a pod may hold that would not outlast a fault.

No manifest shows what a program keeps in memory, so a workload's only pod is assumed to hold data. Only a fact removes
that doubt, such as a volume that outlasts the fault. Names of images, programs, ports and directories only add doubts.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from enum import IntEnum
from pathlib import PurePosixPath
from typing import NamedTuple

from evenkeel.kube.node_matching import pinned_node
from evenkeel.kube.objects.pod import Container, Pod, PodSpec, Volume
from evenkeel.kube.snapshot.views.software import is_idle, program_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software.catalogue import names_data_store, product_of
from evenkeel.model.software.replication import DATA_PATH, program_state_sign
from evenkeel.model.software.traits import Trait, has_trait

# Source: Filesystem Hierarchy Standard 3.0, which keeps a program's state out of these directories.
_STATELESS_PATH = re.compile(r"^/(etc|dev|proc|sys|run|tmp|var/(run|tmp|cache|log))(/|$)")
_SCRATCH_NAME = re.compile(r"[/._-](te?mp|cache|logs?|conf(ig)?|certs?|secrets?|sock(ets?)?)(/|$)")
_EXECUTABLE = re.compile(r"(?:^|[;&|\n]|\bexec |sh -\w*c )\s*(?:exec )?(?:\S*/)?([\w.-]+)")
_DIRECTORY_SETTING = "--dir|--data-?dir|--dbpath|PGDATA"
_NO_SNAPSHOTS = re.compile(r"""--save\s+(''|""|--|$)""")  # of Redis
_APPENDS = re.compile(r"--appendonly\s+\W?yes")


class Loss(IntEnum):
    """How much of a workload a fault takes. Each value implies the lower ones."""

    SOME_PODS = 1
    ALL_PODS = 2
    ALL_PODS_AT_ONCE = 3
    ONLY_POD = 4


class Data(NamedTuple):
    """Data that pods may hold: the least loss that erases its only copy, and the evidence as a clause."""

    erased_by: Loss
    evidence: str


def at_risk(workload: Workload, *, is_deleted: bool) -> Data | None:
    """Return the most easily erased data of the workload's pods if they are deleted, or else only restarted."""
    return min(_at_risk(workload, is_deleted), key=lambda data: data.erased_by, default=None)


def _at_risk(workload: Workload, is_deleted: bool) -> Iterator[Data]:
    main, *sidecars = workload.spec.running_containers or [Container()]
    containers = [main, *(other for other in sidecars if not has_trait(program_name(other), Trait.SIDECAR_PROXY))]
    directories = [_directories(workload, container, is_deleted) for container in containers]
    erased = [path for of_container in directories for path in of_container.erased]
    for path in filter(DATA_PATH.search, erased):
        yield Data(Loss.SOME_PODS, f"{path} is lost with the pod")

    stores = list(map(_store, containers))
    saved = {store for store, of_container in zip(stores, directories, strict=True) if of_container.kept}
    for container, store, (kept, _) in zip(containers, stores, directories, strict=True):
        loss = Loss.SOME_PODS if container is main else Loss.ALL_PODS
        if store and (store not in saved or _saves_nothing(container)):
            yield Data(loss, f"it runs {store}, which saves to no volume that outlasts the fault")
        elif (
            store and kept and (path := _data_directory(container)) and not any(_overlap(path, mount) for mount in kept)
        ):
            yield Data(loss, f"it runs {store}, and {path} is on no volume that outlasts the fault")

    if any(of_container.kept for of_container in directories):
        return
    if sign := program_state_sign(workload):
        yield Data(Loss.SOME_PODS if sign.per_pod else Loss.ALL_PODS, sign.description)
    if erased:
        yield Data(Loss.ALL_PODS, f"{erased[0]} is lost with the pod")
    if workload.kind == "StatefulSet":
        yield Data(Loss.ALL_PODS_AT_ONCE, "its pods have identities, but no persistent volume")
    if workload.kind != "DaemonSet":  # whose pods come and go with the nodes
        yield Data(Loss.ONLY_POD, "its only pod may keep data in memory")


class _Directories(NamedTuple):
    kept: list[str]
    erased: list[str]


def _directories(workload: Workload, container: Container, is_deleted: bool) -> _Directories:
    """Return the paths of the volumes in which a container may keep state. One named like scratch space saves none."""
    volumes = {volume.name: volume for _, volume in workload.volumes}
    found = _Directories([], [])
    for mount in container.volume_mounts or ():
        volume, path = volumes.get(mount.name), mount.mount_path
        if volume is None or mount.read_only or (_STATELESS_PATH.search(path) and not DATA_PATH.search(path)):
            continue
        claim = volume.persistent_volume_claim
        if volume.config_map or volume.secret or volume.projected or volume.downward_api or (claim and claim.read_only):
            continue
        if is_deleted and _is_lost_with_pod(volume, workload.kind, workload.spec):
            found.erased.append(path)
        elif DATA_PATH.search(path) or not _SCRATCH_NAME.search(path):
            found.kept.append(path)
    return found


def erased_mounts(pod: Pod, container: Container) -> tuple[str, ...]:
    """Return the paths of all volumes that a container may write to, and that the pod's replacement would lack."""
    kind = pod.controller.kind if pod.controller else "Pod"
    lost = {volume.name for volume in pod.spec.volumes or () if _is_lost_with_pod(volume, kind, pod.spec)}
    mounts = container.volume_mounts or ()
    return tuple(mount.mount_path for mount in mounts if mount.name in lost and not mount.read_only)


def _is_lost_with_pod(volume: Volume, kind: str, spec: PodSpec) -> bool:
    is_left_behind = volume.host_path is not None and kind != "DaemonSet" and not pinned_node(spec)
    return volume.empty_dir is not None or volume.ephemeral is not None or is_left_behind


def _store(container: Container) -> str:
    """Return the data store or cache that a container seems to run, by its image or its command, or an empty string."""
    if is_idle(container):
        return ""
    for name in (program_name(container), *_EXECUTABLE.findall(_command_line(container))):
        if (product := product_of(name)) and (product.keeps_data or product.backing_service):
            return product.title
        if names_data_store(name):
            return str(name)
    return ""


def _data_directory(container: Container) -> str:
    """Return the data directory that a flag or a variable sets, or else that of an official image, if any."""
    product = product_of(program_name(container))
    names = "|".join(filter(None, (_DIRECTORY_SETTING, product.data_dir_setting if product else "")))
    settings = " ".join([*container.command_words, *(f"{item.name}={item.value}" for item in container.env or ())])
    if match := re.search(rf"""(?<!\S)(?:{names})[= ]["']?(?P<path>/[\w./-]*)?""", settings):
        return match["path"] or ""
    is_official = container.image.partition("@")[0].rpartition("/")[0].rpartition("/")[2] in ("", "library")
    return product.data_dirs.get(program_name(container), "") if product and is_official else ""


def _overlap(first: str, second: str) -> bool:
    paths = PurePosixPath(first), PurePosixPath(second)
    return paths[0].is_relative_to(paths[1]) or paths[1].is_relative_to(paths[0])


def _saves_nothing(container: Container) -> bool:
    line = _command_line(container)
    return bool(_NO_SNAPSHOTS.search(line)) and not _APPENDS.search(line)


def _command_line(container: Container) -> str:
    return " ".join([*(container.command or ()), *(container.args or ())])
