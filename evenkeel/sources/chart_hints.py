"""Finds facts about a workload that only its Helm chart shows, such as a replica count that the template fixes at 1."""

from __future__ import annotations

import re
from collections.abc import Mapping

from evenkeel.base.inputs import bounded_file
from evenkeel.sources import helm
from evenkeel.sources.model import Document, HelmValues

_MAX_TEMPLATE_BYTES = 2**20
_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_FIXED_REPLICA = re.compile(r"^  replicas: *1 *(#.*)?$", re.MULTILINE)
_TEMPLATED_REPLICAS = re.compile(r"^  replicas: *\{\{", re.MULTILINE)
_REJECTED_REPLICAS = re.compile(r"\bgt [^{}]{0,60}[rR]eplica[\w .)|]{0,30} 1(\.0)?\)? *-?\}\}\s*\{\{-? *fail\b")


def rendered_with_defaults(documents: Mapping[str, Document]) -> frozenset[str]:
    """Return the references of the workloads of charts that nothing installs, and that were given no values."""
    return frozenset(
        reference
        for reference, document in documents.items()
        if document.kind in (*_WORKLOAD_KINDS, "Job", "CronJob") and any(map(_has_only_defaults, document.layers))
    )


def _has_only_defaults(layer: object) -> bool:
    release = layer.release if isinstance(layer, HelmValues) else None
    return isinstance(release, helm.Release) and not (release.installed_by or release.values or release.set_values)


def pinned_to_one_replica(documents: Mapping[str, Document]) -> frozenset[str]:
    """Return the references of the workloads whose chart template has no value for their replicas, or rejects two."""
    return frozenset(
        reference
        for reference, document in documents.items()
        if document.kind in _WORKLOAD_KINDS
        and any(isinstance(layer, HelmValues) for layer in document.layers)
        and _pins_one_replica(document)
    )


def _pins_one_replica(document: Document) -> bool:
    """Return whether the object's template hard-codes `replicas: 1`, or its file calls `fail` for more replicas."""
    text = _template_file(document)
    own_template = _own_part(text, document)
    is_fixed = _FIXED_REPLICA.search(own_template) and not _TEMPLATED_REPLICAS.search(own_template)
    return bool(is_fixed or _REJECTED_REPLICAS.search(text))


def _template_file(document: Document) -> str:
    try:
        content = bounded_file.read_regular_file(document.location.file, _MAX_TEMPLATE_BYTES) or b""
    except OSError:
        return ""
    return content.decode(errors="replace").replace("\r\n", "\n")


def _own_part(text: str, document: Document) -> str:
    return "\n".join(text.split("\n")[document.location.line - 1 :]).partition("\n---")[0]
