"""Decides where a fix is written: in the manifest, in one of the overlays that include it, or in Helm values.

A fix is written as close to the original manifest as possible, so that one edit serves several environments. It is
never written to a layer that is shared with an environment that does not have the problem, nor to a layer that an outer
layer would override. The layers of an object are its manifest or chart (innermost) and the overlays that include it.
"""

from __future__ import annotations

import os
import re
from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from evenkeel.audit.fixing import own_charts, yaml_edit
from evenkeel.audit.fixing.draft import Draft, SourceObject, name_of
from evenkeel.audit.fixing.helm_proof import SPREAD_CONSTRAINTS, ValuesFinder
from evenkeel.audit.fixing.model import EditError, Fix, FixKey, State, TemplateError
from evenkeel.audit.fixing.overlays import OverlayEditor, Target
from evenkeel.base.result.matrix import Patch
from evenkeel.kube import merging
from evenkeel.kube.merging import FieldPath, value_at, with_value
from evenkeel.model.impact.remedies import adds_replicas
from evenkeel.sources import kustomize
from evenkeel.sources.formats.openshift_template import parameter_at
from evenkeel.sources.kustomize import kustomization
from evenkeel.sources.model import Document, HelmValues, Location, Manifest, Overlay, SourceError

_NOT_DEPLOYED = re.compile(r"(?:^|/)(tests|testdata|fixtures|archive|deprecated|vendor|third[-_]party)/")

_Use = tuple[str, tuple[Path, ...]]
"""One deployment of a manifest: the name of the environment, and the directories of its overlays, innermost first."""

Received = dict[tuple[Path, Path, str], Manifest | None]
"""Objects by the directory that emits them, their file, and their reference in the environment."""


