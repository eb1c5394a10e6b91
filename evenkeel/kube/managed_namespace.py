"""Namespaces that Evenkeel creates when they are missing, and labels so that a run can delete them afterwards."""

from __future__ import annotations

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.admission import DRY_RUN
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.rest import Rest, RestError, quote_name

CREATED_BY_RUN_LABEL = "evenkeel.dev/made-by-run"


def find(rest: Rest, namespace: str) -> Namespace | None:
    """Return the namespace, or None if it does not exist.

    Raises:
        RestError: The request failed.
    """
    return rest.find(f"/api/v1/namespaces/{quote_name(namespace)}", Namespace)


def created_by_run(namespace: Namespace | None) -> bool:
    """Return whether the namespace exists and was created by a run, so that it may be deleted."""
    return namespace is not None and namespace.labels.get(CREATED_BY_RUN_LABEL) == "true"


def ensure_exists(rest: Rest, namespace: str, enforce: str, timeout_s: float = 60.0, *, dry_run: bool = False) -> None:
    """Create the namespace unless it exists, with `enforce` as its Pod Security level.

    If the namespace is terminating, wait up to `timeout_s` seconds for it to disappear and then recreate it.
    A `dry_run` only asks whether it may be created.

    Raises:
        RestError: A request failed, or the wait timed out.
    """
    labels = {
        "app.kubernetes.io/managed-by": "evenkeel",
        "pod-security.kubernetes.io/enforce": enforce,
        CREATED_BY_RUN_LABEL: "true",
    }
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": labels}}
    for _ in attempts(timeout_s, every_s=0.25):
        existing = find(rest, namespace)
        if existing is None:
            try:
                rest.request("POST", "/api/v1/namespaces", DRY_RUN if dry_run else None, body)
            except RestError as error:
                if error.status != 409:  # 409: it was created concurrently
                    raise
            return
        if dry_run or not existing.metadata.deletion_timestamp:
            return
    raise RestError(
        f"timed out after {timeout_s:.0f} s waiting for deletion of namespace {namespace}: "
        f"see its conditions with `kubectl describe namespace {namespace}`"
    )
