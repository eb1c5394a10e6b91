"""Drift: objects match their manifests, and deletions finish."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.audit.nouns import Expect, Snapshot, View, control
from evenkeel.kube.kinds import ALL
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace, Secret
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views import indexes

REPLICAS = "spec.replicas"


@control(
    "LCM-21",
    "Nothing is stuck in deletion, and nothing differs from the manifest it was applied from",
    severity="medium",
    live=True,
    reason="Changes made by hand are lost with the next deployment, or when the cluster is rebuilt.",
    remedy="Put the change into the manifest, or apply the manifest again; for a stuck deletion, find out which "
    "controller should remove the finalizer.",
    source="S1-2, S1-6, S1-5",
)
def test_no_drift(view: View, expect: Expect) -> None:
    """Objects in scope, of every kind that is read. None has been in deletion for longer than `lifecycle.stuck_s`; of a
    namespace its conditions say why. Those with a last-applied manifest (kubectl apply, Argo CD) still have every field
    that it names, as far as controls know the field: lists are compared by name, quantities by value, spec.replicas not
    where an autoscaler decides it, and certificates and addresses not, which others fill in. Fields that the manifest
    leaves out are nobody's. Values of a field that may hold a secret are not shown. Of Secrets only the deletion is
    judged, where they may be listed.
    """
    scaled = _scaled(view.snapshot)
    for subject in _objects(view, expect):
        expect(subject, True)
        metadata = subject.metadata
        if metadata.deletion_timestamp and (age := view.snapshot.age_s(metadata.deletion_timestamp)) is not None:
            message = f"has been in deletion for {age / 60:.0f} min: {_why(subject)}"
            stuck = age > view.profile.lifecycle.stuck_s
            expect(subject, not stuck, message, path="metadata.deletionTimestamp", value=metadata.finalizers)
            continue
        for difference in (metadata.applied.differences if metadata.applied else None) or ():
            if difference.path == REPLICAS and (subject.namespace, subject.kind, subject.name) in scaled:
                continue
            applied = "" if difference.applied is None else f": {difference.applied}"
            message = f"{difference.path} is not what was applied{applied}"
            expect(subject, False, message, path=difference.path, value=difference.found)


def _objects(view: View, expect: Expect) -> Iterator[Object]:
    for kind in ALL:
        try:
            yield from view.of(kind.model)
        except Unreadable as error:
            if kind.model is Secret:
                expect.note(str(error))
            else:
                expect.uncertain(kind.plural, str(error))


def _scaled(snapshot: Snapshot) -> set[indexes.Key]:
    """The targets of autoscalers, which set their replicas."""
    try:
        return set(snapshot.derive(indexes.autoscalers))
    except Unreadable:
        return set()


def _why(subject: Object) -> str:
    if isinstance(subject, Namespace):
        said = [c.message for c in subject.status.conditions or () if c.status == "True" and c.message]
        if said:
            return "; ".join(said)
    finalizers = subject.metadata.finalizers or []
    return f"finalizer {', '.join(finalizers)}" if finalizers else "nobody finishes it"
