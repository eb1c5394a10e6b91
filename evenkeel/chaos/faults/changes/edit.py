"""Records what a JSON merge patch (RFC 7386) changes in an object, and undoes that change.

Any value of an object may be a secret. Messages therefore name only fields, and the journal refers to a private file
with the values, which the rollback empties.
"""

from __future__ import annotations

import logging
import os
import re
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.faults.changes import revision_history, stale_pods
from evenkeel.chaos.faults.pods.revisions import kept_pods
from evenkeel.chaos.safety import irreversible, overlap, staged_updates
from evenkeel.chaos.safety.blast_radius import Footprint, read_pods
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.chaos.safety.rollback import IncompleteRollbackError, RollbackError, rollback_action
from evenkeel.chaos.safety.state import refuse_foreign
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.merging import undone, value_at, with_value, without
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.rest import Rest, RestError, resource_path

logger = logging.getLogger("evenkeel.heal")

Manifest = dict[str, Any]
Field = tuple[str, ...]

CONTROLLER_TIMEOUT_S = 10.0
STATUS_DELAY_S = 2.0  # for a kubelet to see a restored object, and to report the containers that it has just started
TEMPLATE = ("spec", "template")
_VERSION = ("metadata", "resourceVersion")
_SET_BY_SERVER = (
    _VERSION,
    ("metadata", "generation"),
    ("metadata", "managedFields"),
    ("metadata", "annotations", "deprecated.daemonset.template.generation"),
)
SHARED_LISTS = (("spec", "taints"), ("metadata", "finalizers"))  # controllers add and remove their own items
_CAUSE = re.compile(
    r'unknown field "[\w.\[\]]+"|admission webhook "[\w.-]+"|field is immutable|Go struct field [\w.]+'
    r"|[\w.\[\]]+: (?:(?:Invalid|Required|Unsupported|Duplicate) value|Forbidden|Not found|Too long)"
)


class Edit(msgspec.Struct, frozen=True):
    """The difference between two states of an object, as a merge patch in each direction."""

    forward: Manifest = {}
    backward: Manifest = {}
    consumers: dict[str, list[str]] = {}
    """The pods that used the object before the edit, as `stale_pods.consumers` returns them."""
    unready: dict[str, int] = {}
    """The number of unready pods of each controller before the edit, from `stale_pods.unready_counts`."""
    is_undone: bool = False
    """Whether the object itself has been restored. A retry of the rollback must not restore it again, because it could
    mistake the values that the rollback of an enclosing patch has written for this edit.
    """
    stale: list[str] | None = None
    """The UIDs of the pods that started while the edit was in place. It is None until the rollback has found them."""

    @classmethod
    def between(cls, before: Manifest, after: Manifest) -> Edit:
        old, new = without(before, _SET_BY_SERVER), without(after, _SET_BY_SERVER)
        return cls(_difference(old, new), _difference(new, old))

    def is_in_place(self, current: Manifest, field: Field) -> bool:
        old, new, now = (value_at(manifest, field) for manifest in (self.backward, self.forward, current))
        # Controllers add their own items to lists such as taints, so only the edited items are compared.
        if field in SHARED_LISTS:
            added, removed = _minus(new, old), _minus(old, new)
            return not _minus(added, now) and _minus(removed, now) == removed
        return bool(now == new)

    def has_new_template(self, current: Manifest) -> bool:
        return all(self.is_in_place(current, field) for field in fields(value_at(self.forward, TEMPLATE), TEMPLATE))

    def undone(self, current: Manifest) -> Manifest:
        """Return `current` without this edit, but with everything that others have changed since."""
        return dict(undone(self.backward, self.forward, current, SHARED_LISTS))

    def save(self, file: Path) -> None:
        """Write the edit to `file` atomically, so that only the current user can read it. Raises `OSError`."""
        with tempfile.NamedTemporaryFile(dir=file.parent, delete=False) as temporary:
            temporary.write(msgspec.json.encode(self))
            temporary.flush()
            os.fsync(temporary.fileno())
        Path(temporary.name).replace(file)


def _difference(old: Any, new: Any) -> Any:
    """Return the merge patch that turns `old` into `new`."""
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    return {key: _difference(old.get(key), new.get(key)) for key in old | new if old.get(key) != new.get(key)}


def _minus(items: list[Any] | None, removed: list[Any] | None) -> list[Any]:
    return [item for item in items or () if item not in (removed or ())]


def fields(patch: Manifest, parent: Field = ()) -> Iterator[Field]:
    for key, value in patch.items():
        if value and isinstance(value, dict):
            yield from fields(value, (*parent, key))
        else:
            yield (*parent, key)


def send(rest: Rest, path: str, current: Manifest, patch: Manifest, query: Mapping[str, str] | None = None) -> Manifest:
    """Patch the object at `path`, provided that it still has the resourceVersion of `current`. Return the result.

    An error keeps only the recognized causes from the server's response, because the rest may quote secrets.

    Raises:
        RestError: The request failed. The status is 409 if the object is no longer as in `current`.
    """
    body = with_value(patch, _VERSION, value_at(current, _VERSION))
    try:
        response = rest.request("PATCH", path, query, body, content_type="application/merge-patch+json")
    except RestError as error:
        if not error.status:
            raise
        causes = "".join(f", {cause}" for cause in dict.fromkeys(_CAUSE.findall(str(error))))
        advice = "`kubectl patch --type=merge --dry-run=server` shows the whole response, which may quote secrets"
        raise RestError(f"PATCH {path}: status {error.status}{causes}; {advice}", error.status) from None
    return msgspec.json.decode(response, type=Manifest)


