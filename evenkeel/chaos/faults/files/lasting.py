"""Refuses the actions of chaostoolkit-kubernetes whose damage outlasts a run. An action must be listed here to run."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from evenkeel.chaos.faults.files.activities import Activity, variable_names
from evenkeel.chaos.faults.files.footprint import CORDON_ACTIONS, SCALE_ACTIONS, SELF_HEALING_ACTIONS
from evenkeel.chaos.safety.irreversible import Harm, Irreversible, added_writers
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.rest import Rest, resource_path

_REMOVALS = {  # for each action that creates something, those that delete it
    "create_node": ("delete_nodes",),
    "create_namespace": ("delete_namespace",),
    "create_secret": ("delete_secret",),
    "create_service_endpoint": ("delete_service", "remove_service_endpoint"),
    "create_ingress": ("delete_ingress",),
    "create_statefulset": ("remove_statefulset",),
    "create_daemon_set": ("delete_daemon_set",),
    "create_network_policy": ("remove_network_policy",),
    "deny_all_ingress": ("remove_deny_all_ingress", "remove_network_policy"),
    "deny_all_egress": ("remove_deny_all_egress", "remove_network_policy"),
    "allow_dns_access": ("remove_allow_dns_access", "remove_network_policy"),
    "create_custom_object": ("delete_custom_object",),
    "create_cluster_custom_object": ("delete_cluster_custom_object",),
    **dict.fromkeys(("create_deployment", "start_microservice"), ("delete_deployment", "kill_microservice")),
    **dict.fromkeys(("apply_from_json", "apply_from_yaml"), ("delete_custom_object", "delete_cluster_custom_object")),
    **dict.fromkeys(("stress_cpu", "stress_memory"), ("delete_stressor", "delete_custom_object")),
    **dict.fromkeys(
        ("add_latency", "set_loss", "duplicate_packets", "reorder_packets", "corrupt_packets", "set_bandwidth"),
        ("delete_network_fault", "delete_custom_object"),
    ),
}
# Their pods are checked like those of any other fault.
_ON_PODS = {"delete_pods", "exec_in_pods", *CORDON_ACTIONS, *SCALE_ACTIONS, *SELF_HEALING_ACTIONS}

_APPS = "/apis/apps/v1/namespaces/{ns}"
_NETWORKING = "/apis/networking.k8s.io/v1/namespaces/{ns}"
_CHAOS_MESH = "/apis/chaos-mesh.org/v1alpha1/namespaces/{ns}"
_CUSTOM = "/apis/{group}/{version}/namespaces/{ns}/{plural}/{name}"
_CLUSTER_CUSTOM = "/apis/{group}/{version}/{plural}/{name}"
_DELETIONS = {
    "delete_nodes": "/api/v1/nodes/",
    "delete_namespace": "/api/v1/namespaces/{name}",
    "delete_secret": "/api/v1/namespaces/{ns}/secrets/{name}",
    "delete_service": "/api/v1/namespaces/{ns}/services/{name}",
    "remove_service_endpoint": "/api/v1/namespaces/{ns}/services/{name}",
    "delete_deployment": _APPS + "/deployments/{name}",
    "kill_microservice": _APPS + "/deployments/{name}",
    "delete_replica_set": _APPS + "/replicasets/{name}",
    "remove_statefulset": _APPS + "/statefulsets/{name}",
    "delete_daemon_set": _APPS + "/daemonsets/{name}",
    "delete_ingress": _NETWORKING + "/ingresses/{name}",
    "remove_network_policy": _NETWORKING + "/networkpolicies/{name}",
    "remove_deny_all_ingress": _NETWORKING + "/networkpolicies/chaostoolkit-deny-all-ingress",
    "remove_deny_all_egress": _NETWORKING + "/networkpolicies/chaostoolkit-deny-all-egress",
    "remove_allow_dns_access": _NETWORKING + "/networkpolicies/chaostoolkit-allow-dns",
    "delete_network_fault": _CHAOS_MESH + "/networkchaos/{name}",
    "delete_stressor": _CHAOS_MESH + "/stresschaos/{name}",
    "delete_custom_object": _CUSTOM,
    "delete_cluster_custom_object": _CLUSTER_CUSTOM,
}
_EDITS = {
    "update_daemon_set": _APPS + "/daemonsets/{name}",
    "update_ingress": _NETWORKING + "/ingresses/{name}",
    "patch_custom_object": _CUSTOM,
    "replace_custom_object": _CUSTOM,
    "patch_cluster_custom_object": _CLUSTER_CUSTOM,
    "replace_cluster_custom_object": _CLUSTER_CUSTOM,
}


def refusals(rest: Rest, changes: Sequence[Activity], disposable_data: Sequence[str]) -> Iterator[Irreversible]:
    """Yield a refusal for each of a file's `changes` that does lasting damage. Raises `RestError`.

    An object that does not exist before the run may be deleted or edited, because it is the file's own. Any other may
    only be edited, and only if the method does so and a rollback edits it again. What a file creates, a rollback must
    delete.
    """
    edits = [change for change in changes if change.action in _EDITS]
    in_method, in_rollbacks = ({_path(e) for e in edits if e.section == section} for section in ("method", "rollbacks"))
    for change in changes:
        if change.action in SCALE_ACTIONS:
            yield from _added_writers(rest, change, disposable_data)
        if change.action in _REMOVALS and not _is_removed(change, changes):
            observed = f"nothing would delete what {change.action} creates"
            advice = f"add {_REMOVALS[change.action][0]} to the file's rollbacks, with the same name and namespace"
            yield Irreversible(f"action {change.name!r}", observed, advice, Harm.ONE_WAY_CHANGE)
        if not change.action or change.action in _REMOVALS.keys() | _ON_PODS:
            continue
        is_restored = change.action in _EDITS and _path(change) in in_method & in_rollbacks
        if not is_restored and (observed := _damage(rest, change)):
            advice = "delete only what the file creates, and undo each edit in its rollbacks"
            yield Irreversible(f"action {change.name!r}", observed, advice, Harm.ONE_WAY_CHANGE)


def _is_removed(creation: Activity, changes: Sequence[Activity]) -> bool:
    """Return whether a rollback deletes what an action creates, as far as the arguments of both show."""

    def has_same(removal: Activity, key: str) -> bool:
        values = creation.arguments.get(key), removal.arguments.get(key)
        return None in values or values[0] == values[1]

    return creation.section == "rollbacks" or any(
        removal.section == "rollbacks" and has_same(removal, "ns") and has_same(removal, "name")
        for removal in changes
        if removal.action in _REMOVALS[creation.action]
    )


def _path(change: Activity) -> str:
    """Return the API path of what an action deletes or edits. It ends with a slash if the action names no object."""
    arguments = dict.fromkeys(("group", "version", "plural"), "") | dict(change.arguments)
    return (_DELETIONS | _EDITS)[change.action].format_map(arguments | {"name": arguments.get("name") or ""})


def _damage(rest: Rest, change: Activity) -> str:
    """Describe the objects that an action would delete or edit. The text is empty if none exists."""
    if change.action not in _DELETIONS | _EDITS:
        return f"it is not known whether {change.action} can be undone"
    verb = "delete" if change.action in _DELETIONS else "change"
    path, selector = _path(change), change.arguments.get("label_selector") or ""
    if variable_names([path, selector]):
        return f"what {change.action} would {verb} is known only when it runs"
    if path.endswith("/"):
        found = rest.items(path.removesuffix("/"), Object, {"labelSelector": selector})
    else:
        found = [named] if (named := rest.find(path, Object)) else []
    names = ", ".join(item.name for item in found)
    return f"{change.action} would {verb} {names}, which nothing restores" if found else ""


def _added_writers(rest: Rest, change: Activity, disposable_data: Sequence[str]) -> Iterator[Irreversible]:
    """Check each workload that a scaling action may name. A variable may have any value."""
    namespace, name, replicas = (str(change.arguments.get(key)) for key in ("ns", "name", "replicas"))
    kind = SCALE_ACTIONS[change.action]
    model: type[Deployment | StatefulSet] = StatefulSet if kind == "statefulsets" else Deployment
    workloads: Sequence[Deployment | StatefulSet | None]
    if variable_names(namespace):
        workloads = rest.items(f"/apis/apps/v1/{kind}", model)
    elif variable_names(name):
        workloads = rest.items(resource_path(f"apps/v1/{kind}", namespace), model)
    else:
        workloads = [rest.find(resource_path(f"apps/v1/{kind}", namespace, name), model)]
    for workload in workloads:
        if workload and (workload.name == name or variable_names(name)):
            added = (int(replicas) if replicas.isdigit() else math.inf) - (workload.spec.replicas or 0)
            yield from added_writers(rest, workload, added, disposable_data)
