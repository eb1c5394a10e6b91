"""Asks a real API server and the audit whether they accept a manifest."""

from __future__ import annotations

import gzip
import json
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path

import yaml

from benchmarks.validation.mutants import Manifest, Mutant
from evenkeel.audit.rehearsal.api import Api, ApiError
from evenkeel.kube.kinds import by_api
from evenkeel.kube.kubernetes_yaml import load_documents, split_documents
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.unstructured import text
from evenkeel.kube.validation.manifest import validate
from evenkeel.kube.validation.schema import schema

SEEDS = Path(__file__).with_name("seeds.yaml")
_REJECTED = (400, 422)
_CLUSTER_SETTINGS = ("not in the valid range", "failed to allocate", "not configured")
"""Parts of messages about node ports and Service addresses, which another cluster may accept."""


def read_seeds(path: Path) -> Iterator[Manifest]:
    """Yield the manifests in a file or directory whose kind is built in and read by the audit."""
    for file in [path] if path.is_file() else sorted(path.rglob("*.y*ml")):
        for piece, _ in split_documents(file.read_text(errors="replace")) if file.is_file() else ():
            if "\nkind: CustomResourceDefinition" in piece:
                continue  # its mutants would mostly be about its own schema, which the audit does not read
            with suppress(yaml.YAMLError):
                for raw, _ in load_documents(piece):
                    version, kind = text(raw, "apiVersion"), text(raw, "kind")
                    if f"{version} {kind}" in schema().kinds and by_api(version, kind):
                        yield json.loads(json.dumps(raw))  # as kubectl sends it, with only strings as keys


def server_verdict(api: Api, manifest: Manifest) -> str | None:
    """Return why the server rejects a manifest, "" if it accepts it, or None if that depends on the cluster."""
    kind = by_api(manifest["apiVersion"], manifest["kind"])
    assert kind is not None
    url = f"/{'apis' if kind.group else 'api'}/{manifest['apiVersion']}"
    try:
        if kind.namespaced:
            namespace = text(manifest, "metadata.namespace") or "default"
            _create_namespace(api, namespace)
            url += f"/namespaces/{namespace}"
        api.request("POST", f"{url}/{kind.plural}?dryRun=All&fieldValidation=Strict", manifest)
    except ApiError as error:
        if "unknown field" in str(error) and not validate(manifest):
            return None  # our schema has the field, so it is newer than this server
        is_invalid = error.status in _REJECTED and not any(part in str(error) for part in _CLUSTER_SETTINGS)
        return str(error) if is_invalid else None
    return ""


@cache
def _create_namespace(api: Api, name: str) -> None:
    try:
        api.create({"kind": "Namespace", "metadata": {"name": name}})
    except ApiError as error:
        if error.status in _REJECTED:
            raise


def audit_verdict(manifest: Manifest) -> str:
    """Return the first reason for which APP-33 fails a manifest, or an empty string."""
    reader = manifests.Reader()
    reader.add_document(manifest, "", 0)
    reasons = [problem.message for problem in reader.problems if not problem.placeholder]
    for objects in (*reader.objects.values(), reader.other_objects):
        reasons += [f"{error.path} {error.message}" for obj in objects for error in obj.rejections]
    return next(iter(reasons), "")


def save(path: Path, verdicts: list[tuple[Mutant, bool]]) -> None:
    """Write one line for each mutant of `SEEDS`, with whether the server rejected it."""
    lines = (json.dumps([int(rejected), *mutant], separators=(",", ":")) for mutant, rejected in verdicts)
    path.write_bytes(gzip.compress("\n".join(lines).encode(), mtime=0))


def load(path: Path) -> list[tuple[Mutant, bool]]:
    """Read what `save` wrote."""
    rows = map(json.loads, gzip.decompress(path.read_bytes()).splitlines())
    return [(Mutant(*mutant), bool(rejected)) for rejected, *mutant in rows]
