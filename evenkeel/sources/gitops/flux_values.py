"""Collects the Helm values of a Flux HelmRelease.

Source: Flux documentation, "HelmRelease", section "Values".
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import Any

from evenkeel.kube.unstructured import mapping, mappings, parse_embedded_yaml, text
from evenkeel.sources import encrypted_values, unresolved
from evenkeel.sources.gitops.flux_data import is_count_or_switch, read_data
from evenkeel.sources.gitops.installer import Context
from evenkeel.sources.model import Document, Manifest

_CONFIDENTIAL_KEY = re.compile(r"pass|token|credential|dsn|(secret|key|ur[il]|hosts?|domain|email)$", re.IGNORECASE)


@dataclass(repr=False)
class Values:
    """Values in the order of their precedence: `layers`, and then Helm's `--set` and `--set-string`.

    `unknown` has the reason for each part that could not be read.
    """

    layers: list[Manifest] = field(default_factory=list)
    set_values: list[str] = field(default_factory=list)
    set_string_values: list[str] = field(default_factory=list)
    unknown: list[str] = field(default_factory=list)


def read_values(release: Document, context: Context) -> Values:
    """Return the entries of `valuesFrom` in order, and then `values`. An entry with a `targetPath` overrides both.

    Raises:
        MissingReferenceError: A ConfigMap or Secret may yet be rendered.
    """
    values = Values()
    for reference in mappings(release.content, "spec.valuesFrom"):
        data = read_data(reference, release.namespace, context)
        key = text(reference, "valuesKey") or "values.yaml"
        if key not in data.entries and data.complete and reference.get("optional") is True:
            continue
        add = _add_single_value if text(reference, "targetPath") else _add_layer
        if not add(values, reference, data.entries.get(key)):
            kind = text(reference, "kind")
            values.unknown.append(
                f"takes values from a {kind} that is encrypted, invalid or not in the input; "
                "move those that are not secret to spec.values"
            )
    values.layers.append(mapping(release.content, "spec.values"))
    merged: Manifest = {}
    for layer in values.layers:
        merged = merge(merged, layer)
    if unresolved.has_undecidable_values(merged):
        values.unknown.append(unresolved.REASON)
    return values


def merge(base: Manifest, override: Manifest) -> Manifest:
    """Return `base` with the values of `override`. Mappings are merged, and everything else is replaced."""
    merged = dict(base)
    for key, value in override.items():
        both_mappings = isinstance(value, dict) and isinstance(base.get(key), dict)
        merged[key] = merge(base[key], value) if both_mappings else value
    return merged


def _add_layer(values: Values, reference: Manifest, content: str | None) -> bool:
    """Add a file of values, and return whether it could be read."""
    if content is None:
        return False
    is_blank = all(line.strip()[:1] in {"", "#"} for line in content.splitlines())
    parsed = [None] if is_blank else parse_embedded_yaml(content)
    if not parsed or not isinstance(parsed[0], dict | None):
        return False
    layer = {key: value for key, value in mapping(parsed[0]).items() if key != "sops"}
    values.layers.append(_conceal(layer, ()) if text(reference, "kind") == "Secret" else layer)
    # A file that SOPS has encrypted as a whole has only these two keys.
    return set(mapping(parsed[0])) != {"data", "sops"}


def _add_single_value(values: Values, reference: Manifest, value: str | None) -> bool:
    """Add the value for a `targetPath` as a Helm assignment. Return False if the caller must report a gap for it.

    That is so if the value is unknown, and its key does not look harmless, as that of a host name or password does. An
    unreadable value (None) is replaced by a stand-in, so that rendering can check how the chart uses it.
    """
    target = text(reference, "targetPath")
    path = tuple(re.split(r"(?<!\\)\.", re.sub(r"\[\d+\]", "", target)))
    if value is None:
        values.set_string_values.append(encrypted_values.assign_unknown(target))
        return unresolved.is_descriptive(path)
    if text(reference, "kind") == "Secret":
        value = _conceal(value, path)
    is_quoted = len(value) > 1 and value[0] == value[-1] and value[0] in "'\""
    assignments = values.set_string_values if is_quoted else values.set_values
    assignments.append(target + "=" + (value.strip("'\"") if is_quoted else value))
    return "${" not in value or unresolved.is_descriptive(path)


def _conceal(value: Any, path: unresolved.FieldPath) -> Any:
    """Return values of a Secret with credentials and addresses overwritten, so that no report shows them."""
    if isinstance(value, dict):
        return {key: _conceal(item, (*path, str(key))) for key, item in value.items()}
    if isinstance(value, list):
        return [_conceal(item, path) for item in value]
    if not isinstance(value, str) or is_count_or_switch(value):
        return value
    is_reference = path[-1].startswith("existing")
    if _CONFIDENTIAL_KEY.search(path[-1]) and not is_reference and not unresolved.is_decisive(path):
        return re.sub(r"[^./:@]", "x", value)  # Charts check the length of keys and the form of addresses.
    return value
