"""Leaves the schemas of CustomResourceDefinitions out of a build. Nothing reads them, and they are slow to build."""

from __future__ import annotations

import re
from functools import lru_cache

from evenkeel.kube.unstructured import mapping, mappings
from evenkeel.sources.kustomize import kustomization
from evenkeel.sources.kustomize.staging import Tree
from evenkeel.sources.model import SourceError

_FIELD = "openAPIV3Schema"
_SCHEMA = re.compile(rb"^( +)openAPIV3Schema: *\n(?:\1 .*\n| *(?:#.*)?\n)+", re.MULTILINE)


def files_without_schemas(tree: Tree) -> dict[str, bytes]:
    """Return the tree's files with empty schemas, or unchanged if anything else, such as a patch, may name a schema."""
    definitions = {path: content for path, content in tree.resource_files().items() if _FIELD.encode() in content}
    if not definitions or tree.edits_may_name(_FIELD):
        return tree.files
    return tree.files | {path: _without_schema(content) for path, content in definitions.items()}


@lru_cache(maxsize=512)  # the overlays of a repository share their definitions
def _without_schema(content: bytes) -> bytes:
    """Return a definition with empty schemas. The pattern only proposes a cut: the parser checks that it is no more."""
    shortened = _SCHEMA.sub(rb"\1openAPIV3Schema: {}\n", content if content.endswith(b"\n") else content + b"\n")
    try:
        [definition], [remainder] = (kustomization.parse(text.decode(), "") for text in (content, shortened))
    except SourceError, ValueError:
        return content
    if not isinstance(definition, dict) or definition.get("kind") != "CustomResourceDefinition":
        return content
    schemas = [mapping(version, "schema") for version in mappings(definition, "spec.versions")]
    for schema in (*schemas, mapping(definition, "spec.validation")):
        if _FIELD in schema:
            schema[_FIELD] = {}
    return shortened if definition == remainder else content
