"""Reads, edits and restores the objects of a cluster as the API server returns them.

`evenkeel.audit.rehearsal.copying` is not used, because it copies only the fields that Evenkeel's models have. The
oracle must not share that blind spot with the simulator.
"""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from typing import Any

import msgspec

from benchmarks.oracle.workload import WORKLOAD_LABEL, Manifest
from evenkeel.audit.rehearsal import canary
from evenkeel.audit.rehearsal.api import CONFLICT, PARALLEL_REQUESTS, ApiError, api_version, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.base.timing.waiting import map_in_threads

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
KINDS = (
    *("Namespace", "PriorityClass", "Node", "PersistentVolumeClaim", "PersistentVolume", "Service"),
    *WORKLOAD_KINDS,
    *("ReplicaSet", "ControllerRevision", "Pod", "PodDisruptionBudget", "ResourceQuota"),
)
"""The kinds that are restored, owners first. Quotas come last, because they admit nothing until they have a status."""
_RESTORED_METADATA = ("name", "namespace", "labels", "annotations", "ownerReferences")


def read(plane: ControlPlane) -> list[Manifest]:
    """Return the cluster's objects, without the canary's and without the metadata that only the API server needs."""
    manifests = []
    for kind in (*KINDS, "EndpointSlice"):
        for item in msgspec.json.decode(plane.api.request("GET", path(kind)))["items"]:
            metadata = item["metadata"]
            metadata.pop("managedFields", None)
            del metadata["resourceVersion"]
            if canary.NAME not in (metadata["name"], metadata.get("namespace")):
                manifests.append({"apiVersion": api_version(kind), "kind": kind} | item)
    return manifests


def restore(plane: ControlPlane, manifests: Sequence[Manifest]) -> None:
    """Replace the plane's cluster by these objects, each pod on its node, and wait until it has settled."""
    plane.start_api()
    uids: dict[tuple[str, str, str], str] = {}

    def create(original: Manifest) -> None:
        manifest = _for_creation(original, uids)
        try:
            metadata = plane.api.create(manifest)["metadata"]
        except ApiError as error:
            if error.status != CONFLICT:  # the API server creates some objects itself
                raise
        else:
            uids[manifest["kind"], metadata.get("namespace", ""), metadata["name"]] = metadata["uid"]

    for kind in KINDS:
        map_in_threads(create, of_kind(manifests, kind), PARALLEL_REQUESTS)
    plane.start_kubelets()
    plane.start_controllers()
    plane.settle(confirm=True)


def _for_creation(original: Manifest, uids: dict[tuple[str, str, str], str]) -> Manifest:
    manifest = copy.deepcopy(original)
    metadata = {key: value for key, value in manifest["metadata"].items() if key in _RESTORED_METADATA}
    for owner in metadata.get("ownerReferences", ()):
        owner["uid"] = uids[owner["kind"], metadata["namespace"], owner["name"]]
    spec = manifest.get("spec", {})
    if claim := spec.get("claimRef"):
        claim["uid"] = uids["PersistentVolumeClaim", claim["namespace"], claim["name"]]
    if manifest["kind"] == "Service":
        spec |= {"clusterIP": None, "clusterIPs": None}
    if manifest["kind"] == "Pod":
        _unmerge_label_keys(spec)
    return manifest | {"metadata": metadata}


def _unmerge_label_keys(value: Any) -> None:
    """Undo the API server's merging of `matchLabelKeys` into selectors. It merges again, and refuses duplicates."""
    if isinstance(value, list):
        for element in value:
            _unmerge_label_keys(element)
    elif isinstance(value, dict) and "matchLabelKeys" in value:
        selector = value["labelSelector"]
        expressions = selector.get("matchExpressions", ())
        selector["matchExpressions"] = [
            expression for expression in expressions if expression["key"] not in value["matchLabelKeys"]
        ]
    elif isinstance(value, dict):
        _unmerge_label_keys(list(value.values()))


def of_kind(manifests: Iterable[Manifest], *kinds: str) -> list[Manifest]:
    return [manifest for manifest in manifests if manifest["kind"] in kinds]


def key(manifest: Manifest) -> str:
    """Return NAMESPACE/NAME."""
    return f"{manifest['metadata']['namespace']}/{manifest['metadata']['name']}"


def workload_name(manifest: Manifest) -> str:
    """Return the name of the workload that an object is or belongs to, or an empty string."""
    return str(manifest["metadata"].get("labels", {}).get(WORKLOAD_LABEL, ""))


def incomplete_workloads(manifests: Sequence[Manifest]) -> set[str]:
    """Return the names of the workloads that have no running pod, or not all of them."""
    running = Counter(workload_name(pod) for pod in of_kind(manifests, "Pod") if pod["status"]["phase"] == "Running")
    names = set()
    for workload in of_kind(manifests, *WORKLOAD_KINDS):
        desired = workload["spec"].get("replicas") or workload["status"].get("desiredNumberScheduled")
        if not desired or running[workload_name(workload)] != desired:
            names.add(workload_name(workload))
    return names


def without_workloads(manifests: Sequence[Manifest], names: Collection[str]) -> list[Manifest]:
    """Return the objects without the named workloads, what belongs to them, and the namespaces that become empty."""
    kept = [manifest for manifest in manifests if workload_name(manifest) not in names]
    namespaces = {manifest["metadata"].get("namespace") for manifest in kept}
    return [obj for obj in kept if obj["kind"] != "Namespace" or obj["metadata"]["name"] in namespaces]


def without_nodes(manifests: Sequence[Manifest], names: Collection[str]) -> list[Manifest]:
    """Return the objects without the named nodes and their pods."""

    def node_name(manifest: Manifest) -> str | None:
        return manifest["metadata"]["name"] if manifest["kind"] == "Node" else manifest.get("spec", {}).get("nodeName")

    return [manifest for manifest in manifests if node_name(manifest) not in names]
