"""Checks whether an experiment may start. Each check is a pure function of what was read; each refusal names the
object, the value seen and what to do next.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import msgspec

from evenkeel.kube.objects import base
from evenkeel.kube.objects.base import Condition
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.rest import Rest, RestError, resource
from evenkeel.kube.selectors import matches
from evenkeel.timing.waiting import attempts

CONTROL_PLANE = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")


class Refusal(msgspec.Struct, frozen=True):
    """One reason not to start."""

    object: str
    value: str
    next: str

    def __str__(self) -> str:
        return f"{self.object}: {self.value}; {self.next}"


class RefusedError(Exception):
    """Preflight failed. `refusals` are the reasons; nothing was changed."""

    def __init__(self, refusals: Sequence[Refusal]) -> None:
        values: dict[tuple[str, str], list[str]] = {}
        for refusal in refusals:  # a dozen missing permissions have one remedy
            values.setdefault((refusal.object, refusal.next), []).append(refusal.value)
        merged = [Refusal(subject, ", ".join(each), remedy) for (subject, remedy), each in values.items()]
        super().__init__("refused: " + " | ".join(map(str, merged)))
        self.refusals = list(refusals)


APP = "{app}"
"""Stands for the namespace of the application that is watched, which is only known when a run begins."""


class Permission(msgspec.Struct, frozen=True):
    """Something the credentials must be allowed to do."""

    verb: str
    resource: str  # "pods", "pods/exec"
    group: str = ""
    namespace: str = ""  # a name, or APP; empty: in all of them, or of no namespace
    name: str = ""  # of the one object; empty: all

    def within(self, app_namespace: str) -> Permission:
        """The same, with APP replaced."""
        return msgspec.structs.replace(self, namespace=app_namespace) if self.namespace == APP else self

    def __str__(self) -> str:
        where = f" in namespace {self.namespace}" if self.namespace else ""
        which = f" {self.name}" if self.name else ""
        return f"{self.verb} {self.resource}{'.' + self.group if self.group else ''}{which}{where}"


def allow(verbs: str, resource: str, group: str = "", namespace: str = "") -> tuple[Permission, ...]:
    """Several verbs, with blanks between them."""
    return tuple(Permission(verb, resource, group, namespace) for verb in verbs.split())


class ClusterState(msgspec.Struct, kw_only=True):
    """What preflight looks at: the nodes and the control plane's pods (none where the provider hides it)."""

    nodes: list[Node]
    control_plane: list[Pod]

    @classmethod
    def read(cls, rest: Rest) -> ClusterState:
        """Raises `RestError`."""
        selector = f"tier=control-plane,component in ({','.join(CONTROL_PLANE)})"
        return cls(
            nodes=rest.items("/api/v1/nodes", Node),
            control_plane=rest.items("/api/v1/namespaces/kube-system/pods", Pod, {"labelSelector": selector}),
        )

    def component(self, name: str) -> list[Pod]:
        """The pods of one control-plane component."""
        return [p for p in self.control_plane if p.labels.get("component") == name]


def health(cluster_state: ClusterState) -> list[Refusal]:
    """Every node Ready and schedulable as it should be, every control-plane pod Ready."""
    mend = "repair it before running experiments; if an earlier run left it so, run `evenkeel chaos heal`"
    wait = "wait until the control plane is complete, or see the pod's log"
    return [
        Refusal(f"Node {node.name}", "cordoned" if node.ready else _not_ready(node.status.conditions), mend)
        for node in cluster_state.nodes
        if not node.ready or node.spec.unschedulable
    ] + [
        Refusal(f"Pod {pod.namespace}/{pod.name}", f"{_not_ready(pod.status.conditions)} ({pod.status.phase})", wait)
        for pod in cluster_state.control_plane
        if not pod.ready
    ]


def settled(rest: Rest, patience_s: float) -> list[Refusal]:
    """What is not healthy, after a little patience: the experiment before may just have ended. Raises `RestError`."""
    found: list[Refusal] = []
    for _ in attempts(patience_s, every_s=0.5):
        found = health(ClusterState.read(rest))
        if not found:
            break
    return found


def _not_ready(conditions: Iterable[base.Condition | Condition] | None) -> str:
    """Since when tells an answer from an API server that is behind from a second failure."""
    since = next((c.last_transition_time for c in conditions or () if c.type == "Ready" and c.status != "True"), None)
    return f"not Ready since {since}" if since else "not Ready"


