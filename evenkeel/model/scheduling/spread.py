"""The rules by which a workload spreads its pods over nodes and zones."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec import Struct

from evenkeel.kube import selectors
from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.base import with_field_paths
from evenkeel.kube.objects.pod import PodAffinityTerm, SpreadConstraint
from evenkeel.kube.snapshot.views.indexes import POD_TEMPLATE_HASH
from evenkeel.kube.snapshot.views.template_owners import ROLLOUT_REVISION_LABEL
from evenkeel.kube.snapshot.views.workloads import Workload, workloads_by_labels
from evenkeel.model.scheduling.fixed_labels import FixedLabel, fixed_label
from evenkeel.model.scheduling.placement import Placement, PodCapacity


class SpreadRule(Struct, frozen=True):
    """A topology spread constraint or pod anti-affinity term, with its field path.

    If it is `required`, the scheduler leaves a pod Pending rather than violate it.

    Source: Kubernetes documentation, "Pod Topology Spread Constraints" and "Assigning Pods to Nodes".
    """

    path: str
    term: PodAffinityTerm | SpreadConstraint
    selects_own_pods: bool
    required: bool

    @property
    def counts_old_revisions(self) -> bool:
        """Whether the rule also counts the pods that a rolling update replaces."""
        return {POD_TEMPLATE_HASH, ROLLOUT_REVISION_LABEL}.isdisjoint(self.term.match_label_keys or ())

    def max_schedulable_pods(self, workload: Workload, placement: Placement) -> PodCapacity:
        """Return how many of the workload's pods the rule allows on the nodes of `placement`."""
        if isinstance(self.term, SpreadConstraint):
            return placement.spread_capacity(workload.spec, self.term)
        return placement.anti_affinity_capacity(workload.spec, self.term.topology_key)

    @property
    def value(self) -> dict[str, Any]:
        """The rule's main fields, as evidence in a finding."""
        fields: dict[str, Any] = {"topologyKey": self.term.topology_key}
        if isinstance(self.term, SpreadConstraint):
            fields |= {"maxSkew": self.term.max_skew, "whenUnsatisfiable": self.term.when_unsatisfiable}
        return fields

    def __str__(self) -> str:
        if isinstance(self.term, SpreadConstraint):
            return f"a spread over {self.term.topology_key} with maxSkew {self.term.max_skew}"
        return f"an anti-affinity on {self.term.topology_key}"


def spread_rules(workload: Workload) -> Iterator[SpreadRule]:
    """Yield the workload's topology spread constraints and pod anti-affinity terms."""
    spec = workload.spec
    spec_path = workload.spec_path
    for path, constraint in with_field_paths(
        f"{spec_path}.topologySpreadConstraints", spec.topology_spread_constraints
    ):
        selects_own_pods = selectors.matches(constraint.label_selector, workload.pod_labels)
        required = constraint.when_unsatisfiable == "DoNotSchedule"
        yield SpreadRule(path, constraint, selects_own_pods, required)
    anti_affinity = spec.affinity.pod_anti_affinity
    if not anti_affinity.required and not anti_affinity.preferred:
        return
    terms = with_field_paths("required", anti_affinity.required)
    terms += [
        (term_path, weighted.pod_affinity_term)
        for term_path, weighted in with_field_paths("preferred", anti_affinity.preferred)
    ]
    for term_path, term in terms:
        selects_own_pods = _includes_own_namespace(term, workload) and selectors.matches(
            term.label_selector, workload.pod_labels
        )
        yield SpreadRule(
            f"{spec_path}.affinity.podAntiAffinity.{term_path}",
            term,
            selects_own_pods,
            term_path.startswith("required"),
        )


def single_domain(rule: SpreadRule, workload: Workload) -> FixedLabel | None:
    """Return what keeps all pods that the rule selects in one of its domains, so that it spreads nothing, or None.

    A rule still separates workloads that are each fixed to another domain.
    """
    key = rule.term.topology_key
    own = fixed_label(workload, key) if rule.selects_own_pods else None
    if own is None:
        return None
    others = (fixed_label(other, key) for other in _selected(rule.term, workload) if other.effective_replicas)
    return own if all(other is not None and other.value == own.value for other in others) else None


def is_kept_on_one_node(workload: Workload) -> bool:
    """Return whether a required pod affinity lets the workload's pods run only on a node that already has one of them.

    No spreading rule has an effect then, and with a disruption budget a drain never ends: the replacement of the first
    pod fits only on the cordoned node.

    Source: Kubernetes documentation, "Assigning Pods to Nodes", section "Inter-pod affinity and anti-affinity".
    """
    affinity = workload.spec.affinity.pod_affinity
    required = affinity.required if affinity is not None else None
    return any(term.topology_key == HOSTNAME_LABEL and _selects_only(term, workload) for term in required or ())


def _selects_only(term: PodAffinityTerm, workload: Workload) -> bool:
    """Return whether the term selects this workload's pods, and those of no other workload in its namespace."""
    if term.label_selector is None or not _includes_own_namespace(term, workload):
        return False
    return {other.reference for other in _selected(term, workload)} == {workload.reference}


def _selected(term: PodAffinityTerm | SpreadConstraint, workload: Workload) -> Iterator[Workload]:
    """Yield the workloads in this one's namespace whose pods the term selects."""
    selector = term.label_selector
    index = workload.snapshot.derive(workloads_by_labels)
    candidates = index.candidates(workload.namespace, selector.match_labels or {}) if selector is not None else ()
    return (candidate for candidate in candidates if selectors.matches(selector, candidate.pod_labels))


def _includes_own_namespace(term: PodAffinityTerm, workload: Workload) -> bool:
    selector = term.namespace_selector
    if selector is not None and not selector.match_labels and not selector.match_expressions:
        return True  # an empty selector matches all namespaces
    return workload.namespace in (term.namespaces or ([workload.namespace] if selector is None else ()))
