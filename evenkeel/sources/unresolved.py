"""Finds the values that are only known in the cluster, and decides whether they matter for availability.

Such a value is either a `${variable}` that was not substituted or a value that SOPS has encrypted. An unknown host name
or password is harmless. An object with an unknown replica count or scheduling rule can't be evaluated.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import msgspec

from evenkeel.base.inputs.limits import MIB
from evenkeel.kube import decode
from evenkeel.kube.kinds import by_api
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.unstructured import get_nested
from evenkeel.sources.model import Document, Rendered

REASON = "its availability depends on a variable or an encrypted value that is not known; define it in the repository"
ENCRYPTED = "it is encrypted, and may decide how pods run; decrypt it first, or move what is not secret to another file"
MAX_ENCRYPTED_BYTES = 16 * MIB

FieldPath = tuple[str, ...]

_ENCRYPTED_FILE = re.compile(
    rb"\A(\0GITCRYPT|\$ANSIBLE_VAULT|age-encryption\.org/|-----BEGIN (AGE ENCRYPTED FILE|PGP MESSAGE)|U2FsdGVkX1)"
    rb"""|\A[\s{"]*data"?: "?ENC\[[^\]]*\]"?,?\s*"?sops"?:"""  # SOPS, for a file that it does not parse
)
_FREE_FORM = re.compile(
    r"(extra)?env(s|from|vars)?|.*annotations|(string|binary)?data|(extra)?args|command|exec|httpheaders|configmaps?|secrets?",
    re.IGNORECASE,
)
_DECISIVE = re.compile(
    r".*(replicas|replicacount|affinity|affinitypreset|disruptionbudget|strategy|probe|available|seconds)"
    r"|instances|members|size|count|quorum|pdb|hpa|autoscaling|topology(key|spreadconstraints)|node(selector|name)"
    r"|tolerations|priorityclassname|accessmodes?|storageclass(name)?|requests|limits|scaletargetref|.*trafficpolicy",
    re.IGNORECASE,
)
_CAPACITY_PARENTS = frozenset({"persistence", "storage", "walStorage", "persistentVolume"})
_DESCRIPTIVE = re.compile(
    r"host|domain|fqdn|url|uri|endpoint|address|server|cidr|subnet|email|user|pass|secret|token|credential|issuer"
    r"|bucket|region|timezone|account|tenant|image|repository|registry|path|labels|ingress|route|dashboard|datasource"
    r"|(key|name|ips?|id|addr|tz|tag)$",
    re.IGNORECASE,
)
_SWITCH = re.compile(r"enabled?|disabled?|create|mode|architecture|kind|type", re.IGNORECASE)
_WHOLE_VALUE = re.compile(r"\$\{[^}]*\}|ENC\[.*type:(bool|int|float|str)\]")
_REFERENCED_KINDS = frozenset({"PersistentVolumeClaim", "Service"})
_NO_WORKLOAD_KINDS = frozenset({"ConfigMap", "Secret", "CustomResourceDefinition", "PrometheusRule"})


def withhold_undecidable(rendered: Rendered) -> Rendered:
    """Return `rendered` with a gap in place of each object that can't be evaluated without an unknown value.

    A claim or a Service stays beside its gap, because the workloads that refer to it would otherwise seem broken.
    """
    result = Rendered(gaps=list(rendered.gaps), inputs=rendered.inputs, destination=rendered.destination)
    for document in rendered.documents:
        undecidable = is_undecidable(document)
        if undecidable:
            result.gaps.append(document.own_gap(REASON))
        if not undecidable or (document.kind in _REFERENCED_KINDS and _decodes(document)):
            result.documents.append(document)
    return result


def is_undecidable(document: Document) -> bool:
    """Return whether an unknown value in the spec decides availability, or keeps the object from being decoded.

    The result is false for kinds that run no pods, such as ConfigMaps. It is also false for the resources of GitOps
    controllers, because what they install is examined instead.
    """
    if document.group.endswith(("fluxcd.io", "helm.cattle.io")) or document.kind.startswith("Application"):
        return False
    if document.kind in _NO_WORKLOAD_KINDS:
        return False
    paths = [path for path, _ in _placeholders(get_nested(document.content, "spec"))]
    return any(is_decisive(path) for path in paths) or (bool(paths) and not _decodes(document))


def has_undecidable_values(values: Any) -> bool:
    """Return whether an unknown value may change which workloads a chart renders, or how they are run.

    A template can branch on any value. So one that is entirely unknown counts, unless its key shows it to be harmless.
    """
    return any(_may_decide(path, value) for path, value in _placeholders(values))


def is_encrypted_file(content: bytes) -> bool:
    """Return whether a whole file is encrypted, as by git-crypt, Ansible Vault, age, GnuPG, OpenSSL or SOPS."""
    return _ENCRYPTED_FILE.match(content) is not None


def _may_decide(path: FieldPath, value: str) -> bool:
    return is_decisive(path) or (_WHOLE_VALUE.fullmatch(value) is not None and not is_descriptive(path))


def is_decisive(path: FieldPath) -> bool:
    """Return whether the field with these keys sets the number, placement, storage or health checks of pods."""
    if not path or any(_FREE_FORM.fullmatch(key) for key in path):
        return False
    if path[-1] == "storage" or (path[-1] == "size" and _CAPACITY_PARENTS.intersection(path)):
        return False
    return any(_DECISIVE.fullmatch(key) for key in path)


def is_descriptive(path: FieldPath) -> bool:
    """Return whether the Helm value with these keys is a name, an address, a credential or an environment variable."""
    if any(_FREE_FORM.fullmatch(key) for key in path):
        return True
    if not path or is_decisive(path) or _SWITCH.fullmatch(path[-1]):
        return False
    # The first key is often a component, such as `server`, and says nothing about the values below it.
    keys = path[-2:] if len(path) > 2 else path[-1:]
    return path[-1] in {"size", "storage"} or any(_DESCRIPTIVE.search(key) for key in keys)


def _placeholders(value: Any, path: FieldPath = ()) -> Iterator[tuple[FieldPath, str]]:
    """Yield each unknown value with the keys that lead to it. An unknown key is treated like an unknown `name`."""
    if isinstance(value, dict):
        for key, item in value.items():
            if is_placeholder(key):
                yield (*path, "name"), key
            yield from _placeholders(item, (*path, str(key)))
    elif isinstance(value, list):
        for item in value:
            yield from _placeholders(item, path)
    elif is_placeholder(value):
        yield path, value


def _decodes(document: Document) -> bool:
    kind = by_api(str(document.content.get("apiVersion")), document.kind)
    try:
        if kind is not None:
            decode.from_dict(kind, document.content)
    except msgspec.ValidationError:
        return False
    return True
