"""Removes external references from a chart's values schema, so that Helm opens no URL or file to validate values.

Helm still enforces the rest of the schema. A schema can only reject values, so relaxing it does not change the rendered
objects.
"""

from __future__ import annotations

import json
import re
from typing import Any

from evenkeel.sources.model import SourceError

FILE_NAME = "values.schema.json"
_BUILT_IN_SCHEMA = re.compile(r"https?://json-schema\.org/(draft-0[467]/|draft/(2019-09|2020-12)/)?schema#?")
_REFERENCES = ("$ref", "$dynamicRef", "$recursiveRef")
_IDENTIFIERS = ("$id", "id")
_ANYTHING = "x-evenkeel-anything"
_NOT_MONOTONIC = frozenset({"not", "oneOf", "if", "maxContains", "unevaluatedProperties", "unevaluatedItems"})
"""With these keywords, a schema can reject more values if a part of it accepts more."""


def self_contained(content: bytes) -> bytes:
    """Return the schema with each reference to another document replaced by one that accepts any value.

    With keywords such as `not`, that change could reject values which the original accepts. The result is then an empty
    schema, which accepts all values.

    Raises:
        SourceError: The schema is no JSON.
    """
    if not content:
        return content
    schema, mappings = _parse(content)
    references = [(subschema, key) for subschema in mappings for key in _REFERENCES if _is_external(subschema, key)]
    if references:
        # Below an identifier, `#` means that part and not the whole schema.
        is_bundle = any(
            _is_external(subschema, key) for subschema in mappings if subschema is not schema for key in _IDENTIFIERS
        )
        may_become_stricter = any(_NOT_MONOTONIC & subschema.keys() for subschema in mappings)
        if is_bundle or not isinstance(schema, dict) or may_become_stricter:
            return b"{}"
        schema[_ANYTHING] = {}
    for subschema, key in references:
        subschema[key] = f"#/{_ANYTHING}"
    for subschema in mappings:
        for key in (*_IDENTIFIERS, "$schema"):
            if _is_external(subschema, key):
                del subschema[key]  # with an identifier, `#` would refer to that URL
    return json.dumps(schema).encode()


def refers_elsewhere(content: bytes) -> bool:
    """Return whether a schema refers to another document, so that Helm may reject values that an audit accepts."""
    try:
        return any(
            _is_external(subschema, key) for subschema in _parse(content)[1] for key in (*_REFERENCES, "$schema")
        )
    except SourceError:
        return False


def _parse(content: bytes) -> tuple[Any, list[dict[str, Any]]]:
    """Return a schema and all the mappings in it."""
    mappings: list[dict[str, Any]] = []

    def collect(mapping: dict[str, Any]) -> dict[str, Any]:
        mappings.append(mapping)
        return mapping

    try:
        return json.loads(content.decode("utf-8-sig", errors="replace"), object_hook=collect), mappings
    except ValueError, RecursionError:
        raise SourceError(f"the {FILE_NAME} of a chart is not valid JSON; correct it") from None


def _is_external(mapping: dict[str, Any], key: str) -> bool:
    value = mapping.get(key)
    if not isinstance(value, str) or value.startswith("#"):
        return False
    return key != "$schema" or not _BUILT_IN_SCHEMA.fullmatch(value)
