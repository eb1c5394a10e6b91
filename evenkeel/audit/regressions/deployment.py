"""Finds changes that look harmless only if the repository is deployed differently than it is in the base.

An audit has to assume which sources are applied together, and a change could pass by influencing that assumption. For
example, it could add a NetworkPolicy that is audited as a separate environment, although kubectl applies it together
with the existing workloads.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.audit.regressions.pairing import objects_by_reference
from evenkeel.audit.regressions.unaudited import Change, affects_services, plain_files
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.wording import relative_path
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.policy import LimitRange, NetworkPolicy, PodDisruptionBudget, ResourceQuota
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet
from evenkeel.sources.model import Document, Environment

_Workload = Deployment | StatefulSet | DaemonSet
_Restriction = NetworkPolicy | ResourceQuota | LimitRange | PodDisruptionBudget


def unsupported_assumptions(change: Change, new: Environment, edits: ObjectEdits) -> Iterator[Difference]:
    """Yield a failure for each object of an environment whose effect depends on how the change is deployed."""
    if old := edits.environments[0]:
        yield from _not_upgraded(old, new, edits)
    elif not new.is_declared:
        yield from _restrictions_set_apart(change, new)


def _not_upgraded(old: Environment, new: Environment, edits: ObjectEdits) -> Iterator[Difference]:
    """Yield a failure for each object that `helm upgrade` leaves otherwise than the audit has seen it.

    The audit sees an installation. An upgrade deletes what has left the release, and skips what is only installed.
    """
    before, after = edits.objects
    released = {name for name, document in old.documents.items() if not (document.is_hook or document.is_install_only)}
    existing_releases = {document.release for name, document in new.documents.items() if name in before}
    for name, document in new.documents.items():
        if name not in after:
            continue
        if name in released and document.is_hook:
            yield _failure(after[name], "becomes a hook, so `helm upgrade` deletes it", "remove the hook annotation")
        elif document.is_install_only and document.release in existing_releases and _is_evaluated(document):
            remedy = "make it an ordinary template: outside crds/, no hook, and not only for the first revision"
            if name in released:
                yield _failure(after[name], "is now only installed, so `helm upgrade` deletes it", remedy)
            elif edits.is_edited(name):
                yield _failure(after[name], "is new or changed, but `helm upgrade` never applies it", remedy)


def _is_evaluated(document: Document) -> bool:
    return affects_services(document) and document.kind not in ("CustomResourceDefinition", "Job")


def _restrictions_set_apart(change: Change, new: Environment) -> Iterator[Difference]:
    """Yield a failure for each restriction in a new environment that may also hit another environment's workloads.

    A restriction is a NetworkPolicy, a quota, a LimitRange or a disruption budget. It is reported if its file is in or
    below a directory of the other's plain manifests, so that kubectl applies both, and if the other has a workload in
    its namespace that the new environment lacks.
    """
    files = plain_files([new]).intersection(change.tree.changed_files)
    objects = objects_by_reference(new)
    restrictions = [
        obj for obj in objects.values() if isinstance(obj, _Restriction) and Path(obj.file).absolute() in files
    ]
    for old in change.earlier.values() if restrictions else ():
        applied_directories = {change.tree.in_work_tree(file).parent for file in plain_files([old])}
        before = (obj for obj in objects_by_reference(old).values() if isinstance(obj, _Workload))
        left_out = {
            obj.namespace: obj.reference for obj in before if not _has_same_pods(obj, objects.get(obj.reference))
        }
        for obj in restrictions:
            if obj.namespace in left_out and not applied_directories.isdisjoint(Path(obj.file).absolute().parents):
                problem = f"is audited apart from {left_out[obj.namespace]}, but kubectl applies them together"
                yield _failure(obj, problem, "give the new environment a directory beside the other, or a namespace")


def _has_same_pods(workload: _Workload, other: Object | None) -> bool:
    return (
        isinstance(other, _Workload) and workload.spec.template.metadata.labels == other.spec.template.metadata.labels
    )


def _failure(obj: Object, problem: str, remedy: str) -> Difference:
    source = SourceLine(file=relative_path(obj.file), line=obj.line or 1)
    return unevaluated(obj.reference, f"{obj.reference} {problem}", source, remedy)
