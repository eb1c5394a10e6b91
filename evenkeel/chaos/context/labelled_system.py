"""Finds a user's own replicated database by the label that marks its leader's pod.

The label is that of a known operator, or the selector that `--leader` gives.
"""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from evenkeel.chaos.context.application import STATEFUL_SET, Application, owns
from evenkeel.chaos.safety.blast_radius import belongs_to_job
from evenkeel.kube.access import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.model.simulation.leader_labels import LeaderLabel
from evenkeel.model.simulation.registry import OPERATORS

VARIANT = "labelled"
CONVENTIONS: Mapping[str, LeaderLabel] = {
    operator.name: operator.leader_label for operator in OPERATORS if operator.leader_label
}


class NoLeaderError(ClusterError):
    """No pod or several pods are labelled as the leader, or the other members are unknown."""


class LabelledSystem(msgspec.Struct, frozen=True, kw_only=True):
    """A replicated system whose leader's pod has a label.

    `first_leader` and `size` are the leader and the number of members at the time when the system was found.
    """

    title: str
    namespace: str
    member_selector: str
    leader_selector: str
    first_leader: str
    size: int
    owner: Application | None = None  # the StatefulSet of its members, unless an operator's label marks them

    def members(self, rest: Rest) -> list[Pod]:
        return _members(rest, self.namespace, self.member_selector, self.owner)

    def labelled_pods(self, rest: Rest) -> list[Pod]:
        """Return the members that have the leader's label, whether or not they are Ready. Raises `RestError`."""
        return _members(rest, self.namespace, f"{self.member_selector},{self.leader_selector}", self.owner)

    def leader(self, rest: Rest) -> str:
        """Return the name of the Ready member with the leader's label, or an empty string if that is none or unclear.

        A pod on a failed node keeps its labels, and stays Ready until the failure is detected. The first leader
        therefore counts only while no other member has the label. Raises `RestError`.
        """
        names = [pod.name for pod in self.labelled_pods(rest) if pod.ready]
        candidates = [name for name in names if name != self.first_leader] or names
        return candidates[0] if len(candidates) == 1 else ""


def _members(rest: Rest, namespace: str, selector: str, owner: Application | None = None) -> list[Pod]:
    """Return the unfinished pods of `owner`, or else of anything but a Job, that match a label selector, by name."""
    pods = rest.items(resource_path("pods", namespace), Pod, {"labelSelector": selector})
    own = filter(owns(rest, owner), pods) if owner else (pod for pod in pods if not belongs_to_job(pod))
    return sorted((pod for pod in own if not pod.finished), key=lambda pod: pod.name)


def find(rest: Rest, namespace: str, selector: str = "") -> LabelledSystem:
    """Return the system whose leader matches `selector`, or else has a known operator's leader label.

    Raises `NoLeaderError` unless there is exactly one leader, and its other members can be determined.
    """
    leaders = [pod for pod in _members(rest, namespace, selector) if selector or _convention(pod)]
    if len(leaders) != 1:
        raise NoLeaderError(_describe_mismatch(namespace, selector, leaders))
    [leader] = leaders
    convention, owner = _convention(leader), None
    if convention is not None and convention.cluster_key:
        name = leader.labels[convention.cluster_key]
        members = _selector({convention.cluster_key: name, **convention.member_labels})
    else:
        name, members = _stateful_set(rest, leader)
        owner = Application(STATEFUL_SET, namespace, name)
    return LabelledSystem(
        title=f"{namespace}/{name}",
        namespace=namespace,
        member_selector=members,
        # With a known operator, `selector` may name the pod in any way, and need not match its successor.
        leader_selector=convention.selector if convention is not None else selector,
        first_leader=leader.name,
        size=len(_members(rest, namespace, members, owner)),
        owner=owner,
    )


def _convention(pod: Pod) -> LeaderLabel | None:
    return next((convention for convention in CONVENTIONS.values() if convention.marks(pod.labels)), None)


def _stateful_set(rest: Rest, leader: Pod) -> tuple[str, str]:
    owner = leader.controller
    if owner is not None and owner.kind == "StatefulSet":
        path = resource_path("apps/v1/statefulsets", leader.namespace, owner.name)
        selector = rest.get(path, StatefulSet).spec.selector
        if selector is not None and selector.match_labels and not selector.match_expressions:
            return owner.name, _selector(selector.match_labels)
    raise NoLeaderError(
        f"the other members beside {leader.reference} are unknown: it belongs to no known operator, and to no "
        "StatefulSet that selects by matchLabels; use pod-kill or node-power-cut instead"
    )


def _selector(labels: Mapping[str, str]) -> str:
    return ",".join(f"{key}={value}" for key, value in labels.items())


def _describe_mismatch(namespace: str, selector: str, leaders: list[Pod]) -> str:
    if leaders:
        names = ", ".join(pod.name for pod in leaders)
        return f"several pods in namespace {namespace} are leaders ({names}); give a --leader that matches only one"
    if selector:
        return f"no pod in namespace {namespace} matches --leader {selector}; correct it, or wait for an election"
    return (
        f"no pod in namespace {namespace} has the leader's label of {', '.join(CONVENTIONS)}; "
        "give its label with --leader, such as --leader app=db,role=primary"
    )
