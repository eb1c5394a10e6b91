"""Computes a digest of a workload's images, commands and variables. A measurement expires when the digest changes."""

from __future__ import annotations

import hashlib
import re

import msgspec

from evenkeel.base.confidentiality import redact
from evenkeel.kube.objects.pod import Container, EnvSource, NamedReference, PodSpec

DIGEST_LENGTH = 12
_NAME = re.compile(r"[\w.-]+")
_URL_CREDENTIALS = re.compile(r"://[^\s/@]{1,500}@")


def workload_digest(spec: PodSpec) -> str:
    """Return a digest of the images, commands and variables of a pod template, as hexadecimal digits.

    It is the same for a manifest and for the object that the API server makes of it. It covers the names of ConfigMaps
    and Secrets that variables come from, but not their content. What looks like a password is left out, because the
    digest is committed, and guesses could be checked against it.
    """
    containers = [_describe(container) for container in (*(spec.init_containers or ()), *(spec.containers or ()))]
    return hashlib.sha256(msgspec.json.encode(containers)).hexdigest()[:DIGEST_LENGTH]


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
