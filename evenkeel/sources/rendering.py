"""Renders a repository: first the sources that its GitOps resources install, and then all remaining sources.

A source is something to render, such as a chart or a kustomization, and a part holds its rendered objects. A group is
the parts of one environment. A part's `label`, like a source's `variant`, is set if it is rendered for a named
environment, as with `values-prod.yaml`. One that `installs_charts` is a Helmfile.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path

from evenkeel.kube import unstructured
from evenkeel.sources import plain, unused_files
from evenkeel.sources.discovery import Inventory
from evenkeel.sources.entry_points import follow_by_stage
from evenkeel.sources.formats import helm_chart
from evenkeel.sources.formats.source import Source
from evenkeel.sources.gitops.flux_sources import BOOTSTRAP_FILE
from evenkeel.sources.grouping import Group, group_parts
from evenkeel.sources.install_targets import is_targeted, target_patterns
from evenkeel.sources.kustomize import has_kustomization
from evenkeel.sources.model import Document, Rendered, SourceError
from evenkeel.sources.parts import Part, read_directories, render_sources, with_installed
from evenkeel.sources.prerequisites import Prerequisites
from evenkeel.sources.reconcile import LOCAL, is_installer, mentions_installer
from evenkeel.sources.repository import Repository

_CHART_SOURCE_GROUP = "source.toolkit.fluxcd.io"
_ChartSources = Callable[[], Sequence[Document]]


@dataclass
class RenderedRepository:
    """The environments that GitOps resources define, and the parts that none of them installs."""

    groups: list[Group] = field(default_factory=list)
    parts: list[Part] = field(default_factory=list)

    @property
    def installed(self) -> set[Path]:
        """The files and directories that are a part of those environments."""
        return {path for group in self.groups for part in group.parts for path in part.rendered.inputs}


def render_repository(repository: Repository, inventory: Inventory, top: Path) -> RenderedRepository:
    """Render everything in the inventory. `top` is the audited directory, relative to which groups are named.

    A part whose GitOps resources install other paths is an entry point. Together with all that it installs, it becomes
    one or more groups of the result. The parts that nothing installs are returned separately.

    Raises:
        LimitError: The manifests exceed a limit.
    """
    manifest_files = inventory.files
    loose_files = [*inventory.files, *inventory.other_files]
    if any(_file_mentions_installer(repository, file) for file in inventory.files):
        # A directory of plain manifests may be an entry point too, so each one becomes a source.
        inventory = Inventory([*inventory.sources, *_directory_sources(repository, inventory.files)])
    result = RenderedRepository()
    targets = _scan_targets(repository, inventory.sources)
    chart_sources = cache(partial(_chart_sources, repository))
    bootstraps = {source for source in targets if _is_own_bootstrap(repository, source, targets[source])}
    # Each round renders the sources that no remaining one seems to install, and then drops all that they installed.
    while targets:
        sources = _next_sources(repository, targets, bootstraps)
        parts = render_sources(repository, sources)
        entry_points = [part for part in parts if target_patterns(part.rendered.documents)]
        result.parts += [part for part in parts if part not in entry_points]
        source_of_part = dict(zip(parts, sources, strict=True))
        result.groups += _follow_outermost(group_parts(entry_points, top), source_of_part, chart_sources, bootstraps)
        done = {*sources, *_installed_sources(targets, result.installed)}
        targets = {source: patterns for source, patterns in targets.items() if source not in done}

    # What is already installed, or is an input of another part, must not be evaluated a second time.
    installed = result.installed | {
        path for part in result.parts if part.installs_charts for path in part.rendered.inputs
    }
    used = installed | {path for part in result.parts for path in part.rendered.inputs if _uses(part, path)}
    result.parts = [_without_files(part, used) for part in result.parts if _stays(part, used, installed)]
    for part in result.parts:
        part.is_unused_variant = part.kind == helm_chart.KIND and part.path in installed
    result.parts += read_directories(repository, [file for file in inventory.files if file not in used])
    result.parts = [part for part in result.parts if not part.only_configures_tools]

    # Files that nothing has used may still affect the cluster, so they are reported as gaps.
    result.parts += unused_files.embedded_workloads(repository, [f for f in manifest_files if f not in used])
    result.parts += unused_files.encrypted(repository, [file for file in loose_files if file not in used])
    if _may_have_unapplied_values(repository, inventory, result):
        values = list(unused_files.unapplied_values(repository, [f for f in loose_files if f not in used], top))
        for part in (part for part in result.parts if part.kind == helm_chart.KIND and not part.label):
            fits = partial(helm_chart.may_override, repository, part.path)
            part.unapplied_values = list(filter(fits, (source.path for source in values)))
        result.parts += [replace(part, chart=_chart_of(part.path, result.parts)) for part in values]
    return result


def _chart_of(values_file: Path, parts: Sequence[Part]) -> Path | None:
    """Return the one chart that a values file fits, or None. Charts whose directory holds the file are preferred."""
    fitting = [part.path for part in parts if values_file in part.unapplied_values]
    charts = [chart for chart in fitting if chart in values_file.parents] or fitting
    return charts[0] if len(charts) == 1 else None


def _is_own_bootstrap(repository: Repository, source: Source, patterns: set[str]) -> bool:
    """Return whether `flux bootstrap` has set the source up as a cluster that syncs itself.

    The source must hold the bootstrap's sync file, and the path `patterns` that it installs must include its own
    directory or the parent, other than the root. It then counts as a cluster even if another cluster installs it too.
    """
    has_sync = any(path.name == BOOTSTRAP_FILE and path.is_relative_to(source.path) for path in source.inputs)
    directories = filter(repository.contains, (source.path, source.path.parent))
    return has_sync and not patterns.isdisjoint(set(map(repository.label, directories)) - {"."})


def _follow_outermost(
    entry_points: Iterable[Group], sources: Mapping[Part, Source], chart_sources: _ChartSources, bootstraps: set[Source]
) -> list[Group]:
    """Render what the entry points install, and return the environments of those that no other one installs.

    Entry points may install each other, as where Argo CD manages itself, so the outermost is not known in advance. Each
    is therefore followed unless an earlier one installed it, and replaces the earlier ones that it installs. A cluster
    among the `bootstraps`, which `flux bootstrap` has set up, is always kept.
    """

    def installs(environments: list[Group], entry_point: Group) -> bool:
        own = [sources[part] for part in entry_point.parts]
        return bootstraps.isdisjoint(own) and _installed_sources(own, RenderedRepository(environments).installed) == own

    followed: list[tuple[Group, list[Group]]] = []
    for entry_point in entry_points:
        if not any(installs(environments, entry_point) for _, environments in followed):
            added = follow_by_stage(entry_point, partial(follow_installers, chart_sources=chart_sources))
            followed = [*(pair for pair in followed if not installs(added, pair[0])), (entry_point, added)]
    return [replace(group, gitops=True) for _, environments in followed for group in environments]


def _may_have_unapplied_values(repository: Repository, inventory: Inventory, result: RenderedRepository) -> bool:
    """Return whether unused values files may be meant for a chart, and should therefore be reported as gaps.

    They may if one of the repository's charts was rendered with only its defaults. Without any chart, they may be for a
    chart from elsewhere, unless GitOps resources define the environments.
    """
    charts = {source.path for source in inventory.sources if source.kind == helm_chart.KIND}
    if not charts:
        return not result.groups
    return not repository.options.values and any(part.path in charts and not part.label for part in result.parts)


def follow_installers(group: Group, chart_sources: _ChartSources | None = None) -> list[Group]:
    """Return the group with all that its GitOps resources install, and one more group for each other cluster.

    A group is the manifests of one environment. It may borrow two kinds of Flux resources from elsewhere in the
    repository: sources of charts that it refers to, and Kustomizations that it depends on. The result records their
    files as `borrowed_files`, and the other GitOps resources in those files as `skipped`.
    """
    if not group.installers:
        return [group]
    repository = group.parts[0].repository
    prerequisites = Prerequisites(repository)
    offered_sources: list[Document] = []
    added_prerequisites: list[Document] = []

    def known_elsewhere() -> Sequence[Document]:
        offered_sources.extend(chart_sources() if chart_sources else _chart_sources(repository))
        return offered_sources

    def missing_from(documents: Sequence[Document]) -> Sequence[Document]:
        missing = prerequisites.missing_from(documents) if replace(group, gitops=True).is_flux_cluster else []
        added_prerequisites.extend(missing)
        return missing

    clusters = with_installed(group.parts, known_elsewhere, missing_from)
    lacking = _lacking_sources([document for part in clusters.values() for document in part.rendered.documents])
    borrowed_sources = [document for document in offered_sources if (document.kind, document.name) in lacking]
    files = frozenset(document.location.file for document in (*added_prerequisites, *borrowed_sources))
    installers_in_files = {
        document.reference
        for file in files
        for document in plain.read_file(repository, file).documents
        if is_installer(document)
    }
    followed = {document.reference for document in (*added_prerequisites, *group.installers)}
    skipped = (*group.skipped, *sorted(installers_in_files - followed))
    local = replace(group, parts=[clusters.pop(LOCAL)], entry_point=group.parts, borrowed_files=files, skipped=skipped)
    return [local, *(replace(local, label=name, parts=[part], destination=name) for name, part in clusters.items())]


def _lacking_sources(documents: Sequence[Document]) -> set[tuple[str, str]]:
    """Return the kinds and names of the Flux sources that the documents refer to, and that are not among them."""
    fields = ("spec.sourceRef", "spec.chartRef", "spec.chart.spec.sourceRef")
    references = (unstructured.mapping(document.content, path) for document in documents for path in fields)
    wanted = {(unstructured.text(reference, "kind"), unstructured.text(reference, "name")) for reference in references}
    return wanted - {(document.kind, document.name) for document in documents}


def _chart_sources(repository: Repository) -> list[Document]:
    """Return the repository's unambiguous Flux sources, which often lie outside the audited directory."""
    by_reference: dict[str, list[Document]] = defaultdict(list)
    for file in plain.manifest_files(repository.root, recursive=True):
        with suppress(SourceError):
            if _CHART_SOURCE_GROUP in plain.read_text(repository, file):
                for document in plain.read_file(repository, file).documents:
                    by_reference[document.reference].append(document)
    return [
        first
        for first, *others in by_reference.values()
        if first.group == _CHART_SOURCE_GROUP and all(other.content == first.content for other in others)
    ]


