"""Tells whether the rollout of a patched template has finished, or is stuck."""

from __future__ import annotations

import math
from collections.abc import Collection

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.application import STATEFUL_SET
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas, is_rolling_out
from evenkeel.chaos.faults.fault import BlockEnd, UnprovenError
from evenkeel.chaos.faults.pods.revisions import kept_pods
from evenkeel.chaos.new_pods.crashes import start_failure
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.model.simulation.controllers.revisions import revision_of

POLL_S = 0.5


def revision(pod: Pod) -> str:
    """Return a pod's revision label. A pod without such a label counts as its own revision, identified by its UID."""
    return revision_of(pod.labels) or pod.metadata.uid


def has_finished(context: ExperimentContext) -> bool:
    """Return whether the application's controller has replaced every pod that it is going to. Raises `RestError`."""
    workload = context.workload()
    if is_rolling_out(workload):
        return False
    # An operator's resource may be read as a StatefulSet, but does not count updated replicas.
    if context.applications[0].kind != STATEFUL_SET or not isinstance(workload, StatefulSet):
        return True
    # Between the updates of two pods, all replicas of a StatefulSet are available and it looks finished. So also count
    # the updated pods, except those below its partition (`kept_pods`), which are never updated.
    due = desired_replicas(workload) - len(kept_pods(workload))
    return workload.spec.update_strategy.type != "RollingUpdate" or workload.status.updated_replicas >= due


def await_stall(context: ExperimentContext, old_revisions: Collection[str], end: BlockEnd) -> None:
    """Wait until a new pod fails, or stays unready while the rollout makes no progress for `end.timeout_s`.

    Raises `UnprovenError` if the rollout has finished, or waits for something other than a new pod.
    """
    furthest, progressed_at = 0, clock.now()
    for _ in attempts(math.inf, POLL_S):
        end.check()
        if has_finished(context):
            raise UnprovenError(f"the rollout of {context.app} has finished despite stuck=True; check the patch")
        pods = [pod for pod in context.app_pods() if not pod.metadata.deletion_timestamp]
        new = [pod for pod in pods if revision(pod) not in old_revisions]
        if any(map(_has_failed, new)):
            return
        if (progress := len(new) + sum(pod.ready for pod in new)) > furthest:
            furthest, progressed_at = progress, clock.now()
        if clock.now() - progressed_at > end.timeout_s:
            if all(pod.ready for pod in new):
                raise UnprovenError(
                    f"the rollout of {context.app} has made no progress for {end.timeout_s:g} s, "
                    "but no new pod is unready, so the release may be good; see its events"
                )
            return


def _has_failed(pod: Pod) -> bool:
    statuses = (*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ()))
    return any(map(start_failure, statuses))
