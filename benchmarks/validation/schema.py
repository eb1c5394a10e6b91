"""Condenses the OpenAPI schema of a Kubernetes release to the names, types and allowed values of its fields."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any

_STABLE_VERSION = re.compile(r"v\d+")
_FORMATS = {"int32": "int32", "int64": "int64", "byte": "base64"}
_SPECIAL_TYPES = {
    "resource.Quantity": "quantity",
    "intstr.IntOrString": "int-or-string",
    "meta.Time": "time",
    "meta.MicroTime": "time",
    "meta.FieldsV1": "any",
    "runtime.RawExtension": "any",
    "apiextensions.JSONSchemaProps": "any",  # most of the text in many repositories, and the model reads none of it
    "apiextensions.CustomResourceSubresourceStatus": "any",
}


def download(release: str) -> Path:
    """Return the directory with the source of a Kubernetes release, which Go verifies and caches."""
    command = ["go", "mod", "download", "-json", f"k8s.io/kubernetes@{release}"]
    return Path(json.loads(subprocess.run(command, check=True, capture_output=True).stdout)["Dir"])


def condense(source: Path, release: str) -> str:
    """Return the text of schema.json, with one line for each kind and each type."""
    definitions = json.loads((source / "api/openapi-spec/swagger.json").read_text())["definitions"]
    enums = _enums((source / "pkg/generated/openapi/zz_generated.openapi.go").read_text())
    kinds = {
        f"{gvk['group']}/{gvk['version']} {gvk['kind']}".lstrip("/"): _short_name(name)
        for name, definition in definitions.items()
        for gvk in definition.get("x-kubernetes-group-version-kind", ())
        if _STABLE_VERSION.fullmatch(gvk["version"])
        and definition.get("properties", {}).get("metadata", {}).get("$ref", "").endswith(".ObjectMeta")
    }
    by_name = {_short_name(name): definition for name, definition in definitions.items()}
    types: dict[str, dict[str, str]] = {}
    pending = list(kinds.values())
    while pending:
        name = pending.pop()
        if name in by_name and name not in types:
            fields = by_name[name].get("properties", {})
            types[name] = {key: _type_of(field, enums.get((name, key), "")) for key, field in fields.items()}
            pending += [field_type.lstrip("[]{}") for field_type in types[name].values()]
    return f'{{"release": "{release}",\n"kinds": {_lines(kinds)},\n"types": {_lines(types)}}}\n'


def _enums(go_source: str) -> dict[tuple[str, str], str]:
    """Return the allowed values by type and field. The API server serves them, but swagger.json leaves them out."""
    enums = {}
    for name, body in re.findall(r"^func schema_(\w+)\((.*?)^}", go_source, re.MULTILINE | re.DOTALL):
        for key, field in re.findall(r'^\t{5}"(\w+)": \{$(.*?)^\t{5}\},', body, re.MULTILINE | re.DOTALL):
            if values := re.search(r"Enum: +\[\]interface\{\}\{(.*)\}", field):
                enums[_short_name(name.replace("_", ".")), key] = "|".join(json.loads(f"[{values[1]}]"))
    return enums


def _type_of(field: dict[str, Any], enum: str) -> str:
    if "$ref" in field:
        name = _short_name(field["$ref"])
        return _SPECIAL_TYPES.get(name, name)
    if field["type"] == "array":
        return "[]" + _type_of(field["items"], enum)
    if field["type"] == "object":
        return "{}" + _type_of(field["additionalProperties"], enum)
    return f"={enum}" if enum else _FORMATS.get(field.get("format", ""), field["type"])


def _short_name(name: str) -> str:
    """Return `core.Pod` for `io.k8s.api.core.v1.Pod`. Other versions than v1 stay in the name."""
    *_, group, version, kind = name.split(".")
    if version == "v1":
        return f"{group}.{kind}"
    return f"{group}.{version}.{kind}" if re.match(r"v\d", version) else f"{version}.{kind}"


def _lines(entries: dict[str, Any]) -> str:
    return "{\n" + ",\n".join(f"{json.dumps(key)}: {json.dumps(entries[key])}" for key in sorted(entries)) + "\n}"
