"""Checks whether an experiment may start. The `require_…` functions return no refusals if it may."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial

import msgspec

from evenkeel.base.timing.waiting import attempts, map_in_threads
from evenkeel.kube.objects import base
from evenkeel.kube.objects.base import Condition
from evenkeel.kube.objects.cluster import CONTROL_PLANE_LABELS, Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches

CONTROL_PLANE_COMPONENTS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
PARALLEL_REVIEWS = 8
ACCOUNT = "the kubeconfig's user"
ASK_FOR_PERMISSION = "ask for a role that allows this"


class Refusal(msgspec.Struct, frozen=True):
    """A reason not to start an experiment."""

    object: str
    observed: str = msgspec.field(name="value")
    remedy: str = msgspec.field(name="next")

    def __str__(self) -> str:
        return f"{self.object}: {self.observed}; {self.remedy}"


class RefusedError(Exception):
    """Preflight failed. `refusals` are the reasons; nothing was changed."""

    def __init__(self, refusals: Sequence[Refusal]) -> None:
        super().__init__(f"refused: {describe(refusals)}")
        self.refusals = list(refusals)


def describe(refusals: Iterable[Refusal]) -> str:
    values: dict[tuple[str, str], list[str]] = {}
    for refusal in refusals:  # a dozen missing permissions have one remedy
        values.setdefault((refusal.object, refusal.remedy), []).append(refusal.observed)
    merged = [Refusal(subject, ", ".join(observed), remedy) for (subject, remedy), observed in values.items()]
    return " | ".join(map(str, merged))


APP_NAMESPACE = "{app}"
"""A placeholder for the namespace of the application under test, which is only known when a run starts."""


class Permission(msgspec.Struct, frozen=True):
    """An RBAC permission that the credentials must have."""

    verb: str
    resource: str  # "pods", "pods/exec"
    group: str = ""
    namespace: str = ""  # a name, or APP_NAMESPACE; empty for all namespaces or a cluster-scoped resource
    name: str = ""  # restricts the permission to one object; empty for all

    def within(self, app_namespace: str) -> Permission:
        return msgspec.structs.replace(self, namespace=app_namespace) if self.namespace == APP_NAMESPACE else self

    def __str__(self) -> str:
        scope = f" in namespace {self.namespace}" if self.namespace else ""
        object_name = f" {self.name}" if self.name else ""
        return f"{self.verb} {self.resource}{'.' + self.group if self.group else ''}{object_name}{scope}"


def allow(verbs: str, resource: str, group: str = "", namespace: str = "") -> tuple[Permission, ...]:
    return tuple(Permission(verb, resource, group, namespace) for verb in verbs.split())


class ClusterState(msgspec.Struct, kw_only=True):
    """The nodes and control-plane pods that preflight checks. A managed control plane has no visible pods."""

    nodes: list[Node]
    control_plane: list[Pod]

    @classmethod
    def read(cls, rest: Rest, nodes: list[Node] | None = None) -> ClusterState:
        selector = f"component in ({','.join(CONTROL_PLANE_COMPONENTS)})"
        pods = rest.items("/api/v1/namespaces/kube-system/pods", Pod, {"labelSelector": selector})
        return cls(
            nodes=rest.items("/api/v1/nodes", Node) if nodes is None else nodes,
            control_plane=[pod for pod in pods if pod.static or pod.labels.get("tier") == "control-plane"],
        )

    def without(self, nodes: Collection[str]) -> ClusterState:
        return ClusterState(
            nodes=[node for node in self.nodes if node.name not in nodes],
            control_plane=[pod for pod in self.control_plane if pod.spec.node_name not in nodes],
        )

    def with_failed(self, nodes: Collection[str]) -> ClusterState:
        """Return the state in which `nodes` and their pods are not Ready, which the API shows only after a delay."""
        return ClusterState(
            nodes=[_failed(node) if node.name in nodes else node for node in self.nodes],
            control_plane=[_failed(pod) if pod.spec.node_name in nodes else pod for pod in self.control_plane],
        )

    def component(self, name: str) -> list[Pod]:
        return [pod for pod in self.control_plane if pod.labels.get("component") == name]


def _failed[NodeOrPod: (Node, Pod)](item: NodeOrPod) -> NodeOrPod:
    return msgspec.structs.replace(item, status=msgspec.structs.replace(item.status, conditions=[]))


def is_control_plane_hidden(rest: Rest) -> bool:
    """Return whether no Node has the role of the control plane. Raises `RestError`."""
    selected = (rest.items("/api/v1/nodes", Node, {"labelSelector": label}) for label in CONTROL_PLANE_LABELS)
    return not any(node.control_plane for nodes in selected for node in nodes)


def require_healthy(cluster_state: ClusterState) -> list[Refusal]:
    node_advice = "repair it before running experiments; if an earlier run left it so, run `evenkeel cluster heal`"
    pod_advice = "wait until all control-plane pods are Ready, or see the pod's log"
    return [
        Refusal(f"Node {node.name}", "cordoned" if node.ready else _not_ready(node.status.conditions), node_advice)
        for node in cluster_state.nodes
        if not node.ready or node.spec.unschedulable
    ] + [
        Refusal(
            f"Pod {pod.namespace}/{pod.name}", f"{_not_ready(pod.status.conditions)} ({pod.status.phase})", pod_advice
        )
        for pod in cluster_state.control_plane
        if not pod.ready
    ]


def wait_until_healthy(read: Callable[[], ClusterState], timeout_s: float) -> list[Refusal]:
    """Allow for an experiment that has just ended, and return the refusals that remain after `timeout_s`."""
    refusals: list[Refusal] = []
    for _ in attempts(timeout_s, every_s=0.5):
        refusals = require_healthy(read())
        if not refusals:
            break
    return refusals


def _not_ready(conditions: Iterable[base.Condition | Condition] | None) -> str:
    """Return "not Ready" with the transition time, which distinguishes a stale response from a second failure."""
    since = next(
        (
            condition.last_transition_time
            for condition in conditions or ()
            if condition.type == "Ready" and condition.status != "True"
        ),
        None,
    )
    return f"not Ready since {since}" if since else "not Ready"


def require_surviving_nodes(cluster_state: ClusterState, lost: Iterable[str], least: int = 1) -> list[Refusal]:
    """Refuse to leave fewer than `least` Ready nodes of a role. Each role counts separately."""
    gone = set(lost)
    refusals: list[Refusal] = []
    for role in sorted({_role(node) for node in cluster_state.nodes if node.name in gone}):
        peers = [node for node in cluster_state.nodes if _role(node) == role and not node.is_for_prerequisites]
        if not all(node.is_virtual for node in peers if node.name in gone):  # a virtual node takes no machine's pods
            peers = [node for node in peers if not node.is_virtual]
        remaining = sum(node.ready and node.name not in gone for node in peers)
        if remaining < least:
            object_ = f"{role} nodes ({len(peers)})"
            advice = f"at least {least} must stay Ready: use a larger cluster, or a fault that doesn't stop nodes"
            refusals.append(Refusal(object_, f"{remaining} would be Ready without {', '.join(sorted(gone))}", advice))
    return refusals


def _role(node: Node) -> str:
    return node.role if node.control_plane or node.is_worker else "etcd"


def budget_violations(read_budgets: Sequence[PodDisruptionBudget], pods: Sequence[Pod]) -> list[Refusal]:
    refusals = []
    for budget in read_budgets:
        hit = sum(pod.namespace == budget.namespace and matches(budget.spec.selector, pod.labels) for pod in pods)
        allowed = budget.status.disruptions_allowed if budget.status else 0
        if hit > allowed:
            observed = f"allows {allowed} disruption(s), but this fault disrupts {hit} of its pods"
            advice = "wait until all its pods are Ready, or add replicas"
            refusals.append(Refusal(f"PodDisruptionBudget {budget.namespace}/{budget.name}", observed, advice))
    return refusals


def read_budgets(rest: Rest, namespace: str) -> list[PodDisruptionBudget]:
    return rest.items(resource_path("policy/v1/poddisruptionbudgets", namespace), PodDisruptionBudget)


class _Allowed(msgspec.Struct):
    allowed: bool = False


class _Review(msgspec.Struct):
    status: _Allowed = msgspec.field(default_factory=_Allowed)


def require_permissions(rest: Rest, needed: Iterable[Permission], advice: str = ASK_FOR_PERMISSION) -> list[Refusal]:
    """Return a refusal for each missing permission, by SelfSubjectAccessReview, so that no run fails halfway."""
    permissions = list(dict.fromkeys(needed))
    try:
        answers = map_in_threads(partial(_is_allowed, rest), permissions, PARALLEL_REVIEWS)
    except (RestError, msgspec.MsgspecError) as error:
        return [
            Refusal("SelfSubjectAccessReview", str(error), "permissions could not be checked: check the kubeconfig")
        ]
    missing = (permission for permission, is_allowed in zip(permissions, answers, strict=True) if not is_allowed)
    return [Refusal(ACCOUNT, f"may not {permission}", advice) for permission in missing]


def _is_allowed(rest: Rest, permission: Permission) -> bool:
    plural, _, subresource = permission.resource.partition("/")
    attributes = {**msgspec.structs.asdict(permission), "resource": plural, "subresource": subresource}
    body = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": attributes},
    }
    data = rest.request("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", body=body, is_read=True)
    return msgspec.json.decode(data, type=_Review).status.allowed


def require_confirmation(disposable: bool, provider: str, context: str | None, named: bool) -> list[Refusal]:
    if disposable or named:
        return []
    advice = "name it with --context, or add it to disruption.contexts in the policy"
    observed = "disruption is not permitted in this context"
    return [Refusal(f"context {context or '(current)'} ({provider})", observed, advice)]


def require_opt_in(fault: str, exceeds: str, allowed: bool) -> list[Refusal]:
    """Return a refusal if a fault exceeds the usual limits and is not `allowed`. `exceeds` says what would be lost."""
    if not exceeds or allowed:
        return []
    advice = "to permit it on this cluster, add the fault to disruption.beyond in the policy"
    return [Refusal(f"fault {fault}", exceeds, advice)]
