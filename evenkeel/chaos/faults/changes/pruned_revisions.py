"""Brings back the oldest revision of a workload, which Kubernetes prunes when a test adds one to a full history.

A template may hold secrets, so the journal refers to a private file with the revision.

Source: Kubernetes documentation, "Deployments", section "Revision History Limit".
"""

from __future__ import annotations

import logging
import secrets
from collections.abc import Iterator
from pathlib import Path

import msgspec

from evenkeel.base.confidentiality import private_files
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.changes import revision_history
from evenkeel.chaos.faults.changes.edit import TEMPLATE, Manifest
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.chaos.safety.state import refuse_foreign, state_directory
from evenkeel.kube import admission
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.merging import value_at
from evenkeel.kube.rest import Rest, RestError

logger = logging.getLogger("evenkeel.heal")

DEFAULT_LIMIT = 10
_NUMBER = ("metadata", "annotations", "deployment.kubernetes.io/revision")
_KEPT_METADATA = ("name", "labels", "annotations", "ownerReferences")


def backups(context: ExperimentContext, victim: Victim) -> Iterator[Rollback]:
    """Save each revision that a change of the victim's templates would prune, and yield the rollback that restores it.

    Raises:
        RestError: A request failed.
        OSError: The state directory can't be written.
    """
    if victim.kind not in revision_history.RESOURCES or all(field[:2] != TEMPLATE for field in victim.fields):
        return
    for path in victim.paths:
        workload = context.rest.get(path, Manifest)
        history = revision_history.revisions(context.rest, workload).values()
        if len(history) > _limit(workload) > 0:  # the current revision does not count against the limit
            oldest = min(
                history, key=lambda revision: int(revision.get("revision") or value_at(revision, _NUMBER) or 0)
            )
            file = state_directory() / f"{secrets.token_hex(8)}.revision"
            private_files.write(file, msgspec.json.encode(oldest))
            arguments = {"path": path, "uid": workload["metadata"]["uid"], "revision_file": str(file)}
            yield rollback(restore, f"keep the revision {oldest['metadata']['name']}", context.cluster, arguments)


@rollback_action("restore-pruned-revision")
def restore(cluster: Cluster, path: str, uid: str, revision_file: str) -> None:
    """Create the saved revision again, unless it still exists, or later ones have filled the history."""
    rest, file = Rest.for_cluster(cluster), Path(revision_file)
    workload = rest.find(path, Manifest)
    if file.exists() and workload and workload["metadata"]["uid"] == uid:
        refuse_foreign(file, file.lstat())
        saved = msgspec.json.decode(file.read_bytes())
        name = saved["metadata"]["name"]
        names = [revision["metadata"]["name"] for revision in revision_history.revisions(rest, workload).values()]
        if name not in names and (len(names) > _limit(workload) or not _create(rest, workload, saved)):
            logger.warning("Kubernetes has pruned %s, the oldest revision in a full history, during the test", name)
    file.unlink(missing_ok=True)


def _create(rest: Rest, workload: Manifest, saved: Manifest) -> bool:
    """Create the saved revision again, without replicas. Return False if admission control rejects it."""
    revision = saved | {"metadata": {key: saved["metadata"].get(key) for key in _KEPT_METADATA}}
    if "spec" in revision:
        revision["spec"] |= {"replicas": 0}
    try:
        rest.post(revision_history.path_of(workload), revision)
    except RestError as error:
        if not admission.is_rejection(error):
            raise
        return False
    return True


def _limit(workload: Manifest) -> int:
    return int(workload["spec"].get("revisionHistoryLimit", DEFAULT_LIMIT))
