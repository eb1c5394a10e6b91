"""Separates the stages that share a cluster, such as the namespaces `shop-dev` and `shop-prod`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from evenkeel.kube.objects.base import Object
from evenkeel.sources.directory_names import (
    canonical_label,
    environment_label,
    is_pre_production,
    is_production,
    stage_word,
    without_stage,
)
from evenkeel.sources.grouping import Group, program_of
from evenkeel.sources.model import Document, Overlay


def split(group: Group) -> Iterator[Group]:
    """Yield the group without its pre-production namespaces, and then one group for each pre-production stage.

    A group is the manifests of one environment. A namespace is split off if its name or its overlays suggest
    pre-production, and a namespace without such a sign runs some of the same workloads and images. Every resulting
    group keeps the gaps (the input that could not be rendered), because a gap may belong to any of them.
    """
    if group.side_directory or is_pre_production(group.label):
        yield group
        return
    documents = {id(obj): document for part in group.parts for obj, document in part.decoded_documents}
    by_namespace: dict[str, list[Object]] = defaultdict(list)
    for workload in group.workloads:
        by_namespace[workload.namespace].append(workload)
    stages = {
        namespace: _stage(namespace, {_source_label(group, documents.get(id(workload))) for workload in workloads})
        for namespace, workloads in by_namespace.items()
    }
    apps = {
        namespace: {(without_stage(workload.name), program_of(workload)) for workload in workloads}
        for namespace, workloads in by_namespace.items()
    }
    later_stage_apps = {
        app for namespace in apps if not is_pre_production(stages[namespace]) for app in apps[namespace]
    }
    split_off = [
        namespace
        for namespace in apps
        if is_pre_production(stages[namespace]) and not later_stage_apps.isdisjoint(apps[namespace])
    ]
    if is_production(group.label):  # what a production cluster runs is never pre-production
        split_off = []
    remaining_stages = [stage for namespace, stage in stages.items() if namespace not in split_off]
    rest = _without(group, split_off, group.label or (_cluster_stage(remaining_stages) if group.gitops else ""))
    yield replace(rest, namespaces=tuple(f"!{namespace}" for namespace in split_off))  # `!` excludes a namespace
    by_stage: dict[str, list[str]] = defaultdict(list)
    for namespace in split_off:
        by_stage[canonical_label(stages[namespace])].append(namespace)
    for namespaces in by_stage.values():
        stage = stages[namespaces[0]]
        label = f"{group.label}/{stage}" if group.label else stage
        own = _without(group, by_namespace.keys() - namespaces, label)
        sources = [] if group.installers else [part.path for part in own.parts if part.workloads]
        yield replace(own, sources=sources or group.sources, is_stage_of_cluster=True, namespaces=tuple(namespaces))


def _cluster_stage(stages: Sequence[str]) -> str:
    """Return the one stage, such as `prod`, that describes a cluster whose namespaces have these `stages`.

    If any is production, only those count. The result is empty if they don't agree.
    """
    deciding = list(filter(is_production, stages)) or stages
    return deciding[0] if len(set(map(canonical_label, deciding))) == 1 else ""


def _stage(namespace: str, source_labels: set[str]) -> str:
    """Return the stage of a namespace, such as `dev`, or an empty string.

    `source_labels` are the environments that the overlays and values files of its workloads name. Any sign of
    production wins. Otherwise the namespace's name decides, or else a pre-production label that all workloads share.
    """
    labels = sorted(source_labels)
    if is_production(namespace):
        return stage_word(namespace) or namespace
    if production := next(filter(is_production, labels), ""):
        return production
    return stage_word(namespace) or (labels[0] if len(labels) == 1 and is_pre_production(labels[0]) else "")


def _source_label(group: Group, document: Document | None) -> str:
    """Return the environment that the path of an object's overlay or values file names, or an empty string."""
    for layer in reversed(document.layers if document else ()):
        path = layer.directory if isinstance(layer, Overlay) else layer.location.file.with_suffix("")
        if path.is_relative_to(group.top):
            segments = [segment.removeprefix("values-") for segment in path.relative_to(group.top).parts]
            if label := environment_label(segments):
                return label
    return ""


def _without(group: Group, namespaces: Collection[str], label: str) -> Group:
    parts = [part.without_namespaces(namespaces) for part in group.parts]
    path = group.path if label == group.label else "."
    return replace(group, label=label, path=path, parts=parts, entry_point=group.entry_point or group.parts)
