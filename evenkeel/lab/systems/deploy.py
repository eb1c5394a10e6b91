"""Adds a system to a running lab, and takes it away again."""

from __future__ import annotations

import json
import secrets
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab import imports, readiness
from evenkeel.lab.artifacts import versions
from evenkeel.lab.artifacts.artifacts import Progress
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import CONTROL_PLANE
from evenkeel.lab.machines.node import kubectl
from evenkeel.lab.machines.processes import succeeded
from evenkeel.lab.systems import volumes
from evenkeel.lab.systems.system import LABEL, NAMESPACE, Addition, Led, NotBuiltError, Place

_READY_S = 240.0
_SETTLED_S = 60.0
_KINDS = {"StatefulSet": "statefulsets", "Deployment": "deployments", "DaemonSet": "daemonsets"}
_DELETE = ("delete", "--ignore-not-found", "--timeout=120s")


def place_in(lab: Lab) -> Place:
    return Place(cluster=lab, rest=Rest.of(lab))


def add(lab: Lab, system: Addition, progress: Progress) -> None:
    """Returns when the system serves. There already: what differs from its manifest is changed. Raises ClusterError."""
    imports.deliver(lab.site, system.images, progress, masters=system.everywhere)
    place = place_in(lab)
    # With this lab's version of Kubernetes where a manifest names the newest.
    objects = json.loads(json.dumps(system.objects()).replace(versions.KUBERNETES, lab.kubernetes))
    for one in objects:
        # It asks for pods to be scraped, but the lab's Prometheus can't ask Kubernetes for pods.
        annotations = one.get("spec", {}).get("template", {}).get("metadata", {}).get("annotations") or {}
        annotations.pop("prometheus.io/scrape", None)
    disks = volumes.disks(objects, _workers(lab))
    for disk in disks:
        _run(lab, disk.node, "mkdir", "-p", disk.path)
    made = [*volumes.objects(disks), *_secret(place, system), *objects]
    progress(f"starting {system.title}")
    apply = partial(_kubectl, lab, ("apply", "--server-side", "--force-conflicts"), made)
    readiness.wait_for(f"the manifest of {system.title}", apply, _SETTLED_S)
    readiness.wait_for(system.title, partial(_missing, place, objects), _READY_S)
    if system.once_ready:
        settle = system.once_ready
        readiness.wait_for(f"{system.title} to settle", lambda: settle(place), _SETTLED_S)
    if isinstance(system, Led):
        leader = system.leader
        readiness.wait_for(f"a leader of {system.title}", lambda: [] if leader(place) else ["nobody leads"], _SETTLED_S)


def remove(lab: Lab, system: Addition) -> None:
    """With everything that it has stored. Not there: nothing happens. Raises ClusterError."""
    try:
        objects = system.objects()
    except NotBuiltError:
        return
    disks = volumes.disks(objects, _workers(lab))
    _kubectl(lab, _DELETE, [*reversed(objects), secret(system, {})])
    # What Kubernetes and the system itself made for it.
    made = ("endpoints,persistentvolumeclaims", f"--selector={LABEL}={system.name}", f"--namespace={NAMESPACE}")
    for one in filter(None, (made, system.leaves)):
        kubectl(lab.site, [*_DELETE, *one])
    if disks:
        _kubectl(lab, _DELETE, volumes.objects(disks)[1:])
    for disk in disks:
        _run(lab, disk.node, "rm", "-rf", disk.path)
    if folders := volumes.folders(objects):
        for node in lab.nodes():
            if node.power == "on":
                _run(lab, node.name, "rm", "-rf", *folders)


def _workers(lab: Lab) -> list[str]:
    """Those that users' pods can run on now."""
    nodes = [node for node in lab.nodes() if node.power == "on"]
    return [node.name for node in nodes if node.role != CONTROL_PLANE] or [node.name for node in nodes]


def _secret(place: Place, system: Addition) -> list[dict[str, Any]]:
    """Passwords that nobody has to think of; none when the system has them already: its data knows the old ones."""
    if not system.secrets:
        return []
    try:
        place.secret(system.name, system.secrets[0])
    except RestError as error:
        if error.status != 404:
            raise ClusterError(f"Secret {NAMESPACE}/{system.name} can't be read: {error}") from error
        return [secret(system, {key: secrets.token_hex(16) for key in system.secrets})]
    return []


def secret(system: Addition, given: Mapping[str, str]) -> dict[str, Any]:
    """The Secret that the system's manifest refers to."""
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": system.name, "namespace": NAMESPACE},
        "type": "kubernetes.io/basic-auth" if "username" in given else "Opaque",
        "stringData": dict(given),
    }


def _missing(place: Place, objects: Sequence[Mapping[str, Any]]) -> list[str]:
    found = [(_KINDS[one["kind"]], one["metadata"]) for one in objects if one["kind"] in _KINDS]
    paths = [f"/apis/apps/v1/namespaces/{about['namespace']}/{kind}/{about['name']}" for kind, about in found]
    return [missing for path in paths for missing in readiness.workload_missing(place.rest, path)]


def _kubectl(lab: Lab, command: Sequence[str], objects: Sequence[Mapping[str, Any]]) -> None:
    """Objects only go through a pipe."""
    kubectl(lab.site, [*command, "-f", "-"], json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def _run(lab: Lab, node: str, *command: str) -> None:
    succeeded(lab.exec(node, command), f"{' '.join(command)} on {node}")
