"""Decides which parts of a repository run in the same cluster.

A part is the objects of one chart, kustomization or directory. Parts are put together unless their paths name different
environments, or they conflict: they define the same workload or Service, or a Service would get pods from both.
Evaluating such parts together would count replicas that never run side by side.
"""

from __future__ import annotations

import os
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.policy import LimitRange, NetworkPolicy, ResourceQuota
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet
from evenkeel.kube.selectors import matches_map
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.sources.chart_output import charts_with_committed_output
from evenkeel.sources.directory_names import (
    canonical_label,
    environment_label,
    is_cluster_directory,
    is_production,
    side_directory,
    stage_word,
    template_directory,
    without_stage,
)
from evenkeel.sources.kustomize import has_kustomization
from evenkeel.sources.model import Document
from evenkeel.sources.parts import Part
from evenkeel.sources.reconcile import is_installer

_REPEATED_KINDS = ("Namespace", "CustomResourceDefinition", "ConfigMap", "Secret", "ServiceAccount", "PriorityClass")
_REPEATED_KIND_SUFFIXES = ("Role", "RoleBinding", "Repository")
_ATTACHED_KINDS = ("PodDisruptionBudget", "HorizontalPodAutoscaler", "Service", "Ingress", "HTTPRoute")
_FLUX_NAMESPACE = "flux-system"
_FLUX_BOOTSTRAP = "Kustomization flux-system/flux-system"


@dataclass(eq=False)
class Group:
    """The parts of one environment.

    `path` is the directory that sets them apart from other groups of the same `label`, relative to `top`, the audited
    one. `sources` are the absolute paths from which the workloads were rendered, and `side_directory` is the name of a
    directory such as `examples` that holds them. With `gitops`, GitOps resources install the parts, and with
    `is_remote_cluster`, the label is their destination. With `has_only_chart_defaults`, they are charts that also have
    values for production, or whose output is committed. With `is_stage_of_cluster`, they are the pre-production
    namespaces of another group.
    """

    label: str
    path: str
    parts: list[Part]
    top: Path
    sources: Sequence[Path]
    side_directory: str = ""
    gitops: bool = False
    has_only_chart_defaults: bool = False
    is_stage_of_cluster: bool = False
    entry_point: Sequence[Part] = ()  # the parts as they were found, if they have since been followed or divided
    borrowed_files: frozenset[Path] = frozenset()  # those elsewhere with Flux resources that it can't do without
    destination: str = ""  # these three are as in its declaration
    skipped: tuple[str, ...] = ()
    namespaces: tuple[str, ...] = ()

    @property
    def is_remote_cluster(self) -> bool:
        """Whether the GitOps resources of another cluster install it."""
        return bool(self.destination)

    @cached_property
    def installers(self) -> list[Document]:
        """The GitOps resources among the objects."""
        return [document for part in self.parts for document in part.rendered.documents if is_installer(document)]

    @cached_property
    def is_flux_cluster(self) -> bool:
        """Whether Flux starts here: it has the bootstrap Kustomization, or has Kustomizations in `clusters/NAME`."""
        kustomizations = {installer.reference for installer in self.installers if installer.kind == "Kustomization"}
        if not self.gitops or self.is_remote_cluster or not kustomizations:
            return False
        return _FLUX_BOOTSTRAP in kustomizations or any(
            is_cluster_directory(source.relative_to(self.top).parts) for source in self.sources
        )

    @cached_property
    def directory(self) -> str:
        """The deepest directory that holds all sources, relative to the audited one."""
        return Path(os.path.commonpath(self.sources)).relative_to(self.top).as_posix()

    @cached_property
    def workloads(self) -> list[Object]:
        """The workloads, without Flux's own controllers, which every cluster has."""
        return [obj for part in self.parts for obj in part.workloads if obj.namespace != _FLUX_NAMESPACE]

    @cached_property
    def production_namespaces(self) -> list[str]:
        """The namespaces of the workloads that are named like production, such as `shop-prod`."""
        return sorted(
            {workload.namespace for workload in self.workloads if is_production(stage_word(workload.namespace))}
        )

    @cached_property
    def files(self) -> set[str]:
        """The files that define the workloads and the gaps."""
        gaps = (gap for part in self.parts for gap in part.rendered.gaps)
        return {*(workload.file for workload in self.workloads), *(gap.file for gap in gaps)}

    @cached_property
    def components(self) -> set[str]:
        """The names of the workloads and of what was not rendered, as they would be in any other environment."""
        gap_names = (gap.name.rpartition("/")[2] for part in self.parts for gap in part.rendered.gaps)
        return set(map(without_stage, (*(workload.name for workload in self.workloads), *gap_names))) - {""}