@rollback_action("undo-patch")
def undo(
    cluster: Cluster,
    path: str,
    uid: str,
    edit_file: str,
    revisions: Sequence[str] | None = None,
    accept_outage: bool = False,
    disposable_data: Sequence[str] = (),
) -> None:
    """Undo the edit that is saved in `edit_file`, and replace the pods that still have the patched values.

    `revisions` are the UIDs of a workload's revisions before the edit. `accept_outage` allows the deletion of a
    workload's only Ready pod. The file is emptied once a retry could achieve nothing more. Raises
    `IncompleteRollbackError` if the object is restored, but some pods keep the patched values.
    """
    rest = Rest.for_cluster(cluster)
    file = Path(edit_file)
    if not file.exists():
        raise RollbackError(f"{file}, which had the earlier values, is gone; restore them by hand")
    refuse_foreign(file, file.lstat())
    edit = msgspec.json.decode(file.read_bytes() or b"{}", type=Edit)
    # The edit is empty if the patch was never applied, or if an earlier rollback has emptied the file.
    current = rest.find(path, Manifest) if edit.forward else None
    try:
        if current is not None and current["metadata"]["uid"] == uid:
            if not edit.is_undone:
                _restore(rest, path, current, edit)
                edit = _noted(file, replace(edit, is_undone=True))
            is_stateful_set = (current["apiVersion"], current["kind"]) == ("apps/v1", "StatefulSet")
            # A StatefulSet does not replace unready pods of the patched template by itself, so delete them.
            if is_stateful_set and value_at(edit.forward, TEMPLATE):
                _force_rollback(rest, path)
            if revisions is not None and value_at(edit.forward, TEMPLATE):
                revision_history.remove(rest, path, revisions, edit.has_new_template, accept_outage=accept_outage)
        # Pods keep the values of a ConfigMap, a Secret or a similar object that they read when they started. A pod is
        # stale if it is new since the edit, or if a container that reads the object has restarted since.
        if current is not None and stale_pods.consumers(rest, current):
            if edit.stale is None:  # a retry reuses the list of the first attempt
                clock.sleep(STATUS_DELAY_S)
                container_ids = stale_pods.consumers(rest, current)
                started_since_edit = [pod for pod, ids in container_ids.items() if ids != edit.consumers.get(pod)]
                edit = _noted(file, replace(edit, stale=started_since_edit))
            _replace_consumers(cluster, stale_pods.namespace_of(current), edit, accept_outage, disposable_data)
    except IncompleteRollbackError:
        os.truncate(file, 0)
        raise
    os.truncate(file, 0)  # this also works on a full disk


def _replace_consumers(
    cluster: Cluster, namespace: str, edit: Edit, accept_outage: bool, disposable_data: Sequence[str]
) -> None:
    """Replace the pods in `edit.stale`. Raises `IncompleteRollbackError` if some must keep the patched value."""
    rest = Rest.for_cluster(cluster)
    pods = read_pods(rest, namespace)
    stale = [pod for pod in pods if pod.metadata.uid in (edit.stale or ())]

    def refusals(pod: Pod) -> list[Refusal]:
        siblings = [
            other.metadata.uid
            for other in stale
            if other is pod or (pod.controller and other.controller == pod.controller)
        ]
        footprint = Footprint(uids=siblings, max_pods=1)
        found = [] if cluster.disposable else irreversible.refusals(rest, [footprint], pods, (), disposable_data)
        return found or staged_updates.refusals(rest, [pod])

    held_back = {pod.metadata.uid: refusals(pod) for pod in stale}
    replaceable = [uid for uid, refused in held_back.items() if not refused]
    stale_pods.replace(rest, namespace, replaceable, edit.unready, accept_outage=accept_outage)
    if reasons := dict.fromkeys(str(refusal) for refused in held_back.values() for refusal in refused):
        raise IncompleteRollbackError(f"the patched value is still in {'; '.join(reasons)}")


def _restore(rest: Rest, path: str, current: Manifest, edit: Edit) -> None:
    restored = edit.undone(current)
    if restored != current:
        send(rest, path, current, _difference(current, restored))
    differing = (field for field in fields(edit.forward) if value_at(restored, field) != value_at(edit.backward, field))
    if kept := [".".join(field) for field in differing if field not in SHARED_LISTS]:
        logger.warning("%s: the rollback keeps what others have changed in %s; check the value", path, ", ".join(kept))


def _noted(file: Path, edit: Edit) -> Edit:
    """Save the rollback's progress in `file` if possible, and return `edit`."""
    with suppress(OSError):  # only a retry needs the file, and a full disk must not stop the rollback
        edit.save(file)
    return edit


def _force_rollback(rest: Rest, path: str) -> None:
    """Delete the unready pods of a reverted template, for which a StatefulSet would wait forever.

    Source: Kubernetes documentation, "StatefulSets", section "Forced rollback".
    """
    for _ in attempts(CONTROLLER_TIMEOUT_S, every_s=0.2):
        manifest = rest.get(path, Manifest)
        workload = msgspec.convert(manifest, StatefulSet)
        if workload.status.observed_generation >= workload.metadata.generation:
            break
    else:
        raise RollbackError(f"StatefulSet {workload.name}: its controller has not seen the restored template yet")
    if workload.spec.update_strategy.type != "RollingUpdate":
        return
    query = {"labelSelector": f"controller-revision-hash!={value_at(manifest, ('status', 'updateRevision'))}"}
    for pod in rest.items(resource_path("pods", workload.namespace), Pod, query):
        is_own = pod.controller and (pod.controller.kind, pod.controller.name) == (workload.kind, workload.name)
        if is_own and not (pod.ready or pod.metadata.deletion_timestamp or pod.name in kept_pods(workload)):
            overlap.delete_pod(rest, pod)
