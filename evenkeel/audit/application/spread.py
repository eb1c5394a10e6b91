"""The rules by which a workload spreads its pods over nodes and zones."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec import Struct

from evenkeel.kube import selectors
from evenkeel.kube.objects.base import numbered
from evenkeel.kube.objects.pod import PodAffinityTerm, SpreadConstraint
from evenkeel.snapshot.views.placement import Placement, Room
from evenkeel.snapshot.views.workloads import Workload


class Rule(Struct, frozen=True):
    """A rule that spreads pods, and its field. `own`: it selects the workload's own pods. `hard`: the scheduler leaves
    a pod pending rather than break it.
    """

    path: str
    term: PodAffinityTerm | SpreadConstraint
    own: bool
    hard: bool

    @property
    def old_ones(self) -> bool:
        """Whether the pods that an update replaces count too."""
        return "pod-template-hash" not in (self.term.match_label_keys or ())

    def room(self, workload: Workload, placement: Placement) -> Room:
        """How many pods it allows on given nodes."""
        if isinstance(self.term, SpreadConstraint):
            return placement.spread(workload.spec, self.term)
        return placement.apart(workload.spec, self.term.topology_key)

    @property
    def value(self) -> dict[str, Any]:
        shown: dict[str, Any] = {"topologyKey": self.term.topology_key}
        if isinstance(self.term, SpreadConstraint):
            shown |= {"maxSkew": self.term.max_skew, "whenUnsatisfiable": self.term.when_unsatisfiable}
        return shown

    def __str__(self) -> str:
        if isinstance(self.term, SpreadConstraint):
            return f"a spread over {self.term.topology_key} with maxSkew {self.term.max_skew}"
        return f"an anti-affinity on {self.term.topology_key}"


def rules(workload: Workload) -> Iterator[Rule]:
    """All its topology spread constraints and pod anti-affinity terms."""
    spec, root = workload.spec, workload.spec_path
    for path, constraint in numbered(f"{root}.topologySpreadConstraints", spec.topology_spread_constraints):
        own = selectors.matches(constraint.label_selector, workload.pod_labels)
        hard = constraint.when_unsatisfiable == "DoNotSchedule"
        yield Rule(path, constraint, own, hard)
    anti = spec.affinity.pod_anti_affinity
    if not anti.required and not anti.preferred:
        return
    terms = numbered("required", anti.required)
    terms += [(place, each.pod_affinity_term) for place, each in numbered("preferred", anti.preferred)]
    for place, term in terms:
        own = _own_namespace(term, workload) and selectors.matches(term.label_selector, workload.pod_labels)
        yield Rule(f"{root}.affinity.podAntiAffinity.{place}", term, own, place.startswith("required"))


def _own_namespace(term: PodAffinityTerm, workload: Workload) -> bool:
    chosen = term.namespace_selector
    if chosen is not None and not chosen.match_labels and not chosen.match_expressions:
        return True  # all of them
    return workload.namespace in (term.namespaces or ([workload.namespace] if chosen is None else ()))


def one_a_node(workload: Workload) -> bool:
    """Whether two of its pods can't share a node anyway, because they use the same host port."""
    ports = [port for container in workload.spec.running_containers for port in container.ports or ()]
    return any(port.host_port for port in ports) or (workload.spec.host_network and bool(ports))
