"""Finds the team or person that an object's metadata names as its owner."""

from __future__ import annotations

from typing import Any

from evenkeel.base.confidentiality import redact

OWNER_KEYS = ("owner", "team")


def owner(subject: Any, label: str = "") -> str:
    """Return the owner of an object or workload, or an empty string if none is named.

    The owner is the value of the label or annotation `label`. If that is empty, it is that of one called `owner` or
    `team`, with any prefix (`a8r.io/owner`).
    """
    metadata = (getattr(subject, "annotations", None) or {}) | (getattr(subject, "labels", None) or {})
    if label:
        return redact.text(str(metadata.get(label, "")))
    for key, value in metadata.items():
        if key.endswith(OWNER_KEYS) and key.rpartition("/")[2] in OWNER_KEYS:
            return redact.text(str(value))
    return ""
