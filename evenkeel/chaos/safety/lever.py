"""The safety lever, which stops runs and keeps new ones from starting until it is lifted.

It is the ConfigMap `evenkeel-stop`. In `kube-public`, where every account is allowed to read it, it covers the cluster.
In another namespace, it covers the runs that are confined to that namespace, and the cluster-wide runs, whose faults on
nodes can hit any namespace.
"""

from __future__ import annotations

import getpass
import socket
from contextlib import suppress
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any

import msgspec

from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.records import printable
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.merging import value_at
from evenkeel.kube.rest import TIMEOUT_S, WATCH_CACHE_QUERY, Rest, RestError, resource_path

NAME = "evenkeel-stop"
CLUSTER_NAMESPACE = "kube-public"
PERMISSION = Permission("list", "configmaps", name=NAME)
"""What a cluster-wide run needs in order to see the lever of every namespace."""

_RBAC = "rbac.authorization.k8s.io"
_LABELS = {"app.kubernetes.io/managed-by": "evenkeel"}


class Stop(msgspec.Struct, frozen=True):
    namespace: str
    by: str
    at: str
    reason: str

    def __str__(self) -> str:
        scope = f"namespace {self.namespace}" if self.namespace else "the cluster"
        option = f" -n {self.namespace}" if self.namespace else ""
        return (
            f"{self.by} stopped the runs in {scope} at {self.at}: {self.reason}. "
            f"To allow them again, run `evenkeel cluster resume{option}`"
        )


class StoppedError(ClusterError):
    """The safety lever is pulled. The message says by whom, why, and how to lift it."""


def stops(rest: Rest, confined_to: str, *, cached: bool = False, timeout_s: float = TIMEOUT_S) -> list[Stop]:
    """Return the pulled levers that cover a run. `cached` reads from the API server's cache. Raises `RestError`."""
    query = {"fieldSelector": f"metadata.name={NAME}"} | (WATCH_CACHE_QUERY if cached else {})
    path = resource_path("configmaps", confined_to) if confined_to else "/api/v1/configmaps"
    found: list[dict[str, Any]] = []
    try:
        found += rest.items(path, dict, query, timeout_s=timeout_s)
        if not confined_to:
            return _decoded(found)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:  # preflight refuses an account without this permission
            raise
    try:
        found.insert(0, rest.get(resource_path("configmaps", CLUSTER_NAMESPACE, NAME), dict, timeout_s=timeout_s))
    except RestError as error:
        if error.status not in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):  # it is readable only while it exists
            raise
    return _decoded(found)


def _decoded(config_maps: list[dict[str, Any]]) -> list[Stop]:
    return [
        Stop(
            "" if (namespace := config_map["metadata"]["namespace"]) == CLUSTER_NAMESPACE else namespace,
            printable(value_at(config_map, ("data", "by")) or "somebody"),
            printable(value_at(config_map, ("data", "at")) or "an unknown time"),
            printable(value_at(config_map, ("data", "reason")) or "no reason was given"),
        )
        for config_map in config_maps
        if config_map["metadata"]["name"] == NAME
    ]


def is_pulled_in(rest: Rest, namespace: str) -> bool:
    return any(stop.namespace == namespace for stop in stops(rest, namespace))


def refuse_if_pulled(rest: Rest, confined_to: str) -> None:
    if pulled := stops(rest, confined_to):
        raise StoppedError(str(pulled[0]))


def pull(rest: Rest, namespace: str, reason: str) -> None:
    """Pull the lever of a namespace, or of the cluster if that is empty. A `ClusterError` says which runs go on."""
    data = {"by": _user(rest), "at": datetime.now(UTC).strftime("%Y-%m-%d %H:%M UTC"), "reason": reason}
    try:
        _create(rest, "configmaps", namespace or CLUSTER_NAMESPACE, {"data": data})
    except RestError as error:
        is_narrower_possible = error.status == HTTPStatus.FORBIDDEN and not namespace
        hint = ". With `edit` in one namespace, add --namespace" if is_narrower_possible else ""
        raise ClusterError(f"nothing was stopped: {error}{hint}") from error
    if namespace:
        return
    rule = {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": [NAME], "verbs": ["get"]}
    binding = {
        "roleRef": {"apiGroup": _RBAC, "kind": "Role", "name": NAME},
        "subjects": [{"apiGroup": _RBAC, "kind": "Group", "name": "system:authenticated"}],
    }
    try:
        _create(rest, f"{_RBAC}/v1/roles", CLUSTER_NAMESPACE, {"rules": [rule]})
        _create(rest, f"{_RBAC}/v1/rolebindings", CLUSTER_NAMESPACE, binding)
    except RestError as error:
        raise ClusterError(
            f"cluster-wide runs are stopped, but runs with rights in only one namespace can't see that: {error}. "
            "Repeat this as an administrator, or with --namespace for each of those"
        ) from error


def lift(rest: Rest, namespace: str) -> None:
    """Lift the lever of a namespace, or of the cluster if that is empty. Raises `RestError`."""
    rest.delete(resource_path("configmaps", namespace or CLUSTER_NAMESPACE, NAME))
    for plural in () if namespace else ("rolebindings", "roles"):
        with suppress(RestError):  # they allow nothing but to read the ConfigMap
            rest.delete(resource_path(f"{_RBAC}/v1/{plural}", CLUSTER_NAMESPACE, NAME))


def _create(rest: Rest, kind: str, namespace: str, content: dict[str, Any]) -> None:
    metadata = {"name": NAME, "namespace": namespace, "labels": _LABELS}
    try:
        rest.post(resource_path(kind, namespace), {"metadata": metadata, **content})
    except RestError as error:
        if error.status != HTTPStatus.CONFLICT:
            raise


def _user(rest: Rest) -> str:
    """Return who runs this command, and the account as which the cluster knows them if it tells (Kubernetes 1.28)."""
    try:
        local = f"{getpass.getuser()}@{socket.gethostname()}"
    except KeyError, OSError:  # a container's user may have no name
        local = socket.gethostname()
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    with suppress(RestError, msgspec.MsgspecError):
        answer = msgspec.json.decode(rest.post("/apis/authentication.k8s.io/v1/selfsubjectreviews", review))
        if account := value_at(answer, ("status", "userInfo", "username")):
            return f"{account} ({local})"
    return local
