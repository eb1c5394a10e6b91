"""Refuses a patch that can't be patched back, or that makes Kubernetes delete something.

Source: Kubernetes documentation, "Persistent Volumes", "Garbage Collection", "Pods" on updates, and the API reference.
"""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase

from evenkeel.chaos.faults.changes.edit import Edit, Manifest, fields
from evenkeel.chaos.safety.irreversible import Harm, Irreversible
from evenkeel.kube.merging import value_at

_FINAL = "can't be patched back"
_RISKS = (  # globs for the kind and for the field
    ("*", "metadata.ownerReferences", "may make Kubernetes delete the object"),
    ("*", "immutable", _FINAL),
    ("*", "spec*.storage.size", "may grow a volume, which can't shrink again"),  # as operators name it
    ("*", "spec*.resources.requests.storage", "may grow a volume, which can't shrink again"),
    ("*", "spec.revisionHistoryLimit", "may delete its old revisions"),
    ("PersistentVolumeClaim", "spec.*", _FINAL),
    ("PersistentVolume", "spec.*", "may delete its data, or give it to another claim"),
    ("CustomResourceDefinition", "spec.*", "may drop fields of its objects"),
    ("Job", "spec.*", "may end or delete the Job"),
    ("CronJob", "spec.*HistoryLimit", "may delete its finished Jobs"),
    ("Service", "spec.clusterIP", "may release its address"),
    ("Node", "spec.podCIDR*", _FINAL),
    ("Node", "spec.providerID", _FINAL),
    ("Pod", "spec.activeDeadlineSeconds", _FINAL),
    ("Pod", "spec.schedulingGates", _FINAL),
    ("Pod", "spec.tolerations", _FINAL),
)


def refusals(name: str, before: Manifest, after: Manifest) -> Iterator[Irreversible]:
    """Yield a refusal for each such field that differs between two states of the object `name`."""
    advice = "leave that field out, or use a disposable cluster"
    for field in map(".".join, fields(Edit.between(before, after).forward)):
        risks = (risk for kind, glob, risk in _RISKS if fnmatchcase(before["kind"], kind) and fnmatchcase(field, glob))
        if risk := next(risks, ""):
            yield Irreversible(name, f"a change of {field} {risk}", advice, Harm.ONE_WAY_CHANGE)
    old_type, new_type = (value_at(state, ("spec", "type")) for state in (before, after))
    if before["kind"] == "Service" and old_type in ("NodePort", "LoadBalancer") and old_type != new_type:
        yield Irreversible(name, "a change of spec.type may release its address or ports", advice, Harm.ONE_WAY_CHANGE)
    old, new = (set(value_at(state, ("metadata", "finalizers")) or ()) for state in (before, after))
    if old - new and value_at(before, ("metadata", "deletionTimestamp")):
        yield Irreversible(name, "only metadata.finalizers keeps it from being deleted", advice, Harm.ONE_WAY_CHANGE)