def quorum(cluster_state: ClusterState, lost: Iterable[str]) -> list[Refusal]:
    """etcd must keep a majority of all its members when the nodes `lost` are gone."""
    members, gone = cluster_state.component("etcd"), set(lost)
    left = sum(m.ready and m.spec.node_name not in gone for m in members)
    needed = len(members) // 2 + 1
    if not members or left >= needed:
        return []
    said = f"{left} healthy without {', '.join(sorted(gone))}, quorum needs {needed}"
    advice = "etcd would lose its quorum and the API all writes: use a cluster with more members, or another fault"
    return [Refusal(f"etcd ({len(members)} members)", said, advice)]


def survivors(cluster_state: ClusterState, lost: Iterable[str], least: int = 1) -> list[Refusal]:
    """Of each role that loses a node, at least `least` Ready nodes must stay."""
    gone = set(lost)
    refusals: list[Refusal] = []
    for role in {n.control_plane for n in cluster_state.nodes if n.name in gone}:
        same = [n for n in cluster_state.nodes if n.control_plane == role]
        left = sum(n.ready and n.name not in gone for n in same)
        if left < least:
            object_ = f"{'control-plane' if role else 'worker'} nodes ({len(same)})"
            advice = f"at least {least} must stay Ready: use a larger cluster, or a fault that doesn't stop nodes"
            refusals.append(Refusal(object_, f"{left} Ready without {', '.join(sorted(gone))}", advice))
    return refusals


def room(budgets: Sequence[PodDisruptionBudget], pods: Sequence[Pod]) -> list[Refusal]:
    """The disruption budgets of the pods about to go must allow it."""
    refusals = []
    for budget in budgets:
        hit = sum(p.namespace == budget.namespace and matches(budget.spec.selector, p.labels) for p in pods)
        allowed = budget.status.disruptions_allowed if budget.status else 0
        if hit > allowed:
            said = f"allows {allowed} disruption(s), this fault makes {hit}"
            advice = "wait until all its pods are Ready, or add replicas"
            refusals.append(Refusal(f"PodDisruptionBudget {budget.namespace}/{budget.name}", said, advice))
    return refusals


def budgets(rest: Rest, namespace: str) -> list[PodDisruptionBudget]:
    """The disruption budgets of a namespace. Raises `RestError`."""
    return rest.items(resource("policy/v1/poddisruptionbudgets", namespace), PodDisruptionBudget)


class _Allowed(msgspec.Struct):
    allowed: bool = False


class _Review(msgspec.Struct):
    status: _Allowed = msgspec.field(default_factory=_Allowed)


def permissions(rest: Rest, needed: Iterable[Permission], confined_to: str = "") -> list[Refusal]:
    """Ask the API about every permission before anything is changed, not halfway. Raises `RestError`."""
    refusals: list[Refusal] = []
    for permission in dict.fromkeys(needed):
        plural, _, subresource = permission.resource.partition("/")
        attributes = {**msgspec.structs.asdict(permission), "resource": plural, "subresource": subresource}
        body = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": attributes},
        }
        try:
            data = rest.post("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", body)
            allowed = msgspec.json.decode(data, type=_Review).status.allowed
        except (RestError, msgspec.MsgspecError) as error:
            advice = "permissions could not be checked: check the kubeconfig"
            return [*refusals, Refusal("SelfSubjectAccessReview", str(error), advice)]
        if not allowed:
            advice = "apply what `evenkeel chaos role` prints (deploy/rbac/disruptor.yaml)"
            if confined_to:
                advice = f"ask for the role `edit`, or what `evenkeel chaos role -n {confined_to}` prints"
            refusals.append(Refusal("the kubeconfig's user", f"may not {permission}", advice))
    return refusals


def confirmed(disposable: bool, provider: str, context: str | None, named: bool) -> list[Refusal]:
    """Disruption of a cluster that is not disposable must be permitted: name its context as an option or in the
    profile."""
    if disposable or named:
        return []
    advice = "name it with --context, or add it to disruption.contexts in the profile"
    said = "disruption is not permitted in this context"
    return [Refusal(f"context {context or '(current)'} ({provider})", said, advice)]


def deliberate(fault: str, exceeds: str, allowed: bool) -> list[Refusal]:
    """A fault that exceeds the usual limits must be permitted by its id. `exceeds` says what would be lost."""
    if not exceeds or allowed:
        return []
    advice = "to permit it on this cluster, add the fault to disruption.beyond in the profile"
    return [Refusal(f"fault {fault}", exceeds, advice)]