@dataclass
class Editor:
    """Writes fixes into a draft. `problems` are the fixes that any environment of `state` needs.

    `paths` are those that the user named. Outside them, only the outermost layer of an object is changed, because the
    environments that share the other layers are not known. The fixes in `overridden` had no effect further in, because
    of a component or a patch for many objects, so they become the last patch of the outermost layer.
    `received` remembers objects as inner kustomizations emit them. Only their names and labels are used, which no fix
    changes, so it may outlive the draft and save its successors the builds.
    """

    draft: Draft
    state: State
    problems: Sequence[Fix]
    paths: Sequence[Path]
    values_finder: ValuesFinder
    overridden: Collection[FixKey] = ()
    received: Received = field(default_factory=dict)
    _uses: dict[tuple[Location, str], set[_Use]] = field(default_factory=lambda: defaultdict(set))
    _single_pods: dict[Location, set[_Use]] = field(default_factory=lambda: defaultdict(set))
    _builds: dict[Path, list[Document]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        for name, audited in self.state.items():
            for document in audited.documents.values():
                self._uses[document.location, document.kind].add(_use(name, document))
                if value_at(document.content, ("spec", "replicas")) == 1:
                    self._single_pods[document.location].add(_use(name, document))

    def apply(self, fix: Fix) -> list[Path]:
        """Write a fix, and return the files that it changes.

        Raises:
            EditError: There is no place where it can be written. The draft is unchanged.
        """
        with self.draft.transaction() as files:
            if layer := helm_layer(fix.document):
                self._set_values(fix, layer)
            elif fix.patch.new:
                self._add_object(fix)
            else:
                self._patch(fix, fix.document, {"spec": fix.patch.manifest["spec"]})
            for file in files:
                self._check_deployed(file)
        return files

    def to_paste(self, fix: Fix) -> Fix:
        """Return the fix in the form that the user has to apply by hand.

        It differs only for an object of an OpenShift Template. Each field that a parameter of the template sets is
        moved from the patch to `parameters`.
        """
        template = None if fix.patch.new or helm_layer(fix.document) else self.draft.template_of(fix.document)
        if template is None:
            return fix
        content = fix.document.content
        wanted = merging.merge(content, {"spec": fix.patch.manifest["spec"]})
        paths = list(merging.changed_paths(content, wanted))
        names = {path: parameter_at(template, fix.document, path) for path in paths}
        names = {path: name for path, name in names.items() if name and value_at(wanted, path) is not None}
        rest = merging.without(fix.patch.manifest, names) if len(names) < len(paths) else {"spec": {}}
        parameters = {name: str(value_at(wanted, path)) for path, name in names.items()}
        return replace(fix, patch=Patch(manifest=rest), parameters=parameters)

    def _check_deployed(self, file: Path) -> None:
        for path in (path for path in self.paths if file.is_relative_to(path)):
            if match := _NOT_DEPLOYED.search(file.relative_to(path).as_posix()):
                raise EditError(f"it is below {match[1]}/; name that directory to have it fixed")

    def _patch(self, fix: Fix, document: Document, body: Manifest) -> None:
        """Apply the patch `body` to an object, in the innermost layer that may be edited. None is the manifest itself.

        The search starts at the outermost overlay that already sets one of the fields, because that would override an
        edit further in. If an edit fails, the next layer is tried, unless a variable sets the manifest's replicas.
        """
        source = self.draft.source_of(document)
        editors = {layer: self._overlay(document, source, layer) for layer in _overlay_files(document)}
        setter = next((layer for layer, editor in reversed(editors.items()) if editor.sets(body)), None)
        layers: list[Path | None] = [None, *editors]
        if fix.key in self.overridden and editors:
            self._unshared(fix, document, layers[-1:])  # raises if the edit would affect other environments
            *_, outermost = editors.values()
            outermost.add_last_patch(_for_layer(body, outermost.target.content))
            return
        for layer in self._unshared(fix, document, layers[layers.index(setter) :]):
            try:
                if layer is None:
                    self.draft.edit_object(source, lambda content: merging.merge(content, _for_layer(body, content)))
                else:
                    editors[layer].patch(_for_layer(body, editors[layer].target.content))
            except EditError:
                if layer == layers[-1] or "${" in str(value_at(source.content, ("spec", "replicas"))):
                    raise
            else:
                return

    def _add_object(self, fix: Fix) -> None:
        """Add the new object of a fix after the manifest that it belongs to, or as a resource of an overlay."""
        document = fix.document
        manifest = fix.patch.manifest
        documents = self.state[fix.environment].documents.values()
        if any(existing.kind == manifest["kind"] and _same_name(existing, document) for existing in documents):
            raise EditError(f"a {manifest['kind']} of that name exists, but does not select its pods")
        source = self.draft.source_of(document)
        layer = self._unshared(fix, document, [*_overlay_files(document)] or [None])[0]
        if layer is None:
            self.draft.add_after(source, _belonging_to(manifest, source.content))
        else:
            editor = self._overlay(document, source, layer)
            editor.add_resource(_belonging_to(manifest, editor.target.content), source.file)

    def _set_values(self, fix: Fix, layer: HelmValues) -> None:
        """Write the Helm values that make the fix into the place where the release's values are set.

        That is a values file, a kustomization, or an installer: a resource such as a HelmRelease or an Argo CD
        Application. If no value can add a missing PodDisruptionBudget, a template for it is added to the chart where
        possible. The defaults of a chart that was copied from elsewhere are edited only if the user named that chart.
        """
        installer = self._installer(fix, layer)
        if installer is not None and helm_layer(installer):
            raise EditError(f"a chart renders {installer.reference}, which holds its values")
        edits_defaults_unasked = layer.location.file == layer.chart / "values.yaml" and layer.chart not in self.paths
        if edits_defaults_unasked and (sign := own_charts.copy_sign(self.draft.repository, layer.chart)):
            raise TemplateError(f"its chart is a copy ({sign}); pass your values with -f")
        try:
            values = self.values_finder.find(fix, layer)
        except TemplateError:
            if self._add_template(fix, layer):
                return
            raise
        if installer is None:
            self.draft.edit_file(layer.location.file, lambda data: _with_values(data, layer.path, values))
        elif all(isinstance(step, str) for step in layer.path) and not _is_text(installer.content, layer.path):
            self._patch(fix, installer, with_value({}, layer.path, values))
        else:  # a patch would replace the whole list or text
            self._unshared(fix, installer, [None])  # raises if the edit would affect other environments
            source = self.draft.source_of(installer)
            self.draft.edit_object(source, lambda content: _with_values(content, layer.path, values))

    def _add_template(self, fix: Fix, layer: HelmValues) -> bool:
        """Add a PodDisruptionBudget template to the repository's own chart, and return whether that was possible.

        If Helm values were given on the command line, the chart is not edited, because its other releases are not
        rendered and so can't be checked.
        """
        repository, template = self.draft.repository, fix.document.location.file
        if (
            not fix.patch.new
            or repository.options.values
            or repository.options.set_values
            or not template.is_relative_to(layer.chart / "templates")
            or not any(layer.chart.is_relative_to(path) for path in self.paths)
            or not own_charts.is_own(repository, layer.chart)
        ):
            return False
        names = ("pdb.yaml", f"{template.stem}-pdb.yaml", f"{template.stem}-{fix.document.location.line}-pdb.yaml")
        files = (template.with_name(name) for name in names)
        file = next(
            (candidate for candidate in files if not os.path.lexists(candidate) and candidate not in self.draft.texts),
            None,
        )
        if file is None:
            return False
        self.draft.check_editable(template)
        self.draft.check_editable(file)
        if text := self.values_finder.budget_template(fix, layer, file):
            self.draft.write(file, text)
        return bool(text)

    def _installer(self, fix: Fix, layer: HelmValues) -> Document | None:
        """Return the resource that holds the values, or None if a values file or a kustomization does."""
        if layer.is_generated:
            raise EditError(f"its values are generated by {self.draft.repository.label(layer.location.file)}")
        if layer.path[:1] != ("spec",):
            return None
        located = [
            document
            for audited in (self.state[fix.environment], *self.state.values())
            for document in audited.documents.values()
            if document.location == layer.location and helm_layer(document) != layer
        ]
        if not located:
            raise EditError(f"its values are generated by {self.draft.repository.label(layer.location.file)}")
        return located[0]

    def _unshared(self, fix: Fix, document: Document, layers: Sequence[Path | None]) -> list[Path | None]:
        """Return those `layers` that can be edited without affecting an environment that does not have the problem.

        A layer is a kustomization file, or None for the manifest itself. It must be the outermost layer, or be in the
        paths that the user named. A use is one deployment of `document`: an environment, and the overlays through which
        it includes the document. Raises `EditError` if no layer qualifies.
        """
        same_problems = [p for p in self.problems if _same_change(p, fix) and _same_source(p, fix)]
        if document is fix.document:
            needing_fix = {_use(problem.environment, problem.document) for problem in same_problems}
        else:
            environments = {problem.environment for problem in same_problems}
            needing_fix = {use for use in self._uses[document.location, document.kind] if use[0] in environments}
        other_uses = self._uses[document.location, document.kind] - needing_fix
        outermost = [None, *_overlay_files(document)][-1]
        editable = [
            layer
            for layer in layers
            if layer == outermost or any((layer or document.location.file).is_relative_to(p) for p in self.paths)
        ]
        # A new budget or a spread constraint does not affect a workload with one pod. So if every layer is shared, try
        # again, and ignore the uses that run one pod.
        is_for_several = fix.patch.new or value_at(fix.patch.manifest, SPREAD_CONSTRAINTS)
        indifferent = self._single_pods[document.location] if is_for_several and not adds_replicas(fix.patch) else set()
        for protected in (other_uses, other_uses - indifferent):
            if unshared := [
                candidate
                for candidate in editable
                if not any(candidate is None or candidate.parent in overlays for _, overlays in protected)
            ]:
                return unshared
        name = self.draft.repository.label(layers[-1] or document.location.file)
        raise EditError(f"{name} is also used by an environment that does not have this problem")

    def _overlay(self, document: Document, source: SourceObject, file: Path) -> OverlayEditor:
        """Return an editor for the kustomization `file`, aimed at the object as the next inner layer emits it."""
        files = _overlay_files(document)
        index = files.index(file)
        received = self._built(files[index - 1].parent, document) if index else None
        names = {name_of(source.content), name_of(received or source.content)}
        return OverlayEditor(self.draft, file, Target(received or source.content, frozenset(names)))

    def _built(self, directory: Path, document: Document) -> Manifest | None:
        """Return the object as an inner kustomization emits it, or None if that can't be built by itself."""
        key = directory, document.location.file, document.reference
        if key in self.received:
            return self.received[key]
        if directory not in self._builds:
            try:
                self._builds[directory] = kustomize.build(self.draft.repository, directory).documents
            except SourceError:
                self._builds[directory] = []
        same = [d for d in self._builds[directory] if (d.location, d.kind) == (document.location, document.kind)]
        named = [built.content for built in same if len(same) == 1 or built.name in document.name]
        self.received[key] = max(named, key=lambda content: len(name_of(content)), default=None)
        return self.received[key]


def helm_layer(document: Document) -> HelmValues | None:
    """Return the values of the chart that renders an object, or None if no chart does."""
    return next((layer for layer in document.layers if isinstance(layer, HelmValues)), None)


def _overlay_files(document: Document) -> list[Path]:
    """Return the kustomization files that include an object, innermost first. Flux's generated ones have no file."""
    directories = (layer.directory for layer in document.layers if isinstance(layer, Overlay))
    return [file for directory in directories if (file := kustomization.find_file(directory))]


def _use(environment: str, document: Document) -> _Use:
    return environment, tuple(layer.directory for layer in document.layers if isinstance(layer, Overlay))


def _same_change(first: Fix, second: Fix) -> bool:
    """Return whether two fixes make the same change.

    Fixes that add a pod are also compared by their patches, because their remedies can be worded differently.
    """
    is_same_patch = first.patch.manifest["spec"] == second.patch.manifest["spec"]
    return first.cause.remedy == second.cause.remedy or (adds_replicas(first.patch) and is_same_patch)


def _same_source(first: Fix, second: Fix) -> bool:
    return (first.document.location, first.document.kind) == (second.document.location, second.document.kind)


def _same_name(first: Document, second: Document) -> bool:
    return (first.namespace, first.name) == (second.namespace, second.name)


def _belonging_to(manifest: Manifest, workload: Manifest) -> Manifest:
    """Return a new object with the name, namespace and selector that its workload has in the same layer."""
    metadata = {key: value for key, value in workload["metadata"].items() if key in ("name", "namespace")}
    selector = _selector_for_layer(manifest["spec"]["selector"], workload)
    return {**manifest, "metadata": metadata, "spec": {**manifest["spec"], "selector": selector}}


def _for_layer(body: Manifest, workload: Manifest) -> Manifest:
    """Return a patch whose spread constraints select the labels that the workload has in the same layer."""
    constraints = value_at(body, SPREAD_CONSTRAINTS)
    if not constraints:
        return body
    adapted = [
        {**constraint, "labelSelector": _selector_for_layer(constraint["labelSelector"], workload)}
        for constraint in constraints
    ]
    patched: Manifest = with_value(body, SPREAD_CONSTRAINTS, adapted)
    return patched


def _selector_for_layer(selector: Manifest, workload: Manifest) -> Manifest:
    """Return a selector without the labels that outer layers add. Kustomize adds those to the selector too.

    If the workload gets all its labels that way, they stay, because an empty selector matches every pod.
    """
    if not selector.get("matchLabels"):
        return selector
    labels = value_at(workload, ("spec", "template", "metadata", "labels")) or {}
    own = {key: labels[key] for key in selector["matchLabels"] if key in labels}
    return {**selector, "matchLabels": own} if own else selector


def _is_text(content: Manifest, path: FieldPath) -> bool:
    return isinstance(value_at(content, path), str)


def _with_values(data: Any, path: FieldPath, values: Manifest) -> Any:
    """Return `data` with more Helm values at `path`, where Argo CD also accepts them as a text."""
    old = value_at(data, path)
    if isinstance(old, str):
        return with_value(data, path, yaml_edit.rewrite(old, merging.combine(yaml_edit.load(old), values)))
    return with_value(data, path, merging.combine(old, values))
