"""Predicts the labels and taints of new nodes.

A new node is like an existing node, except where the template of its Karpenter NodePool has changed.

Source: Karpenter documentation, "NodePools".
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from evenkeel.kube import selectors, unstructured
from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.cluster import Taint
from evenkeel.kube.objects.pod import Requirement
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.model.scheduling.state import NodeInfo

AKS_NODE_POOL = "kubernetes.azure.com/agentpool"
_SYSTEM_LABEL = re.compile(
    r"([^/]*\.)?(kubernetes\.io|k8s\.(io|aws)|karpenter\.[^/]+|(amazonaws|azure|google)\.com|gke\.io)/"
)
_AKS_LABELS = ("agentpool", "storageprofile", "storagetier", "accelerator")  # reserved, but without a prefix
_VERSION_LABEL = re.compile(r"/.*(image|version)", re.IGNORECASE)  # such as eks.amazonaws.com/nodegroup-image
_ADMINISTRATORS_PREFIXES = ("node-role.kubernetes.io/", "node-restriction.kubernetes.io/")  # denied to kubelets


def successor(node: NodeInfo, spec: Mapping[str, Any]) -> NodeInfo:
    """Return the node that a NodePool with this spec would launch to replace `node`.

    Labels and taints of the NodePool that a saved snapshot has redacted are ignored.
    """
    stated = unstructured.mapping(spec, "template.metadata.labels").items()
    labels = {key: str(value) for key, value in stated if _is_legible([key, str(value)])}
    labels |= {
        requirement.key: requirement.values[0]
        for requirement in unmet(node, spec)
        if requirement.operator == "In" and requirement.values
    }
    taints = [
        Taint(**fields)
        for entry in unstructured.mappings(spec, "template.spec.taints")
        if _is_legible((fields := {key: unstructured.text(entry, key) for key in ("key", "value", "effect")}).values())
    ]
    return variant_of(node, labels, [taint for taint in taints if taint not in node.taints])


def unmet(node: NodeInfo, spec: Mapping[str, Any]) -> Iterator[Requirement]:
    """Yield the NodePool's requirements that a label of the node contradicts."""
    for entry in unstructured.mappings(spec, "template.spec.requirements"):
        key, operator = unstructured.text(entry, "key"), unstructured.text(entry, "operator")
        values = unstructured.texts(entry, "values")
        if key in node.labels and operator in ("In", "NotIn") and _is_legible(values):
            requirement = Requirement(key=key, operator=operator, values=values)
            if not selectors.matches_requirement(requirement, node.labels):
                yield requirement


def stated_labels(spec: Mapping[str, Any]) -> Mapping[str, None]:
    """Return the keys of the labels that a NodePool with this spec gives its nodes. `successor` finds their values."""
    required = (
        unstructured.text(requirement, "key")
        for requirement in unstructured.mappings(spec, "template.spec.requirements")
    )
    return dict.fromkeys([*unstructured.mapping(spec, "template.metadata.labels"), *required])


def may_lose_label(key: str, nodes: Sequence[NodeInfo], stated: Mapping[str, str | None] | None) -> bool:
    """Return whether the replacements of a pool's nodes may lack a label that some have, or have another value.

    Of the labels that Kubernetes or the cloud sets, only those for an image or a version change. `stated` has the
    labels that the pool gives its nodes, with None for a value that is not checked. If `stated` itself is None, a label
    is assumed to stay if all nodes have it with one value, and a kubelet is allowed to set it.
    """
    if is_system_label(key, nodes):
        return _VERSION_LABEL.search(key) is not None
    values = {node.labels.get(key) for node in nodes}
    if stated is None:
        return key.startswith(_ADMINISTRATORS_PREFIXES) or len(values) > 1
    return key not in stated or (stated[key] is not None and values != {stated[key]})


def is_system_label(key: str, nodes: Sequence[NodeInfo]) -> bool:
    """Return whether Kubernetes or the cloud provider, not the user, sets this label on these nodes."""
    if key in _AKS_LABELS:
        return all(AKS_NODE_POOL in node.labels for node in nodes)
    return bool(_SYSTEM_LABEL.match(key)) and not key.startswith(_ADMINISTRATORS_PREFIXES)


def _is_legible(texts: Iterable[str]) -> bool:
    return not any(map(is_redacted, texts))


def variant_of(node: NodeInfo, labels: Mapping[str, str], taints: Sequence[Taint] = ()) -> NodeInfo:
    """Return a template for `cloud.provision` that is like the node, but also has these labels and taints."""
    variant = copy_of(node, node.name, labels, taints)
    variant.pods = node.pods
    return variant


def copy_of(node: NodeInfo, name: str, labels: Mapping[str, str], taints: Sequence[Taint] = ()) -> NodeInfo:
    """Return an empty, schedulable copy of the node with this name, which also has these labels and taints."""
    metadata = replace(node.node.metadata, name=name, labels={**node.labels, HOSTNAME_LABEL: name, **labels})
    spec = replace(node.node.spec, unschedulable=False, taints=[*(node.node.spec.taints or ()), *taints])
    copy = NodeInfo(replace(node.node, metadata=metadata, spec=spec))
    copy.volume_limits = node.volume_limits
    return copy
