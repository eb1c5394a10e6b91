"""Decides whether Helm values that SOPS has encrypted may change how pods run, from how the chart uses them.

The name of a key does not show that its value is harmless, because a template can branch on any value.
"""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from evenkeel.kube.placeholders import ENCRYPTED_PREFIX, is_encrypted
from evenkeel.kube.unstructured import mapping
from evenkeel.sources.model import Document
from evenkeel.sources.unresolved import FieldPath, is_decisive, is_descriptive

_ACTION = re.compile(r"\{\{((?:(?!\{\{|\}\}).)*)\}\}", re.DOTALL)
_VARIABLE = re.compile(r"(?<![\w.)])(\$\w+|\.)(?![\w.])")
_BINDING = re.compile(r"[-\s]*(?:(?:with\s+|if\s+)?(\$\w+)\s*:?=|with\s)")  # `with` alone binds the dot
_EMPTINESS_TEST = re.compile(r'\b(eq|ne)\s+(""\s|[\w.$]+\s+"")')  # SOPS does not encrypt an empty string
_INSPECTION = re.compile(
    r"(?<![\w.$\"])(eq|ne|lt|le|gt|ge|int|int64|atoi|float64|len|contains|has|hasKey|hasPrefix|hasSuffix|regexMatch"
    r"|mustRegexMatch|semverCompare|fromYaml|fromJson|split|splitList)(?![\w\"])"
)
"""The template functions whose result depends on what a string says, so that its encrypted form gives another one."""


def assign_unknown(target: str) -> str:
    """Return the `--set-string` for a value that can't be read. It is then judged like an encrypted string."""
    return f"{target}={_stand_in(target)}".replace(",", "\\,")


def unknown_layers(assignments: Iterable[str]) -> Iterator[dict[str, Any]]:
    """Yield `{last key: stand-in}` for each `--set-string` that `assign_unknown` made, for `may_decide` to judge."""
    for assignment in assignments:
        target = assignment.rpartition("=")[0]
        if assignment == assign_unknown(target):
            yield {re.sub(r"\[\d+\]", "", target).rpartition(".")[2]: _stand_in(target)}


def _stand_in(target: str) -> str:
    return f"{ENCRYPTED_PREFIX}data:{hashlib.sha256(target.encode()).hexdigest()[:16]},type:str]"


def may_decide(layers: Iterable[Any], chart_files: Mapping[str, bytes], documents: Sequence[Document]) -> bool:
    """Return whether an encrypted value in the `layers` of values may change which pods a chart runs, or how.

    `documents` are what the chart rendered with the values still encrypted. A value is harmless only if it is a string
    that no template inspects, and it was seen to reach only fields such as a Secret's data, a variable or a host name.
    """
    encrypted: list[tuple[FieldPath, str]] = []
    for layer in map(mapping, layers):
        if set(layer) == {"data", "sops"}:  # it is encrypted as a whole
            return True
        own = {key: value for key, value in layer.items() if key != "sops"}
        encrypted += [(path, value) for path, value in _strings(own) if is_encrypted(value)]
    if not encrypted:
        return False
    inspected = _inspected_keys(chart_files)
    fields = [(path, text) for document in documents for path, text in _fields(document) if ENCRYPTED_PREFIX in text]
    for path, value in encrypted:
        if not value.endswith("type:str]") or is_decisive(path) or path[-1] in inspected:
            return True
        reached = [field for field, text in fields if value in text]
        if not reached or not all(map(is_descriptive, reached)):
            return True
    return False


def _inspected_keys(chart_files: Mapping[str, bytes]) -> set[str]:
    """Return the keys whose value a template compares, converts or parses: directly, or through a variable."""
    keys: set[str] = set()
    for name, content in chart_files.items():
        if "/templates/" in name:
            actions = [_EMPTINESS_TEST.sub("", action) for action in _ACTION.findall(content.decode(errors="replace"))]
            inspecting = list(filter(_INSPECTION.search, actions))
            variables = {variable for action in inspecting for variable in _VARIABLE.findall(action)}
            # An action is the text between {{ and }}. One that assigns an inspected variable is inspecting too.
            # Going backwards follows a chain of assignments to its start.
            for action in reversed(actions):
                if (binding := _BINDING.match(action)) and (binding[1] or ".") in variables:
                    inspecting.append(action)
                    variables.update(_VARIABLE.findall(action))
            keys.update(key for action in inspecting for key in re.findall(r'[."]([\w-]+)', action))
    return keys


def _fields(document: Document) -> Iterator[tuple[FieldPath, str]]:
    """Yield the path and text of each string in an object. The data of a Secret is decoded."""
    for path, text in _strings(document.content):
        yield path, text
        if document.kind == "Secret" and path[0] == "data":
            with suppress(ValueError):
                yield path, base64.b64decode(text).decode(errors="replace")


def _strings(value: Any, path: FieldPath = ()) -> Iterator[tuple[FieldPath, str]]:
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _strings(item, (*path, str(key)))
    elif isinstance(value, list):
        for item in value:
            yield from _strings(item, path)
    elif isinstance(value, str):
        yield path, value