def _file_mentions_installer(repository: Repository, file: Path) -> bool:
    with suppress(SourceError):
        return file.is_file() and mentions_installer(plain.read_text(repository, file))
    return False


def _directory_sources(repository: Repository, files: Iterable[Path]) -> list[Source]:
    """Return a source for each directory of plain manifests."""
    by_directory: dict[Path, list[Path]] = defaultdict(list)
    for file in files:
        by_directory[file.parent].append(file)
    return [
        Source(directory, plain.KIND, partial(_read_files, repository, members), frozenset(members))
        for directory, members in by_directory.items()
    ]


def _read_files(repository: Repository, files: Iterable[Path]) -> Rendered:
    texts, rendered = plain.read_texts(repository, files)
    rendered.extend(plain.parse_texts(repository, texts))
    return rendered


def _scan_targets(repository: Repository, sources: Sequence[Source]) -> dict[Source, set[str]]:
    """Return the paths that each source seems to install. A file that many of them include is parsed once."""
    files = {path for source in sources for path in source.inputs}
    mentioning = (file for file in files if _file_mentions_installer(repository, file))
    installers = {file: list(filter(is_installer, plain.read_file(repository, file).documents)) for file in mentioning}
    return {
        source: target_patterns(document for path in source.inputs for document in installers.get(path, ()))
        for source in sources
    }


