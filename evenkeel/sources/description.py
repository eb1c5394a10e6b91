"""Says what a group of rendered objects verifiably is, and whether the repository shows where it runs."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Sequence

from evenkeel.sources.directory_names import is_pre_production, stage_word
from evenkeel.sources.grouping import Group
from evenkeel.sources.kustomize import has_kustomization
from evenkeel.sources.model import HelmValues
from evenkeel.sources.parts import Part

_FLUX = "Flux resources"
_ARGO_CD = "Argo CD Applications"


def find_destinations(groups: Sequence[Group], declared_names: Sequence[str]) -> list[bool]:
    """Return whether the repository shows where each group runs.

    A repository that has Flux clusters says what runs in them, so other Flux resources and names prove nothing there.
    """
    has_clusters = any(group.is_flux_cluster for group in groups)

    def has_destination(group: Group, declared_as: str) -> bool:
        if group.side_directory:
            return False
        if group.is_flux_cluster or group.is_remote_cluster or (group.gitops and _ARGO_CD in _installers(group)):
            return True
        return not has_clusters and bool(declared_as or (group.gitops and _FLUX in _installers(group)))

    return list(map(has_destination, groups, declared_names))


def describe(group: Group) -> str:
    """Return what the group was rendered from, such as `Flux cluster` or `2 charts with default values`."""
    if group.is_stage_of_cluster:
        return "pre-production namespaces"
    namespaces = {workload.namespace for workload in group.workloads}
    early = sorted(namespace for namespace in namespaces if is_pre_production(stage_word(namespace)))
    is_mixed = 0 < len(early) < len(namespaces) and not is_pre_production(group.label)
    return _describe_sources(group) + (f", including namespaces such as {early[0]}" if is_mixed else "")


def _describe_sources(group: Group) -> str:
    if group.is_remote_cluster:
        return "destination cluster"
    if group.is_flux_cluster:
        return "Flux cluster"
    if installers := _installers(group):
        return ", ".join(installers) + ("" if group.gitops else " and the manifests beside them")
    parts = [part for part in group.parts if part.path in group.sources and not part.is_of_another_tool]
    counts = Counter(map(_source_kind, parts))
    return ", ".join(_count(number, *kind) for kind, number in sorted(counts.items())) or "not rendered"


def _installers(group: Group) -> list[str]:
    tools = {"argoproj.io": _ARGO_CD, "kustomize.toolkit.fluxcd.io": _FLUX, "helm.toolkit.fluxcd.io": _FLUX}
    names = {tools[document.group] for document in group.installers if document.group in tools}
    return sorted(names) or (["installer resources"] if group.installers else [])


def _source_kind(part: Part) -> tuple[str, str]:
    """Return a noun for the part's source, and what follows it. The noun is empty if it is not worth counting."""
    if part.plain or part.decoded:
        return "", "plain manifests"
    is_chart = os.path.exists(part.path / "Chart.yaml")
    if has_kustomization(part.path) and not (is_chart and _has_only_chart_layers(part)):
        return "kustomization", ""
    if not is_chart:
        return "", "plain manifests"
    options = part.repository.options
    if options.values or options.set_values:
        return "chart", "with the given values"
    return "chart", f"with the values for {part.label}" if part.label else "with default values"


def _has_only_chart_layers(part: Part) -> bool:
    return all(isinstance(layer, HelmValues) for document in part.rendered.documents for layer in document.layers)


def _count(number: int, noun: str, suffix: str) -> str:
    counted = f"{number:,} {noun}{'' if number == 1 else 's'}" if noun else ""
    return f"{counted} {suffix}".strip()
