"""Finds the node labels that have one value on all nodes where a workload's pods can run."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress

import msgspec

from evenkeel.kube.node_matching import HOSTNAME_LABEL, OS_LABEL, pinned_labels, single_values
from evenkeel.kube.objects.cluster import ZONE_LABELS
from evenkeel.kube.objects.pod import NodeSelector, NodeSelectorTerm, Requirement
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable, cached_per_snapshot
from evenkeel.kube.snapshot.views import mounts
from evenkeel.kube.snapshot.views.storage import MULTI_NODE_ACCESS_MODES, storage_class_of
from evenkeel.kube.snapshot.views.workloads import Workload

_REGION_LABELS = ("topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/region")


class FixedLabel(msgspec.Struct, frozen=True):
    """The only value of a label, and what allows no other, such as "its nodeSelector"."""

    value: str
    fixed_by: str


_OWN_OS = FixedLabel("that of its image", "its image")


@cached_per_snapshot
def fixed_labels(workload: Workload) -> Mapping[str, FixedLabel]:
    """Return the labels that the pods' node name, node selector, required node affinity or volumes fix, by key."""
    spec = workload.spec
    fixed = dict(_fixed_by_volumes(workload))
    for key, value in pinned_labels(spec).items():
        fixed[key] = FixedLabel(value, "its nodeSelector" if key in (spec.node_selector or ()) else "its node affinity")
    if spec.node_name:
        fixed[HOSTNAME_LABEL] = FixedLabel(spec.node_name, "its nodeName")
    return fixed


def fixed_label(workload: Workload, key: str) -> FixedLabel | None:
    """Return what fixes the label, or None. One node has one value of every label, and one zone is in one region."""
    fixed = {OS_LABEL: _OWN_OS, **fixed_labels(workload)}
    deciding = (key, HOSTNAME_LABEL, *(ZONE_LABELS if key in (*ZONE_LABELS, *_REGION_LABELS) else ()))
    return next((fixed[label] for label in deciding if label in fixed), None)


def _fixed_by_volumes(workload: Workload) -> Iterator[tuple[str, FixedLabel]]:
    snapshot = workload.snapshot
    for claim in filter(None, (mounts.claim_of(workload, volume) for _, volume in workload.volumes)):
        labels = _labels_of_claim(snapshot, claim)
        modes = claim.spec.access_modes
        if modes and MULTI_NODE_ACCESS_MODES.isdisjoint(modes):  # all pods share it
            labels = {HOSTNAME_LABEL: f"the node of {claim.name}"} | labels
        yield from ((key, FixedLabel(value, claim.reference)) for key, value in labels.items())
    if isinstance(workload.object, StatefulSet):
        for template in workload.object.spec.volume_claim_templates or ():
            for key, value in _labels_of_claim(snapshot, template).items():
                yield key, FixedLabel(value, f"the storage class of its claim template {template.name}")


def _labels_of_claim(snapshot: Snapshot, claim: PersistentVolumeClaim) -> dict[str, str]:
    """Return the labels that the claim's volume fixes, or else the allowedTopologies of its class, as far as known.

    Source: Kubernetes documentation, "Persistent Volumes" (node affinity) and "Storage Classes" (allowed topologies).
    """
    with suppress(Unreadable, msgspec.ValidationError):
        if volume := snapshot.get_object(PersistentVolume, "", claim.spec.volume_name):
            affinity = msgspec.convert((volume.spec.node_affinity or {}).get("required") or {}, NodeSelector)
            return single_values(affinity.node_selector_terms or ())
        if storage_class := storage_class_of(snapshot, claim):
            return single_values(
                NodeSelectorTerm(
                    match_expressions=[
                        Requirement(key=label.key, operator="In", values=label.values)
                        for label in topology.match_label_expressions or ()
                    ]
                )
                for topology in storage_class.allowed_topologies or ()
            )
    return {}
