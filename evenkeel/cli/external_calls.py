"""Finds addresses that would lead a test on kind to a real system, where the test's load and writes could do harm."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from evenkeel.base.profile import Profile
from evenkeel.chaos.clients.functions import journeys
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.unstructured import mapping, text
from evenkeel.model.dependencies.detectors import outside_hosts
from evenkeel.model.dependencies.inventory import inventory_of
from evenkeel.sources.model import Document


def find(snapshot: Snapshot, documents: Iterable[Document], profile: Profile) -> Iterator[str]:
    """Yield the names of those settings and journeys. An address is never shown, because it may be secret."""
    inventory = snapshot.derive(inventory_of)
    yield from (f"{call.setting} of {call.source}" for call in outside_hosts.all_calls(inventory))
    for secret in (document for document in documents if document.kind == "Secret"):
        for key, value in _entries(secret):
            if outside_hosts.is_outside_address(inventory, text(secret.content, "metadata.namespace"), key, value):
                yield f"key {key} of Secret {secret.name}"
    for reference in profile.journeys:
        if not journeys.mentions_any(reference, profile.addresses):
            yield f"journey {Path(reference).name} (it names no variable of `addresses`)"


def _entries(secret: Document) -> Iterator[tuple[str, str]]:
    yield from ((str(key), str(value)) for key, value in mapping(secret.content, "stringData").items())
    for key, encoded in mapping(secret.content, "data").items():
        with suppress(ValueError):  # binary data is no address
            yield str(key), base64.b64decode(str(encoded)).decode()
