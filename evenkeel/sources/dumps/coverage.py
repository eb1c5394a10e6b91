"""Works out which kinds and namespaces a dump includes. Objects outside them are treated as unknown, not as absent."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL_KINDS, by_model
from evenkeel.kube.objects.base import Kind, Object
from evenkeel.kube.objects.cluster import ConfigMap, Lease, Namespace, Node, Secret
from evenkeel.kube.objects.extension import APIService, CustomResourceDefinition
from evenkeel.kube.objects.networking import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PriorityClass, ScaledObject
from evenkeel.kube.objects.rbac import ClusterRole, ServiceAccount
from evenkeel.kube.objects.workload import (
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from evenkeel.sources.dumps.parsing import Listing

Objects = Mapping[type[Object], Sequence[Object]]

NOT_DUMPED = "they are not in the dump"
WORKLOAD_KINDS = (Deployment, StatefulSet, DaemonSet, ReplicaSet, ReplicationController, Job, CronJob)
AUTOSCALER_KINDS = (HorizontalPodAutoscaler, ScaledObject)
KINDS_OF_EVERY_CLUSTER = (Node, Namespace, Lease, EndpointSlice, ServiceAccount, ClusterRole, PriorityClass, APIService)
"""Nobody picks all of these by hand. kubectl's output does not say which kinds were requested, but this shows it."""
REFERENCED_KINDS = (ConfigMap, Secret, ServiceAccount)
"""Pods don't start without these, so a part of them would make working pods look broken."""
NAMESPACES_WITHOUT_PODS = frozenset({"kube-public", "kube-node-lease"})


def dumped_namespaces(listings: Sequence[Listing], objects: Objects) -> frozenset[str] | None:
    """Return the namespaces whose pods were dumped, or None if that is all of them.

    A dump does not record what was requested, so this is inferred from its listings, which are the lists that kubectl
    printed. One list with pods of several namespaces means all namespaces. Otherwise a namespace was dumped if it has
    pods or an empty list of pods. Such a dump is complete only if it has the pods of kube-system, and no namespace
    seems to be missing.
    """
    pod_lists = [listing for listing in listings if listing.is_list and _has_kind(listing, Pod)]
    if any(len({pod.namespace for pod in listing.objects if isinstance(pod, Pod)}) > 1 for listing in pod_lists):
        return None
    with_pods = {pod.namespace for pod in objects[Pod]}
    existing = {namespace.name for namespace in objects.get(Namespace, ())}
    known_namespaces = existing | {obj.namespace for of_kind in objects.values() for obj in of_kind}
    empty_lists = [listing for listing in pod_lists if not listing.objects]
    dumped = with_pods | {name for listing in empty_lists for name in _names_in_path(listing) & known_namespaces}
    for previous, listing in pairwise(listings):  # `kubectl cluster-info dump` prints pods after ReplicaSets
        if not listing.objects and _has_kind(listing, Pod) and previous.path == listing.path:
            dumped.update(obj.namespace for obj in previous.objects if isinstance(obj, ReplicaSet))
    if "kube-system" not in with_pods:
        return frozenset(dumped)
    if existing:  # every cluster has kube-public, so without it the Namespaces are only a selection
        is_complete = "kube-public" in existing and existing <= dumped | NAMESPACES_WITHOUT_PODS
    else:  # `kubectl cluster-info dump --all-namespaces`
        is_complete = len(empty_lists) >= len(NAMESPACES_WITHOUT_PODS)
    return None if is_complete else frozenset(dumped)


def _has_kind(listing: Listing, model: type[Object]) -> bool:
    return model in _kinds(listing)


def _kinds(listing: Listing) -> set[type[Object]]:
    if listing.objects or listing.kind is None or not listing.is_list:
        return {type(obj) for obj in listing.objects}
    return {listing.kind.model}


def _names_in_path(listing: Listing) -> set[str]:
    return {*listing.path.parts, listing.path.stem}


