"""Recognizes stateful software: where it stores its data, and whether it needs a quorum."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from evenkeel.kube.objects.pod import Container, Volume, VolumeMount
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.redaction import REDACTED_WORD_PREFIX
from evenkeel.kube.snapshot.views.software import is_idle, program_name
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software.catalogue import PRODUCTS, product_of
from evenkeel.model.software.product import Product
from evenkeel.model.software.replication import is_state_declared, settings_text
from evenkeel.model.software.traits import Trait, has_trait

DATA_PATHS = frozenset(path for product in PRODUCTS.values() for path in product.data_dirs.values()) - {"/data"}
_DATA_MOUNT = re.compile(r"[/-]data$|^/bitnami/[\w-]+$|^/var/(run/etcd|lib/[\w-]+)$|^/export$")


def stateful_containers(workload: Workload) -> Iterator[tuple[str, Container, str, Product]]:
    """Yield (field path, container, image name, product) for each container whose data directory is known."""
    for path, container in workload.containers:
        name = program_name(container)
        product = product_of(name)
        if product is not None and name in product.data_dirs and not is_idle(container):
            yield path, container, name, product


def writable_volumes(workload: Workload) -> Iterator[tuple[int, Volume, Container, VolumeMount]]:
    """Yield (index, volume, container, mount) for the first writable mount of each volume."""
    containers = [*workload.spec.running_containers, *(workload.spec.init_containers or ())]
    mounts = [
        (candidate, mount) for candidate in containers for mount in candidate.volume_mounts or () if not mount.read_only
    ]
    for index, volume in workload.volumes:
        for container, mount in mounts:
            if mount.name == volume.name:
                yield index, volume, container, mount
                break


def stores_data_in_empty_dir(volume: Volume, mount: VolumeMount) -> bool:
    """Return whether a database's data directory is an emptyDir volume, which is deleted with the pod.

    Source: Kubernetes documentation, "Volumes".
    """
    return volume.empty_dir is not None and _is_under(mount.mount_path.rstrip("/"), DATA_PATHS)


def _is_under(path: str, directories: Iterable[str]) -> bool:
    return any(f"{path}/".startswith(f"{directory}/") for directory in directories)


def lacks_persistence(workload: Workload, container: Container, product: Product) -> bool:
    """Return whether the container runs a product whose data must last, in a pod without any persistent volume."""
    is_durable = product.durable_if is not None and re.search(product.durable_if, settings_text(workload))
    if not (product.data_dirs or is_durable) or is_state_declared(workload) or _has_persistent_volume(workload):
        return False
    if not has_trait(program_name(container), Trait.HAS_ROUTERS):
        return True
    # Such a product also has routers and arbiters, which keep no data. This may be one of them if a workload in the
    # namespace runs the same image with a persistent volume.
    neighbors = (
        neighbor for neighbor in workload.snapshot.derive(all_workloads) if neighbor.namespace == workload.namespace
    )
    return not any(
        _has_persistent_volume(neighbor) and any(other.image == container.image for _, other in neighbor.containers)
        for neighbor in neighbors
    )


def data_in_empty_dir(workload: Workload, container: Container, product: Product) -> str:
    """Return the path of the emptyDir that takes the place of the product's persistent volume, or an empty string."""
    empty = {volume.name for _, volume in workload.volumes if volume.empty_dir is not None}
    paths = (mount.mount_path.rstrip("/") for mount in container.volume_mounts or () if mount.name in empty)
    path = next(
        (mount_path for mount_path in paths if _is_under(mount_path, DATA_PATHS) or _DATA_MOUNT.search(mount_path)), ""
    )
    is_main = container in (workload.spec.containers or ())[:1]
    return path if path and is_main and lacks_persistence(workload, container, product) else ""


def data_beside_volume(workload: Workload, container: Container, product: Product) -> str:
    """Return the data directory that a flag or variable sets if none of the pod's persistent volumes holds it.

    The result is empty otherwise, and also if a script may link the directory to a volume.
    """
    is_first_container = container in (workload.spec.containers or ())[:1]
    if not product.data_dir_setting or not is_first_container:
        return ""
    settings = " ".join(
        [*container.command_words, *(f"{variable.name}={variable.value}" for variable in container.env or ())]
    )
    match = re.search(rf"(?<!\S)(?:{product.data_dir_setting})[= ][\"']?([^\s\"';]*)", settings)
    # Only a literal absolute path can be compared with the mounts.
    directory = match[1] if match and re.fullmatch(r"(/[\w.-]+)+/?", match[1]) else ""
    directory = directory.partition(f"/{REDACTED_WORD_PREFIX}")[0]  # a saved snapshot may show only its start
    if not directory or is_state_declared(workload) or not _has_persistent_volume(workload):
        return ""
    empty = {volume.name for _, volume in workload.volumes if volume.empty_dir is not None}
    mounts = [mount.mount_path.rstrip("/") for mount in container.volume_mounts or () if mount.name not in empty]
    # The data counts as kept if the directory is inside a mounted volume, or if a volume is mounted inside it.
    is_kept = _is_under(directory, mounts) or any(
        _is_under(mount_path, [directory.rstrip("/")]) for mount_path in mounts
    )
    return "" if is_kept or re.search(r"\bln\s+-", settings_text(workload)) else directory


def _has_persistent_volume(workload: Workload) -> bool:
    """Return whether the pods have a claim template, or write to a volume that outlives them.

    A volume of a type that is not decoded, such as a cloud's disk, is taken to be persistent.
    """
    if isinstance(workload.object, StatefulSet) and workload.object.spec.volume_claim_templates:
        return True
    return any(
        not (volume.empty_dir or volume.ephemeral or volume.config_map or volume.secret or volume.projected)
        for _, volume, _, _ in writable_volumes(workload)
    )
