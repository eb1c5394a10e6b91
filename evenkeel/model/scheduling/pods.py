"""Pods as the scheduler sees them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from math import ceil
from typing import NamedTuple

import msgspec

from evenkeel.kube import selectors
from evenkeel.kube.node_matching import HOSTNAME_LABEL, ZONE_LABEL
from evenkeel.kube.objects.pod import (
    Container,
    LabelSelector,
    NodeSelector,
    PodAffinityTerm,
    PodSpec,
    Requirement,
    Resources,
    SpreadConstraint,
)
from evenkeel.kube.quantities import InvalidValueError, quantity

ResourceList = dict[str, int]
"""Amounts by resource name: millicores for `cpu`, and the base unit (bytes or a count) for all others."""
_DEFAULT_SPREAD = (
    SpreadConstraint(topology_key=HOSTNAME_LABEL, max_skew=3),
    SpreadConstraint(topology_key=ZONE_LABEL, max_skew=5),
)
"""Source: Kubernetes documentation, "Pod Topology Spread Constraints", section "Built-in default constraints"."""
_LABELS_OUTSIDE_THE_SELECTOR = (
    "statefulset.kubernetes.io/pod-name",
    "apps.kubernetes.io/pod-index",
    "controller-revision-hash",
    ZONE_LABEL,  # since Kubernetes 1.35, a pod gets these two from its node
    "topology.kubernetes.io/region",
)


@dataclass(frozen=True)
class Claim:
    """A PersistentVolumeClaim that a pod mounts, and the nodes from which its volume can be reached."""

    namespace: str
    name: str
    single_node: bool  # ReadWriteOnce or ReadWriteOncePod
    single_pod: bool = False  # ReadWriteOncePod
    node_local: bool = False  # the data is lost with its node
    node_affinity: NodeSelector | None = field(default=None, compare=False)
    driver: str = field(default="", compare=False)  # the CSI driver of its volume


class HostPort(NamedTuple):
    """A port on the node's network. An empty `address` stands for all addresses."""

    protocol: str
    port: int
    address: str

    def conflicts_with(self, other: HostPort) -> bool:
        """Return whether both cannot be bound on the same node."""
        addresses = {self.address, other.address}
        overlap = len(addresses) == 1 or not addresses.isdisjoint(("", "0.0.0.0"))
        return overlap and (self.protocol, self.port) == (other.protocol, other.port)


@dataclass(eq=False)
class PodInfo:
    """All that decides where a pod can be scheduled. Pods that do not differ in any of it share one instance."""

    namespace: str
    labels: Mapping[str, str]
    spec: PodSpec
    namespace_labels: Mapping[str, str] = field(default_factory=dict)
    priority: int = 0
    may_preempt: bool = True
    claims: tuple[Claim, ...] = ()
    required_node: str = ""  # for a DaemonSet pod, or a template with `nodeName`

    @cached_property
    def requests(self) -> ResourceList:
        """The resources that the scheduler reserves for the pod, including one of the node's `pods`."""
        return effective_requests(self.spec) | {"pods": 1}

    @cached_property
    def host_ports(self) -> list[HostPort]:
        """The host ports in use. On the host network, every declared container port is one."""
        return [
            HostPort(port.protocol, port.host_port or port.container_port, port.host_ip)
            for container in self.spec.running_containers
            for port in container.ports or ()
            if port.host_port or self.spec.host_network
        ]

    @cached_property
    def node_constraints(self) -> bytes:
        """A cache key that is equal for pods whose selectors, node affinity and volumes allow the same nodes."""
        affinity = self.spec.affinity.node_affinity
        volumes = [claim.node_affinity for claim in self.claims if claim.node_affinity is not None]
        return msgspec.json.encode(
            (self.required_node, self.spec.node_selector, affinity and affinity.required, volumes)
        )

    @cached_property
    def anti_affinity(self) -> list[Term]:
        """The required inter-pod anti-affinity terms."""
        return [self.resolve(term) for term in self.spec.affinity.pod_anti_affinity.required or ()]

    @cached_property
    def affinity(self) -> list[Term]:
        """The required inter-pod affinity terms."""
        affinity = self.spec.affinity.pod_affinity
        return [self.resolve(term) for term in (affinity and affinity.required) or ()]

    @cached_property
    def required_spread(self) -> list[tuple[SpreadConstraint, Term]]:
        """The topology spread constraints with DoNotSchedule, each with the pods that it counts."""
        constraints = self.spec.topology_spread_constraints or ()
        return [(c, self.spread_term(c)) for c in constraints if c.when_unsatisfiable == "DoNotSchedule"]

    @cached_property
    def preferred_spread(self) -> list[tuple[SpreadConstraint, Term]]:
        """The same for ScheduleAnyway. A pod without any constraints has the scheduler's default ones."""
        constraints = self.spec.topology_spread_constraints
        if constraints:
            return [(c, self.spread_term(c)) for c in constraints if c.when_unsatisfiable != "DoNotSchedule"]
        labels = {key: value for key, value in self.labels.items() if key not in _LABELS_OUTSIDE_THE_SELECTOR}
        siblings = LabelSelector(match_labels=labels)
        return [(c, Term(c.topology_key, siblings, (self.namespace,))) for c in _DEFAULT_SPREAD]

    def spread_term(self, constraint: SpreadConstraint) -> Term:
        """Return the pods that one of this pod's spread constraints counts."""
        selector = _with_label_keys(constraint.label_selector, constraint.match_label_keys, "In", self.labels)
        return Term(constraint.topology_key, selector, (self.namespace,))

    def resolve(self, term: PodAffinityTerm) -> Term:
        """Return the term with this pod's namespace and label values filled in.

        Source: Kubernetes documentation, "Assigning Pods to Nodes".
        """
        own_namespace = not term.namespaces and term.namespace_selector is None
        namespaces = (self.namespace,) if own_namespace else tuple(term.namespaces or ())
        selector = _with_label_keys(term.label_selector, term.match_label_keys, "In", self.labels)
        selector = _with_label_keys(selector, term.mismatch_label_keys, "NotIn", self.labels)
        return Term(term.topology_key, selector, namespaces, term.namespace_selector)


