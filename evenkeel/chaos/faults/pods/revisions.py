"""Rolls out a test revision of a workload, observes the rollout, and removes the revision without a trace.

An annotation in the pod template creates the new revision and identifies its pods and its ReplicaSet. Its value is
called the tag. A bad revision also has readiness probes that always fail.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from copy import deepcopy
from functools import partial
from itertools import dropwhile, pairwise
from typing import Any

import msgspec

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context.application import CONTROLLER_REVISION_KINDS, DEPLOYMENT, Application, Workload, exists
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas, targeted
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.pods import controller_revisions, replica_sets, templates
from evenkeel.chaos.faults.pods.templates import Template
from evenkeel.chaos.history.observer import Poller
from evenkeel.chaos.new_pods import crashes, evidence
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety import journal_versions, preflight
from evenkeel.chaos.safety.rollback import IncompleteRollbackError, rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.merging import undone, value_at
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, StatefulSet, pod_ordinals
from evenkeel.kube.rest import TIMEOUT_S, Rest, resource_path
from evenkeel.kube.snapshot.views.rollout import (
    RolloutBounds,
    daemonset_bounds,
    deployment_bounds,
    pods_counted_for_surge,
    statefulset_bounds,
)
from evenkeel.model.simulation.controllers.revisions import revision_of

TAG_ANNOTATION = controller_revisions.TAG_ANNOTATION
POLLER_NAME = "revisions"
POLL_S = 0.25  # for each workload
CLOSED_PORT = 1  # with a readiness probe on this port, pods run and never become Ready

_FAILING_PROBE = {
    "tcpSocket": {"port": CLOSED_PORT},
    **dict.fromkeys(("periodSeconds", "timeoutSeconds", "successThreshold", "failureThreshold"), 1),
}

Probes = Mapping[str, Any]
"""The readiness probes that a bad revision replaces, by the name of their container; None if it has none."""


class RolloutState(msgspec.Struct, frozen=True, kw_only=True):
    """A workload's non-terminating pods in one poll. The new revision is the test revision."""

    new_desired: bool  # whether the workload's template is that of the new revision
    old_pods: int
    old_ready: int
    new_pods: frozenset[str]
    new_ready: int
    total: int  # the pods that count against maxSurge
    missing: int = 0  # replicas without a pod: a StatefulSet creates one only when its predecessor is gone
    kept: int = 0  # replicas that a partition keeps on the old revision
    bounds: RolloutBounds | None = None  # they change when the workload is scaled
    old_uids: frozenset[str] = frozenset()
    new_uids: frozenset[str] = frozenset()

    @property
    def ready(self) -> int:
        return self.old_ready + self.new_ready

    @property
    def uids(self) -> frozenset[str]:
        return self.old_uids | self.new_uids


def readiness_probes(template: Template) -> Probes:
    """Only the readiness probes are recorded for the rollback, because the rest of a template may hold secrets."""
    return {container["name"]: container.get("readinessProbe") for container in template["spec"]["containers"]}


def with_test_revision(template: Template, tag: str, probes: Probes) -> Template:
    template = deepcopy(template)
    template.setdefault("metadata", {}).setdefault("annotations", {})[TAG_ANNOTATION] = tag
    for container in template["spec"]["containers"]:
        if container["name"] in probes:
            container["readinessProbe"] = dict(_FAILING_PROBE)
    return template


def without_test_revision(template: Template, tag: str, probes: Probes) -> Template:
    """Return a copy of the template with the changes of `with_test_revision` undone. Others' changes are kept."""
    template = deepcopy(template)
    if _tag_of(template) == tag:
        del template["metadata"]["annotations"][TAG_ANNOTATION]
        if not template["metadata"]["annotations"]:
            del template["metadata"]["annotations"]
    for container in template["spec"]["containers"]:
        if container["name"] in probes and value_at(container, ("readinessProbe", "tcpSocket", "port")) == CLOSED_PORT:
            failing = container.pop("readinessProbe")
            if original := probes[container["name"]]:
                # Restore the original probe, but keep any field that somebody has edited in the failing one since.
                container["readinessProbe"] = undone(original, _FAILING_PROBE, failing)
    return template


def rollout_bounds(workload: Workload) -> RolloutBounds:
    """Return how many pods a rollout of the workload may make unavailable and may add.

    Raises:
        InvalidValueError: maxUnavailable or maxSurge is malformed.
    """
    replicas = desired_replicas(workload)
    if isinstance(workload, StatefulSet):
        return statefulset_bounds(workload, replicas)
    if isinstance(workload, DaemonSet):
        return daemonset_bounds(workload, replicas)
    return deployment_bounds(workload, replicas)


