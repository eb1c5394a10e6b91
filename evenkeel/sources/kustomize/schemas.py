"""Leaves the schemas of CustomResourceDefinitions out of a build. Nothing reads them, and they are slow to build."""

from __future__ import annotations

import re

from evenkeel.sources.kustomize.staging import Tree

_FIELD = b"openAPIV3Schema"
_DEFINITION = re.compile(rb"^kind: CustomResourceDefinition *$", re.MULTILINE)
_SCHEMA = re.compile(rb"^( +)openAPIV3Schema: *\n(?:\1 .*\n| *(?:#.*)?\n)+", re.MULTILINE)
_ALIAS = re.compile(rb"[:-] +\*\w")


def files_without_schemas(tree: Tree) -> dict[str, bytes]:
    """Return the tree's files with empty schemas, or unchanged if anything else, such as a patch, names a schema."""
    listed = ((name, fields.get("resources", [])) for name, fields in tree.kustomizations.items())
    resources = {f"{name}/{entry}" for name, entries in listed for entry in entries}
    mentioning = {path: content for path, content in tree.files.items() if _FIELD in content}
    definitions = {path for path in mentioning.keys() & resources if _DEFINITION.search(mentioning[path])}
    if mentioning.keys() - resources or _FIELD.decode() in repr(tree.kustomizations):
        return tree.files
    return tree.files | {path: _without_schema(mentioning[path]) for path in definitions}


def _without_schema(definition: bytes) -> bytes:
    shortened = _SCHEMA.sub(
        rb"\1openAPIV3Schema: {}\n", definition if definition.endswith(b"\n") else definition + b"\n"
    )
    return definition if _ALIAS.search(shortened) else shortened  # its anchor may be in a schema