def unreadable_kinds(listings: Sequence[Listing], objects: Objects, has_layout: bool) -> dict[type[Object], str]:
    """Return the kinds whose objects are unknown because the dump lacks them, each with the reason.

    Workloads are never among them, so that controls can evaluate the workloads that were dumped; see
    `consistency.missing_owners`. Neither is a custom kind if the dump has CustomResourceDefinitions, but not the one
    for that kind. `has_layout` says whether the dump is the directory tree of a known tool.
    """
    dumped = {model for listing in listings for model in _kinds(listing)}
    if not has_layout:
        # A ConfigMap, Secret or ServiceAccount that was exported by itself says nothing about the others of its kind.
        in_lists = {model for listing in listings if listing.is_list for model in _kinds(listing)}
        dumped -= {*REFERENCED_KINDS} - in_lists
    if has_every_kind(objects, has_layout):
        dumped |= {kind.model for kind in ALL_KINDS if kind.model is not Secret}
    dumped |= {kind.model for kind in ALL_KINDS if kind.best_effort}  # these count as empty if they are missing
    definitions = {definition.name for definition in objects.get(CustomResourceDefinition, ())}

    def may_exist(kind: Kind) -> bool:
        is_custom = kind.optional and kind.group != "networking.k8s.io"
        return not (is_custom and definitions) or f"{kind.plural}.{kind.group}" in definitions

    missing = (kind for kind in ALL_KINDS if kind.model not in dumped and not kind.manifests_only and may_exist(kind))
    unreadable = {kind.model: NOT_DUMPED for kind in missing if kind.model not in WORKLOAD_KINDS}
    nodes = [node for node in objects.get(Node, ()) if isinstance(node, Node)]
    if Node not in unreadable and not any(node.status.allocatable for node in nodes):
        unreadable[Node] = "the dump lacks their status"
    return unreadable


def has_every_kind(objects: Objects, has_layout: bool) -> bool:
    """Return whether kubectl was asked for every kind. Tools with a layout have their own lists of kinds."""
    return not has_layout and all(objects.get(model) for model in KINDS_OF_EVERY_CLUSTER)


def missing_autoscalers(unreadable: Mapping[type[Object], str], objects: Objects) -> Iterator[Problem]:
    """Yield a problem if the dump lacks HorizontalPodAutoscalers, or lacks ScaledObjects that may exist.

    Each active ScaledObject owns a HorizontalPodAutoscaler, so they may exist only if one of those has an owner.
    """
    if HorizontalPodAutoscaler in unreadable:
        yield not_dumped(HorizontalPodAutoscaler)
    elif ScaledObject in unreadable and any(scaler.controller for scaler in objects.get(HorizontalPodAutoscaler, ())):
        yield not_dumped(ScaledObject)


def missing_in_namespaces(listings: Sequence[Listing], objects: Objects) -> dict[type[Object], list[str]]:
    """Return the built-in kinds that were dumped for some namespaces, each with the other namespaces that have pods.

    A list covers the namespaces of its objects, or if it is empty, those that its file's path names. A list with
    several namespaces or with none is taken to cover the whole cluster. Workloads are left out of the result.
    """
    known = {obj.namespace for of_kind in objects.values() for obj in of_kind} - {""}
    known |= {namespace.name for namespace in objects.get(Namespace, ())}
    covered: dict[type[Object], set[str]] = defaultdict(set)
    everywhere: set[type[Object]] = set()
    for listing in listings:
        of_objects = {obj.namespace for obj in listing.objects} - {""}
        namespaces = of_objects or (_names_in_path(listing) & known)
        for model in _kinds(listing):
            covered[model] |= namespaces
            if len(namespaces) != 1:
                everywhere.add(model)
    with_pods = {pod.namespace for pod in objects[Pod]}
    return {
        model: sorted(with_pods - namespaces)
        for model, namespaces in covered.items()
        if by_model(model).namespaced
        and not by_model(model).optional
        and model not in (*everywhere, *WORKLOAD_KINDS)
        and with_pods - namespaces
    }


def not_dumped(model: type[Object], namespace: str = "") -> Problem:
    """Return the problem that says that the objects of a kind are unknown, in one namespace or in all."""
    kind = by_model(model)
    subject = f"{kind.plural} of namespace {namespace}" if namespace else kind.plural
    return Problem(kind=kind.name, namespace=namespace, message=f"the dump has no {subject}", not_dumped=True)
