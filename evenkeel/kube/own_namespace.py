"""Namespaces of our own in a cluster. Each is made when it is missing, and removed at the end if a run made it."""

from __future__ import annotations

from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.rest import Rest, RestError, name
from evenkeel.timing.waiting import attempts

MADE_BY = "evenkeel.dev/made-by-run"


def find(rest: Rest, namespace: str) -> Namespace | None:
    """None when it isn't there. Raises `RestError`."""
    return rest.find(f"/api/v1/namespaces/{name(namespace)}", Namespace)


def made_by_a_run(found: Namespace | None) -> bool:
    """Whether it is there, and may be removed."""
    return found is not None and found.labels.get(MADE_BY) == "true"


def make(rest: Rest, namespace: str, enforce: str, patience_s: float = 60.0) -> None:
    """Make it unless it is there; one that is being deleted is waited for. `enforce` is its level of Pod Security.
    Raises `RestError`.
    """
    labels = {
        "app.kubernetes.io/managed-by": "evenkeel",
        "pod-security.kubernetes.io/enforce": enforce,
        MADE_BY: "true",
    }
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": labels}}
    for _ in attempts(patience_s, every_s=0.25):
        found = find(rest, namespace)
        if found is None:
            try:
                rest.post("/api/v1/namespaces", body)
            except RestError as error:
                if error.status != 409:  # made by somebody else between our look and our request
                    raise
            return
        if not found.metadata.deletion_timestamp:
            return
    raise RestError(
        f"timed out after {patience_s:.0f} s waiting for deletion of namespace {namespace}: see its conditions"
    )
