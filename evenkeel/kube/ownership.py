"""Who answers for an object, as far as it says so itself."""

from __future__ import annotations

from typing import Any

from evenkeel.confidentiality import redact

OWNERS = ("owner", "team")


def owner(subject: Any) -> str:
    """Of an object or workload, by an annotation or label: `team`, or `a8r.io/owner`. Empty when nobody is named."""
    said = (getattr(subject, "annotations", None) or {}) | (getattr(subject, "labels", None) or {})
    for key, value in said.items():
        if key.endswith(OWNERS) and key.rpartition("/")[2] in OWNERS:
            return redact.text(str(value))
    return ""
