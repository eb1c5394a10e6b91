"""Guesses what each environment of a repository is for. The guesses are only used for names and proposals.

A name such as `dev` or `examples` is not enough evidence, even for a proposal. The repository must also contain the
deployed environment that this environment is an earlier stage of, is an example of, or was replaced by.

A `Group` is a discovered environment. Its `label` is a name such as `prod`, its `components` are the names of its
workloads and gaps without such words, and its `side_directory` is a directory such as `examples` that holds it.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from evenkeel.sources.directory_names import (
    canonical_label,
    is_pre_production,
    is_production,
    is_sample_name,
    side_directory,
    template_directory,
    without_stage,
)
from evenkeel.sources.grouping import Group, program_of
from evenkeel.sources.model import Guess, Purpose

_MIN_SHARED_FRACTION = 0.25  # a development environment often adds databases that are managed services in production
_REASONS = {
    Purpose.DEPLOYED: "",
    Purpose.PRE_PRODUCTION: "it looks like a pre-production copy of another environment",
    Purpose.NOT_INSTALLED: "no GitOps resource or kustomization of the repository installs it",
    Purpose.SAMPLE: "it looks like a base or a template for other environments",
}


def guess_purposes(groups: Sequence[Group]) -> list[Guess]:
    """Return the likely purpose of each group.

    An example gets the most important purpose that any group has if it renders the project's own manifests, and the
    groups with that purpose render none of them.
    """
    purposes = _find_purposes(groups)
    most_important = min(purposes)
    main_groups = [group for group, purpose in zip(groups, purposes, strict=True) if purpose is most_important]
    evaluated_files = {workload.file for group in main_groups for workload in group.workloads}
    purposes = [
        most_important if _is_only_user(group, evaluated_files) else purpose
        for group, purpose in zip(groups, purposes, strict=True)
    ]
    return [Guess(purpose, _reason(group, purpose)) for group, purpose in zip(groups, purposes, strict=True)]


def _reason(group: Group, purpose: Purpose) -> str:
    if group.side_directory:
        return f"it is below {group.side_directory}/"
    if purpose is Purpose.NOT_INSTALLED and _has_only_unused_values(group):
        return "its chart is installed, but not with these values"
    if purpose is Purpose.SAMPLE and group.has_only_chart_defaults and group.parts[0].installs_charts:
        return "it is the default environment of a Helmfile that has one for production"
    if purpose is Purpose.SAMPLE and group.has_only_chart_defaults:
        return "it is a chart's default values, and other values or the chart's output are committed"
    if purpose is Purpose.SAMPLE and is_sample_name(group.label):
        return "it is named like a sample"
    return _REASONS[purpose]


def _find_purposes(groups: Sequence[Group]) -> list[Purpose]:
    """Return the purpose of each group, which is the manifests of one environment.

    The rules apply in turn: samples and unused values files, groups that nothing installs, bases and templates, and
    finally pre-production stages. Each step considers only the groups that are left. The rest count as deployed.
    """
    purposes = {group: Purpose.SAMPLE for group in groups if _is_sample(group)}
    purposes |= {group: Purpose.NOT_INSTALLED for group in groups if _has_only_unused_values(group)}
    remaining = [group for group in groups if group not in purposes]
    purposes |= dict.fromkeys(_not_installed(remaining), Purpose.NOT_INSTALLED)
    remaining = [group for group in groups if group not in purposes]
    purposes |= {group: Purpose.SAMPLE for group in remaining if _is_starting_point(group, remaining)}
    remaining = [group for group in groups if group not in purposes]
    deployed = [group for group in remaining if not is_pre_production(_description(group))]
    # A group has only chart defaults if the chart also has values for production, or if its output is committed.
    deployed_charts = {part.path for group in groups if group.has_only_chart_defaults for part in group.parts}
    in_production = {namespace for group in deployed for namespace in group.production_namespaces}
    for group in remaining:
        if not in_production.issuperset(group.production_namespaces):
            continue  # a cluster called `dev` may be the only one that runs `shop-prod`
        is_of_deployed_charts = bool(deployed) and all(part.path in deployed_charts for part in group.parts)
        if group not in deployed and (_precedes(group, deployed) or (is_of_deployed_charts and not group.gitops)):
            purposes[group] = Purpose.PRE_PRODUCTION
    return [purposes.get(group, Purpose.DEPLOYED) for group in groups]


def _has_only_unused_values(group: Group) -> bool:
    """Return whether the group is only values files that the installers of their charts leave out."""
    return all(part.is_unused_variant for part in group.parts) and not is_production(_description(group))


def _description(group: Group) -> str:
    return f"{group.directory}/{group.label}"


def _is_sample(group: Group) -> bool:
    return bool(group.side_directory) or (is_sample_name(group.label) and not is_production(group.directory))


def _not_installed(groups: Sequence[Group]) -> list[Group]:
    """Return the groups that the repository's own GitOps resources or kustomizations leave out.

    A group is left out if it lies outside the repository's Flux clusters, if a kustomization above it does not list its
    files, or if GitOps resources install the same workloads from other files. Without a Flux cluster, a group that has
    more workloads than all installed groups together is not returned.
    """
    cluster_paths = {group.path for group in groups if group.is_flux_cluster}

    def is_left_out(group: Group) -> bool:
        if group.gitops:
            return bool(cluster_paths) and group.path not in cluster_paths and _has_only_helm_releases(group)
        if all(part.is_of_another_tool for part in group.parts):  # which installs it without Flux
            return False
        return bool(cluster_paths) or all(part.stray for part in group.parts) or _is_replaced(group, groups)

    left_out = list(filter(is_left_out, groups))
    installed = [group for group in groups if group not in left_out]
    # Production may be deployed by other means, and a kustomization may list only a corner of its directory.
    if not any(is_production(_description(group)) for group in installed):
        left_out = [group for group in left_out if not is_production(_description(group))]
    installed_size = sum(len(group.components) for group in installed)
    is_run_by_flux = bool(cluster_paths) and installed_size > 0
    return [group for group in left_out if len(group.components) <= installed_size or is_run_by_flux]


def _has_only_helm_releases(group: Group) -> bool:
    """Return whether the group is only some HelmReleases, with no sign of being a cluster of its own."""
    return not group.label and {document.kind for document in group.installers} == {"HelmRelease"}


def _is_replaced(group: Group, groups: Sequence[Group]) -> bool:
    """Return whether GitOps resources install the same workloads in the same environment, from other files."""
    label = canonical_label(group.label)
    rivals = [other for other in groups if other.gitops and canonical_label(other.label) == label]
    return bool(label and group.workloads) and any(group.components <= rival.components for rival in rivals)


def _is_starting_point(group: Group, groups: Sequence[Group]) -> bool:
    """Return whether the group is what others are made from: a chart's defaults, a base or a template.

    A template directory counts only if it has no more workloads (`components`) than the named and GitOps environments
    together. A `base` directory counts only if some overlay is not pre-production, and the overlays either repeat all
    of its workloads or read its files.
    """
    if group.gitops or is_production(_description(group)):
        return False
    if group.has_only_chart_defaults:
        return True
    others = [other for other in groups if other is not group and not template_directory(Path(other.directory).parts)]
    segments = Path(group.directory).parts
    if template_directory(segments):
        return len(group.components) <= sum(len(other.components) for other in others if other.label or other.gitops)
    base_depth = next((depth for depth, segment in enumerate(segments, 1) if segment in ("base", "bases")), None)
    overlays = [other for other in others if other.label or is_production(other.directory)]
    if base_depth is None or all(is_pre_production(_description(overlay)) for overlay in overlays):
        return False
    base_directory = group.top.joinpath(*segments[:base_depth])
    inputs = (path for overlay in overlays for part in overlay.parts for path in part.rendered.inputs)
    components = {name for overlay in overlays for name in overlay.components}
    is_repeated = bool(group.components) and group.components <= components
    return is_repeated or any(path.is_relative_to(base_directory) for path in inputs)


def _precedes(group: Group, deployed: Sequence[Group]) -> bool:
    """Return whether a group that is named like pre-production can be an earlier stage of the `deployed` groups.

    It can if they also run at least a quarter of its workloads. Workloads are compared by their `components`, which are
    their names without words such as `dev`. It also can if its path names a plain stage, such as `dev`, and production
    has at least as many workloads as it has.
    """
    components = {name for other in deployed for name in other.components}
    sources = {(workload.file, workload.line) for other in deployed for workload in other.workloads}
    # A workload from the same manifest is shared even under another name.
    renamed = {
        without_stage(workload.name) for workload in group.workloads if (workload.file, workload.line) in sources
    }
    programs = {program_of(workload) for other in deployed for workload in other.workloads}
    # A workload with an image that no deployed group runs is not shared, even under the same name.
    namesakes = {
        without_stage(workload.name)
        for workload in group.workloads
        if programs and program_of(workload) not in programs
    }
    shared = group.components & ((components - namesakes) | renamed)
    if components and len(shared) >= _MIN_SHARED_FRACTION * len(group.components):
        return True
    # `dev-portal` may be an application, but `dev` is not.
    segments = Path(_description(group)).parts
    is_plain_stage = any(is_pre_production(name) and not without_stage(name) for name in segments)
    in_production = {name for other in deployed if is_production(_description(other)) for name in other.components}
    return is_plain_stage and len(in_production) >= max(len(group.components), 1)


def _is_only_user(group: Group, evaluated_files: set[str]) -> bool:
    """Return whether the group is an example that deploys the project's own manifests, which nothing else covers.

    Those are its workloads' files outside directories such as `examples`. None of them may be in `evaluated_files`.
    """
    files = (Path(workload.file) for workload in group.workloads if group.side_directory)
    shipped = {
        str(file)
        for file in files
        if file.is_relative_to(group.top) and not side_directory(file.relative_to(group.top).parent.parts)
    }
    return bool(shipped) and shipped.isdisjoint(evaluated_files)
