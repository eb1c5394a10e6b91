"""Reads the ConfigMaps and Secrets that Flux takes variables and Helm values from."""

from __future__ import annotations

import base64
import re
from dataclasses import dataclass, field
from typing import Any

from evenkeel.kube.placeholders import is_encrypted
from evenkeel.kube.unstructured import get_nested, mapping, mappings, text
from evenkeel.sources.gitops.installer import Context, MissingReferenceError
from evenkeel.sources.model import Document, Manifest

_COUNT_OR_SWITCH = re.compile(r"\d{1,3}|true|false")


@dataclass(frozen=True)
class Data:
    """The entries of a ConfigMap or Secret. A value is None if it can't be known.

    `complete` is false if there may be further keys.
    """

    entries: dict[str, str | None] = field(default_factory=dict, repr=False)
    complete: bool = True


def read_data(reference: Manifest, namespace: str, context: Context) -> Data:
    """Return the data that an entry of `substituteFrom` or `valuesFrom` refers to.

    If the object is missing, this raises so that the caller retries later. On the last attempt (`context.final`), an
    optional object counts as empty instead, and a required one may have any keys.

    Raises:
        MissingReferenceError: The object may yet be rendered.
    """
    kind = text(reference, "kind")
    name = text(reference, "name")
    if document := context.find(kind, namespace, name):
        return stored_data(document)
    if kind == "Secret" and (generated := _generated_data(namespace, name, context)):
        return generated
    if not context.final:
        raise MissingReferenceError(f"{kind} {name} is not in the input")
    return Data(complete=reference.get("optional") is True)


def is_count_or_switch(value: str) -> bool:
    """Return whether a value of a Secret is a small number or a boolean, which can't be a credential."""
    return _COUNT_OR_SWITCH.fullmatch(value.strip()) is not None


def stored_data(document: Document) -> Data:
    """Return the entries of a ConfigMap or Secret."""
    read = _decode if document.kind == "Secret" else _readable
    entries = {str(key): read(value) for key, value in mapping(document.content, "data").items()}
    entries |= {str(key): _readable(value) for key, value in mapping(document.content, "stringData").items()}
    # A Secret without data is filled in the cluster, for example by a controller that replicates another one.
    return Data(entries, complete=bool(entries) or document.kind != "Secret")


def _readable(value: Any) -> str | None:
    return None if is_encrypted(value) else text(value)


def _decode(value: Any) -> str | None:
    try:
        return _readable(base64.b64decode("".join(text(value).split()), validate=True).decode())
    except ValueError:
        return None


def _generated_data(namespace: str, name: str, context: Context) -> Data | None:
    """Return the keys of a Secret that a SealedSecret or an ExternalSecret creates, or None if none creates it.

    All values are unknown. The keys are incomplete if `dataFrom` or `templateFrom` may add further ones.
    """
    for document in context.documents:
        if document.kind not in {"SealedSecret", "ExternalSecret"} or document.namespace not in {namespace, ""}:
            continue
        spec = mapping(document.content, "spec")
        if (text(spec, "target.name") or document.name) != name:
            continue
        templates = mapping(spec, "target.template.data") or mapping(spec, "template.data")
        keys = [*templates, *mapping(spec, "encryptedData"), *(text(e, "secretKey") for e in mappings(spec, "data"))]
        replaces_keys = bool(templates) and text(spec, "target.template.mergePolicy") != "Merge"
        imports_keys = bool(spec.get("dataFrom")) and not replaces_keys
        complete = not imports_keys and not get_nested(spec, "target.template.templateFrom")
        return Data(dict.fromkeys(keys), complete)
    return None
