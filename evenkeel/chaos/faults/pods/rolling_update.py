"""F-26: a new revision of the application is rolled out while it is probed.

The good revision differs from the running one by an annotation. The bad one also has readiness probes on a closed port.
The rollback, which is probed too, leaves no trace of either.
"""

from __future__ import annotations

import secrets
import zlib
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import pairwise
from typing import Any

from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.context import application
from evenkeel.chaos.context.aim import NamedWorkloads
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults import pod_deletion
from evenkeel.chaos.faults.disruption import FaultDisruption, rollout_effect
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.fault_checks import During
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.pods import controller_revisions, revisions, templates
from evenkeel.chaos.faults.pods.revisions import RolloutState
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import ENDPOINTS
from evenkeel.chaos.history.outside_changes import Scaling
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import Check
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission, Refusal, allow
from evenkeel.chaos.safety.rollback import Rollback, rollback
from evenkeel.kube.admission import DRY_RUN
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.quantities import InvalidValueError

GOOD_REVISION_VARIANT = "good"
BAD_REVISION_VARIANT = "bad"
ROLLBACK_VARIANT = "rollback"
FIRST_POD_TIMEOUT_S = 60.0
ROLLBACK_DELAY_S = 3.0  # stands for the time that an operator needs to notice the bad revision

_TAG_FIELD = ("spec", "template", "metadata", "annotations", revisions.TAG_ANNOTATION)
_CONTAINERS_FIELD = ("spec", "template", "spec", "containers")
_REVISION_KEYS = ("deployment.kubernetes.io/revision", "rollout.argoproj.io/revision")
_COMPLETION_TEXTS = {
    GOOD_REVISION_VARIANT: "every replica is of the new revision and Ready",
    BAD_REVISION_VARIANT: "the bad revision has pods",
    ROLLBACK_VARIANT: "every replica is of the old revision again, none of the bad one is left",
}