def kept_pods(workload: Workload) -> set[str]:
    """Return the names of the pods that a StatefulSet's partition excludes from a rollout.

    Source: Kubernetes documentation, "StatefulSets", section "Partitioned rolling updates".
    """
    if not isinstance(workload, StatefulSet) or workload.spec.update_strategy.rolling_update is None:
        return set()
    count = min(workload.spec.update_strategy.rolling_update.partition or 0, desired_replicas(workload))
    return {f"{workload.name}-{ordinal}" for ordinal in pod_ordinals(workload, count)}


def tagged_replica_sets(rest: Rest, namespace: str, tag: str) -> list[ReplicaSet]:
    listed = _replica_sets(rest, namespace)
    return [
        replica_set
        for replica_set in listed
        if (replica_set.spec.template.metadata.annotations or {}).get(TAG_ANNOTATION) == tag
    ]


def replicas_by_revision(rest: Rest, namespace: str, *, timeout_s: float = TIMEOUT_S) -> dict[str, int]:
    listed = _replica_sets(rest, namespace, timeout_s)
    return {
        revision_of(replica_set.labels): 1 if replica_set.spec.replicas is None else replica_set.spec.replicas
        for replica_set in listed
    }


def _replica_sets(rest: Rest, namespace: str, timeout_s: float = TIMEOUT_S) -> list[ReplicaSet]:
    return rest.items(resource_path("apps/v1/replicasets", namespace), ReplicaSet, timeout_s=timeout_s)


def rollout_poller(context: ExperimentContext) -> Poller:
    contexts = targeted(context)
    return Poller(
        POLLER_NAME,
        lambda: {f"revisions/{app_context.app_name}": read_state(app_context) for app_context in contexts},
        POLL_S * len(contexts),
    )


def read_state(context: ExperimentContext) -> RolloutState:
    workload = context.workload()
    pods = [pod for pod in context.app_pods(workload.spec.selector) if not pod.metadata.deletion_timestamp]
    new = [pod for pod in pods if TAG_ANNOTATION in pod.annotations]
    # This is read after the pods, because a ReplicaSet is scaled before its pods are created.
    desired = replicas_by_revision(context.rest, context.app_namespace) if isinstance(workload, Deployment) else {}
    return RolloutState(
        new_desired=TAG_ANNOTATION in (workload.spec.template.metadata.annotations or {}),
        old_pods=len(pods) - len(new),
        old_ready=sum(pod.ready for pod in pods if TAG_ANNOTATION not in pod.annotations),
        new_pods=frozenset(pod.name for pod in new),
        new_ready=sum(pod.ready for pod in new),
        total=pods_counted_for_surge(Counter(revision_of(pod.labels) for pod in pods), desired),
        missing=max(0, desired_replicas(workload) - len(pods)),
        kept=len(kept_pods(workload)),
        bounds=rollout_bounds(workload),
        old_uids=frozenset(pod.metadata.uid for pod in pods if TAG_ANNOTATION not in pod.annotations),
        new_uids=frozenset(pod.metadata.uid for pod in new),
    )


def rollout_states(observation: Observation) -> list[tuple[float, RolloutState]]:
    """Return `(time, state)` for each change of the rollout since the template was changed."""
    changes = observation.changes_to(f"revisions/{observation.context.app_name}")
    states = [(change.at, change.new) for change in changes if change.new is not None]
    return list(dropwhile(lambda item: not item[1].new_desired, states))


def lost_pods(states: Sequence[RolloutState]) -> set[str]:
    """Return the UIDs of all pods that went away during a rollout, unless the rollout explains every removal.

    With a constant number of replicas, a rollout never removes a new pod and never creates an old pod. If either
    happened, something else has removed a pod. Otherwise the result is empty.
    """
    # Compare consecutive states only while the template is the test revision's, because a rollback does the opposite.
    steps = [(before, after) for before, after in pairwise(states) if after.new_desired]
    if not any(before.new_uids - after.new_uids or after.old_uids - before.old_uids for before, after in steps):
        return set()
    return {uid for before, after in steps for uid in before.uids - after.uids}


def widest_bounds(observation: Observation) -> RolloutBounds:
    """Return bounds that are wide enough for every observed replica count, as the workload may be scaled meanwhile."""
    key = f"revisions/{observation.context.app_name}"
    states = [state for change in observation.changes if change.key == key for state in (change.old, change.new)]
    seen = [state.bounds for state in states if state and state.bounds]
    seen = seen or [rollout_bounds(observation.context.workload())]
    replicas = seen[0].replicas
    return RolloutBounds(
        replicas=replicas,
        unavailable=replicas - min(bounds.replicas - bounds.unavailable for bounds in seen),
        surge=max(bounds.replicas + bounds.surge for bounds in seen) - replicas,
    )


