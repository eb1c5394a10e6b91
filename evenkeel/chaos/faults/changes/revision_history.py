"""Removes a patched template from a workload's history, so that `kubectl rollout undo` never returns to it."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import CONTROLLER_REVISION_KINDS, DEPLOYMENT, Application
from evenkeel.chaos.faults.pods import controller_revisions
from evenkeel.chaos.faults.pods.revisions import kept_pods
from evenkeel.chaos.faults.pods.rollback_progress import Replacement
from evenkeel.kube.merging import value_at
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path

Manifest = dict[str, Any]

RESOURCES = {DEPLOYMENT: "replicasets", **dict.fromkeys(CONTROLLER_REVISION_KINDS, "controllerrevisions")}
"""The resource of the group `apps` in which each kind of workload keeps its revisions."""
HASH_LABEL = "controller-revision-hash"
POLL_S = 0.25


def revisions(rest: Rest, workload: Manifest) -> dict[str, Manifest]:
    """Return the revisions of a Deployment, StatefulSet or DaemonSet by their UIDs. Raises `RestError`."""
    uid = workload["metadata"]["uid"]
    return {
        each["metadata"]["uid"]: each
        for each in rest.items(_path(workload), Manifest)
        if any(owner["uid"] == uid for owner in each["metadata"].get("ownerReferences", ()))
    }


def remove(rest: Rest, path: str, earlier: Collection[str], is_patched: Callable[[Manifest], bool]) -> None:
    """Delete the patched revisions of the restored workload at `path`, except those with an `earlier` UID.

    A revision is deleted only when the controller has replaced its pods. `is_patched` gets an object with a
    `spec.template`.

    Raises:
        RollbackError: The controller has not replaced those pods in time.
        RestError: A request failed.
    """
    replacement = Replacement()
    for _ in replacement.attempts(POLL_S):
        workload = rest.get(path, Manifest)
        if (value_at(workload, ("status", "observedGeneration")) or 0) < workload["metadata"]["generation"]:
            continue  # the controller may still create the revision
        patched = [
            each
            for uid, each in revisions(rest, workload).items()
            if uid not in earlier and is_patched(each.get("data", each))
        ]
        if not any(value_at(each, (part, "replicas")) for each in patched for part in ("spec", "status")):
            if patched and workload["kind"] in CONTROLLER_REVISION_KINDS:
                _await_replacement(rest, workload, patched)
            for each in patched:
                name, uid = each["metadata"]["name"], each["metadata"]["uid"]
                if workload["kind"] in CONTROLLER_REVISION_KINDS:
                    controller_revisions.delete(rest, workload["metadata"]["namespace"], name, uid)
                else:
                    rest.delete_by_uid(_path(workload, name), uid)
            return
        replacement.note(sum(value_at(each, ("status", "replicas")) or 0 for each in patched))
    raise replacement.stalled(path)


def _await_replacement(rest: Rest, workload: Manifest, patched: Collection[Manifest]) -> None:
    """Wait for the pods of ControllerRevisions, except those that the update strategy would never replace."""
    app = Application(workload["kind"], workload["metadata"]["namespace"], workload["metadata"]["name"])
    if value_at(workload, ("spec", "updateStrategy", "type")) != "RollingUpdate":
        return
    kept = kept_pods(application.workload(rest, app))
    # A DaemonSet labels its pods like their revision, and a StatefulSet with the revision's name.
    hashes = {value_at(each, ("metadata", "labels", HASH_LABEL)) or each["metadata"]["name"] for each in patched}

    def is_reverted(pod: Pod) -> bool:
        is_own = pod.controller is not None and (pod.controller.kind, pod.controller.name) == (app.kind, app.name)
        return is_own and pod.labels.get(HASH_LABEL) in hashes and pod.name not in kept

    controller_revisions.await_replacement(rest, app, is_reverted)


def _path(workload: Manifest, *names: str) -> str:
    return resource_path(f"apps/v1/{RESOURCES[workload['kind']]}", workload["metadata"]["namespace"], *names)
