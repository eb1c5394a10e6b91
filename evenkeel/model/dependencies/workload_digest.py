"""Computes a digest of a workload's pod template and ConfigMaps. A measurement expires when the digest changes."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable
from functools import partial

import msgspec

from evenkeel.base.confidentiality import redact
from evenkeel.base.profile.fields import MeasuredDependency
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.pod import Container, EnvSource, NamedReference, PodSpec
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.references import AUTO_CREATED_CONFIG_MAPS, env_references, mounted_references

DIGEST_LENGTH = 12
_UNREAD = "0" * DIGEST_LENGTH
_NAME = re.compile(r"[\w.-]+")
_URL_CREDENTIALS = re.compile(r"://[^\s/@]{1,500}@")

FindConfigMap = Callable[[str], ConfigMap | None]
"""Returns the ConfigMap of that name in the workload's namespace, or None. It may raise `Unreadable`."""


def workload_digest(spec: PodSpec, find: FindConfigMap) -> str:
    """Return a digest of a pod template's images, commands and variables, then one of its ConfigMaps if it reads any.

    It is the same for manifests and for the objects that the API server makes of them. It covers the names of the
    Secrets that variables come from, but not their content. What looks like a password is left out, because the digest
    is committed, and guesses could be checked against it.
    """
    containers = [_describe(container) for container in (*(spec.init_containers or ()), *(spec.containers or ()))]
    try:
        return _hash(containers) + _config_digest(spec, find)
    except Unreadable:
        return _hash(containers) + _UNREAD


def digest_in(snapshot: Snapshot, namespace: str, spec: PodSpec) -> str:
    """Return the `workload_digest` with the ConfigMaps of a snapshot."""
    return workload_digest(spec, partial(snapshot.get_object, ConfigMap, namespace))


def is_up_to_date(entry: MeasuredDependency, digest: str) -> bool:
    """Return whether a measurement holds for a caller that now has this digest.

    If its ConfigMaps are unknown now, or were not recorded, only a hard dependency does, which can't hide an outage.
    """
    then, now = entry.workload_digest[DIGEST_LENGTH:], digest[DIGEST_LENGTH:]
    if now == _UNREAD or (now and then in ("", _UNREAD)):
        return entry.strength is Strength.HARD and entry.workload_digest[:DIGEST_LENGTH] == digest[:DIGEST_LENGTH]
    return entry.workload_digest == digest


def _hash(content: object) -> str:
    return hashlib.sha256(msgspec.json.encode(content)).hexdigest()[:DIGEST_LENGTH]


def _config_digest(spec: PodSpec, find: FindConfigMap) -> str:
    """Return a digest of the ConfigMap entries that the containers get, or "" if they use no ConfigMap."""
    contents = []
    for _, container in spec.all_containers:
        for used in (*env_references(container), *(mounted for *_, mounted in mounted_references(container, spec))):
            if used.kind is not ConfigMap or used.name in AUTO_CREATED_CONFIG_MAPS:
                continue
            found = find(used.name)
            data = (found.data if found else None) or {}
            entries = [f"{key}={data[key]}" for key in sorted(data) if used.key in ("", key)]
            if (found is None and not used.optional) or any(map(is_redacted, data.values())):
                return _UNREAD
            contents.append([_URL_CREDENTIALS.sub("://", redact.named_secrets(entry)) for entry in entries])
    return _hash(contents) if contents else ""


def _describe(container: Container) -> list[object]:
    return [
        container.image,
        [_without_password(word) for word in container.command or ()],
        [_without_password(word) for word in container.args or ()],
        [
            (_without_password(f"{variable.name}={variable.value}"), _source(variable.value_from))
            for variable in container.env or ()
        ],
        [
            (source.prefix, _name(source.config_map_ref), _name(source.secret_ref))
            for source in container.env_from or ()
        ],
    ]


def _without_password(text: str) -> str:
    """Return the text without the value of a secret-looking `NAME=value`, and without the credentials in URLs.

    `redact.text` is only asked whether the name looks secret. Applied to the whole text, it would also remove the
    queries of URLs and the end of a long text, so that changes there would not change the digest.
    """
    name, equals, _ = text.partition("=")
    if equals and _NAME.fullmatch(name) and redact.HIDDEN in redact.text(f"{name}=value"):
        return name
    return _URL_CREDENTIALS.sub("://", text)


def _source(source: EnvSource | None) -> list[str]:
    if source is None:
        return []
    field_path = source.field_ref.field_path if source.field_ref else ""
    return [_name(source.config_map_key_ref), _name(source.secret_key_ref), field_path]


def _name(reference: NamedReference | None) -> str:
    return f"{reference.name}/{reference.key}" if reference else ""
