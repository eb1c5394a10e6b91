"""Parses image references. They come from untrusted input, so only what the grammar allows reaches a URL.

Source: OCI Distribution Specification, "Pulling manifests".
"""

from __future__ import annotations

import re
from typing import NamedTuple

DOCKER_HUB = "registry-1.docker.io"
MAX_LENGTH = 512
_HOST = re.compile(r"[a-z0-9][a-z0-9.-]*(:[0-9]{1,5})?")
_COMPONENT = r"[a-z0-9]+(?:[._-]+[a-z0-9]+)*"
_NAME = re.compile(rf"({_COMPONENT}(?:/{_COMPONENT})*)(?::(\w[\w.-]*))?(?:@(sha\d+:[0-9a-f]+))?", re.ASCII)


class Reference(NamedTuple):
    """The host of a registry with its port, a repository, and a digest or else a tag."""

    registry: str
    repository: str
    version: str


def registry_host(name: str) -> str:
    """Return the host that serves the API of a registry. Docker Hub has several names."""
    return DOCKER_HUB if name.lower() in ("docker.io", "index.docker.io") else name.lower()


def parse(image: str) -> Reference | None:
    """Return the parts of an image reference with Docker's defaults, or None if it is invalid or a placeholder."""
    first, slash, rest = image.partition("/")
    has_host = bool(slash) and ("." in first or ":" in first or first == "localhost")
    registry = registry_host(first) if has_host else DOCKER_HUB
    match = _NAME.fullmatch(rest if has_host else image) if len(image) <= MAX_LENGTH else None
    if match is None or not _HOST.fullmatch(registry):
        return None
    name, tag, digest = match.groups()
    repository = f"library/{name}" if registry == DOCKER_HUB and "/" not in name else name
    return Reference(registry, repository, digest or tag or "latest")
