"""Reads the rollbacks in journals that other releases have written.

A journal's first line has its version. Raise `VERSION` and add a step here whenever an action is removed, an argument
changes its name or meaning, or a new argument has a default that is wrong for older entries.

Journals without that line have version 0. Two releases wrote them. The first set no field manager, and recorded
the rollback of a rollout as a JSON patch.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from evenkeel.chaos.safety.rollback import Rollback, resolve, rollback_action
from evenkeel.kube import field_managers
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest, resource_path

VERSION = 1
_HOLD_S = 109  # the `minReadySeconds` that held a rollout at its first new pods
_DEFAULT_MANAGER = "python-urllib3"  # the API server derives it from the User-Agent


def migrated(change: Rollback, version: int) -> Rollback:
    if version > VERSION:  # its arguments may mean something else, so it is reported as an unknown action
        return replace(change, action=f"{change.action} of journal version {version}")
    if version == VERSION:
        return change
    if change.action == "uncordon-node":
        return replace(change, action="uncordon-node-v0")
    if change.action == "restore-deployments" and any("revert" in item for item in change.args["deployments"]):
        return replace(change, action="restore-deployments-v0")
    return change


def without_hold(cluster: Cluster, namespace: str, rollout: Mapping[str, Any]) -> dict[str, Any]:
    """End the hold of a rollout that was recorded with `min_ready_s`, and return its other arguments.

    Records in the cluster have no version, so this argument itself tells such a rollout.
    """
    arguments = dict(rollout)
    if (original_s := arguments.pop("min_ready_s", None)) is not None:
        rest, path = Rest.for_cluster(cluster), resource_path("apps/v1/deployments", namespace, rollout["deployment"])
        if (workload := rest.find(path, dict)) and workload["spec"].get("minReadySeconds") == _HOLD_S:
            # The template goes back at the same time, or the end of the hold would release the test revision.
            tag = {"annotations": {"evenkeel.dev/revision": None}}
            rest.merge(path, {"spec": {"minReadySeconds": original_s, "template": {"metadata": tag}}})
    return arguments


@rollback_action("uncordon-node-v0")
def uncordon(cluster: Cluster, node: str, provider_id: str = "") -> None:
    """Uncordon a node that either of the two releases has cordoned."""
    for manager in (field_managers.EVENKEEL, _DEFAULT_MANAGER):
        resolve("uncordon-node")(cluster, node, provider_id, manager)


@rollback_action("restore-deployments-v0")
def restore_deployments(cluster: Cluster, namespace: str, deployments: Sequence[Mapping[str, Any]]) -> None:
    """Roll back rollouts that were recorded with a JSON patch, `revert`, which knows containers by their position."""
    rest = Rest.for_cluster(cluster)
    items = []
    for item in deployments:
        path = resource_path(f"apps/v1/{item['kind'].lower()}s", namespace, item["deployment"])
        workload = rest.find(path, dict)
        containers = workload["spec"]["template"]["spec"]["containers"] if workload else []
        earlier = {step["path"]: step.get("value") for step in item["revert"]}
        probes = {
            container["name"]: earlier[field]
            for index, container in enumerate(containers)
            if (field := f"/spec/template/spec/containers/{index}/readinessProbe") in earlier
        }
        items.append({"kind": item["kind"], "deployment": item["deployment"], "tag": item["tag"], "probes": probes})
    resolve("restore-deployments")(cluster, namespace, items)


@rollback_action("delete-load-service")
def delete_load_service(cluster: Cluster, namespace: str, name: str) -> None:
    Rest.for_cluster(cluster).delete(resource_path("services", namespace, name))
