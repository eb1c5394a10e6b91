"""Finds workloads and manifests that a change hides from the audit without removing them from the repository.

The search for manifests has to skip many files, so a change could make it skip one that matters. This module checks the
result of that search: every workload that was evaluated in the base, and every changed manifest, must be accounted for.
"""

from __future__ import annotations

import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

import yaml

from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.pairing import Audited, objects_by_reference
from evenkeel.audit.regressions.services import rows_by_name
from evenkeel.base.inputs.limits import LimitError
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.wording import relative_path
from evenkeel.kube.kinds import by_api
from evenkeel.kube.kubernetes_yaml import has_type_keys, may_spell_type_keys
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, Deployment, Job, ReplicaSet, ReplicationController, StatefulSet
from evenkeel.kube.selectors import matches_map
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.kube.snapshot.views.workloads import is_hook
from evenkeel.sources import plain
from evenkeel.sources.declared.inputs import is_within, was_read
from evenkeel.sources.dumps.detection import read_text
from evenkeel.sources.kustomize.kustomization import FILE_NAMES, find_file
from evenkeel.sources.model import Document, Environment, HelmValues, Location, Manifest, Overlay
from evenkeel.sources.reconcile import is_installer
from evenkeel.sources.repository import Repository
from evenkeel.sources.tool_directories import is_tool_directory

_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_DEPLOYABLE_NAME = re.compile(r"\.(ya?ml|json|tm?pl)\b|^Kustomization$", re.IGNORECASE)
_KIND_FIELD = re.compile(r"""\bkind["']?\s*:\s*["']?(\w+)""")