def check_within_bounds(states: Sequence[tuple[float, RolloutState]], bounds: RolloutBounds) -> Check:
    """Check that the rollout respected maxUnavailable and maxSurge in every state.

    Source: Kubernetes documentation, "Deployments", on the rolling update strategy.
    """
    min_ready = bounds.replicas - bounds.unavailable
    max_total = bounds.replicas + bounds.surge
    limits = f"at least {min_ready} pods Ready and at most {max_total} in all"
    if not states:
        return checked("rollout-bounds", None, f"no poll showed whether there were {limits}")
    fewest_ready = min(state.ready for _, state in states)
    highest_total = max(state.total for _, state in states)
    message = f"{limits} are allowed; observed {fewest_ready} and {highest_total}, in {len(states)} states"
    return checked("rollout-bounds", fewest_ready >= min_ready and highest_total <= max_total, message)


def check_rollout_stalls(states: Sequence[tuple[float, RolloutState]], bounds: RolloutBounds) -> Check:
    """Check that a revision that is never Ready got no more pods than maxUnavailable plus maxSurge."""
    allowed = bounds.unavailable + bounds.surge
    created = max((len(state.new_pods) for _, state in states), default=0)
    message = f"{created} pod(s) of the bad revision were created, {allowed} allowed before one of them is Ready"
    return checked("bad-revision-stops", created <= allowed if created else None, message)


def check_no_traffic(observation: Observation) -> Check:
    new_pods = frozenset[str]().union(*(state.new_pods for _, state in rollout_states(observation)))
    listed = [
        frozenset(change.new or ()) for change in observation.after_injection if change.key.startswith("endpoints/")
    ]
    served = sorted(new_pods.intersection(frozenset[str]().union(*listed)))
    message = f"of {len(new_pods)} pod(s) of the bad revision {len(served)} got traffic{': ' if served else ''}"
    return checked("bad-revision-unserved", not served if new_pods else None, message + ", ".join(served))


@rollback_action("restore-deployment")
def restore_deployment(
    cluster: Cluster,
    namespace: str,
    deployment: str,
    tag: str,
    probes: Probes,
    kind: str = DEPLOYMENT,
) -> None:
    """Revert the pod template, and delete the test revision so that `kubectl rollout undo` never returns to it.

    What others have changed meanwhile is kept. The revision is deleted only once it has no pods.

    Raises:
        RollbackError: The revision's pods are not replaced in time.
        IncompleteRollbackError: Only pods of the revision serve and new pods may not work, so the revision stays.
    """
    app = Application(kind, namespace, deployment)
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), [app])
    pods = context.app_pods() if not probes and exists(context.rest, app) else []
    ready = [pod for pod in pods if pod.ready]
    # If somebody else has reverted the template, the rollout back is theirs.
    is_at_stake = {pod.annotations.get(TAG_ANNOTATION) for pod in ready} == {tag}
    if not (is_at_stake and _tag_of(templates.read(context.rest, app)) == tag):
        revert_template(context.rest, app, tag, probes)
        _remove(context.rest, app, tag, probes)
        return

    def check() -> None:
        crashes.require_same_work(context.rest, context.app_pods(), ready)

    then = f"Then remove the annotation {TAG_ANNOTATION} from the pod template of {app}"
    if obstacles := evidence.arisen_obstacles(context, ready):
        raise IncompleteRollbackError(f"{preflight.describe(obstacles)}. {then}")
    try:
        check()
        revert_template(context.rest, app, tag, probes)
        _remove(context.rest, app, tag, probes, check)
    except crashes.NewPodError as error:
        templates.change(context.rest, app, partial(with_test_revision, tag=tag, probes={}))
        raise IncompleteRollbackError(f"{error}. {then}") from error


def _tag_of(template: Template) -> Any:
    return value_at(template, ("metadata", "annotations", TAG_ANNOTATION))


def _remove(rest: Rest, app: Application, tag: str, probes: Probes, check: Callable[[], None] = lambda: None) -> None:
    if app.kind in CONTROLLER_REVISION_KINDS:
        controller_revisions.remove(rest, app, tag, check)
    else:
        find = partial(tagged_replica_sets, rest, app.namespace, tag)
        replica_sets.remove(rest, app, find, is_harmless=not probes, check=check)


@rollback_action("restore-deployments")
def restore_deployments(cluster: Cluster, namespace: str, deployments: Sequence[Mapping[str, Any]]) -> None:
    """Each item has the other arguments of `restore_deployment`. All are tried, and the first error is raised."""
    items = [journal_versions.without_hold(cluster, namespace, item) for item in deployments]
    run_concurrently(lambda index: restore_deployment(cluster, namespace, **items[index]), range(len(items)))


def revert_template(rest: Rest, app: Application, tag: str, probes: Probes) -> None:
    """Remove the test revision from the workload's template. Raises `RestError`."""
    templates.change(rest, app, partial(without_test_revision, tag=tag, probes=probes))
