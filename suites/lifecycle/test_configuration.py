"""Configuration: the objects that pods refer to exist, and changes reach the pods that need them."""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase

from evenkeel.audit.fixtures import Expect, Profile, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.cluster import ConfigMap, Secret
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.references import (
    AUTO_CREATED_CONFIG_MAPS,
    Reference,
    env_references,
    generated_secrets,
    mounted_references,
    references,
)
from evenkeel.kube.snapshot.views.software import image_name

HOT_RELOAD_ANNOTATION = "evenkeel.dev/hot-reload"
RELOADER_IMAGES = frozenset({"configmap-reload", "prometheus-config-reloader", "config-reloader", "k8s-sidecar"})
"""Sidecars that tell the main container to reload changed files."""
RELOADER_ANNOTATION_PREFIXES = ("reloader.stakater.com/", "configmap.reloader.stakater.com/")
"""Annotations for Reloader, which restarts pods when their configuration changes."""


@control(
    "LCM-07",
    "The ConfigMaps, Secrets, claims and service accounts that pods refer to exist",
    severity="medium",
    reason="Running pods are not affected, but new ones can't start, for example after a failure or an update.",
    remedy="Create the missing object, correct the name, or set `optional: true` if the pod can run without it.",
)
def test_references_exist(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """The ConfigMaps, Secrets, PersistentVolumeClaims and service account that a pod template in scope names must exist
    in its namespace, and a ConfigMap must have the key that a variable uses. Optional references, the service account
    `default`, and ConfigMaps that controllers create in every namespace are skipped. A Secret counts as existing if a
    SealedSecret, ExternalSecret or Certificate generates it. An object that is missing from manifests is unknown,
    because it may exist on the cluster.
    """
    for workload in workloads.all():
        for reference in references(workload):
            if reference.optional:
                continue
            path = f"{workload.spec_path}.{reference.path}"
            try:
                problem = _reference_problem(snapshot, workload.namespace, reference)
            except Unreadable as error:
                expect.uncertain(workload, f"{reference.kind.__name__} {reference.name}: {error}", error.reason.code)
                continue
            expect(workload, not problem, problem, path=path, value=reference.name)


def _reference_problem(snapshot: Snapshot, namespace: str, reference: Reference) -> str:
    """Return why a pod's reference to an object, or to a key of a ConfigMap, can't be resolved, or "" if it can.

    Raises:
        Unreadable: The kind may not be listed, or the object is not in the manifests or was only partly generated.
    """
    target = snapshot.get_object(reference.kind, namespace, reference.name)
    if isinstance(target, ConfigMap) and reference.key and reference.key not in (target.data or {}):
        is_partly_generated = target.file and any(gap.file == target.file for gap in snapshot.gaps)
        if is_partly_generated:
            raise Unreadable(f"key {reference.key} may be in a file that its kustomization names, but was not read")
        return f"ConfigMap {reference.name} has no key {reference.key}"  # variables never come from binaryData
    auto_created = reference.kind is ConfigMap and reference.name in AUTO_CREATED_CONFIG_MAPS
    if (
        target
        or auto_created
        or (reference.kind is Secret and (namespace, reference.name) in snapshot.derive(generated_secrets))
    ):
        return ""
    if not snapshot.live:
        raise Unreadable("not in these manifests; it may exist on the cluster")
    return f"there is no {reference.kind.__name__} {namespace}/{reference.name}"


@control(
    "LCM-08",
    "Configuration that must change without a restart is mounted as a volume",
    severity="low",
    advice=True,
    reason="Environment variables and subPath mounts don't change until the container restarts.",
    remedy="Mount the whole ConfigMap as a volume, without subPath, and leave `immutable` out.",
)
def test_hot_reloaded_config_is_mounted_as_a_volume(
    workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """A ConfigMap must support hot reloading if the policy names it (`lifecycle.hot_reload`), if it is annotated
    `evenkeel.dev/hot-reload: "true"`, or if it is mounted into a reloader sidecar (config-reloader, configmap-reload,
    k8s-sidecar). Such a ConfigMap must not be immutable, and no container may use it for environment variables or mount
    it with subPath. Workloads with Reloader's annotations are skipped, because they are restarted when it changes. A
    finding is never only advice if the annotation or the policy asks for hot reloading.
    """
    watched = {
        (workload.namespace, reference.name)
        for workload in workloads.all()
        for container in workload.spec.running_containers
        if image_name(container.image) in RELOADER_IMAGES
        for _, _, reference in mounted_references(container, workload.spec)
        if reference.kind is ConfigMap
    }
    # The keys are the ConfigMaps that must support hot reloading. The value is true if an annotation or the policy says
    # so, and false if only a reloader sidecar suggests it.
    is_declared: dict[tuple[str, str], bool] = {}
    for config_map in snapshot.list_objects(ConfigMap):
        name = f"{config_map.namespace}/{config_map.name}"
        annotated = config_map.annotations.get(HOT_RELOAD_ANNOTATION) == "true"
        in_profile = any(fnmatchcase(name, glob) for glob in profile.lifecycle.hot_reload)
        if annotated or in_profile or config_map.key in watched:
            declared = is_declared[config_map.key] = annotated or in_profile
            message = "is meant to be reloaded without a pod restart, but is immutable"
            expect(
                config_map,
                not config_map.immutable,
                message,
                path="immutable",
                value=config_map.immutable,
                broken=declared,
            )
    if not is_declared:
        return
    for workload in workloads.all():
        if not any(key.startswith(RELOADER_ANNOTATION_PREFIXES) for key in workload.annotations):
            for name, path, usage in _config_map_uses(workload):
                if (workload.namespace, name) in is_declared:
                    message = f"uses ConfigMap {name} as a {usage}, which does not change without a restart"
                    declared = is_declared[workload.namespace, name]
                    expect(workload, usage == "volume", message, path=path, value=name, broken=declared)


def _config_map_uses(workload: Workload) -> Iterator[tuple[str, str, str]]:
    """Yield the ConfigMap name, field path and kind of use of each ConfigMap reference in the containers."""
    for container_index, container in enumerate(workload.spec.containers or ()):
        path = f"{workload.spec_path}.containers[{container_index}]"
        for reference in env_references(container, path):
            if reference.kind is ConfigMap:
                yield reference.name, reference.path, "variable"
        for index, mount, reference in mounted_references(container, workload.spec):
            if reference.kind is ConfigMap:
                usage = "subPath mount" if mount.sub_path else "volume"
                yield reference.name, f"{path}.volumeMounts[{index}]", usage