def _next_sources(repository: Repository, targets: Mapping[Source, set[str]], bootstraps: set[Source]) -> list[Source]:
    """Return the sources to render next: those that no other source seems to install.

    `targets` has, for each source that is left, the path patterns that its GitOps resources install. The `bootstraps`
    are clusters that `flux bootstrap` has set up. They are returned even if another source installs them.

    If no source qualifies, return those that install themselves, or else all sources. The fallback is needed because
    clusters that share a bootstrap with a variable in its path all seem to install each other.
    """
    installers: dict[str, set[Source]] = defaultdict(set)
    for source, patterns in targets.items():
        for pattern in patterns:
            installers[pattern].add(source)
    # In what something else installs, `.` usually means the root of another repository.
    for source in list(installers.get(".", ())):
        by_others = [pattern for pattern in installers if pattern != "." and source not in installers[pattern]]
        if is_targeted(repository.label(source.path), by_others):
            installers["."].remove(source)
    not_targeted = []
    self_installing = []
    for source in targets:
        path = repository.label(source.path)
        installed_by = {
            installer for pattern in installers if is_targeted(path, [pattern]) for installer in installers[pattern]
        }
        if installed_by <= {source} or source in bootstraps:
            not_targeted.append(source)
        elif source in installed_by:
            self_installing.append(source)
    return not_targeted or self_installing or list(targets)


def _installed_sources(sources: Iterable[Source], installed: set[Path]) -> Sequence[Source]:
    """Return the sources that the `installed` paths cover, and that therefore need not be rendered by themselves.

    For plain manifests and for a variant, all input files must be installed. For any other source, its path must be.
    """
    return [s for s in sources if (s.inputs <= installed if s.kind == plain.KIND or s.variant else s.path in installed)]


def _stays(part: Part, used: set[Path], installed: set[Path]) -> bool:
    """Return whether a part is still evaluated by itself.

    `installed` are the paths that GitOps resources and Helmfiles install, and `used` adds the inputs of other parts. A
    Helmfile stays unless it is empty, and a variant unless all its inputs are installed. A kustomization stays unless
    it is installed, because discovery has already dropped mere bases. Anything else stays unless it is used.
    """
    if part.installs_charts:
        return bool(part.rendered.documents or part.rendered.gaps)
    if part.label:
        return not part.rendered.inputs <= installed
    return part.path not in (installed if not part.plain and has_kustomization(part.path) else used)


def _uses(part: Part, path: Path) -> bool:
    """Return whether an input of the part is something else than the part itself, such as a subchart."""
    return path != part.path and not part.plain


def _without_files(part: Part, used: set[Path]) -> Part:
    """Remove the files from a plain directory that turned out to be a part of something else."""
    if not part.plain:
        return part
    documents = [document for document in part.rendered.documents if document.location.file not in used]
    gaps = [gap for gap in part.rendered.gaps if Path(gap.file) not in used]
    return Part(part.repository, part.path, Rendered(documents, gaps, part.rendered.inputs), plain=True)