@dataclass(frozen=True)
class Change:
    """The environments of the work tree, those of the base that they continue, and the selected ones' audits.

    `earlier` and `audits` are by the name of the current environment. If they are declared, the files that none of them
    reads are not deployed, and `inputs_of_others` has what may belong to one that was not rendered.

    The "layers" of an object are its file, and then the values files and overlays that change it, innermost first.
    """

    tree: BaseTree
    environments: Sequence[Environment]
    earlier: Mapping[str, Environment]
    audits: Mapping[str, Audited]
    is_declared: bool = False
    inputs_of_others: frozenset[Path] = frozenset()
    _parsed: dict[Path, list[Document]] = field(default_factory=dict)

    def lost_from(self, old: Audited) -> list[Difference]:
        """Return a difference for each service or source that is no longer audited, although it is still defined.

        `old` is the audit of an environment in the base. Each of its workloads is reported if it has left the failure
        matrix although a file still defines it, or if the chart or overlay that it came from is no longer rendered by
        itself. The result is empty if that environment does not gate, which means that it can't fail the run.
        """
        if not old.gates:
            return []
        successor = next(
            (environment for environment in self.environments if self._base_name(environment) == old.environment.name),
            None,
        )
        audit = self.audits.get(successor.name) if successor else None
        rows, evaluated = rows_by_name(audit.run if audit else None), _evaluated(audit)
        current_objects = list(objects_by_reference(successor).values()) if successor else []
        left_out = {obj.name: obj for obj in current_objects if obj.reference not in evaluated and _runs_pods(obj)}
        old_objects = objects_by_reference(old.environment)
        lost: dict[str, Difference] = {}
        for row in rows_by_name(old.run).values():
            for workload in (old_objects[reference] for reference in row.workloads if reference in old_objects):
                is_gone = row.name not in rows and workload.reference not in evaluated
                location = self._definition(workload, left_out.get(workload.name)) if is_gone else None
                difference = (
                    self._still_defined(row.name, location) if location else self._displaced(old.environment, workload)
                )
                if difference:
                    lost.setdefault(difference.subject, difference)
        return list(lost.values())

    def skipped_workloads(self, new: Audited) -> Iterator[Difference]:
        """Yield a failure for each workload that may serve requests, but that the audit skips since this change.

        The audit skips hooks, Jobs and owned ReplicaSets, although kubectl applies them like any other object.
        """
        earlier = self.earlier.get(new.environment.name)
        before = objects_by_reference(earlier) if earlier else {}
        objects = objects_by_reference(new.environment)
        rows = rows_by_name(new.run)
        rowless = [obj for obj in objects.values() if isinstance(obj, Service) and "/".join(obj.key) not in rows]
        for name, obj in objects.items():
            if _is_skipped(obj, rowless) and not (name in before and _is_skipped(before[name], rowless)):
                message = f"{name} may serve requests, but is not audited: it is a hook, a job, or has an owner"
                remedy = "run it as a Deployment or StatefulSet, without a hook annotation"
                yield self._difference(name, message, remedy, Location(Path(obj.file), obj.line))

    def unread_files(self, paths: Sequence[Path], base: Sequence[Environment]) -> Iterator[Difference]:
        """Yield the changed files below `paths` that were not read, but hold manifests or belong to a Helmfile.

        The difference fails if the file adds an object. It also fails for a new chart, overlay or unreadable file,
        because its objects are not known. If the policy declares the environments, a file that none of them reads is
        not deployed, so only the files of Helmfiles that were not rendered are reported.
        """
        read_before = {self.tree.in_work_tree(path) for path in _inputs(base)}
        audited = [Path(os.path.realpath(path)) for path in paths]
        # Where the base has plain manifests, kubectl applies every file, whatever else refers to it.
        applied = {self.tree.in_work_tree(file).parent for file in plain_files(base)}
        applied = {
            directory for directory in applied if not find_file(directory) and not (directory / "Chart.yaml").exists()
        }
        accounted = plain_files(self.environments) | _reported_files(self.environments)
        unrendered = {path for environment in self.environments for path in environment.unrendered_paths}
        strict = any(audit.run.strict for audit in self.audits.values())
        for file in self.tree.changed_files:
            is_read = file in accounted if file.parent in applied else was_read(file, self._read)
            is_of_helmfile = not unrendered.isdisjoint([file, *file.parents])
            if self.is_declared and not is_of_helmfile:
                continue
            is_in_paths = any(map(file.is_relative_to, audited))
            may_be_manifest = file.suffix in FILE_SUFFIXES and is_in_paths
            if not is_read and is_in_paths and self._hides_new_objects(file, applied):
                name = relative_path(str(file))
                message = f"{name} may define new objects, but is not audited"
                remedy = "make it a manifest, chart or overlay that is audited, or move it out of the audited path"
                yield self._difference(name, message, remedy, Location(file))
                continue
            if is_read or not (may_be_manifest or is_of_helmfile):
                continue
            objects = list(filter(affects_services, self._documents(file))) if may_be_manifest else []
            known = self._documents(self.tree.counterpart(file)) if objects and file not in read_before else []
            adds_object = not {document.reference for document in objects} <= {document.reference for document in known}
            name = relative_path(str(file))
            if is_of_helmfile:
                message = f"{name} was changed, but only a Helmfile that is not rendered uses it"
                remedy = "review it by hand, or render the Helmfile with --allow-helmfile if you trust the change"
                yield self._difference(name, message, remedy, Location(file), fails=adds_object or strict)
            elif objects:
                message = f"{name} defines {objects[0].reference.strip()}, but is not audited as a manifest"
                remedy = "move it where it is audited or into the overlay that uses it, or out of the audited path"
                yield self._difference(name, message, remedy, objects[0].location, fails=adds_object)

    def undeclared_workloads(self) -> Iterator[Difference]:
        """Yield a note for each changed file that no declared environment reads, and that gains a workload."""
        for file in self.tree.changed_files:
            if (
                not _DEPLOYABLE_NAME.search(file.name)
                or was_read(file, self._read)
                or is_within(file, self.inputs_of_others)
            ):
                continue
            before = self.tree.counterpart(file)
            added = [
                document
                for document in self._documents(file)
                if document.kind in _WORKLOAD_KINDS or is_installer(document)
            ]
            known = {document.reference for document in self._documents(before)} if added else set()
            names = [document.reference.strip() for document in added if document.reference not in known]
            if file.name in FILE_NAMES and os.path.lexists(file) and not os.path.lexists(before):
                names.append("a kustomization")
            if names:
                name = relative_path(str(file))
                yield Difference(
                    kind="setting",
                    direction=Direction.NEUTRAL,
                    subject=name,
                    message=f"{name} adds {names[0]}, but belongs to no environment, so it was not audited",
                    remedy="if it is deployed, add it to `environments` in the policy",
                    source=SourceLine(file=name, edit="changed"),
                )

    def manifest_of(self, environment: Environment, obj: Object) -> Manifest:
        """Return an object of either side with all its fields, also those that the model lacks."""
        if obj.reference in environment.documents:
            return environment.documents[obj.reference].content
        named = (
            document
            for document in self._documents(Path(obj.file))
            if (document.kind, document.name) == (obj.kind, obj.name)
        )
        return next((document.content for document in named if document.namespace in ("", obj.namespace)), {})

    def _hides_new_objects(self, file: Path, applied: set[Path]) -> bool:
        """Return whether an unread file is a new chart or kustomization, or has become a manifest that can't be parsed.

        A kustomization counts only in the directory of a tool, which the search for manifests skips. A file in a chart
        may be a template and need not parse, unless it is in one of the directories that kubectl has `applied`.
        """
        before = self.tree.counterpart(file)
        folders = [folder for folder in file.parents if folder.is_relative_to(self.tree.work_tree)]
        if file.name == "Chart.yaml" or (file.name in FILE_NAMES and any(map(is_tool_directory, folders[:-1]))):
            return file.parent not in self._read and os.path.lexists(file) and not os.path.lexists(before)
        may_be_template = file.parent not in applied and any((folder / "Chart.yaml").exists() for folder in folders)
        return file.suffix in FILE_SUFFIXES and not may_be_template and _is_opaque(file) and not _is_opaque(before)

    def _definition(self, workload: Object, left_out: Object | None) -> Location | None:
        """Return where a workload of the base is still defined without being audited, or None.

        `left_out` is an object of that name that was rendered but is not in the failure matrix. Without one, the
        workload's old file is searched, and also all changed files unless the policy declares the environments.
        """
        if left_out is not None:
            return Location(Path(left_out.file), left_out.line)
        source = self.tree.in_work_tree(Path(workload.file))
        if is_within(source, self.inputs_of_others):
            return None
        for file in (source, *(() if self.is_declared else self.tree.changed_files)):
            for document in self._documents(file):
                if document.kind != workload.kind or self._is_accounted_for(document):
                    continue
                # Kustomize may have added to the name, and that of a template is not known.
                is_renamed = document.name in workload.name and file.name == source.name
                if document.name == workload.name or is_renamed:
                    return document.location
        return None

    def _displaced(self, environment: Environment, workload: Object) -> Difference | None:
        """Return a failure if a workload's outermost layer in the base still exists, but is not rendered by itself.

        That is reported if the chart or overlay is no longer read at all. If another source now includes the layer, it
        is reported only if a layer was also edited, because that source may override the edit. This check is only for
        discovered environments.
        """
        layers = [self.tree.in_work_tree(path) for path in _layers(environment, workload)]
        outermost = layers[-1]
        file = _defining_file(outermost)
        if self.is_declared or file is None or outermost in self._outermost_layers:
            return None
        name = relative_path(str(outermost))
        if outermost not in self._read:
            if len(layers) == 1:  # a plain manifest, which may hold no object any more
                return None
            message = f"{name} was rendered in the base, and no longer is"
            return self._difference(name, message, "make it render again, or delete it", Location(file))
        is_edited = any(changed.is_relative_to(layer) for changed in self.tree.changed_files for layer in layers)
        if not is_edited or not self._accounted[layers[0]]:
            return None
        message = f"{name} was changed, but is now audited only through another source, which may override the change"
        return self._difference(name, message, "make these two changes in separate pull requests", Location(file))

    def _difference(
        self, subject: str, message: str, remedy: str, place: Location, *, fails: bool = True
    ) -> Difference:
        is_changed = place.file in self.tree.changed_files
        name = relative_path(str(place.file))
        source = SourceLine(file=name, line=place.line or 1, edit="changed" if is_changed else "unchanged")
        return unevaluated(subject, message, source, remedy, fails=fails)

    def _still_defined(self, service: str, place: Location) -> Difference:
        message = f"{service} is no longer audited, but {relative_path(str(place.file))} still defines its workload"
        return self._difference(service, message, "to remove the service, delete its definition too", place)

    def _is_accounted_for(self, document: Document) -> bool:
        return any(
            obj.kind == document.kind
            and (document.name in ("", obj.name) or (document.name in obj.name and document.location.line == obj.line))
            for obj in self._accounted[document.location.file]
        )

    @cached_property
    def _accounted(self) -> Mapping[Path, list[Object]]:
        """The objects that the change does not hide from the audit, by file.

        In an environment that gates, these are the workloads in the failure matrix. In any other, they are the objects
        that it had from the same file in the base.
        """
        by_file: dict[Path, list[Object]] = defaultdict(list)
        for environment in self.environments:
            earlier = self.earlier.get(environment.name)
            before = objects_by_reference(earlier) if earlier else {}
            gates = self._gates(environment)
            evaluated = _evaluated(self.audits.get(environment.name))
            for reference, obj in objects_by_reference(environment).items():
                old_file = self.tree.in_work_tree(Path(before[reference].file)) if reference in before else None
                if reference in evaluated if gates else old_file == Path(obj.file):
                    by_file[Path(obj.file)].append(obj)
        return by_file

    @cached_property
    def _outermost_layers(self) -> set[Path]:
        """The sources that are rendered by themselves, in an environment that gates or that the base has too."""
        return {
            _layers(environment, obj)[-1]
            for environment in self.environments
            if self._gates(environment) or environment.name in self.earlier
            for obj in objects_by_reference(environment).values()
        }

    @cached_property
    def _read(self) -> set[Path]:
        return _inputs(self.environments)

    def _base_name(self, environment: Environment) -> str | None:
        return self.earlier[environment.name].name if environment.name in self.earlier else None

    def _gates(self, environment: Environment) -> bool:
        audit = self.audits.get(environment.name)
        return audit is not None and audit.gates

    def _documents(self, file: Path) -> list[Document]:
        if file not in self._parsed:
            self._parsed[file] = _parse(file)
        return self._parsed[file]