def program_of(workload: Object) -> str:
    """Return the name of a workload's first image as it would be in any environment, or an empty string."""
    if not isinstance(workload, Deployment | StatefulSet | DaemonSet):
        return ""
    return next(
        (without_stage(image_name(container.image)) for container in workload.spec.template.spec.containers or ()), ""
    )


class _Key(NamedTuple):
    """What the parts of a group have in common."""

    label: str
    side_directory: str
    stray: bool
    is_chart_default: bool
    template_directory: str


def group_parts(parts: Sequence[Part], top: Path, *, keep_lone_label: bool = False) -> list[Group]:
    """Return the groups of parts that can run together. `top` is the audited directory, which holds them all.

    A part is a set of objects that are always applied together, and its label is the environment that its path or
    source names, such as `prod`. Parts are first sorted by their label and by the other signs in `_Key`, such as being
    in an `examples` directory. Each of these sets is then split until its parts do not conflict.

    If the paths name only one environment, such as a lone `prod` directory, that is applied together with its
    neighbours, except with `keep_lone_label`.
    """
    labels = _labels(parts, top)
    is_lone = len(set(map(canonical_label, labels.values())) - {""}) <= 1 and not any(part.label for part in parts)
    if is_lone and not keep_lone_label:
        labels = dict.fromkeys(parts, "")
    charts_deployed_otherwise = {part.path for part in parts if not part.plain and is_production(part.label)}
    charts_deployed_otherwise |= charts_with_committed_output(parts, top)
    by_key: dict[_Key, list[Part]] = defaultdict(list)
    for part in parts:
        segments = _segments(part, top)
        above_production = tuple(takewhile(lambda segment: not is_production(segment), segments))
        side = side_directory(above_production, [workload.name for workload in part.workloads])
        if side == labels[part] == "test":  # this directory is an environment, and does not hold tests
            side = ""
        is_chart_default = part.path in charts_deployed_otherwise and not part.label and not part.plain
        template = "" if labels[part] or side else template_directory(segments)
        by_key[_Key(canonical_label(labels[part]), side, part.stray, is_chart_default, template)].append(part)
    # The parts with none of these signs may be added to a group that has a budget or a Service, but no pods.
    unlabelled = by_key.get(_Key("", "", stray=False, is_chart_default=False, template_directory=""), [])
    groups = []
    for key, same_key in by_key.items():
        for directory, members in _split(same_key, top):
            spelling = Counter(labels[part] for part in members).most_common(1)[0][0]
            label = "/".join(dict.fromkeys(filter(None, (key.side_directory, spelling))))
            path = directory if label else Path(os.path.commonpath([part.path for part in members]))
            together = members if same_key is unlabelled or key.stray else _with_workloads(members, unlabelled, top)
            group = Group(label, path.relative_to(top).as_posix(), together, top, _sources(members), key.side_directory)
            groups.append(replace(group, has_only_chart_defaults=key.is_chart_default))
    return groups


def _with_workloads(parts: list[Part], unnamed: Sequence[Part], top: Path) -> list[Part]:
    """Return `parts`, with workloads added if they have a budget, an autoscaler or the like, but run no pods.

    By itself, such a budget would not be evaluated at all. The workloads are the first set of `unnamed` parts, whose
    paths name no environment, that runs pods and does not conflict with `parts`.
    """
    if any(map(_may_run_pods, parts)) or not any(obj.kind in _ATTACHED_KINDS for part in parts for obj in part.objects):
        return parts
    candidates = ([*members, *parts] for _, members in _split(unnamed, top) if any(map(_may_run_pods, members)))
    return next((together for together in candidates if not _find_conflicts(together)), parts)


def _may_run_pods(part: Part) -> bool:
    return bool(part.workloads or part.rendered.gaps or part.is_unused_variant) or any(
        map(is_installer, part.rendered.documents)
    )


def _sources(parts: Sequence[Part]) -> list[Path]:
    """Return the paths of the parts that may run pods, or of all if there is none."""
    return [part.path for part in list(filter(_may_run_pods, parts)) or parts]


