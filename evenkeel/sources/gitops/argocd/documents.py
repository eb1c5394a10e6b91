"""Parses and combines the YAML that Argo CD reads beside manifests: values, parameters and patches."""

from __future__ import annotations

from typing import Any

import yaml

from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.sources.model import Manifest, SourceError


def parse(content: str, label: str) -> list[Any]:
    """Return the documents of a text that are not empty. `label` names the text in the error.

    Raises:
        SourceError: The YAML is invalid.
    """
    try:
        return [value for value, _ in load_documents(content) if value is not None]
    except yaml.YAMLError, RecursionError:
        raise SourceError(f"{label} is not valid YAML; correct it") from None


def parse_mappings(content: str, label: str) -> list[Manifest]:
    """Return the documents of a text, like `parse`.

    Raises:
        SourceError: The YAML is invalid, or a document is no mapping.
    """
    values = parse(content, label)
    if not all(isinstance(value, dict) for value in values):
        raise SourceError(f"{label} is not a YAML mapping; correct it")
    return values


def merge_patch(target: Manifest, patch: Manifest) -> Manifest:
    """Return `target` with a patch: mappings are merged, null deletes, and anything else replaces.

    Source: RFC 7386, "JSON Merge Patch".
    """
    merged = dict(target)
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        elif isinstance(value, dict):
            existing = merged.get(key)
            merged[key] = merge_patch(existing if isinstance(existing, dict) else {}, value)
        else:
            merged[key] = value
    return merged


def without_empty(fields: Manifest) -> Manifest:
    """Return the fields that are set, at any depth. Argo CD does not tell an empty field from an absent one."""
    nested = {key: without_empty(value) if isinstance(value, dict) else value for key, value in fields.items()}
    return {key: value for key, value in nested.items() if value}
