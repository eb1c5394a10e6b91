"""Evenkeel's own namespace in a cluster, which holds the run's Lease, its probe pods and the prober's writes.

A run creates it if it is missing, and then deletes it after the last experiment. If it already exists, as with
deploy/rbac/disruptor.yaml, no permission to create namespaces is needed. The Helm chart may be installed while a
run's namespace exists, which then stays.
"""

from __future__ import annotations

from http import HTTPStatus

import msgspec

from evenkeel.chaos.safety.preflight import Permission, allow
from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube import managed_namespace
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.base import Object
from evenkeel.kube.raw import Page
from evenkeel.kube.rest import Rest, RestError, resource_path

NAMESPACE = "evenkeel"
RUN_LABEL = "evenkeel.dev/run"
CHART_LABEL, CHART_NAME = "app.kubernetes.io/name", "evenkeel"
CONFIG_MAPS_PATH = resource_path("configmaps", NAMESPACE)
DELETE_BATCH_SIZE = 500  # objects deleted by one request
MAX_DELETE_BATCHES = 1_000
PERMISSIONS = (
    *allow("create get update delete", "leases", "coordination.k8s.io", NAMESPACE),
    *allow("create list deletecollection", "configmaps", "", NAMESPACE),
)


def namespace(cluster: Cluster) -> str:
    """Return where a run keeps its Lease and probe pods. A namespace that it is confined to is used as it is."""
    return cluster.confined_to or NAMESPACE


def create(rest: Rest, timeout_s: float = 60.0) -> None:
    """Create the namespace unless it exists, first waiting for one that is terminating. Raises `RestError`."""
    managed_namespace.ensure_exists(rest, NAMESPACE, "restricted", timeout_s)


def permissions(rest: Rest) -> tuple[Permission, ...]:
    """Return the permissions needed to create and delete the namespace: none if it exists and is there to stay."""
    existing = managed_namespace.find(rest, NAMESPACE)
    if existing is not None and (not managed_namespace.created_by_run(existing) or _is_used_by_chart(rest)):
        return ()
    return (Permission("create", "namespaces"), Permission("delete", "namespaces", name=NAMESPACE))


def is_temporary(rest: Rest) -> bool:
    """Return whether the namespace exists, and is for the last run to delete. Raises `RestError`."""
    existing = managed_namespace.find(rest, NAMESPACE)
    if existing is None or existing.metadata.deletion_timestamp:
        return False
    return managed_namespace.created_by_run(existing) and not _is_used_by_chart(rest)


def _is_used_by_chart(rest: Rest) -> bool:
    try:
        found = rest.items(CONFIG_MAPS_PATH, Object, {"labelSelector": f"{CHART_LABEL}={CHART_NAME}"})
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:  # preflight names that permission
            raise
        return False
    return any(config_map.labels.get(CHART_LABEL) == CHART_NAME for config_map in found)


@rollback_action("delete-probe-config-maps")
def remove_writes(cluster: Cluster, run: str) -> None:
    """Delete the ConfigMaps that a run's prober wrote, in batches: thousands can't be deleted in one request."""
    query: dict[str, str | int] = {"labelSelector": f"{RUN_LABEL}={run}", "limit": DELETE_BATCH_SIZE}
    for _ in range(MAX_DELETE_BATCHES):
        try:
            response = Rest.for_cluster(cluster).request("DELETE", CONFIG_MAPS_PATH, query, timeout_s=30.0)
        except RestError as error:
            if error.status != 404:
                raise
            return
        if not msgspec.json.decode(response, type=Page).metadata.continue_:
            return
    raise RestError(
        f"DELETE {CONFIG_MAPS_PATH}: objects were left after {MAX_DELETE_BATCHES} batches of {DELETE_BATCH_SIZE}; "
        "run `evenkeel cluster heal` to delete the rest"
    )
