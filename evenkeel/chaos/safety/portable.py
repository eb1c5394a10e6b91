"""Decides which rollbacks may run from a record in the cluster, and in which namespace that record must be.

Anybody with `edit` in a namespace can write a record there, and an administrator may heal it. So a record can call only
the actions in `ARGUMENTS`. None takes a command, and their arguments are checked before each call.

A rollback that writes values is recorded in the namespace that it changes, and only for kinds that `edit` may write. So
it gives its writer no new rights, and shows nobody values from another namespace. The record in Evenkeel's own
namespace may also remove Evenkeel's objects and cordons elsewhere, and start the metrics server again. It may also
start a node of this cluster in the cloud that the healer's own policy names, and end Evenkeel's own packet filter or
freeze of a pod through the healer's own access to nodes.

Any other rollback is recorded by its description alone.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from evenkeel.chaos.safety import records, temporary_namespace
from evenkeel.chaos.safety.journal import Entry
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.records import Name, Step
from evenkeel.chaos.safety.rollback import Rollback, rollback_action
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.nodes.operations import cloud_machines

NOT_RECORDED = frozenset({"release-lease", "delete-run-namespace", "delete-rollback-record", "stop-load-generator"})
"""Whoever heals a record does the first three anyway, and the load generator dies with its machine."""

UNDONE_BY_TIMER = frozenset(
    {
        *("start-node-service", "start-etcd-members", "restore-node-link", "remove-network-partition"),
        *("remove-link-impairment", "remove-edge-filters", "reconnect-pod", "thaw-pod"),
    }
)
"""The actions whose script a timer on the node runs once the run no longer renews it."""

NEED_NODE_ACCESS = frozenset({"remove-edge-filters", "remove-packet-filter", "reconnect-pod", "thaw-pod"})
"""The actions in `ARGUMENTS` that run a script on a node. Their faults hit only pods."""

START_INSTANCE = "start-cloud-instance"

FILE_ARGUMENTS = {"undo-patch": "edit_file", "restore-pruned-revision": "revision_file"}
"""The arguments that name a file. A record has the file's content instead."""

_EDITABLE = {
    "api/v1": "configmaps|secrets|services|serviceaccounts|pods|persistentvolumeclaims",
    "apis/apps/v1": "deployments|statefulsets|daemonsets|replicasets",
    "apis/batch/v1": "jobs|cronjobs",
    "apis/autoscaling/v[12]": "horizontalpodautoscalers",
    "apis/policy/v1": "poddisruptionbudgets",
    r"apis/networking\.k8s\.io/v1": "ingresses|networkpolicies",
}
_NAME = "[a-z0-9][-a-z0-9.]*"
_PATHS = "|".join(f"/{group}/namespaces/{_NAME}/({plurals})/{_NAME}" for group, plurals in _EDITABLE.items())
_Token = Annotated[str, Meta(pattern=r"\A[0-9a-zA-Z][-0-9a-zA-Z]*\Z")]  # becomes part of a script that runs as root
_Label = Annotated[str, Meta(pattern=r"\A[-\w.]+\Z")]


class _Arguments(msgspec.Struct, forbid_unknown_fields=True):
    def place(self, home: str) -> str:
        """Return the namespace whose record may hold the call, for a run that has its Lease in `home`."""
        return NAMESPACE


class _InNamespace(_Arguments):
    namespace: Name

    def place(self, home: str) -> str:
        return self.namespace


class _AtPath(_Arguments):
    path: Annotated[str, Meta(pattern=rf"\A({_PATHS})\Z")]

    def place(self, home: str) -> str:
        return self.path.split("/")[-3]


class _Rollout(_Arguments):
    kind: Literal["Deployment", "StatefulSet", "DaemonSet"]
    deployment: Name
    tag: _Label
    probes: dict[str, Any]
    min_ready_s: int | None = None  # see `journal_versions.without_hold`


class _Rollouts(_InNamespace):
    deployments: list[_Rollout]


class _SurplusPod(_InNamespace):
    pod: Name


class _Patch(_AtPath):
    uid: str
    edit_file: str
    revisions: list[str] | None = None
    accept_outage: bool = False
    disposable_data: list[str] = []


class _PrunedRevision(_AtPath):
    uid: str
    revision_file: str


class _ScaleDownWindow(_AtPath):
    seconds: int


class _Scaled(_InNamespace):
    kind: Literal["deployments", "statefulsets"]
    name: Name
    replicas: int
    scaled_to: int | None = None


class _ReplicasAndCordons(_Arguments):
    scaled: list[_Scaled]
    nodes: list[Name]

    def place(self, home: str) -> str:
        places = {workload.namespace for workload in self.scaled} | {NAMESPACE for _ in self.nodes}
        return places.pop() if len(places) == 1 else ""


class _Run(_Arguments):
    run: _Label


class _Probes(_Run):
    namespace: Name

    def place(self, home: str) -> str:
        return home if home == NAMESPACE else self.namespace


class _TrialPod(_InNamespace):
    pod: Annotated[str, Meta(pattern=r"\Aevenkeel-trial-[0-9a-f]+\Z")]

    def place(self, home: str) -> str:
        return home if home == NAMESPACE else self.namespace


