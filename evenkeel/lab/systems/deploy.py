"""Deploys a system to a running lab, and removes it."""

from __future__ import annotations

import json
import secrets
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from evenkeel.artifacts.tools import Progress
from evenkeel.kube.clusters import versions
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.systems import LABEL, NAMESPACE, SystemAccess
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab import image_import, readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import CONTROL_PLANE
from evenkeel.lab.machines.node import kubectl
from evenkeel.lab.machines.processes import require_success
from evenkeel.lab.systems import volumes
from evenkeel.lab.systems.system import Component, LeaderElectedSystem, NotBuiltError

_READY_TIMEOUT_S = 240.0
_SETUP_TIMEOUT_S = 60.0
_KINDS = {"StatefulSet": "statefulsets", "Deployment": "deployments", "DaemonSet": "daemonsets"}
_APPLY = ("apply", "--server-side", "--force-conflicts")
_DELETE = ("delete", "--ignore-not-found", "--timeout=120s")


def system_access(lab: Lab) -> SystemAccess:
    """Return access to the systems in the lab's reference namespace."""
    return SystemAccess(cluster=lab, rest=Rest.for_cluster(lab))


def add(lab: Lab, system: Component, progress: Progress) -> None:
    """Deploy the system, or update it to its manifest, and return when it is ready.

    If the system has an operator, its custom resources (the operands) are applied once the operator runs. Each step
    that goes through `wait_for` is retried until it succeeds or times out.

    Raises:
        ClusterError: An image cannot be built, or the system is not ready in time.
    """
    image_import.load_images(lab.spec, system.images, progress, include_control_planes=system.runs_on_control_plane)
    access = system_access(lab)
    # Manifests name the newest Kubernetes version; use this lab's instead.
    objects = json.loads(json.dumps(system.objects()).replace(versions.KUBERNETES, lab.kubernetes))
    for item in objects:
        # The lab's Prometheus has no Kubernetes service discovery, so it cannot honour this annotation.
        annotations = item.get("spec", {}).get("template", {}).get("metadata", {}).get("annotations") or {}
        annotations.pop("prometheus.io/scrape", None)
    disks = volumes.disks([*objects, *system.operands()], _workers(lab))
    for disk in disks:
        _run(lab, disk.node, "mkdir", "-p", disk.path)
    all_objects = [*volumes.objects(disks), *_new_secret(access, system), *objects]
    progress(f"starting {system.title}")
    apply = partial(_kubectl, lab, _APPLY, all_objects)
    readiness.wait_for(f"the manifest of {system.title}", apply, _SETUP_TIMEOUT_S)
    readiness.wait_for(system.title, partial(_workloads_missing, access, objects), _READY_TIMEOUT_S)
    if operands := system.operands():
        apply = partial(_kubectl, lab, _APPLY, operands)
        readiness.wait_for(f"the operator to admit {system.title}", apply, _SETUP_TIMEOUT_S)
        wait_for_operands = partial(
            _kubectl, lab, ("wait", f"--for=condition={system.operand_condition}", "--timeout=20s"), operands
        )
        readiness.wait_for(system.title, wait_for_operands, _READY_TIMEOUT_S)
    if system.post_deploy:
        set_up = system.post_deploy
        readiness.wait_for(f"{system.title} to settle", lambda: set_up(access), _SETUP_TIMEOUT_S)
    if isinstance(system, LeaderElectedSystem):
        leader = system.leader
        readiness.wait_for(
            f"a leader of {system.title}", lambda: [] if leader(access) else ["no leader is elected"], _SETUP_TIMEOUT_S
        )


def remove(lab: Lab, system: Component) -> None:
    """Delete the system and its data, if it is deployed.

    Raises:
        ClusterError: An object or a directory cannot be deleted.
    """
    try:
        objects = system.objects()
    except NotBuiltError:
        return
    disks = volumes.disks([*objects, *system.operands()], _workers(lab))
    _kubectl(lab, _DELETE, [*reversed(objects), secret(system, {})])
    # Objects that Kubernetes or the system itself created.
    generated = ("endpoints,persistentvolumeclaims", f"--selector={LABEL}={system.name}", f"--namespace={NAMESPACE}")
    for delete_arguments in filter(None, (generated, system.cleanup_arguments)):
        kubectl(lab.spec, [*_DELETE, *delete_arguments])
    if disks:
        # The first object is the StorageClass, which other systems use too.
        _kubectl(lab, _DELETE, volumes.objects(disks)[1:])
    for disk in disks:
        _run(lab, disk.node, "rm", "-rf", disk.path)
    if folders := volumes.host_paths(objects):
        for node in lab.nodes():
            if node.power == "on":
                _run(lab, node.name, "rm", "-rf", *folders)


def _workers(lab: Lab) -> list[str]:
    """Return the names of the running worker nodes, or of all running nodes if none of them is a worker."""
    nodes = [node for node in lab.nodes() if node.power == "on"]
    return [node.name for node in nodes if node.role != CONTROL_PLANE] or [node.name for node in nodes]


def _new_secret(access: SystemAccess, system: Component) -> list[dict[str, Any]]:
    """Return a Secret with random passwords, or nothing if it exists: the system's data depends on the old ones."""
    if not system.secrets:
        return []
    try:
        access.secret(system.name, system.secrets[0])
    except RestError as error:
        if error.status != 404:
            raise ClusterError(f"Secret {NAMESPACE}/{system.name} can't be read: {error}") from error
        return [secret(system, {key: secrets.token_hex(16) for key in system.secrets})]
    return []


def secret(system: Component, values: Mapping[str, str]) -> dict[str, Any]:
    """Return the Secret that the system's manifest refers to, with these values."""
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": system.name, "namespace": NAMESPACE},
        "type": "kubernetes.io/basic-auth" if "username" in values else "Opaque",
        "stringData": dict(values),
    }


def _workloads_missing(access: SystemAccess, objects: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return what keeps the workloads among `objects` from being updated and available; empty once they all are."""
    workloads = [(_KINDS[item["kind"]], item["metadata"]) for item in objects if item["kind"] in _KINDS]
    paths = [
        f"/apis/apps/v1/namespaces/{metadata['namespace']}/{kind}/{metadata['name']}" for kind, metadata in workloads
    ]
    return [missing for path in paths for missing in readiness.workload_missing(access.rest, path)]


def _kubectl(lab: Lab, command: Sequence[str], objects: Sequence[Mapping[str, Any]]) -> None:
    """Run kubectl with the objects on standard input, so that no Secret is written to a file."""
    kubectl(lab.spec, [*command, "-f", "-"], json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def _run(lab: Lab, node: str, *command: str) -> None:
    require_success(lab.exec(node, command), f"{' '.join(command)} on {node}")
