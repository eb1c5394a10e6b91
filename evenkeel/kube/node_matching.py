"""Matches the tolerations, node selectors and node affinity of pods against nodes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from evenkeel.kube import selectors
from evenkeel.kube.objects.cluster import Node, Taint
from evenkeel.kube.objects.pod import NodeSelector, NodeSelectorTerm, PodSpec, Requirement, Toleration

OS_LABEL = "kubernetes.io/os"
HOSTNAME_LABEL = "kubernetes.io/hostname"
ZONE_LABEL = "topology.kubernetes.io/zone"
CORDON_TAINT = Taint(key="node.kubernetes.io/unschedulable", effect="NoSchedule")


def tolerates(tolerations: Iterable[Toleration] | None, taint: Taint) -> bool:
    """Return whether any of the tolerations matches the taint."""
    return any(toleration_matches(toleration, taint) for toleration in tolerations or ())


def toleration_matches(toleration: Toleration, taint: Taint) -> bool:
    """Return whether the toleration matches the taint. An empty key with Exists matches every key.

    Source: Kubernetes documentation, "Taints and Tolerations".
    """
    if toleration.effect and toleration.effect != taint.effect:
        return False
    if toleration.key and toleration.key != taint.key:
        return False
    if toleration.operator == "Exists":
        return True
    return toleration.operator in ("", "Equal") and bool(toleration.key) and toleration.value == taint.value


def matches_node_affinity(node: Node, spec: PodSpec) -> bool:
    """Return whether the pod's node selector and required node affinity allow this node.

    Source: Kubernetes documentation, "Assigning Pods to Nodes".
    """
    if spec.node_selector and not spec.node_selector.items() <= node.labels.items():
        return False
    affinity = spec.affinity.node_affinity
    return affinity is None or affinity.required is None or matches_node_selector(affinity.required, node)


def accepts(node: Node, spec: PodSpec) -> bool:
    """Return whether the pod's tolerations and node affinity let it onto a node that is Ready and not cordoned."""
    taints = (taint for taint in node.spec.taints or () if taint.effect != "PreferNoSchedule")
    is_open = node.ready and not node.spec.unschedulable
    return is_open and matches_node_affinity(node, spec) and all(tolerates(spec.tolerations, taint) for taint in taints)


def required_label_keys(spec: PodSpec) -> set[str]:
    """Return the keys of the node labels that the pod asks for, in its node selector or required node affinity."""
    requirements = (
        expression for term in spec.affinity.required_node_terms for expression in term.match_expressions or ()
    )
    needed = {requirement.key for requirement in requirements if requirement.operator not in ("NotIn", "DoesNotExist")}
    return needed.union(spec.node_selector or ())


def pinned_labels(spec: PodSpec) -> dict[str, str]:
    """Return the node labels for which the node selector or all required affinity terms allow a single value."""
    return single_values(spec.affinity.required_node_terms) | (spec.node_selector or {})


def single_values(terms: Iterable[NodeSelectorTerm]) -> dict[str, str]:
    """Return the node labels for which all terms allow the same single value.

    A term that names one node with `matchFields` counts as allowing a single host name.
    """
    by_term = [set(_single_values(term)) for term in terms]
    return dict(set.intersection(*by_term) if by_term else ())


def pinned_node(spec: PodSpec) -> str:
    """Return the one node that the node selector or the required node affinity names, or an empty string."""
    return pinned_labels(spec).get(HOSTNAME_LABEL, "")


def _single_values(term: NodeSelectorTerm) -> Iterator[tuple[str, str]]:
    """Yield each label for which the term allows exactly one value, with that value."""
    requirements = [(requirement.key, requirement) for requirement in term.match_expressions or ()]
    requirements += [(HOSTNAME_LABEL, requirement) for requirement in term.match_fields or ()]
    for label, requirement in requirements:
        if requirement.operator == "In" and requirement.values and len(set(requirement.values)) == 1:
            yield label, requirement.values[0]


def matches_node_selector(selector: NodeSelector, node: Node) -> bool:
    """Return whether the node matches at least one term of a required node affinity."""
    return any(matches_term(term, node) for term in selector.node_selector_terms or ())


def matches_term(term: NodeSelectorTerm, node: Node) -> bool:
    """Return whether the node meets all requirements of the term."""
    if not term.match_expressions and not term.match_fields:
        return False  # an empty term matches no node
    if not all(_matches_requirement(requirement, node.labels) for requirement in term.match_expressions or ()):
        return False
    return all(
        _matches_requirement(requirement, {"metadata.name": node.name}) for requirement in term.match_fields or ()
    )


def _matches_requirement(requirement: Requirement, labels: dict[str, str]) -> bool:
    if requirement.operator not in ("Gt", "Lt"):
        return selectors.matches_requirement(requirement, labels)
    try:
        value = int(labels[requirement.key])
        bound = int((requirement.values or [""])[0])
    except KeyError, ValueError:
        return False
    return value > bound if requirement.operator == "Gt" else value < bound
