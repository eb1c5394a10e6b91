"""Describes in a few words what an environment was rendered from, such as "charts with default values".

A `Group` is a discovered environment, and each of its parts is one chart, kustomization or directory of manifests.
Their `label` is the environment that a path or a values file names, such as `prod`.
"""

from __future__ import annotations

import os
from collections import Counter

from evenkeel.base.wording import join_truncated
from evenkeel.sources.directory_names import environment_label, is_pre_production, is_production, stage_word
from evenkeel.sources.formats import helmfile, openshift_template
from evenkeel.sources.grouping import Group
from evenkeel.sources.kustomize import has_kustomization
from evenkeel.sources.model import HelmValues
from evenkeel.sources.parts import Part

_FLUX = "Flux resources"
_ARGO_CD = "Argo CD Applications"


def describe(group: Group) -> str:
    """Return what the group was rendered from, such as `Flux cluster` or `charts with default values`."""
    if group.is_stage_of_cluster:
        return "pre-production namespaces"
    namespace = _namespace_of_another_stage(group)
    including = f", including namespaces such as {namespace}" if namespace else ""
    return _describe_sources(group) + including + _describe_unapplied_values(group)


def _describe_unapplied_values(group: Group) -> str:
    """Name the values files that would change the group's charts, those for production first."""
    files = {part.repository.label(file) for part in group.parts for file in part.unapplied_values}
    ordered = sorted(files, key=lambda file: (not is_production(file), file))
    return f"; not with {join_truncated(ordered, 1)}, which may override them" if files else ""


def _namespace_of_another_stage(group: Group) -> str:
    """Return a namespace whose name suggests another stage than the rest of the group, or an empty string.

    For a group that is named like pre-production, this is a production namespace. For any other group, it is a
    pre-production namespace, unless all of its namespaces are named like that.
    """
    namespaces = sorted({workload.namespace for workload in group.workloads})
    if is_pre_production(group.label):
        return next(iter(group.production_namespaces), "")
    pre_production = [
        namespace for namespace in namespaces if is_pre_production(environment_label([stage_word(namespace)]))
    ]
    return pre_production[0] if 0 < len(pre_production) < len(namespaces) else ""


def _describe_sources(group: Group) -> str:
    if group.is_remote_cluster:
        return "destination cluster"
    if group.is_flux_cluster and group.label:
        return "Flux cluster"
    if installers := _installers(group):
        return ", ".join(installers) + ("" if group.gitops else " and the manifests beside them")
    counts = Counter(_source_kind(part) for part in group.parts if part.objects)
    return ", ".join(kind.format(s="s" if count > 1 else "") for kind, count in counts.most_common()) or "not rendered"


def _installers(group: Group) -> list[str]:
    tools = {"argoproj.io": _ARGO_CD, "kustomize.toolkit.fluxcd.io": _FLUX, "helm.toolkit.fluxcd.io": _FLUX}
    names = {tools[document.group] for document in group.installers if document.group in tools}
    return sorted(names) or (["installer resources"] if group.installers else [])


def _source_kind(part: Part) -> str:
    """Return the words for the part's source, with `{s}` in the place of a plural ending."""
    if part.plain or part.decoded:
        return "plain manifests"
    if part.kind == helmfile.KIND:
        return "Helmfile{s}"
    if part.kind == openshift_template.KIND:
        return "template{s} with default parameters"
    is_chart = os.path.exists(part.path / "Chart.yaml")
    if has_kustomization(part.path) and not (is_chart and _has_only_chart_layers(part)):
        return "kustomization{s}"
    if not is_chart:
        return "plain manifests"
    options = part.repository.options
    if options.values:
        return "chart{s} with the given values"
    values = "the values of that name" if part.label else "default values"
    return f"chart{{s}} with {values}{' and --set' if options.set_values else ''}"


def _has_only_chart_layers(part: Part) -> bool:
    return all(isinstance(layer, HelmValues) for document in part.rendered.documents for layer in document.layers)
