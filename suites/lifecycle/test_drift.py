"""Drift: objects match their manifests, and deletions finish."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from evenkeel.audit.fixtures import Expect, Snapshot, View, control
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import join_truncated
from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace, Secret
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views import indexes

REPLICAS_PATH = "spec.replicas"


@control(
    "LCM-21",
    "Nothing is stuck in deletion, and nothing differs from the manifest it was applied from",
    severity="medium",
    live=True,
    reason="Changes made by hand are lost with the next deployment, or when the cluster is rebuilt.",
    remedy="Put the change into the manifest, or apply the manifest again; for a stuck deletion, find out which "
    "controller should remove the finalizer.",
)
def test_no_drift(view: View, expect: Expect) -> None:
    """This control checks the objects in scope of every kind that is read. None may have been terminating for longer
    than `lifecycle.stuck_s`; for a namespace, the finding quotes its conditions. An object with a last-applied
    configuration (kubectl apply, Argo CD) must still match every field of it that the controls know. Lists are compared
    by name and quantities by value. Fields that the manifest omits are not compared, nor are an autoscaled
    spec.replicas, or certificates and addresses that others fill in. Values of fields that may hold a secret are not
    shown. For Secrets, only the deletion is checked, if they may be listed. A difference is advice unless it is in
    the replicas or the pod template, where the next apply would stop pods.
    """
    autoscaled = _autoscaled_targets(view.snapshot)
    for subject in _readable_objects(view, expect):
        expect(subject, True)
        metadata = subject.metadata
        if metadata.deletion_timestamp and (age := view.snapshot.age_s(metadata.deletion_timestamp)) is not None:
            message = f"has been in deletion for {age / 60:.0f} min: {_stuck_reason(subject)}"
            stuck = age > view.profile.lifecycle.stuck_s
            expect(subject, not stuck, message, path="metadata.deletionTimestamp", value=metadata.finalizers)
            continue
        if not metadata.applied:
            continue
        for difference in metadata.applied.differences or ():
            if difference.path == REPLICAS_PATH and (subject.namespace, subject.kind, subject.name) in autoscaled:
                continue
            applied = "" if difference.applied is None else f": {difference.applied}"
            message = f"{difference.path} differs from the last applied configuration{applied}"
            minor = difference.path != REPLICAS_PATH and not difference.path.startswith("spec.template.")
            expect(subject, False, message, path=difference.path, value=difference.found, minor=minor)


def _readable_objects(view: View, expect: Expect) -> Iterator[Object]:
    """Yield the objects in scope of every kind, and report the kinds that can't be listed as unknown.

    Secrets that can't be listed only get a note.
    """
    unread: dict[ReasonCode, dict[str, str]] = defaultdict(dict)  # the errors by kind
    for kind in ALL_KINDS:
        try:
            yield from view.list_objects(kind.model)
        except Unreadable as error:
            if kind.model is Secret:
                expect.note(str(error))
            else:
                unread[error.reason.code][kind.plural] = str(error)
    for code, errors in unread.items():
        expect.uncertain(join_truncated(list(errors)), next(iter(errors.values())), code)


def _autoscaled_targets(snapshot: Snapshot) -> set[indexes.OwnerKey]:
    """Return the targets of autoscalers, whose spec.replicas is expected to change."""
    try:
        return set(snapshot.derive(indexes.autoscalers))
    except Unreadable:
        return set()


def _stuck_reason(subject: Object) -> str:
    """Return why the object's deletion has not finished: a Namespace's conditions, or the remaining finalizers."""
    if isinstance(subject, Namespace):
        messages = [
            condition.message
            for condition in subject.status.conditions or ()
            if condition.status == "True" and condition.message
        ]
        if messages:
            return "; ".join(messages)
    finalizers = subject.metadata.finalizers or []
    return f"finalizer {', '.join(finalizers)}" if finalizers else "no controller completes the deletion"
