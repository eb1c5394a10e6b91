"""A Deployment's revisions: one of our own is rolled out beside the one that was there, and taken back without a trace.

Our pods and ReplicaSets are known by an annotation of the pod template, which alone makes a template another one.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

import msgspec

from evenkeel.audit.application.rollout import REVISION, Rollout, of_deployment, standing
from evenkeel.chaos.context import ExperimentContext, replicas
from evenkeel.chaos.faults.fault import Observation
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.objects.workload import Deployment, ReplicaSet
from evenkeel.kube.rest import TIMEOUT_S, Rest, RestError, resource
from evenkeel.safety.undo import UndoError, undoes
from evenkeel.timing.waiting import attempts

MARK = "evenkeel.dev/revision"
WATCHED = "revisions"  # the name of the observer's looks
_ANNOTATIONS = "/spec/template/metadata/annotations"
_MARK_PATH = f"{_ANNOTATIONS}/{MARK.replace('/', '~1')}"
# Nobody listens there: asked for, it makes a revision whose pods run and are never Ready.
DEAF_PORT = 1
JSON_PATCH = "application/json-patch+json"
GONE_WITHIN_S = 120.0

Patch = list[dict[str, Any]]


class Rolling(msgspec.Struct, frozen=True, kw_only=True):
    """A Deployment's living pods at one look: those of its own revision, and those of ours."""

    ours_wanted: bool  # which of both its template says
    theirs: int
    theirs_ready: int
    ours: frozenset[str]
    ours_ready: int
    total: int  # as the bounds of an update count them

    @property
    def ready(self) -> int:
        return self.theirs_ready + self.ours_ready


def patches(template: Mapping[str, Any], mark: str, *, deaf: bool) -> tuple[Patch, Patch]:
    """How our revision is made out of a template as the API gave it, and how it is unmade: JSON patches.

    They hold what differs and nothing else, for what else is in a template may be secret. Pure.
    """
    kept = (template.get("metadata") or {}).get("annotations")
    forth: Patch = [{"op": "add", "path": _ANNOTATIONS, "value": {MARK: mark}}]
    if kept:
        forth = [{"op": "test", "path": _ANNOTATIONS, "value": kept}, {"op": "add", "path": _MARK_PATH, "value": mark}]
    back: Patch = [{"op": "test", "path": _MARK_PATH, "value": mark}]
    for number, container in enumerate(template["spec"]["containers"] if deaf else ()):
        path = f"/spec/template/spec/containers/{number}/readinessProbe"
        probe = {"tcpSocket": {"port": DEAF_PORT}, "periodSeconds": 1, "failureThreshold": 1}
        forth.append({"op": "add", "path": path, "value": probe})
        had = container.get("readinessProbe")
        back.append({"op": "replace", "path": path, "value": had} if had else {"op": "remove", "path": path})
    back.append({"op": "remove", "path": _MARK_PATH if kept else _ANNOTATIONS})
    return forth, back


def bounds(deployment: Deployment) -> Rollout:
    """How many pods an update may take away and add. Raises `Malformed`."""
    return of_deployment(deployment, replicas(deployment))


def template(rest: Rest, namespace: str, deployment: str) -> dict[str, Any]:
    """As the API has it, with nothing left out. Raises `RestError`."""
    return dict(rest.get(_path(namespace, deployment), dict)["spec"]["template"])


def patch(rest: Rest, namespace: str, deployment: str, changes: Patch) -> None:
    """All of it or nothing. Raises `RestError`, with 422 when what is tested for is not so."""
    rest.request("PATCH", _path(namespace, deployment), body=changes, content_type=JSON_PATCH)


def replica_sets(rest: Rest, namespace: str, mark: str) -> list[ReplicaSet]:
    """Those of our revision. Raises `RestError`."""
    found = _replica_sets(rest, namespace)
    return [r for r in found if (r.spec.template.metadata.annotations or {}).get(MARK) == mark]


def sizes(rest: Rest, namespace: str, *, timeout_s: float = TIMEOUT_S) -> dict[str, int]:
    """How many pods each ReplicaSet is asked for, by its pods' label `REVISION`. Raises `RestError`."""
    found = _replica_sets(rest, namespace, timeout_s)
    return {one.labels.get(REVISION, ""): 1 if one.spec.replicas is None else one.spec.replicas for one in found}


def _replica_sets(rest: Rest, namespace: str, timeout_s: float = TIMEOUT_S) -> list[ReplicaSet]:
    path = resource("apps/v1/replicasets", namespace)
    return rest.items(path, ReplicaSet, timeout_s=timeout_s)


