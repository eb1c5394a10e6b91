"""Finds and removes the test revision of a StatefulSet or DaemonSet, whose history is in ControllerRevisions."""

from __future__ import annotations

import logging
from collections.abc import Callable
from http import HTTPStatus

from evenkeel.chaos.context.application import STATEFUL_SET, Application, exists, workload
from evenkeel.chaos.faults.pods.rollback_progress import RollbackProgress
from evenkeel.chaos.safety import overlap
from evenkeel.kube.objects.base import Model, Object, default_instance
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import LongRunningSpec
from evenkeel.kube.rest import Rest, RestError, resource_path

logger = logging.getLogger("evenkeel.heal")

TAG_ANNOTATION = "evenkeel.dev/revision"
_COLLECTION = "apps/v1/controllerrevisions"


class _Data(Model):
    spec: LongRunningSpec = default_instance(LongRunningSpec)


class ControllerRevision(Object):
    """A template in the history of a workload. It gets the next number whenever it becomes current."""

    revision: int = 0
    data: _Data = default_instance(_Data)


def tagged(rest: Rest, namespace: str, tag: str) -> list[ControllerRevision]:
    listed = rest.items(resource_path(_COLLECTION, namespace), ControllerRevision)
    return [
        revision
        for revision in listed
        if (revision.data.spec.template.metadata.annotations or {}).get(TAG_ANNOTATION) == tag
    ]


def remove(rest: Rest, app: Application, tag: str, check: Callable[[], None] = lambda: None) -> None:
    """Delete a reverted test revision once it has no pods. Raises `RollbackError` or `RestError`."""
    replace_pods(rest, app, tag, check)
    for revision in tagged(rest, app.namespace, tag):
        delete(rest, app.namespace, revision.name, revision.metadata.uid)


def delete(rest: Rest, namespace: str, name: str, uid: str) -> None:
    """A forbidden deletion is only logged, because the built-in role `edit` may only read ControllerRevisions."""
    try:
        rest.delete_by_uid(resource_path(_COLLECTION, namespace, name), uid)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        logger.warning(
            "the test's ControllerRevision %s/%s stays, because you may not delete it. No pod uses it, but "
            "`kubectl rollout undo` would return to it: pass --to-revision until the next release",
            namespace,
            name,
        )


def replace_pods(rest: Rest, app: Application, tag: str, check: Callable[[], None] = lambda: None) -> None:
    await_replacement(rest, app, lambda pod: pod.annotations.get(TAG_ANNOTATION) == tag, check)


def await_replacement(
    rest: Rest, app: Application, is_reverted: Callable[[Pod], bool], check: Callable[[], None] = lambda: None
) -> None:
    """Wait until no pod is left for which `is_reverted` is true, which means that it has the reverted template.

    An unready pod of a StatefulSet is deleted here, because the controller would wait for that pod forever. `check` is
    called while pods are left, and may end the wait.

    Raises:
        RollbackError: No pod was replaced for `rollback_progress.POD_TIMEOUT_S`.

    Source: Kubernetes documentation, "StatefulSets", section "Forced rollback".
    """
    progress = RollbackProgress()
    for _ in progress.attempts(every_s=0.5):
        if not exists(rest, app):
            return
        current = workload(rest, app)
        # Until the controller has seen the reverted template, it may create further pods of the test revision.
        if current.status.observed_generation >= current.metadata.generation:
            listed = rest.items(resource_path("pods", app.namespace), Pod)
            pods = [pod for pod in listed if is_reverted(pod)]
            if not pods:
                return
            check()
            progress.note(len(pods))  # the timeout restarts whenever fewer pods are left
            for pod in pods:
                if app.kind == STATEFUL_SET and not pod.ready and not pod.metadata.deletion_timestamp:
                    overlap.delete_pod(rest, pod)
    raise progress.stalled(str(app))