def require_working_strategy(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    return [refusal for app_context in targeted(context) for refusal in _strategy_refusals(app_context)]


def _strategy_refusals(context: ExperimentContext) -> list[Refusal]:
    workload = context.workload()
    if isinstance(workload, Deployment) and workload.spec.paused:
        return [Refusal(context.app, "is paused", "nothing would be rolled out: `kubectl rollout resume` it first")]
    if obstacle := application.rollout_obstacle(context.rest, context.applications[0]):
        return [Refusal(context.app, obstacle, "test the rollout of a copy that is promoted without that")]
    try:
        bounds = revisions.rollout_bounds(workload)
    except InvalidValueError as error:
        return [Refusal(context.app, str(error), "correct its update strategy")]
    # A strategy that stops all pods at once also has a `problem`. It is not refused here, as the user may accept that.
    if bounds.problem and bounds.unavailable < bounds.replicas:
        return [Refusal(context.app, bounds.problem, "correct its update strategy: the rollout would never end")]
    if not bounds.unavailable and not bounds.surge:
        advice = "test an update through its operator, with `chaos.patched`"
        return [Refusal(context.app, "replaces no pod when its template changes", advice)]
    return []


def dry_run(context: ExperimentContext, victim: Victim) -> None:
    patch = {"spec": {"template": {"metadata": {"annotations": {revisions.TAG_ANNOTATION: victim.tag}}}}}
    for app_context in targeted(context):
        path = application.api_path(app_context.applications[0])
        context.rest.request("PATCH", path, DRY_RUN, patch, content_type="application/merge-patch+json")


def rollout_footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    """Return a footprint for each targeted workload: its pods, of which maxUnavailable are down at a time.

    Raises:
        ClusterError: A workload's strategy is malformed.
    """
    footprints = [_footprint(app_context) for app_context in targeted(context)]
    if len(footprints) == 1:
        return footprints
    # Add one footprint for all workloads whose rollout stops every pod. A Service that selects several of them may lose
    # all those pods at once.
    stopped = {uid for footprint in footprints if footprint.max_pods >= len(footprint.uids) for uid in footprint.uids}
    return [*footprints, Footprint(uids=stopped, namespace=victim.namespace)]


def _footprint(context: ExperimentContext) -> Footprint:
    workload = context.workload()
    try:
        unavailable = revisions.rollout_bounds(workload).unavailable
    except InvalidValueError as error:
        raise ClusterError(f"{context.app}: {error}") from error
    kept = revisions.kept_pods(workload)
    uids = {pod.metadata.uid for pod in context.app_pods() if pod.name not in kept}
    return Footprint(uids=uids, namespace=context.app_namespace, max_pods=unavailable, effect=rollout_effect(workload))


def _parts(context: ExperimentContext, victim: Victim) -> list[tuple[ExperimentContext, Victim]]:
    """Return a context and a victim for each targeted workload. Each victim has the tag of its own test revision."""
    if not victim.members:  # the test has named no workloads, so only the application is updated
        return [(context, replace(victim, tag=_lasting_tag(context, victim) or victim.tag))]
    parts: list[tuple[ExperimentContext, Victim]] = []
    for index, app_context in enumerate(targeted(context)):
        tag = _lasting_tag(app_context, victim) or f"{victim.tag}-{index}"
        parts.append((app_context, replace(victim, name=app_context.app_name, members=(), tag=tag)))
    return parts


def _lasting_tag(context: ExperimentContext, victim: Victim) -> str:
    """Return a tag that is the same in every run, for the good revision of a StatefulSet or DaemonSet.

    Return an empty string in all other cases. The built-in role `edit` can't delete a ControllerRevision, so the test
    revision may stay. With a fixed tag, every run reuses that revision instead of pushing real ones out of the history.
    """
    may_stay = victim.kind in application.CONTROLLER_REVISION_KINDS and victim.variant == GOOD_REVISION_VARIANT
    return f"{victim.variant}-{zlib.crc32(context.app.encode()):08x}" if may_stay else ""


def _about[Found: (RecoveryStep, Check)](workload: str, found: Found) -> Found:
    if isinstance(found, RecoveryStep):
        return replace(found, component=workload)
    return replace(found, subject=workload)


def _for_each_workload[Found: (RecoveryStep, Check)](
    find: Callable[[Observation], list[Found]],
) -> Callable[[Observation], list[Found]]:
    """Return a function that joins the results of `find` for each workload that the fault hits."""
    return lambda observation: [
        _about(part.name, found) if observation.victim.members else found
        for app_context, part in _parts(observation.context, observation.victim)
        for found in find(replace(observation, context=app_context, victim=part))
    ]


def rollout_steps(observation: Observation) -> list[RecoveryStep]:
    """Return the steps of the rollout. Its completion is required, but its duration depends on the application."""
    states = revisions.rollout_states(observation)
    variant = observation.victim.variant
    created = next((at for at, state in states if state.new_pods), None)
    ready = next((at for at, state in states if state.new_ready), None) if variant == GOOD_REVISION_VARIANT else None
    reverted, completed = _completion_times(variant, states)
    return [
        RecoveryStep("acted", created, "revision-pod-created", "the first pod of the new revision was created"),
        RecoveryStep("acted", ready, "revision-pod-ready", "the first pod of the new revision is Ready"),
        RecoveryStep(
            "acted" if variant == BAD_REVISION_VARIANT else "recovered",
            completed,
            f"{variant}-revision",
            _COMPLETION_TEXTS[variant],
            poller=revisions.POLLER_NAME,
            since=reverted,
            timed=False,
        ),
    ]


def check_rollout(observation: Observation) -> list[Check]:
    states = revisions.rollout_states(observation)
    bounds = revisions.widest_bounds(observation)
    results = [revisions.check_within_bounds(states, bounds)]
    if observation.victim.variant != GOOD_REVISION_VARIANT:
        results += [revisions.check_rollout_stalls(states, bounds), revisions.check_no_traffic(observation)]
    return results


class RollingUpdate(Fault):
    """The application is updated while it serves.

    A good revision must take over without a failed request. One that is never Ready must stall within the bounds of the
    strategy and get no traffic, and rolling it back must not affect clients either.
    """

    id = "F-26"
    title = "roll out another revision of the application"
    variants = {
        GOOD_REVISION_VARIANT: "a revision like the running one",
        BAD_REVISION_VARIANT: "a revision that is never Ready, left in place",
        ROLLBACK_VARIANT: "a revision that is never Ready, rolled back soon after",
    }
    application_variants = tuple(variants)
    aims = (NamedWorkloads,)
    variants_with_harmless_revision = (GOOD_REVISION_VARIANT,)
    is_gradual = True
    replaces_pods = True
    restores_values = True
    allowed_scaling = (Scaling.UP, Scaling.DOWN)
    requirements = Requirements(
        dry_run=dry_run,
        permissions=(
            Permission("patch", "deployments", "apps", APP_NAMESPACE),
            *allow("list create delete", "replicasets", "apps", APP_NAMESPACE),
            *pod_deletion.APP_PERMISSIONS,  # for the pods of a StatefulSet that never become Ready
        ),
    )
    disruption = FaultDisruption(safeguards=(require_working_strategy,), footprints=rollout_footprints)
    timing = Timing(observe_s=(10, 120), healthy_within_s=240, verify_timeout_s=60.0)
    observers = (Poll(revisions.rollout_poller), Steps(_for_each_workload(rollout_steps)))
    checks = (During(_for_each_workload(check_rollout), pollers=(revisions.POLLER_NAME, ENDPOINTS)),)
    rolled_out = staticmethod(targeted)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the workloads to update as one victim, with a unique tag that marks the pods of the new revision."""
        apps = [app_context.applications[0] for app_context in targeted(context)]
        for app in apps:
            if app.kind not in application.TEMPLATE_KINDS:
                kinds = ", ".join(application.TEMPLATE_KINDS)
                raise NoVictimError(f"{app} has no pod template to change; name one of these with --app: {kinds}")
        names = tuple(app.name for app in apps)
        annotations = context.workload().annotations if len(apps) == 1 else {}
        after = next((f", after revision {annotations[key]}" for key in _REVISION_KEYS if key in annotations), "")
        return Victim(
            apps[0].kind,
            ", ".join(names),
            context.app_namespace,
            members=() if context.on is None else names,
            reason=f"{self.variants[variant]}{after}",
            variant=variant,
            tag=f"{variant}-{secrets.token_hex(4)}",
            paths=tuple(map(application.api_path, apps)),
            fields=(_TAG_FIELD,) if variant == GOOD_REVISION_VARIANT else (_TAG_FIELD, _CONTAINERS_FIELD),
        )

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        parts = _parts(context, victim)
        run_concurrently(lambda index: _roll_out(*parts[index]), range(len(parts)))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {
            f"{key} of {part.name}" if victim.members else key: value
            for app_context, part in _parts(context, victim)
            for key, value in _revision_evidence(app_context, part).items()
        }

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        text = f"roll {victim.namespace}/{victim.name} back to the template it had"
        workloads = [restore_arguments(*part) for part in _parts(context, victim)]
        arguments = {"namespace": victim.namespace, "deployments": workloads}
        return rollback(revisions.restore_deployments, text, context.cluster, arguments)


def _roll_out(context: ExperimentContext, victim: Victim) -> None:
    app = context.applications[0]
    probes = _replaced_probes(context, victim)
    templates.change(context.rest, app, partial(revisions.with_test_revision, tag=victim.tag, probes=probes))
    if victim.variant == ROLLBACK_VARIANT:
        _wait_for_first_pod(context)
        clock.sleep(ROLLBACK_DELAY_S)
        revisions.revert_template(context.rest, app, victim.tag, probes)
        if app.kind == application.STATEFUL_SET:
            # A StatefulSet waits forever for a pod that is never Ready, so such pods must be deleted.
            controller_revisions.replace_pods(context.rest, app, victim.tag)


def _revision_evidence(context: ExperimentContext, victim: Victim) -> Evidence:
    """Return the state of the revision with this run's tag. A ControllerRevision also appears if no pod is replaced."""
    if context.applications[0].kind in application.CONTROLLER_REVISION_KINDS:
        tagged = controller_revisions.tagged(context.rest, victim.namespace, victim.tag)
        names = [f"{revision.name} (number {revision.revision})" for revision in tagged]
        uids = sorted(pod.metadata.uid for pod in context.app_pods() if not pod.metadata.deletion_timestamp)
        return {"new ControllerRevision": ", ".join(names) or "none", "UIDs of the pods": ", ".join(uids)}
    replica_sets = revisions.tagged_replica_sets(context.rest, victim.namespace, victim.tag)
    summaries = [
        f"{replica_set.name}, {replica_set.status.replicas} pod(s), {replica_set.status.ready_replicas} Ready"
        for replica_set in replica_sets
    ]
    return {"ReplicaSet of the new revision": "; ".join(summaries) or "none"}


def restore_arguments(context: ExperimentContext, victim: Victim) -> dict[str, Any]:
    kind = context.applications[0].kind
    return {"kind": kind, "deployment": victim.name, "tag": victim.tag, "probes": _replaced_probes(context, victim)}


def _replaced_probes(context: ExperimentContext, victim: Victim) -> revisions.Probes:
    if victim.variant == GOOD_REVISION_VARIANT:
        return {}
    return revisions.readiness_probes(templates.read(context.rest, context.applications[0]))


def _completion_times(variant: str, states: Sequence[tuple[float, RolloutState]]) -> tuple[float | None, float | None]:
    """Return when the template was reverted, if that is the variant, and when the rollout reached its final state.

    `states` are the polled states of the rollout, each with its time. A good revision is final when its Ready pods have
    replaced all old ones that no partition keeps, and a bad one as soon as it has a pod. A rollback is final when only
    Ready old pods are left and none is missing. A time is None if its event was not seen.
    """
    reverted = None
    if variant == ROLLBACK_VARIANT:
        reverted = next(
            (at for (_, old), (at, new) in pairwise(states) if old.new_desired and not new.new_desired), None
        )
        if reverted is None:
            return None, None
    is_final: Mapping[str, Callable[[RolloutState], bool]] = {
        GOOD_REVISION_VARIANT: lambda state: (
            state.new_desired
            and 0 < len(state.new_pods) == state.new_ready
            and state.old_pods <= state.kept
            and not state.missing
        ),
        BAD_REVISION_VARIANT: lambda state: bool(state.new_pods),
        ROLLBACK_VARIANT: lambda state: not state.new_pods and state.old_ready == state.old_pods and not state.missing,
    }
    relevant = [(at, state) for at, state in states if reverted is None or at >= reverted]
    return reverted, next((at for at, state in relevant if is_final[variant](state)), None)


def _wait_for_first_pod(context: ExperimentContext) -> None:
    for _ in attempts(FIRST_POD_TIMEOUT_S, every_s=0.2):
        if any(revisions.TAG_ANNOTATION in pod.annotations for pod in context.app_pods()):
            return
    raise ClusterError(
        f"{context.app}: no pod of the new revision within {FIRST_POD_TIMEOUT_S:.0f} s; check its events"
    )
