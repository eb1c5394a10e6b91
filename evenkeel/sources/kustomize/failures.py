"""Explains why a build failed, and removes the part that failed if the rest is still right without it.

In the staged `Tree`, each kustomization is a numbered directory, and includes another one as `../NUMBER`.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.unstructured import get_nested
from evenkeel.sources import redaction, sandbox
from evenkeel.sources.kustomize import kustomization, secret_values
from evenkeel.sources.kustomize.staging import Tree
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository

_DIRECTORY = re.compile(r"(?:recursed accumulation of|make target for|recursed merging from) path '(\d+)': ")
_FILE = re.compile(r"(?:accumulating|merging) resources from '(\d+\.yaml)': ")
_NOISE = re.compile(
    r"with config: `.*`: |': must build at directory.*| in File: \d+\.yaml|^.*\(nil\): |MalformedYAMLError: "
    r"|(?<=yaml: )line \d+: |no resource matches strategic merge patch \S+ |; failed to find unique target.*"
    r"|\.\[no(?:Grp|Ns|Ver)\]|merging from generator &\{.*?\}: ",
    re.DOTALL,
)
_STAGED_FILE = re.compile(r"\b\d+\.yaml\b")
_NO_PATCH_TARGET = re.compile(r"no matches for Id (\S+); failed to find unique target")
_NO_REPLICAS_TARGET = re.compile(r"resource with name (\S+) does not match a config")
_NO_GENERATOR_BASE = re.compile(
    r'Kind:"(\w+)".*?Name:"([^"]*)", Namespace:"([^"]*)".*? does not exist; cannot merge or replace'
)


@dataclass(frozen=True)
class Failure:
    """The innermost staged directory that Kustomize names in an error, and what it says about it."""

    directory: str
    message: str

    @classmethod
    def parse(cls, stderr: str) -> Failure:
        """Return the failure in the standard error of `kustomize build`."""
        *outer, message = _DIRECTORY.split(stderr.partition("Error: ")[2] or stderr)
        return cls(outer[-1] if outer else "0", message)

    def explain(self, repository: Repository, tree: Tree) -> str:
        """Return one line with the file in the repository and the cause."""

        def label(name: str) -> str:
            origin = tree.origins.get(f"{self.directory}/{name}")
            return repository.label(origin.location.file) if origin else name

        *outer, cause = _FILE.split(self.message)
        if base := _NO_GENERATOR_BASE.search(cause):
            cause = f"there is no {base[1]} {base[2]} to merge into or replace"
        cause = redaction.one_line(_NOISE.sub("", cause), list(secret_values.find(tree)))
        cause = _STAGED_FILE.sub(lambda match: label(match[0]), cause)
        return f"kustomize failed at {label(outer[-1] if outer else 'kustomization.yaml')}: {cause}"


def why_objects_are_missing(tree: Tree, directory: str) -> str:
    """Return why objects that the kustomization in `directory` could patch were left out, or an empty string.

    It can patch all that it includes, at any depth. For a component, the search starts at the kustomization that
    includes the component, because it patches those objects too.
    """
    for parent, fields in reversed(tree.kustomizations.items()):  # a kustomization comes before those it includes
        if f"../{directory}" in fields.get("components", []):
            directory = parent
    included = {f"../{directory}"}
    for name, fields in tree.kustomizations.items():
        if f"../{name}" in included:
            if name in tree.left_out:
                return tree.left_out[name]
            included.update(fields.get("resources", []), fields.get("components", []))
    return ""


def remove_dangling_edit(tree: Tree, failure: Failure) -> bool:
    """Remove the patch, replica count or generator that failed for want of its object. Return whether there was one."""
    fields = tree.kustomizations.get(failure.directory, {})
    if match := _NO_PATCH_TARGET.search(failure.message):
        return _remove_patches(tree, failure.directory, match[1])
    if match := _NO_REPLICAS_TARGET.search(failure.message):
        return _remove_entries(fields.get("replicas", []), name=match[1])
    if match := _NO_GENERATOR_BASE.search(failure.message):
        generators = fields.get("secretGenerator" if match[1] == "Secret" else "configMapGenerator", [])
        return _remove_entries(generators, name=match[2], namespace=match[3])
    return False


def remove_base(repository: Repository, tree: Tree, failure: Failure) -> bool:
    """Replace the base that failed with a gap. Return False if the failure is not in a base.

    A component changes the objects of the kustomization that includes it, so that one fails with it.
    """
    directory = failure.directory
    for parent, fields in reversed(tree.kustomizations.items()):  # a kustomization comes before those it includes
        if f"../{directory}" in fields.get("components", []):
            directory = parent
        elif f"../{directory}" in fields.get("resources", []):
            fields["resources"].remove(f"../{directory}")
            location = tree.origins[f"{directory}/kustomization.yaml"].location
            name, reason = repository.label(location.file.parent), failure.explain(repository, tree)
            tree.result.gaps.append(CoverageGap(name=name, reason=reason, file=str(location.file), line=location.line))
            tree.left_out.setdefault(parent, reason)
            return True
    return False


def _remove_entries(entries: list[Any], **fields: str) -> bool:
    def matches(entry: Any) -> bool:
        return isinstance(entry, dict) and all((entry.get(name) or "") == value for name, value in fields.items())

    count = len(entries)
    entries[:] = [entry for entry in entries if not matches(entry)]
    return len(entries) < count


def _remove_patches(tree: Tree, directory: str, target: str) -> bool:
    """Remove the documents for the object `target` from the first patch that has any. Return whether one had.

    A patch with a `target` selector is skipped. A patch that has no documents left is removed altogether.
    """
    fields = tree.kustomizations.get(directory, {})
    for field_name in ("patchesStrategicMerge", "patches"):
        entries = fields.get(field_name, [])
        for index, entry in enumerate(entries):
            patch = {"path": entry} if isinstance(entry, str) else entry
            if patch.get("target"):
                continue
            path = f"{directory}/{patch.get('path')}"
            text = tree.files[path].decode(errors="replace") if path in tree.files else str(patch.get("patch"))
            try:
                documents = kustomization.parse(text, "")
            except SourceError:
                continue
            kept = [document for document in documents if _identifier(document) != target]
            if len(kept) == len(documents):
                continue
            if not kept:
                del entries[index]
            elif path in tree.files:
                tree.files[path] = b"\n---\n".join(map(sandbox.encode, kept))
            else:
                patch["patch"] = b"\n---\n".join(map(sandbox.encode, kept)).decode()
            return True
    return False


def _identifier(document: Any) -> str:
    """Return the object of a patch as Kustomize's errors name it, such as `Deployment.v1.apps/web.[noNs]`."""
    if not isinstance(document, dict):
        return ""
    group, _, version = str(document.get("apiVersion") or "").rpartition("/")
    name, namespace = (get_nested(document, f"metadata.{key}") for key in ("name", "namespace"))
    return f"{document.get('kind')}.{version or '[noVer]'}.{group or '[noGrp]'}/{name}.{namespace or '[noNs]'}"