def watched(context: ExperimentContext) -> Watched:
    """The application's pods by revision; the subject is `revisions/NAME`."""

    def look() -> Mapping[str, Any]:
        deployment = context.deployment()
        pods = [p for p in context.app_pods(deployment.spec.selector) if not p.metadata.deletion_timestamp]
        ours = [p for p in pods if MARK in p.annotations]
        asked = sizes(context.rest, context.app_namespace)  # after the pods: room for one is made before it is
        return {
            f"revisions/{context.app_name}": Rolling(
                ours_wanted=MARK in (deployment.spec.template.metadata.annotations or {}),
                theirs=len(pods) - len(ours),
                theirs_ready=sum(p.ready for p in pods if MARK not in p.annotations),
                ours=frozenset(p.name for p in ours),
                ours_ready=sum(p.ready for p in ours),
                total=standing(Counter(p.labels.get(REVISION, "") for p in pods), asked),
            )
        }

    return Watched(WATCHED, look, 0.1)


def looks(seen: Observation) -> list[tuple[float, Rolling]]:
    """What was seen since the injection, whenever it was something new."""
    return [(c.at, c.new) for c in seen.of(f"revisions/{seen.context.app_name}") if c.new is not None]


def within_bounds(looks: Sequence[tuple[float, Rolling]], allowed: Rollout) -> Check:
    """Never fewer Ready, and never more in all, than the strategy allows. Pure."""
    least, most = allowed.replicas - allowed.unavailable, allowed.replicas + allowed.surge
    what = f"at least {least} pods Ready and at most {most} in all"
    if not looks:
        return checked("rollout-bounds", None, f"no look showed whether {what} were kept")
    fewest, highest = min(r.ready for _, r in looks), max(r.total for _, r in looks)
    said = f"{what} are allowed; seen were {fewest} and {highest}, in {len(looks)} states"
    return checked("rollout-bounds", fewest >= least and highest <= most, said)


def stopped(looks: Sequence[tuple[float, Rolling]], allowed: Rollout) -> Check:
    """No more pods of ours than may be missing or too many: there the controller has to wait. Pure."""
    most = allowed.unavailable + allowed.surge
    highest = max((len(r.ours) for _, r in looks), default=0)
    said = f"{highest} pod(s) of the bad revision were made, {most} allowed before one of them is Ready"
    return checked("bad-revision-stops", highest <= most if highest else None, said)


def no_traffic(seen: Observation) -> Check:
    """No pod of ours in any list of endpoints that are Ready."""
    ours = frozenset[str]().union(*(r.ours for _, r in looks(seen)))
    listed = [frozenset(c.new or ()) for c in seen.later if c.subject.startswith("endpoints/")]
    served = sorted(ours.intersection(frozenset[str]().union(*listed)))
    said = f"of {len(ours)} pod(s) of the bad revision {len(served)} got traffic{': ' if served else ''}"
    return checked("bad-revision-unserved", not served if ours else None, said + ", ".join(served))


@undoes
def restore(cluster: Cluster, namespace: str, deployment: str, mark: str, back: Patch) -> None:
    """The template as it was, and our ReplicaSet gone, so that no later rollback leads to it.

    A template that is not ours any more stays: somebody has rolled out something newer. Waits until our pods are
    gone, for the ReplicaSet must not be taken from under those that serve. Raises `UndoError` when they stay.
    """
    rest = Rest.of(cluster)
    roll_back(rest, namespace, deployment, back)
    left: Sequence[ReplicaSet] = ()
    for _ in attempts(GONE_WITHIN_S, every_s=0.25):
        left = replica_sets(rest, namespace, mark)
        if not left:
            return
        for one in left:
            if not one.spec.replicas and not one.status.replicas:
                path = resource("apps/v1/replicasets", namespace, one.name)
                rest.delete_this(path, one.metadata.uid)
    raise UndoError(
        f"ReplicaSet {namespace}/{left[0].name} still has {left[0].status.replicas} pod(s) after "
        f"{GONE_WITHIN_S:.0f} s: see `kubectl rollout status` of Deployment {deployment}"
    )


def roll_back(rest: Rest, namespace: str, deployment: str, back: Patch) -> None:
    """The template as it was; where it is not ours (any more), nothing is changed. Raises `RestError`."""
    try:
        patch(rest, namespace, deployment, back)
    except RestError as error:
        if error.status not in (404, 422):  # gone, or the mark that is tested for is not there
            raise


def _path(namespace: str, deployment: str) -> str:
    return resource("apps/v1/deployments", namespace, deployment)
