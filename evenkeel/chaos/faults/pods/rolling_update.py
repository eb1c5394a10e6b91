"""F-26: releases are the most frequent disturbance there is, and the only one that is always somebody's own doing.

The good revision differs from the one that runs by an annotation; the bad one also by readiness probes of a port that
nobody listens at. Healing is a rollback under the same fire, after which nothing tells of ours.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.chaos.faults.pods import revisions
from evenkeel.chaos.faults.pods.revisions import Rolling
from evenkeel.chaos.observing.observer import ENDPOINTS, Watched
from evenkeel.chaos.result import Check
from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.quantities import Malformed
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import APP, Permission, Refusal, allow
from evenkeel.safety.undo import Undo, rollback
from evenkeel.timing.waiting import attempts

GOOD, BAD, ROLLBACK = "good", "bad", "rollback"
SEEN_WITHIN_S = 60.0
BEFORE_ROLLBACK_S = 3.0  # somebody has to notice first


class RollingUpdate(Fault):
    """The application is updated while it serves.

    Another revision is rolled out under fire. A good one takes over without one failed request; one that is never Ready
    stops within the bounds of the strategy and gets no traffic, and rolling it back is not noticed either.
    """

    id = "F-26"
    title = "roll out another revision of the application"
    targets = {
        GOOD: "one like the revision that runs",
        BAD: "one that is never Ready, left to itself",
        ROLLBACK: "one that is never Ready, rolled back soon after",
    }
    observe_s = (10, 120)
    healthy_within_s = 240
    soaks = True
    claims_by = (revisions.WATCHED, ENDPOINTS)
    permissions = (
        Permission("patch", "deployments", "apps", APP),
        *allow("list delete", "replicasets", "apps", APP),
    )
    proof_within_s = 60.0

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        deployment = context.deployment()
        revision = deployment.annotations.get("deployment.kubernetes.io/revision", "?")
        return Victim(
            "Deployment",
            deployment.name,
            context.app_namespace,
            why=f"{self.targets[target]}, after revision {revision}",
            target=target,
            mark=f"{target}-{secrets.token_hex(4)}",
        )

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        deployment = context.deployment()
        if deployment.spec.paused:
            wait = "nothing would be rolled out: `kubectl rollout resume` it first"
            return [Refusal(context.app, "is paused", wait)]
        try:
            bounds = revisions.bounds(deployment)
        except Malformed as error:
            return [Refusal(context.app, str(error), "correct its update strategy")]
        if bounds.wrong and bounds.unavailable < bounds.replicas:  # stopping all pods is a matter of consent
            return [Refusal(context.app, bounds.wrong, "correct its update strategy: the rollout would never end")]
        return []

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        try:
            unavailable = revisions.bounds(context.deployment()).unavailable
        except Malformed as error:
            raise ClusterError(f"{context.app}: {error}") from error
        uids = {pod.metadata.uid for pod in context.app_pods()}
        return [Footprint(uids=uids, namespace=victim.namespace, max_pods=unavailable)]

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [revisions.watched(context)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        _, back = self._patches(context, victim)
        text = f"roll {victim.namespace}/{victim.name} back to the template it had"
        which = {"namespace": victim.namespace, "deployment": victim.name}
        return rollback(revisions.restore, text, context.cluster, {**which, "mark": victim.mark, "back": back})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """The ReplicaSet that only our template can have made."""
        found = revisions.replica_sets(context.rest, victim.namespace, victim.mark)
        said = [f"{r.name}, {r.status.replicas} pod(s), {r.status.ready_replicas} Ready" for r in found]
        return {"ReplicaSet of the new revision": "; ".join(said) or "none"}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        forth, back = self._patches(context, victim)
        revisions.patch(context.rest, victim.namespace, victim.name, forth)
        if victim.target == ROLLBACK:
            _wait_for_ours(context)
            time.sleep(BEFORE_ROLLBACK_S)
            revisions.roll_back(context.rest, victim.namespace, victim.name, back)

    def steps(self, seen: Observation) -> list[Step]:
        """How long it takes is the application's business: how soon its pods are Ready, and how many may go at once."""
        looks, target = revisions.looks(seen), seen.victim.target
        begun = next((at for at, r in looks if r.ours), None)
        ready = next((at for at, r in looks if r.ours_ready), None) if target == GOOD else None
        wanted, done = _done(target, looks)
        event, by = f"{target}-revision", revisions.WATCHED
        return [
            Step("acted", begun, "revision-pod-created", "the first pod of the new revision was created"),
            Step("acted", ready, "revision-pod-ready", "the first pod of the new revision is Ready"),
            Step(
                "acted" if target == BAD else "recovered",
                done,
                event,
                _DONE[target],
                looks=by,
                since=wanted,
                judged=False,
            ),
        ]

    def claims(self, seen: Observation) -> list[Check]:
        looks, allowed = revisions.looks(seen), revisions.bounds(seen.context.deployment())
        found = [revisions.within_bounds(looks, allowed)]
        if seen.victim.target != GOOD:
            found += [revisions.stopped(looks, allowed), revisions.no_traffic(seen)]
        return found

    @staticmethod
    def _patches(context: ExperimentContext, victim: Victim) -> tuple[revisions.Patch, revisions.Patch]:
        template = revisions.template(context.rest, victim.namespace, victim.name)
        return revisions.patches(template, victim.mark, deaf=victim.target != GOOD)


_DONE = {
    GOOD: "every replica is of the new revision and Ready",
    BAD: "the bad revision has pods",
    ROLLBACK: "every replica is of the old revision again, none of the bad one is left",
}


def _done(target: str, looks: Sequence[tuple[float, Rolling]]) -> tuple[float | None, float | None]:
    """When a rollback was asked for, where one is the target; and when what was wanted was so."""
    asked = None
    if target == ROLLBACK:
        pairs = pairwise(looks)
        asked = next((at for (_, old), (at, new) in pairs if old.ours_wanted and not new.ours_wanted), None)
        if asked is None:
            return None, None
    holds: Mapping[str, Callable[[Rolling], bool]] = {
        GOOD: lambda r: r.ours_wanted and 0 < len(r.ours) == r.ours_ready and not r.theirs,
        BAD: lambda r: bool(r.ours),
        ROLLBACK: lambda r: not r.ours and r.theirs_ready == r.theirs,
    }
    return asked, next((at for at, r in looks if (asked is None or at >= asked) and holds[target](r)), None)


def _wait_for_ours(context: ExperimentContext) -> None:
    """Raises `ClusterError` when no pod of ours is made in time, `RestError`."""
    for _ in attempts(SEEN_WITHIN_S, every_s=0.2):
        if any(revisions.MARK in p.annotations for p in context.app_pods()):
            return
    raise ClusterError(f"{context.app}: no pod of the new revision within {SEEN_WITHIN_S:.0f} s")
