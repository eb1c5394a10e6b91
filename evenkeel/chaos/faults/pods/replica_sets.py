"""Removes the ReplicaSets of a test revision, once its workload has the earlier template again."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from evenkeel.chaos.context.application import DEPLOYMENT, Application, api_path
from evenkeel.chaos.faults.pods.rollback_progress import RollbackProgress
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.objects.workload import Deployment, ReplicaSet
from evenkeel.kube.rest import Rest, resource_path

POLL_S = 0.25


def remove(
    rest: Rest,
    app: Application,
    find: Callable[[], Sequence[ReplicaSet]],
    *,
    is_harmless: bool = False,
    check: Callable[[], None] = lambda: None,
) -> None:
    """Delete each ReplicaSet that `find` returns, once the controller has replaced its pods.

    `is_harmless` means that the pods of the test revision differ from the earlier pods only by an annotation. `check`
    is called while pods are left, and may end the wait.

    Raises:
        IncompleteRollbackError: Somebody else's pause or release keeps the pods from being replaced.
        RollbackError: They are not replaced in time.
        RestError: A request failed.
    """
    progress = RollbackProgress()
    remaining: Sequence[ReplicaSet] = ()
    for _ in progress.attempts(POLL_S):
        current = rest.find(api_path(app), Deployment) if app.kind == DEPLOYMENT else None
        if current and 0 < current.status.observed_generation < current.metadata.generation:
            continue  # the controller has not seen the reverted template, and may still create a test ReplicaSet
        if not (remaining := find()):
            return
        check()
        progress.note(sum(replica_set.status.replicas for replica_set in remaining))
        # With Recreate, keep a ReplicaSet until its terminating pods are gone, or new pods would start beside them.
        with_pods = _with_running_pods(rest, app) if current and current.spec.strategy.type == "Recreate" else ()
        for replica_set in remaining:
            if not (replica_set.spec.replicas or replica_set.status.replicas or replica_set.name in with_pods):
                path = resource_path("apps/v1/replicasets", app.namespace, replica_set.name)
                rest.delete_by_uid(path, replica_set.metadata.uid)
        if current and current.spec.paused and any(replica_set.spec.replicas for replica_set in remaining):
            raise IncompleteRollbackError(f"somebody has paused {app}; it keeps pods of the test until it is resumed")
    # The wait has timed out. A harmless revision has the same pod spec as the reverted Deployment. If the two differ,
    # somebody else has released a new version meanwhile, and it is their rollout that is stuck.
    if current and is_harmless and any(old.spec.template.spec != current.spec.template.spec for old in remaining):
        raise IncompleteRollbackError(f"a newer release of {app} is stuck; pods of the test serve until it is fixed")
    raise progress.stalled(str(app))


def _with_running_pods(rest: Rest, app: Application) -> set[str]:
    """Return the controllers that still have pods. A ReplicaSet's status would not count terminating ones."""
    return {pod.controller.name for pod in read_pods(rest, app.namespace) if pod.controller and not pod.finished}