def _labels(parts: Sequence[Part], top: Path) -> dict[Part, str]:
    """Return the environment that each part's source or path names, or an empty string."""
    labels = {part: part.label or environment_label(_segments(part, top)) for part in parts}
    # Beside `dev` or `prod`, a directory `test` is an environment too.
    test_directories = {
        directory.with_name("test")
        for part, label in labels.items()
        for directory in (part.path, *part.path.parents)
        if label and directory.name == label and directory.parent.is_relative_to(top)
    }
    for part in (part for part in parts if not labels[part]):
        labels[part] = "test" if any(map(part.path.is_relative_to, test_directories)) else ""
    return labels


def _segments(part: Part, top: Path) -> tuple[str, ...]:
    return part.path.relative_to(top).parts


def _split(parts: Sequence[Part], directory: Path) -> Iterator[tuple[Path, list[Part]]]:
    """Split the parts below `directory` into sets without conflicts, and yield each set with its directory.

    The subdirectories that have no conflicting part stay together. Each other subdirectory is split in the same way. If
    a part at `directory` itself has a conflict, each part at that path is yielded alone. Before all that, the parts
    that conflict with a kustomization above them are set apart.
    """
    conflicting = _find_conflicts(parts)
    if nested := _nested_rivals(parts, conflicting):
        yield from _split([part for part in parts if part not in nested], directory)
        yield from _split(nested, Path(os.path.commonpath([part.path for part in nested])))
        return
    branches: dict[Path, list[Part]] = defaultdict(list)
    for part in parts:
        branches[directory.joinpath(*part.path.relative_to(directory).parts[:1])].append(part)
    remainder = [part for branch in branches.values() if conflicting.isdisjoint(branch) for part in branch]
    if remainder:
        yield directory, remainder
    for path, branch in branches.items():
        if conflicting.isdisjoint(branch):
            continue
        if path == directory:
            yield from ((path, [part]) for part in branch)
        else:
            yield from _split(branch, path)


def _nested_rivals(parts: Sequence[Part], conflicting: set[Part]) -> list[Part]:
    """Return the parts that conflict with a kustomization above them, which leaves them out.

    Only they are set apart, so that the kustomization stays with the other applications of its cluster.
    """
    outer = {part.path: part for part in conflicting if not part.plain and has_kustomization(part.path)}
    return [
        part
        for part in parts
        if part in conflicting
        and any(_find_conflicts([outer[parent], part]) for parent in part.path.parents if parent in outer)
    ]


def _find_conflicts(parts: Sequence[Part]) -> set[Part]:
    """Return the parts that define the same object as another part, or whose pods share a Service with another's.

    Kinds that applications commonly repeat, such as Namespaces and Roles, don't count. Neither do identical copies of a
    NetworkPolicy, ResourceQuota or LimitRange.
    """
    if len(parts) < 2:
        return set()
    objects = [(obj, part) for part in parts for obj in part.objects]
    definitions: dict[str, set[Part]] = defaultdict(set)
    policies: dict[str, object] = {}
    for obj, part in objects:
        if isinstance(obj, NetworkPolicy | ResourceQuota | LimitRange):
            is_repeat = policies.get(obj.reference) == obj.spec  # applications that share a namespace each bring it
            policies.setdefault(obj.reference, obj.spec)
            if is_repeat:
                continue
        if obj.kind not in _REPEATED_KINDS and not obj.kind.endswith(_REPEATED_KIND_SUFFIXES):
            definitions[obj.reference].add(part)
    sharing = [*definitions.values(), *_parts_behind_services(objects)]
    return {part for members in sharing if len(members) > 1 for part in members}


def _parts_behind_services(objects: Iterable[tuple[Object, Part]]) -> Iterator[set[Part]]:
    """Yield, for each Service that has pods in its own part, all parts with pods that it would select."""
    services = []
    templates: dict[tuple[str, str, str], list[tuple[dict[str, str], Part]]] = defaultdict(list)
    for obj, part in objects:
        if isinstance(obj, Service) and obj.spec.selector:
            services.append((obj.namespace, obj.spec.selector, part))
        elif isinstance(obj, Deployment | StatefulSet | DaemonSet):
            labels = obj.spec.template.metadata.labels or {}
            for key, value in labels.items():
                templates[obj.namespace, key, value].append((labels, part))
    for namespace, selector, own_part in services:
        candidates = min((templates[namespace, key, value] for key, value in selector.items()), key=len)
        selected = {part for labels, part in candidates if matches_map(selector, labels)}
        if own_part in selected:
            yield selected