class _Cordon(_Arguments):
    node: Name
    provider_id: str = ""


class _Instance(_Arguments):
    node: Name
    provider_id: Annotated[str, Meta(pattern=r"\A[-\w.:/()]+\Z")]


class _OnNode(_Arguments):
    node: Name


class _PodOnNode(_OnNode):
    uid: _Token


class _Filters(_Arguments):
    pods: dict[Name, list[_Token]]
    tag: _Token


class _HelperPod(_Arguments):
    pod: Name


class _Webhook(_Arguments):
    webhook: Annotated[str, Meta(pattern=r"\Aevenkeel-webhook-[0-9a-f]+\Z")]


class _TemporaryNamespace(_Arguments):
    namespace: Annotated[str, Meta(pattern=temporary_namespace.NAME_PATTERN)]


class _MetricsServer(_Arguments):
    namespace: Literal["kube-system"]
    deployment: Literal["metrics-server"]
    replicas: Annotated[int, Meta(ge=1, le=5)]
    workload: Name


ARGUMENTS: Mapping[str, type[_Arguments]] = {
    "restore-deployments": _Rollouts,
    "delete-surplus-pod": _SurplusPod,
    "undo-patch": _Patch,
    "restore-pruned-revision": _PrunedRevision,
    "restore-scale-down-window": _ScaleDownWindow,
    "restore-replicas-and-schedulability": _ReplicasAndCordons,
    "delete-probe-pods": _Probes,
    "delete-probe-secrets": _Probes,
    "delete-trial-pod": _TrialPod,
    "delete-probe-config-maps": _Run,
    "uncordon-node": _Cordon,
    "delete-helper-pod": _HelperPod,
    "delete-test-service": _Arguments,
    "delete-webhook": _Webhook,
    "delete-load-namespace": _TemporaryNamespace,
    "delete-stand-in-metrics-api": _Arguments,
    "restore-metrics-api": _MetricsServer,
    "remove-edge-filters": _Filters,
    "remove-packet-filter": _OnNode,
    "reconnect-pod": _PodOnNode,
    "thaw-pod": _PodOnNode,
    START_INSTANCE: _Instance,
}


@rollback_action("start-cloud-instance")
def start_instance(cluster: Cluster, node: str, provider_id: str) -> None:
    cluster.power_on_recorded(node, provider_id)


def permissions(of_fault: Iterable[Permission]) -> list[Permission]:
    """Return the permissions to record the rollback of a fault in the namespaces whose objects it edits."""
    edited = {permission.namespace for permission in of_fault if permission.verb in ("patch", "update")}
    return [needed for namespace in sorted(edited - {"", "kube-system"}) for needed in records.permissions(namespace)]


def steps(entry: Entry, home: str) -> Iterator[tuple[str, Step]]:
    """Yield the steps that record a journal entry, each with its namespace. `home` has the run's Lease."""
    text = entry.rollback.text
    for action, args in _calls(entry.rollback):
        namespace = _place(action, args, home)
        if not namespace or home not in (NAMESPACE, namespace):
            yield home, Step(entry.id, text, has_timer=action in UNDONE_BY_TIMER)
            continue
        if name := FILE_ARGUMENTS.get(action):
            try:
                args = args | {name: Path(args[name]).read_text("utf-8")}
            except FileNotFoundError:  # its rollback has just ended
                continue
        yield namespace, Step(entry.id, text, action, args, has_timer=action in UNDONE_BY_TIMER)


def _calls(change: Rollback) -> Iterator[tuple[str, dict[str, Any]]]:
    """Split a rollback into calls that each concern one namespace, and either use only the API or can't be recorded."""
    args = change.args
    match change.action:
        case "run-chaos-toolkit-rollbacks":
            if args["nodes"]:
                yield "restore-replicas-and-schedulability", {"scaled": [], "nodes": args["nodes"]}
            for workload in args["scaled"]:
                yield "restore-replicas-and-schedulability", {"scaled": [workload], "nodes": []}
            if change.runs_user_code:
                yield change.action, {}
        case "power-on-nodes" if machines := cloud_machines(change.cluster):
            for node in args["nodes"]:
                yield START_INSTANCE, {"node": node, "provider_id": machines.get(node, "")}
        case "stop-resource-hog" if not args["node"]:
            yield "delete-helper-pod", {"pod": args["pod"]}
        case action if action not in NOT_RECORDED:
            yield action, args


def _place(action: str, args: Mapping[str, Any], home: str) -> str:
    """Return the namespace whose record may hold a call, or an empty string if none may."""
    try:
        return msgspec.convert(args, ARGUMENTS[action]).place(home)
    except KeyError, msgspec.ValidationError:
        return ""


def is_allowed(step: Step, namespace: str) -> bool:
    return _place(step.action, step.args, namespace) == namespace


def to_rollback(step: Step, namespace: str, file: Path) -> Rollback:
    """Return the call of an allowed step. If its action reads a file, the content is written to `file`."""
    args = step.args
    if name := FILE_ARGUMENTS.get(step.action):
        file.touch(mode=0o600)
        file.write_text(args[name], "utf-8")
        args = args | {name: str(file)}
    return Rollback(text=step.text, action=step.action, args=args, cluster={"namespace": namespace})