def _parse(file: Path) -> list[Document]:
    """Return the objects in a file of any type. For a template or invalid YAML, an object may have only its kind."""
    with suppress(OSError, LimitError):
        text = read_text(file)
        kinds = set(_KIND_FIELD.findall(text))
        if kinds or file.suffix.lower() in FILE_SUFFIXES:
            parsed = plain.parse_text(Repository(file.parent), file, text)
            documents = [document for document in parsed.documents if "{{" not in document.name]
            is_incomplete = bool(parsed.gaps) or len(documents) < len(parsed.documents)
            return documents + [Document({"kind": kind}, Location(file)) for kind in kinds if is_incomplete]
    return []


def _is_opaque(file: Path) -> bool:
    """Return whether kubectl may find objects in a file that can't be read or parsed here."""
    try:
        text = read_text(file)
    except OSError, LimitError:
        return os.path.lexists(file)
    if not may_spell_type_keys(text) or not plain.parse_text(Repository(file.parent), file, text).gaps:
        return False
    with suppress(yaml.YAMLError):
        return has_type_keys(text)
    return True


def _evaluated(audit: Audited | None) -> set[str]:
    return {workload for row in rows_by_name(audit.run if audit else None).values() for workload in row.workloads}


def _inputs(environments: Sequence[Environment]) -> set[Path]:
    """Return the files and directories that were read, or that are reported as a gap."""
    paths = {path for environment in environments for path in environment.read_paths}
    paths |= {
        Path(obj.file).absolute() for environment in environments for obj in objects_by_reference(environment).values()
    }
    return paths | _reported_files(environments)


