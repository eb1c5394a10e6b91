"""Asks the API server whether it would admit an object.

Source: Kubernetes documentation, "Kubernetes API Concepts", section "Dry-run".
"""

from __future__ import annotations

from collections.abc import Mapping
from http import HTTPStatus
from typing import Any

import msgspec

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, resource_path

DRY_RUN = {"dryRun": "All"}
TIMEOUT_S = 35.0  # a webhook may take 30 s
SETTLE_TIMEOUT_S = 10.0
EXCEEDED_QUOTA = "exceeded quota"
STAND_IN_NAMESPACE = "default"
_UNAUTHORIZED = "cannot create resource"
# A new namespace has no service account yet, and a quota counts a deleted pod for a moment longer.
_TRANSIENT = ("error looking up service account", "status unknown for quota", EXCEEDED_QUOTA)
# RBAC, Pod Security, quotas and LimitRanges say nothing about another namespace.
_OF_ONE_NAMESPACE = (_UNAUTHORIZED, "violates PodSecurity", "quota", "per Container", "per Pod")


def is_rejection(error: RestError) -> bool:
    """Return whether the API server refused a request, as opposed to failing. A webhook may choose any status."""
    return error.status in (400, 403, 422) or "denied the request" in str(error)


def is_unauthorized(error: RestError) -> bool:
    """Return whether the account may not create such an object at all, which says nothing about the object."""
    return _UNAUTHORIZED in str(error)


def dry_run_pod(rest: Rest, namespace: str, manifest: Mapping[str, Any]) -> Pod:
    """Return the pod as admission would store it, with its defaults and sidecars. Raises as `dry_run` does."""
    return msgspec.convert(dry_run(rest, namespace, manifest), Pod)


def dry_run(rest: Rest, namespace: str, manifest: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a Pod, ConfigMap or Secret as admission would store it. Nothing is created.

    A transient rejection is retried. If the namespace does not exist yet or is terminating, the object is tried in
    `default`, which shows the cluster-wide rules. If it is rejected there for a reason that concerns only that
    namespace, such as a quota, `manifest` is returned unchanged.

    Raises:
        RestError: The object is rejected, or the request failed.
    """
    for _ in attempts(SETTLE_TIMEOUT_S, every_s=0.25):
        try:
            return dry_run_once(rest, namespace, manifest)
        except RestError as error:
            last_error = error
            if not any(text in str(error) for text in _TRANSIENT):
                break
    if last_error.status != HTTPStatus.NOT_FOUND and "is being terminated" not in str(last_error):
        raise last_error
    try:
        return dry_run_once(rest, STAND_IN_NAMESPACE, manifest)
    except RestError as error:
        if any(text in str(error) for text in (*_OF_ONE_NAMESPACE, *_TRANSIENT)):
            return manifest
        note = f"tried in {STAND_IN_NAMESPACE}, because the namespace {namespace} does not exist yet"
        raise RestError(f"{error} ({note})", error.status) from error


def dry_run_once(rest: Rest, namespace: str, manifest: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the object as admission would store it in exactly this namespace. Raises `RestError`."""
    path = resource_path(f"{manifest['kind'].lower()}s", namespace)
    response = rest.request("POST", path, DRY_RUN, manifest, timeout_s=TIMEOUT_S)
    return msgspec.json.decode(response, type=dict)
