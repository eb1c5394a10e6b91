"""Corrects the initial grouping of GitOps resources into clusters, once it is known what they install.

An entry point is a group of GitOps resources from which rendering starts. It is split by stage if that keeps it from
installing the same workload twice. An unnamed group is dropped if another group installs all of its objects.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from evenkeel.base.result.reasons import ReasonCode
from evenkeel.sources.directory_names import environment_label, stage_word
from evenkeel.sources.grouping import Group
from evenkeel.sources.model import Document, Location, Rendered
from evenkeel.sources.parts import Part
from evenkeel.sources.reconcile import is_installer

_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")


def follow_by_stage(entry_point: Group, follow: Callable[[Group], list[Group]]) -> list[Group]:
    """Return the groups that the entry point installs. `follow` renders what a group's GitOps resources install.

    If the result defines a workload twice, only the first definition would be evaluated. The entry point is then split
    by stage, provided that this removes all duplicates. For example, Applications for `dev` and `prod` that install the
    same workload "in-cluster" belong to two Argo CD instances. A Flux cluster is never split.
    """
    together = follow(entry_point)
    if entry_point.is_flux_cluster or not any(map(_defines_workload_twice, together)):
        return together
    for stages in _splits(entry_point):
        apart = [group for stage in stages for group in follow(stage)]
        if not any(map(_defines_workload_twice, apart)):
            return apart
    return together


def with_cluster_label(group: Group) -> Group:
    """Give the only Flux cluster the name of its directory, so that it is not named after what it installs."""
    if group.label or not group.is_flux_cluster:
        return group
    return replace(group, label=environment_label(Path(group.directory).parts))


def without_repeats(groups: Sequence[Group]) -> list[Group]:
    """Return the groups without each unnamed group of GitOps resources that another group installs completely.

    The other group must have all of its workloads and gaps, and all of its objects from the same places in the files.
    Of two equal groups, the earlier one stays.
    """
    locations = {group: _locations(group) for group in groups}
    remaining = list(groups)
    for group in (group for group in reversed(groups) if group.installers and not group.label):
        gap_names = {gap.name for part in group.parts for gap in part.rendered.gaps}
        for other in (other for other in remaining if other is not group):
            other_gap_names = {gap.name for part in other.parts for gap in part.rendered.gaps}
            is_part_of_other = locations[group] <= locations[other] and gap_names <= other_gap_names
            if is_part_of_other and all(workload in other.workloads for workload in group.workloads):
                remaining.remove(group)
                break
    return remaining


def _locations(group: Group) -> set[Location]:
    return {document.location for part in group.parts for document in part.rendered.documents}


def _defines_workload_twice(group: Group) -> bool:
    repeated = {
        gap.name for part in group.parts for gap in part.rendered.gaps if gap.reason_code is ReasonCode.DEFINED_TWICE
    }
    documents = (document for part in group.parts for document in part.rendered.documents)
    return any(
        document.reference in repeated
        for document in documents
        if document.kind in _WORKLOAD_KINDS or is_installer(document)
    )


def _splits(group: Group) -> Iterator[list[Group]]:
    """Yield up to two ways to divide the group's GitOps resources by stage, each as a list of at least two groups.

    The first goes by the word for the stage, such as `dev`, and the second by the whole name, such as `aws-dev`.
    """
    names = {id(installer): _staged_name(group, installer) for installer in group.installers}
    by_word = {key: stage_word(name) for key, name in names.items()}
    for stages in (by_word, names) if names != by_word else (names,):
        if len(labels := sorted(set(stages.values()) - {""})) > 1:
            yield [_only_stage(group, label, stages) for label in labels]


def _staged_name(group: Group, installer: Document) -> str:
    """Return the first name with a stage in the path of a GitOps resource, or else its own name if that has one."""
    file = installer.location.file
    segments = file.relative_to(group.top).with_suffix("").parts if file.is_relative_to(group.top) else ()
    return next(filter(stage_word, (*segments, installer.name)), "")


def _only_stage(group: Group, label: str, stages: dict[int, str]) -> Group:
    """Return the group without the GitOps resources of stages other than `label`. `stages` has theirs by `id()`.

    A removed resource is recorded as `skipped` if a declaration of the result would still read it, because a chart or
    an overlay renders it, or because it shares a file with an object that stays.
    """

    def of_stage(part: Part) -> Part:
        documents = [document for document in part.rendered.documents if stages.get(id(document), "") in ("", label)]
        return replace(part, rendered=Rendered(documents, list(part.rendered.gaps), part.rendered.inputs))

    stage_group = replace(group, label=label, path=".", parts=list(map(of_stage, group.parts)))
    files = {document.location.file for part in stage_group.parts for document in part.rendered.documents}
    still_read = (installer for installer in group.installers if installer.layers or installer.location.file in files)
    skipped = {installer.reference for installer in still_read} - {
        installer.reference for installer in stage_group.installers
    }
    return replace(stage_group, skipped=tuple(sorted(skipped)))
