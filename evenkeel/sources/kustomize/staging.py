"""Copies a kustomization and all that it refers to into a tree that is safe to build.

Each kustomization becomes a numbered directory, once for each time that it is included. Each file that it names becomes
a numbered file in there, so Kustomize sees no path or URL that the repository chose, and keeps its own restriction to
that directory. Each document of a resource gets its own file, so the origin annotation tells its line and its overlays.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from evenkeel.base.inputs import bounded_file
from evenkeel.base.result.coverage import GENERATED_KINDS, CoverageGap
from evenkeel.kube.kubernetes_yaml import split_documents
from evenkeel.sources import plain, redaction, sandbox, unresolved
from evenkeel.sources.kustomize import helm_charts, kustomization, remote
from evenkeel.sources.kustomize.kustomization import Kustomization
from evenkeel.sources.model import Document, HelmValues, Location, Manifest, Overlay, Rendered, SourceError
from evenkeel.sources.repository import Repository

_MAX_DEPTH = 50
_VALIDATOR_KINDS = ("KustomizeValidator",)
"""A validator can stop a build, but adds no object, so its gap must not explain a missing one."""
_FIRST_CONTENT = re.compile(r"^(?!---[ \t]*(?:#|$)|\.\.\.$)[ \t]*[^\s#]", re.MULTILINE)
_MAY_HIDE_WORD = re.compile(r"\\[xuU\\\s]|!!|!<|%TAG|\x00")
"""Matches an escape that can stand for a letter or join two lines, a tag such as `!!binary`, and UTF-16."""
_BUILT_IN_PLUGINS = frozenset(
    {
        *("ConfigMapGenerator", "SecretGenerator", "IAMPolicyGenerator", "AnnotationsTransformer", "HashTransformer"),
        *("ImageTagTransformer", "LabelTransformer", "NamespaceTransformer", "PatchJson6902Transformer"),
        *("PatchStrategicMergeTransformer", "PatchTransformer", "PrefixSuffixTransformer", "PrefixTransformer"),
        *("SuffixTransformer", "ReplacementTransformer", "ReplicaCountTransformer", "ValueAddTransformer"),
    }
)


@dataclass(frozen=True)
class Origin:
    """The source of a staged file."""

    location: Location
    layers: tuple[HelmValues | Overlay, ...] = ()
    duplicate_keys: frozenset[tuple[str | int, ...]] = frozenset()


@dataclass
class Tree:
    """The input of one build. Directory `0` is the one to build.

    `kustomizations` are by directory, and `files` and `origins` by relative path. `result` has the gaps and the inputs.
    `left_out` has, by directory, the first reason why objects of that kustomization are missing.
    """

    kustomizations: dict[str, Manifest] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    origins: dict[str, Origin] = field(default_factory=dict)
    result: Rendered = field(default_factory=Rendered)
    left_out: dict[str, str] = field(default_factory=dict)

    def resource_files(self) -> dict[str, bytes]:
        """Return the files that hold objects, as opposed to patches, configurations and the data of generators."""
        listed = ((name, fields.get("resources", [])) for name, fields in self.kustomizations.items())
        paths = (f"{name}/{entry}" for name, entries in listed for entry in entries)
        return {path: self.files[path] for path in paths if path in self.files}

    def edits_may_name(self, word: str) -> bool:
        """Return whether anything but a resource may hold a word, in any case and however YAML spells it."""
        resources = self.resource_files()
        texts = [content.decode(errors="replace") for path, content in self.files.items() if path not in resources]
        texts += _strings(self.kustomizations)
        return any(word.lower() in text.lower() or _MAY_HIDE_WORD.search(text) for text in texts)


def _strings(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for item in [*value, *value.values()] if isinstance(value, dict) else value:
            yield from _strings(item)


@dataclass(frozen=True)
class Scope:
    """What a kustomization inherits from those that include it.

    `ancestors` are their directories, innermost first. `namespace` is the one that the outermost of them sets.
    `included_by` is the entry that includes a remote repository, and is None within the user's own.
    """

    repository: Repository
    build: Callable[[Repository, Tree], Rendered]
    quota: sandbox.Quota = field(default_factory=sandbox.Quota)
    ancestors: tuple[Path, ...] = ()
    namespace: str = ""
    included_by: Origin | None = None


def stage(source: Kustomization, scope: Scope, documents: list[Document] | None = None) -> Tree:
    """Return the tree for a kustomization, with `documents` as additional resources.

    Raises:
        SourceError: The kustomization is invalid or too large, or a part is missing that could change any object.
    """
    tree = Tree()
    _Directory(tree, source, scope).stage(documents or [])
    return tree


class _Directory:
    """Stages one kustomization."""

    def __init__(self, tree: Tree, source: Kustomization, scope: Scope) -> None:
        self.tree = tree
        self.source = source
        self.repository = scope.repository
        if source.directory in scope.ancestors or len(scope.ancestors) > _MAX_DEPTH:
            raise SourceError(f"{self.repository.label(source.directory)} includes itself; remove the cycle")
        scope.quota.charge(len(source.text))
        namespace = scope.namespace or str(source.fields.get("namespace") or "")
        self.scope = replace(scope, ancestors=(source.directory, *scope.ancestors), namespace=namespace)
        self.name = str(len(tree.kustomizations))
        tree.kustomizations[self.name] = {}

    def stage(self, documents: list[Document]) -> str:
        """Copy the kustomization and its files into the tree, and return the path by which another one includes it.

        `documents` become additional resources, and so do the rendered `helmCharts`. A resource, generator or validator
        that can't be read is left out and recorded as a gap. A component or transformer that can't be read raises
        `SourceError`, because it could change any object.
        """
        source = self.source
        self.tree.origins[f"{self.name}/kustomization.yaml"] = self._origin(source.location_of())
        self._record_input(source.directory)
        fields = kustomization.rename_files(source.fields, self._add_patch, self._add_generator_data)
        resources, components, generators, transformers = (
            kustomization.texts(fields, name) for name in ("resources", "components", "generators", "transformers")
        )
        fields["resources"] = [name for entry in resources for name in self._or_gap(self._include, entry)]
        fields["resources"] += [*self._helm_charts(), *map(self._add_document, documents)]
        fields["components"] = [name for entry in components for name in self._include(entry)]
        fields["generators"] = [name for entry in generators for name in self._or_gap(self._plugins, entry)]
        fields["transformers"] = [name for entry in transformers for name in self._plugins(entry)]
        fields["validators"] = [
            name
            for entry in kustomization.texts(fields, "validators")
            for name in self._or_gap(self._plugins, entry, _VALIDATOR_KINDS)
        ]
        if fields.pop("helmChartInflationGenerator", None):
            self._gap("helmChartInflationGenerator", "this field is deprecated; run `kustomize edit fix`")
        for name in ("helmCharts", "helmGlobals", "buildMetadata"):
            fields.pop(name, None)
        self.tree.kustomizations[self.name] = fields
        return f"../{self.name}"

    def _origin(self, location: Location, layers: tuple[HelmValues | Overlay, ...] = ()) -> Origin:
        """Return a location with the overlays that include it, or within a remote base, the entry that names that."""
        overlays = tuple(Overlay(directory) for directory in self.scope.ancestors)
        return self.scope.included_by or Origin(location, (*layers, *overlays))

    def _record_input(self, path: Path) -> None:
        if not self.scope.included_by:
            self.tree.result.inputs.add(path)

    def _gap(self, entry: str, reason: str, name: str = "", kinds: tuple[str, ...] = ()) -> None:
        """Record a gap for an entry. Unless it is limited to `kinds`, also note that objects are missing here."""
        location = self._origin(self.source.location_of(entry)).location
        name = name or self._label(entry)
        gap = CoverageGap(name=name, reason=reason, file=str(location.file), line=location.line, kinds=kinds)
        self.tree.result.gaps.append(gap)
        if not kinds:  # a generator that lacks a file still makes its object
            self.tree.left_out.setdefault(self.name, reason)

    def _or_gap(
        self, stage_entry: Callable[[str], Iterable[str]], entry: str, kinds: tuple[str, ...] = ()
    ) -> list[str]:
        """Return the names that `stage_entry` gives an entry, or record a gap and return none.

        This is for what only adds objects or data. A missing patch, component or transformer could change any object.
        """
        try:
            return list(stage_entry(entry))
        except sandbox.InputLimitError:
            raise
        except SourceError as error:
            self._gap(entry, str(error), kinds=kinds)
            return []

    def _label(self, entry: str) -> str:
        if kustomization.is_remote(entry):
            return redaction.one_line(entry.partition("?")[0])
        if kustomization.is_inline(entry):
            return self.repository.label(self.source.file)
        path = Path(os.path.normpath(self.source.directory / entry))
        return self.repository.label(path) if path.is_relative_to(self.repository.root) else entry

    def _add(self, content: bytes, origin: Origin) -> str:
        name = f"{len(self.tree.files)}.yaml"
        self.tree.files[f"{self.name}/{name}"] = content
        self.tree.origins[f"{self.name}/{name}"] = origin
        return name

    def _add_document(self, document: Document) -> str:
        content = sandbox.encode(document.content)
        self.scope.quota.charge(len(content))
        origin = self._origin(document.location, document.layers)
        return self._add(content, replace(origin, duplicate_keys=document.duplicate_keys))

    def _locate(self, entry: str) -> tuple[Scope, Path]:
        """Return the path of an entry, and the scope for it, which is another one if it was downloaded."""
        self.scope.quota.charge()
        is_local = os.path.exists(self.source.directory / entry)
        if is_local or not kustomization.is_remote(entry):
            path = self.repository.resolve(self.source.directory, entry)
            self._record_input(path)
            return self.scope, path
        repository, path = remote.fetch(self.repository, entry)
        return replace(
            self.scope, repository=repository, included_by=self._origin(self.source.location_of(entry))
        ), path

    def _read(self, entry: str) -> tuple[Location, bytes]:
        """Return the content of a file, and its location. That of a remote file is the entry that names it."""
        scope, file = self._locate(entry)
        try:
            return scope.included_by.location if scope.included_by else Location(file), scope.quota.read(file)
        except OSError as error:
            raise SourceError(f"{self._label(entry)} could not be read: {error.strerror}; check the path") from error

    def _read_yaml(self, entry: str) -> tuple[Location, bytes]:
        """Read like `_read`, but refuse a file of which Kustomize would silently drop documents."""
        location, content = self._read(entry)
        if not (encoding := bounded_file.encoding_of(content)).startswith("utf-8"):
            pieces = split_documents(bounded_file.decode(content, "replace").replace("\r\n", "\n"))
            if sum(bool(_FIRST_CONTENT.search(piece)) for piece, _ in pieces) > 1:
                problem = f"is in {encoding.upper()}, so Kustomize reads only its first document"
                raise SourceError(f"{self._label(entry)} {problem}; save it as UTF-8")
        return location, content

    def _add_patch(self, entry: str) -> str:
        if kustomization.is_inline(entry):
            return self._add(entry.encode(), self._origin(self.source.location_of()))
        location, content = self._read_yaml(entry)
        return self._add(content, self._origin(location))

    def _add_generator_data(self, entry: str) -> str | None:
        return next(iter(self._or_gap(self._add_unencrypted, entry, GENERATED_KINDS)), None)

    def _add_unencrypted(self, entry: str) -> list[str]:
        location, content = self._read(entry)
        if unresolved.is_encrypted_file(content):
            raise SourceError("the file of a generator is encrypted; decrypt it first")
        return [self._add(content, self._origin(location))]

    def _include(self, entry: str) -> list[str]:
        """Stage a resource or component, and return its new names: one for a directory, or one per YAML document."""
        scope, path = self._locate(entry)
        if os.path.isdir(path):
            return [_Directory(self.tree, kustomization.read(scope.repository, path), scope).stage([])]
        _, content = self._read_yaml(entry)
        if unresolved.is_encrypted_file(content):
            raise SourceError("a resource of a kustomization is encrypted; decrypt it first")
        text = content.decode("utf-8-sig", errors="surrogateescape").replace("\r\n", "\n")
        names = []
        for piece, first_line in split_documents(text):
            if start := _FIRST_CONTENT.search(piece):
                scope.quota.charge()
                location = Location(path, first_line + piece.count("\n", 0, start.start()))
                origin = scope.included_by or self._origin(location)
                names.append(self._add(piece.encode(errors="surrogateescape"), origin))
        return names

    def _helm_charts(self) -> Iterator[str]:
        for index, entry in enumerate(helm_charts.declared(self.source)):
            try:
                rendered = helm_charts.render(self.repository, self.source, index, self.scope.namespace)
            except SourceError as error:
                name = f"chart {entry.get('name')} of {self.repository.label(self.source.directory)}"
                self._gap(f"name: {entry.get('name')}", str(error), name)
                continue
            for gap in rendered.gaps:
                self._gap(f"name: {entry.get('name')}", gap.reason, gap.name)
            for path in rendered.inputs:
                self._record_input(path)
            yield from map(self._add_document, rendered.documents)

    def _plugins(self, entry: str) -> Iterator[str]:
        """Stage the built-in plugins of an entry, and yield their file names.

        Any other plugin is a program, which is never run. One for SOPS becomes a gap, and the rest raise `SourceError`.
        """
        for config in self._plugin_configs(entry):
            kind = config["kind"]
            if config["apiVersion"] == "builtin" and kind in _BUILT_IN_PLUGINS:
                renamed = kustomization.rename_plugin_files(config, self._add_patch, self._add_generator_data)
                yield self._add(sandbox.encode(renamed), self._origin(self.source.location_of(entry)))
                continue
            reason = f"the Kustomize plugin {redaction.one_line(kind)} is not run; audit the output of your own build"
            if "sops" not in kind.lower():  # decryption changes no other object
                raise SourceError(reason)
            self._gap(entry, reason)

    def _plugin_configs(self, entry: str) -> list[Manifest]:
        """Return the plugin configurations of an entry: inline YAML, a file, or a kustomization that builds them."""
        if kustomization.is_inline(entry):
            text = entry
        else:
            scope, path = self._locate(entry)
            if os.path.isdir(path):
                built = scope.build(self.repository, stage(kustomization.read(scope.repository, path), scope))
                if built.gaps:
                    raise SourceError(built.gaps[0].reason)
                self.tree.result.inputs |= built.inputs
                return [document.content for document in built.documents]
            text = self._read(entry)[1].decode(errors="replace")
        values = kustomization.parse(text, self._label(entry))
        configs = [config for value in values for config in plain.manifests_in(value)]
        if len(configs) < len(values):
            raise SourceError(f"{self._label(entry)} is no configuration of a Kustomize plugin; correct it")
        return configs
