"""The objects that a pod names: ConfigMaps, Secrets, claims and its service account."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec import Struct

from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap, Secret
from evenkeel.kube.objects.pod import Container, NamedReference, PodSpec, Volume, VolumeMount
from evenkeel.kube.objects.rbac import ServiceAccount
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.snapshot.views.workloads import Workload


class Reference(Struct, frozen=True):
    """`path` is the field within the pod's spec; `key` the single entry that is used."""

    kind: type[Object]
    name: str
    path: str
    optional: bool = False
    key: str = ""


def references(workload: Workload) -> Iterator[Reference]:
    """Everything that its pods name."""
    spec = workload.spec
    if spec.account != "default":
        field = "serviceAccountName" if spec.service_account_name else "serviceAccount"
        yield Reference(ServiceAccount, spec.account, field)
    for number, volume in workload.volumes:
        yield from _shown(volume, f"volumes[{number}]")
    for place, container in spec.all_containers:
        yield from variables(container, place)


def variables(container: Container, path: str = "") -> Iterator[Reference]:
    """What its environment is taken from."""
    for number, source in enumerate(container.env_from or ()):
        yield from _named(ConfigMap, source.config_map_ref, f"{path}.envFrom[{number}].configMapRef")
        yield from _named(Secret, source.secret_ref, f"{path}.envFrom[{number}].secretRef")
    for variable in container.env or ():
        if variable.value_from:
            here = f"{path}.env[{variable.name}].valueFrom"
            yield from _named(ConfigMap, variable.value_from.config_map_key_ref, f"{here}.configMapKeyRef")
            yield from _named(Secret, variable.value_from.secret_key_ref, f"{here}.secretKeyRef")


def mounted(container: Container, spec: PodSpec) -> Iterator[tuple[int, VolumeMount, Reference]]:
    """What its mounts show, each with the mount and its number."""
    volumes = {volume.name: volume for volume in spec.volumes or ()}
    for number, mount in enumerate(container.volume_mounts or ()):
        if mount.name in volumes:
            for reference in _shown(volumes[mount.name]):
                yield number, mount, reference


def config_maps(container: Container, spec: PodSpec) -> set[str]:
    """The names of the ConfigMaps that a container reads: as variables or as mounted files."""
    read = [*variables(container), *(reference for _, _, reference in mounted(container, spec))]
    return {reference.name for reference in read if reference.kind is ConfigMap}


def _shown(volume: Volume, path: str = "") -> Iterator[Reference]:
    yield from _named(ConfigMap, volume.config_map, f"{path}.configMap")
    if volume.secret:
        yield Reference(Secret, volume.secret.secret_name, f"{path}.secret.secretName", bool(volume.secret.optional))
    if volume.persistent_volume_claim:
        name = volume.persistent_volume_claim.claim_name
        yield Reference(PersistentVolumeClaim, name, f"{path}.persistentVolumeClaim.claimName")
    for number, source in enumerate((volume.projected.sources if volume.projected else None) or ()):
        yield from _named(ConfigMap, source.config_map, f"{path}.projected.sources[{number}].configMap")
        yield from _named(Secret, source.secret, f"{path}.projected.sources[{number}].secret")


def _named(kind: type[Object], named: NamedReference | None, path: str) -> Iterator[Reference]:
    if named:
        yield Reference(kind, named.name, f"{path}.name", bool(named.optional), named.key)