@dataclass(eq=False, slots=True)
class Pod:
    """One pod. `start_order` sorts pods by start time: among equals, preemption spares the oldest."""

    name: str
    info: PodInfo
    start_order: str = ""


@dataclass(frozen=True)
class Term:
    """A selection of pods, and the node label by which they are grouped into topology domains."""

    topology_key: str
    selector: LabelSelector | None
    namespaces: tuple[str, ...]
    namespace_selector: LabelSelector | None = None

    def matches(self, pod: PodInfo) -> bool:
        """Return whether the term selects such a pod."""
        if pod not in self._results:
            self._results[pod] = self._selects(pod)
        return self._results[pod]

    @cached_property
    def _results(self) -> dict[PodInfo, bool]:
        return {}

    def _selects(self, pod: PodInfo) -> bool:
        in_namespace = pod.namespace in self.namespaces or selectors.matches(
            self.namespace_selector, pod.namespace_labels
        )
        return in_namespace and selectors.matches(self.selector, pod.labels)

    @cached_property
    def required_labels(self) -> dict[str, str]:
        """The labels that every selected pod has."""
        if self.selector is None:
            return {}
        labels = dict(self.selector.match_labels or {})
        for requirement in self.selector.match_expressions or ():
            if requirement.operator == "In" and requirement.values and len(requirement.values) == 1:
                labels[requirement.key] = requirement.values[0]
        return labels


def _with_label_keys(
    selector: LabelSelector | None, keys: list[str] | None, operator: str, labels: Mapping[str, str]
) -> LabelSelector | None:
    """Merge matchLabelKeys or mismatchLabelKeys into a selector.

    The API server has already merged them into the selectors of existing pods. Those requirements are replaced, because
    a pod of the next revision has other values.
    """
    if selector is None or not keys:
        return selector
    kept = [requirement for requirement in selector.match_expressions or () if requirement.key not in keys]
    added = [Requirement(key=key, operator=operator, values=[labels[key]]) for key in keys if key in labels]
    return LabelSelector(match_labels=selector.match_labels, match_expressions=kept + added)


def effective_requests(spec: PodSpec, *, limits: bool = False) -> ResourceList:
    """Return the total requests of a pod, or its total `limits`. Malformed quantities count as 0.

    Containers and sidecars add up. An init container counts, with the sidecars that start before it, if that is more.
    Pod-level resources replace the sum, and the overhead of the RuntimeClass is added.

    Source: Kubernetes documentation, "Sidecar Containers" and "Pod Overhead".
    """
    sidecars: ResourceList = {}
    during_init: list[ResourceList] = []
    for container in spec.init_containers or ():
        with_sidecars = _sum(sidecars, _container_amounts(container, limits))
        if container.restart_policy == "Always":
            sidecars = with_sidecars
        else:
            during_init.append(with_sidecars)
    total = sidecars
    for container in spec.containers or ():
        total = _sum(total, _container_amounts(container, limits))
    for amounts in during_init:
        total = total | {name: amount for name, amount in amounts.items() if amount > total.get(name, 0)}
    total = _pod_level_amounts(spec.resources, total, limits)
    return _sum(total, parse_resources(spec.overhead))


def _container_amounts(container: Container, limits: bool) -> ResourceList:
    amounts = parse_resources(container.resources.limits)  # a limit is also the default of its request
    return amounts if limits else amounts | parse_resources(container.resources.requests)


def _pod_level_amounts(resources: Resources, containers: ResourceList, limits: bool) -> ResourceList:
    """Return the containers' totals, overridden by the pod-level limits or requests.

    A pod-level limit is also the default request for a resource that nothing requests.
    """
    if limits:
        return containers | parse_resources(resources.limits)
    return parse_resources(resources.limits) | containers | parse_resources(resources.requests)


def _sum(first: ResourceList, second: ResourceList) -> ResourceList:
    if not first or not second:
        return first or second
    return first | {name: first.get(name, 0) + amount for name, amount in second.items()}


def parse_resources(quantities: Mapping[str, str | int | float] | None) -> ResourceList:
    """Return quantities as whole numbers in the scheduler's units. Malformed ones count as 0."""
    return {name: _amount(name, value) for name, value in quantities.items()} if quantities else {}


@lru_cache(maxsize=16_384)
def _amount(resource: str, value: str | int | float) -> int:
    try:
        return ceil(quantity(value) * (1000 if resource == "cpu" else 1))
    except InvalidValueError:
        return 0
