"""Distinguishes a misspelt or misplaced field from a field that may be newer than the bundled schema.

The API server rejects both under strict field validation, which is kubectl's default, and otherwise drops them.

Source: Kubernetes documentation, "Kubernetes API Concepts", section "Field validation".
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from difflib import get_close_matches

_SIMILARITY = 0.85
_SHORT_NAME_SIMILARITY = 0.74  # one wrong letter in four
_SHORT_NAME_LENGTH = 6
_MAX_EXTRA_LETTERS = 2
_FIELD_NAME = re.compile(r"[a-z][A-Za-z0-9]+")
_MAP_OF_TYPE = {"meta.LabelSelector": "matchLabels", "meta.ObjectMeta": "labels or annotations"}
"""Types that all kinds share and that don't get new fields. A selector whose labels are dropped selects everything."""
_CONFUSED_TYPES = (
    {"apps.DeploymentSpec", "apps.StatefulSetSpec", "apps.DaemonSetSpec"},
    {"core.PodSecurityContext", "core.SecurityContext"},
    {"core.ContainerPort", "core.ServicePort", "networking.NetworkPolicyPort", "networking.ServiceBackendPort"},
)
"""Types that are so alike that the fields of one get copied into another."""
_FOREIGN_NAMES = {
    "core.Container": {"healthcheck": "readinessProbe", "entrypoint": "command", "environment": "env"},
    "core.Probe": {"interval": "periodSeconds", "retries": "failureThreshold"},
    "networking.IngressSpec": {"backend": "defaultBackend"},
}
"""The names that Docker Compose and removed API versions have for a field, in lower case."""


def correction(field: str, enclosing: Sequence[str], types: Mapping[str, Mapping[str, str]]) -> str:
    """Return what was probably meant by an unknown field, or an empty string if nothing suggests a mistake.

    `enclosing` names the types around the field, from the innermost outwards, and `types` has the fields of each
    type in the schema. The first guess that fits wins: a misspelt name comes before a field in the wrong place.
    """
    known = types[enclosing[0]]
    word = field.lower().replace("_", "").replace("-", "")
    # New fields are often named by adding a word to an old one, such as supplementalGroupsPolicy.
    by_lower_case = {name.lower(): name for name in known if len(word) - len(name) <= _MAX_EXTRA_LETTERS}
    cutoff = _SHORT_NAME_SIMILARITY if len(word) <= _SHORT_NAME_LENGTH else _SIMILARITY
    transposed = [name for name in by_lower_case if sorted(name) == sorted(word)]
    if similar := transposed or get_close_matches(word, by_lower_case, 1, cutoff):
        return f"did you mean {by_lower_case[similar[0]]}?"
    with_unit = (name for name in known if name.lower() == f"{word}seconds")
    if meant := _FOREIGN_NAMES.get(enclosing[0], {}).get(word) or next(with_unit, ""):
        return f"did you mean {meant}?"
    relatives = (name for group in _CONFUSED_TYPES if enclosing[0] in group for name in sorted(group))
    if relative := next((name for name in relatives if field in types[name]), ""):
        return f"it belongs to a {relative.rpartition('.')[2]}"
    if enclosing[0] in _MAP_OF_TYPE:
        return f"it may belong under {_MAP_OF_TYPE[enclosing[0]]}"
    if "requests" in known and field in ("cpu", "memory", "storage"):
        return "it belongs under requests or limits"
    if not _FIELD_NAME.fullmatch(field):
        return "the names of fields are words in camel case"
    if any(field in types[name] for name in enclosing[1:]):
        return "it belongs further out"
    children = _nested(known, types)
    grandchildren = [
        (f"{child}.{grandchild}", grandchild_fields)
        for child, child_fields in children
        for grandchild, grandchild_fields in _nested(child_fields, types)
    ]
    for path, fields in (*children, *grandchildren):
        if field in fields:
            return f"it belongs further in, such as under {path}"
    return ""


def _nested(fields: Mapping[str, str], types: Mapping[str, Mapping[str, str]]) -> list[tuple[str, Mapping[str, str]]]:
    named = ((field, spelling.lstrip("[]")) for field, spelling in fields.items() if field != "status")
    return [(field, types[name]) for field, name in named if name in types]
