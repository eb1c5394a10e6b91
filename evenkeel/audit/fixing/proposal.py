"""The entry point of `evenkeel fix`. It takes paths and returns the proposed changes, without writing them."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from evenkeel.audit.fixing import second_pods, verification, workspace
from evenkeel.audit.fixing.evaluation import Audit, Evaluator
from evenkeel.audit.fixing.model import Fix, FixError, FixKey, State
from evenkeel.audit.fixing.placement import helm_layer
from evenkeel.audit.fixing.search import Search
from evenkeel.audit.fixing.workspace import FileChange, Workspace
from evenkeel.base.inputs import bounded_file
from evenkeel.kube.snapshot import manifests
from evenkeel.model.impact.cluster_version import Bound
from evenkeel.sources import archives, helm
from evenkeel.sources.declared import declaration as declarations
from evenkeel.sources.declared.declaration import directory_if_definition
from evenkeel.sources.kustomize import kustomization
from evenkeel.sources.model import Environment, HelmValues
from evenkeel.sources.reconcile import mentions_installer
from evenkeel.sources.repository import RenderOptions, Repository
from evenkeel.sources.root import check_links, open_repository


@dataclass(frozen=True)
class Proposal:
    """The changes to the repository at `root`, with the audits of the selected environments.

    `applied` has the files of each fix, relative to the root. `rejected` says why a patch was not used.
    `report_only` names the environments that were not fixed because the policy only reports them.
    `timed_out` says that not all fixes were tried. `fixes` are those that were applied, and `to_paste` those for
    which a chart offers no way. `changed_environments` names each environment that changes, selected or not.
    `substitutes` says what was done where that differs from the remedy. `version_bound` is the version of
    Kubernetes that the fixes are for, if the user gave none and the objects need an old one. `to_release` has each
    edited chart, relative to the root, with the environments that install it by its version.
    """

    root: Path
    changes: Sequence[FileChange]
    before: State
    after: State
    applied: Mapping[FixKey, Sequence[Path]]
    rejected: Mapping[FixKey, str]
    report_only: Sequence[str] = ()
    timed_out: bool = False
    fixes: Sequence[Fix] = ()
    to_paste: Sequence[Fix] = ()
    changed_environments: Sequence[str] = ()
    substitutes: Mapping[FixKey, str] = field(default_factory=dict)
    version_bound: Bound | None = None
    to_release: Mapping[Path, Sequence[str]] = field(default_factory=dict)


def find_root(paths: Sequence[Path], options: RenderOptions) -> Path:
    """Return the directory below which the files of `paths` are edited.

    Raises:
        FixError: The input has no source that could be edited.
        OSError: A path can't be read, or contradicts the options.
    """
    if manifests.STDIN_PATH in map(str, paths):
        raise FixError("standard input has no source to edit; name the manifests, the chart or the overlay")
    check_links(paths, options)
    for path in paths:
        path.stat()
        if archives.is_archive(path) or path.name.endswith(".gz"):
            raise FixError(f"{path} is an archive or a saved snapshot, which has no source to edit; name the manifests")
    return Path(os.path.commonpath([open_repository(path, options).root for path in paths]))


def propose(
    paths: Sequence[Path],
    options: RenderOptions,
    audit: Audit,
    environments: Sequence[str] = (),
    progress: Callable[[str], None] = lambda _: None,
    scale: Sequence[str] = (),
    kubernetes_version: str = "",
    policy: str = "",
) -> Proposal:
    """Return the fixes for the environments in `paths`. They are tried on a copy, and no file is changed.

    `environments` are the patterns of `--environment`, and environments that match none of them are left as they are.
    `scale` has the NAMESPACE/NAME patterns of the workloads that the user allows to run as two pods. `policy` is the
    value of `--policy`.

    Raises:
        FixError: The input has no source that could be edited, or a pattern of `scale` matches no workload.
        OSError: A path can't be read, or contradicts the options.
        SelectionError: A pattern matches no environment.
        LimitError: The input exceeds a limit.
    """
    root = find_root(paths, options)
    audited = [path.resolve() for path in paths]
    if declaration := declarations.find(paths, options, policy):
        root = declaration.repository.root
    copied = audited if all(map(_stands_alone, paths)) and not declaration else [root]
    with workspace.copy_repository(root, copied, audited) as copy:
        values = tuple(map(copy.copy_of, options.values))
        repository = Repository(copy.root, replace(options, root=copy.root, values=values))
        copied_paths = [copy.copy_of(directory_if_definition(path)) for path in paths]
        evaluator = Evaluator(repository, copied_paths, environments, audit, progress, scale, kubernetes_version)
        evaluator.declaration = declaration and replace(declaration, repository=repository)
        before = evaluator.evaluate()
        report_only = [
            name
            for name, audited_environment in before.items()
            if not audited_environment.selected and not audited_environment.excluded
        ]
        if evaluator.may_affect_others(before):
            evaluator.whole_repository = True
            before = evaluator.evaluate()
        second_pods.check_patterns(before, scale)
        search = Search(copy, evaluator, before)
        search.run()
        applied = {key: [file.relative_to(copy.root) for file in files] for key, files in search.applied.items()}
        after = _selected(search.state)
        changed = _changed_environments(before, search.state)
        return Proposal(
            root,
            copy.changes(),
            _selected(before),
            after,
            applied,
            search.rejected,
            report_only,
            search.timed_out,
            search.fixes,
            search.to_paste,
            [environment.name for environment in changed],
            search.substitutes,
            evaluator.version_bound,
            _charts_to_release(copy, changed),
        )


def _changed_environments(before: State, after: State) -> list[Environment]:
    """Return the environments that the fixes change, each once.

    A state may hold an environment twice: under its name within the paths, and as "/NAME" in the whole repository.
    """
    changed = {name: audited for name, audited in before.items() if verification.is_changed(audited, after[name])}
    named = {audited.environment.source_paths for name, audited in changed.items() if not name.startswith("/")}
    return [
        audited.environment
        for name, audited in changed.items()
        if not name.startswith("/") or audited.environment.source_paths not in named
    ]


def _charts_to_release(copy: Workspace, environments: Sequence[Environment]) -> dict[Path, list[str]]:
    """Return each edited chart with the environments that get the edit only after a new version is released."""
    names: dict[Path, list[str]] = {}
    for environment in environments:
        layers = filter(None, map(helm_layer, environment.documents.values()))
        for chart in dict.fromkeys(layer.chart for layer in layers if _takes_edit_by_version(layer, copy.edits)):
            names.setdefault(chart.relative_to(copy.root), []).append(environment.name)
    return names


def _takes_edit_by_version(layer: HelmValues, edited: Iterable[Path]) -> bool:
    is_by_version = isinstance(layer.release, helm.Release) and layer.release.by_version
    return is_by_version and any(file.is_relative_to(layer.chart) for file in edited)


def _stands_alone(path: Path) -> bool:
    """Return whether a path is a manifest file that can be rendered without any other file.

    Such a file is copied alone, because its directory, such as a home directory, may be huge.
    """
    if not path.is_file() or path.is_symlink() or directory_if_definition(path) != path:
        return False
    if kustomization.find_file(path.parent):
        return False
    return not mentions_installer(bounded_file.read_text(path.resolve()))


def _selected(state: State) -> State:
    return {name: audited for name, audited in state.items() if audited.selected}