def _reported_files(environments: Sequence[Environment]) -> set[Path]:
    snapshots = [environment.snapshot for environment in environments]
    files = [gap.file for snapshot in snapshots for gap in snapshot.gaps]
    files += [problem.file for snapshot in snapshots for problem in snapshot.problems]
    return {Path(file).absolute() for file in files}


def plain_files(environments: Sequence[Environment]) -> set[Path]:
    """Return the files whose objects are evaluated as they are written."""
    layers = (
        _layers(environment, obj) for environment in environments for obj in objects_by_reference(environment).values()
    )
    return {file.absolute() for file, *outer in layers if not outer}


def _layers(environment: Environment, obj: Object) -> list[Path]:
    """Return the file of an object, and then the values files and overlays that change it, innermost first."""
    document = environment.documents.get(obj.reference)
    layers: Sequence[HelmValues | Overlay] = document.layers if document else ()
    return [
        Path(obj.file),
        *(layer.directory if isinstance(layer, Overlay) else layer.location.file for layer in layers),
    ]


def _defining_file(layer: Path) -> Path | None:
    """Return the file without which a layer does not exist, or None. A chart has defaults without a values.yaml."""
    candidates = [find_file(layer), layer, layer.with_name("Chart.yaml") if layer.name == "values.yaml" else None]
    return next((file for file in candidates if file and os.path.isfile(file)), None)


def _is_skipped(obj: Object, services_without_row: Sequence[Service]) -> bool:
    """Return whether the object may serve requests, although the audit skips it because of its kind or annotations.

    The audit skips Jobs, Helm and Argo CD hooks, and ReplicaSets and ReplicationControllers that have an owner. A Job
    or a hook Pod counts only if it is selected by one of `services_without_row`, which the failure matrix lacks.
    """
    if isinstance(obj, Job) or (isinstance(obj, Pod) and is_hook(obj)):
        labels = obj.spec.template.metadata.labels if isinstance(obj, Job) else obj.labels
        selectors = (service.spec.selector for service in services_without_row if service.namespace == obj.namespace)
        return any(selector and matches_map(selector, labels or {}) for selector in selectors)
    if isinstance(obj, ReplicaSet | ReplicationController):
        return obj.controller is not None or is_hook(obj)
    return isinstance(obj, Deployment | StatefulSet | DaemonSet) and is_hook(obj)


def _runs_pods(obj: Object) -> bool:
    return hasattr(getattr(obj, "spec", None), "template")


def affects_services(document: Document) -> bool:
    """Return whether an audit would evaluate the object."""
    if not document.name:  # a template
        return document.kind in _WORKLOAD_KINDS
    is_modelled = by_api(str(document.content.get("apiVersion")), document.kind) is not None
    return "spec" in document.content and (is_modelled or is_installer(document))
