"""Finds the cluster's version of Kubernetes, and removes the fields from a patch that this version doesn't support.

Source: Kubernetes documentation, "Feature Gates" and "Feature Gates (removed)".
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from itertools import chain
from typing import Any, NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.matrix import Patch
from evenkeel.kube.api_versions import removed_in
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.control_plane import parse_minor
from evenkeel.kube.unstructured import get_nested

_BUDGET_SINCE_MINOR = 21  # in policy/v1
_SPREAD_SINCE_MINOR = 18
_OPTIONAL_SINCE_MINOR = {
    ("updateStrategy", "rollingUpdate"): 24,  # a patch sets only maxUnavailable there
    ("spec", "unhealthyPodEvictionPolicy"): 27,
    ("topologySpreadConstraints", "matchLabelKeys"): 27,
    ("podAffinityTerm", "matchLabelKeys"): 31,
}
"""The first minor version that supports each optional field of a patch, by (parent field, field)."""


class Bound(NamedTuple):
    """An upper bound on the cluster's version: the object `reference` uses `api_version`, last served in 1.`minor`."""

    minor: int
    api_version: str
    reference: str


def upper_bound(snapshots: Iterable[Snapshot]) -> Bound | None:
    """Return the newest Kubernetes version that serves the APIs of all objects, or None if none uses a removed API."""
    bounds = (
        Bound(minor - 1, obj.api_version, obj.reference)
        for snapshot in snapshots
        for obj in chain(*snapshot.objects.values(), snapshot.other_objects)
        if (minor := parse_minor(removed_in(obj.api_version, obj.kind)))
    )
    return min(bounds, default=None)


def cluster_minor(snapshot: Snapshot) -> int | None:
    """Return the oldest minor version of the API server and the kubelets, or else the `upper_bound` of the objects.

    None stands for a current version. Call it through `snapshot.derive`.
    """
    versions = [str(snapshot.cluster.get("version", ""))]
    with suppress(Unreadable):
        versions += [node.status.node_info.kubelet_version for node in snapshot.list_objects(Node)]
    if known := list(filter(None, map(parse_minor, versions))):
        return min(known)
    bound = upper_bound([snapshot])
    return bound.minor if bound else None


def needed_minor(patch: Patch) -> int:
    """Return the first minor version that supports the essential fields of the patch, or 0 if every version does."""
    if patch.new and patch.manifest["kind"] == "PodDisruptionBudget":
        return _BUDGET_SINCE_MINOR
    return _SPREAD_SINCE_MINOR if get_nested(patch.manifest, "spec.template.spec.topologySpreadConstraints") else 0


def for_cluster(patch: Patch, snapshot: Snapshot) -> Patch | None:
    """Return a patch in a form that the cluster accepts, or None if there is none."""
    if (minor := snapshot.derive(cluster_minor)) is None:
        return patch
    if needed_minor(patch) > minor:
        return None
    return replace(patch, manifest=without_newer_fields(patch.manifest, minor))


def without_newer_fields(value: Any, minor: int | None, name: str = "") -> Any:
    """Return the value of the field `name` without the optional fields that version `minor` rejects or ignores."""
    if minor is not None and isinstance(value, dict):
        known = (key for key in value if _OPTIONAL_SINCE_MINOR.get((name, key), 0) <= minor)
        return {key: without_newer_fields(value[key], minor, key) for key in known}
    return [without_newer_fields(item, minor, name) for item in value] if isinstance(value, list) else value
