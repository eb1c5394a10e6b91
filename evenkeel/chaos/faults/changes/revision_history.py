"""Removes a patched template from a workload's history, so that `kubectl rollout undo` never returns to it."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

import msgspec

from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import CONTROLLER_REVISION_KINDS, DEPLOYMENT, Application
from evenkeel.chaos.faults.changes import stale_pods
from evenkeel.chaos.faults.pods import controller_revisions, replica_sets
from evenkeel.chaos.faults.pods.revisions import kept_pods
from evenkeel.chaos.faults.pods.rollback_progress import RollbackProgress
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.merging import value_at
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import ReplicaSet
from evenkeel.kube.rest import Rest, resource_path

Manifest = dict[str, Any]

RESOURCES = {DEPLOYMENT: "replicasets", **dict.fromkeys(CONTROLLER_REVISION_KINDS, "controllerrevisions")}
"""The resource of the group `apps` in which each kind of workload keeps its revisions."""
HASH_LABEL = "controller-revision-hash"
POLL_S = 0.25


def revisions(rest: Rest, workload: Manifest) -> dict[str, Manifest]:
    uid = workload["metadata"]["uid"]
    return {
        revision["metadata"]["uid"]: revision
        for revision in rest.items(path_of(workload), Manifest)
        if any(owner["uid"] == uid for owner in revision["metadata"].get("ownerReferences", ()))
    }


def remove(
    rest: Rest,
    path: str,
    earlier: Collection[str],
    is_patched: Callable[[Manifest], bool],
    *,
    accept_outage: bool = False,
) -> None:
    """Delete the revisions that a patch added to the workload at `path`, whose template is already restored.

    `earlier` holds the UIDs of the revisions from before the patch, which are kept. `is_patched` gets an object with a
    `spec.template`, and returns whether that template has the patch. A revision is deleted only after its pods have
    been replaced.

    Raises:
        RollbackError: The controller has not replaced those pods in time.
        RestError: A request failed.
    """
    workload = rest.get(path, Manifest)
    app = Application(workload["kind"], workload["metadata"]["namespace"], workload["metadata"]["name"])

    def find() -> list[Manifest]:
        added = (revision for uid, revision in revisions(rest, workload).items() if uid not in earlier)
        # A ControllerRevision has the `spec.template` under `data`, and a ReplicaSet has it at the top level.
        return [revision for revision in added if is_patched(revision.get("data", revision))]

    if app.kind == DEPLOYMENT:
        replica_sets.remove(rest, app, lambda: msgspec.convert(find(), list[ReplicaSet]))
        return
    replacement = RollbackProgress()
    for _ in replacement.attempts(POLL_S):
        workload = rest.get(path, Manifest)
        if (value_at(workload, ("status", "observedGeneration")) or 0) < workload["metadata"]["generation"]:
            continue  # the controller may still create the revision
        if patched := find():
            _await_replacement(rest, app, workload, patched, accept_outage)
        for revision in patched:
            controller_revisions.delete(rest, app.namespace, revision["metadata"]["name"], revision["metadata"]["uid"])
        return
    raise replacement.stalled(path)


def _await_replacement(
    rest: Rest, app: Application, workload: Manifest, patched: Collection[Manifest], accept_outage: bool
) -> None:
    """Wait until the pods of the `patched` ControllerRevisions are replaced.

    Pods that the update strategy would never replace, such as those of `OnDelete`, are deleted here.
    """
    below_partition = kept_pods(application.workload(rest, app))
    # The pods of a DaemonSet have their revision's hash in `HASH_LABEL`, and those of a StatefulSet have its name.
    hashes = {
        value_at(revision, ("metadata", "labels", HASH_LABEL)) or revision["metadata"]["name"] for revision in patched
    }

    def has_patch(pod: Pod) -> bool:
        is_own = pod.controller is not None and (pod.controller.kind, pod.controller.name) == (app.kind, app.name)
        return is_own and pod.labels.get(HASH_LABEL) in hashes

    if value_at(workload, ("spec", "updateStrategy", "type")) == "RollingUpdate":
        controller_revisions.await_replacement(
            rest, app, lambda pod: has_patch(pod) and pod.name not in below_partition
        )
    uids = [pod.metadata.uid for pod in read_pods(rest, app.namespace) if has_patch(pod)]
    stale_pods.replace(rest, app.namespace, uids, {}, accept_outage=accept_outage)
    # Below its partition, a StatefulSet recreates a pod from the last revision that all of its pods had.
    if names := [pod.name for pod in read_pods(rest, app.namespace) if has_patch(pod)]:
        raise IncompleteRollbackError(f"{app} has recreated {', '.join(names)} with the patch; lower its partition")


def path_of(workload: Manifest) -> str:
    return resource_path(f"apps/v1/{RESOURCES[workload['kind']]}", workload["metadata"]["namespace"])
