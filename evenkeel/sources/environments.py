"""Detects what a path holds, renders it, and returns one snapshot per environment."""

from __future__ import annotations

import dataclasses
import io
import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

from msgspec.structs import replace

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import (
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from evenkeel.kube.snapshot import field_lines, gc_pause, manifests
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.simulation.builders.custom_resources import with_operands
from evenkeel.sources import alternatives, archives, description, discovery, naming, plain, stages
from evenkeel.sources.commented_out import commented_out_paths
from evenkeel.sources.dumps import several
from evenkeel.sources.dumps.reading import read_dump
from evenkeel.sources.entry_points import with_cluster_label, without_repeats
from evenkeel.sources.formats import helm_chart
from evenkeel.sources.grouping import Group, group_parts
from evenkeel.sources.model import Environment
from evenkeel.sources.parts import Part, assemble
from evenkeel.sources.purposes import guess_dump_purpose, guess_purposes
from evenkeel.sources.reconcile import is_installer
from evenkeel.sources.rendering import follow_installers, mentions_installer, render_repository
from evenkeel.sources.repository import RenderOptions, Repository
from evenkeel.sources.root import check_links, open_repository

_WORKLOADS = (Deployment, StatefulSet, DaemonSet, ReplicaSet, ReplicationController, Job, CronJob, Pod)


def read_environments(paths: Sequence[str | Path], options: RenderOptions) -> list[Environment]:
    """Return the environments in files and directories, at least one. The path `-` means standard input.

    What runs no pods is left out if there are other environments. What can't be rendered is a gap of its snapshot.

    Raises:
        OSError: A path does not exist, leaves its work tree through a link, or contradicts the options.
        LimitError: The input exceeds a limit.
    """
    files = [Path(path) for path in paths if str(path) != manifests.STDIN_PATH]
    check_links(files, options)
    stdin_text = manifests.Reader().read_stream(sys.stdin) if len(files) < len(paths) else None
    archive = next(filter(archives.is_archive, files), None)
    if archive is None:
        try:
            return _with_siblings(_read(files, stdin_text, options))
        except RecursionError:  # before Python 3.12, `os.walk` is recursive
            raise OSError("the input is nested too deeply to be read; audit a part of it") from None
    if len(paths) > 1:
        raise OSError(f"{archive}: an archive can't be combined with other paths; audit it by itself")
    with archives.unpacked(archive) as directory:
        root = _top_directory(directory)
        environments = _read([root], None, dataclasses.replace(options, root=root))
    return _with_siblings([_named_after_archive(environment, directory, archive) for environment in environments])


def _with_siblings(environments: Sequence[Environment]) -> list[Environment]:
    siblings = {environment.name: environment.snapshot for environment in environments}
    return [dataclasses.replace(environment, siblings=siblings) for environment in environments]


def _top_directory(directory: Path) -> Path:
    """Return the only directory in an unpacked archive, as that of a repository has, or else the archive's root."""
    entries = list(directory.iterdir())
    return entries[0] if len(entries) == 1 and entries[0].is_dir() else directory


def _named_after_archive(environment: Environment, directory: Path, archive: Path) -> Environment:
    """Replace the temporary directory in all file names. The result has no source that could be edited."""

    def rename(text: str) -> str:
        return text.replace(str(directory), str(archive))

    snapshot = environment.snapshot
    for objects in (*snapshot.objects.values(), snapshot.other_objects):
        for obj in objects:
            obj.file = rename(obj.file)
    snapshot.problems = [replace(problem, file=rename(problem.file)) for problem in snapshot.problems]
    snapshot.gaps = [replace(gap, file=rename(gap.file)) for gap in snapshot.gaps]
    if snapshot.cluster:
        snapshot.cluster["name"] = str(archive)
    return dataclasses.replace(environment, documents={})


def _read(paths: Sequence[Path], stdin_text: str | None, options: RenderOptions) -> list[Environment]:
    if (dump := read_dump(paths, stdin_text)) is not None:
        clusters = several.by_cluster(paths, dump, naming.WHOLE_INPUT)
        return [
            dataclasses.replace(_of_dump(name, dump), declared_as=name, always_gates=name == naming.WHOLE_INPUT)
            for name, dump in clusters.items()
        ]
    with gc_pause.paused():
        return _render(paths, stdin_text, options) or [assemble(naming.WHOLE_INPUT, [])]


def _render(paths: Sequence[Path], stdin_text: str | None, options: RenderOptions) -> list[Environment]:
    directories = [path.resolve() if path.is_dir() else path.parent.resolve() for path in paths]
    top = Path(os.path.commonpath(directories or [Path.cwd()]))
    inventories: dict[Repository, discovery.Inventory] = {}
    for path in paths:
        repository = open_repository(path, options)
        inventories.setdefault(repository, discovery.Inventory()).extend(discovery.search(repository, path))
    kinds = {source.kind for inventory in inventories.values() for source in inventory.sources}
    if (options.values or options.set_values) and helm_chart.KIND not in kinds:
        raise OSError("Helm values were given, but the input has no Chart.yaml; name the directory of a chart")
    dumps, dump_files = several.dumps_among([file for each in inventories.values() for file in each.files], top)
    for inventory in inventories.values():
        inventory.files = [file for file in inventory.files if file not in dump_files]
    results = [render_repository(repository, inventory, top) for repository, inventory in inventories.items()]
    parts = [each for result in results for part in result.parts for each in alternatives.split(part)]
    named_paths = [path.resolve() if path.is_dir() else path.parent.resolve() / path.name for path in paths]
    disabled = commented_out_paths(parts) - {*named_paths, *directories}
    parts = [part for part in parts if part.path not in disabled or _may_run_pods(part)]
    if stdin_text is not None:
        parts.append(_read_stdin(open_repository(top, options), top, stdin_text))
    installed = without_repeats([with_cluster_label(group) for result in results for group in result.groups])
    # What Flux leaves out may be proposed as report-only, which must not include what another tool installs.
    has_flux_cluster = any(group.is_flux_cluster for group in installed)
    apart = [part for part in parts if part.is_of_another_tool and has_flux_cluster]
    other_groups = group_parts([part for part in parts if part not in apart], top, keep_lone_label=has_flux_cluster)
    other_groups += group_parts(apart, top)
    others = [each for group in other_groups for each in follow_installers(group)]
    groups = [each for group in (*installed, *others) for each in stages.split(group)]
    all_parts = [*parts, *(part for group in (*installed, *others) for part in group.parts)]
    plain_files = {file for inventory in inventories.values() for file in inventory.files}
    unrendered = [part for part in parts if part.installs_charts and not part.rendered.documents]
    named = frozenset(path for part in unrendered for path in part.rendered.inputs)
    inputs = {path for part in all_parts if part not in unrendered for path in part.rendered.inputs}
    environments, left_out = _assemble_all(groups)
    read_paths = frozenset(((plain_files - named) | inputs) - left_out)
    # One overlay or file of a repository has no name by which a policy could list it, but the user has chosen it.
    is_part = not any(repository.root in named_paths for repository in inventories)
    return [
        dataclasses.replace(
            each,
            read_paths=read_paths,
            unrendered_paths=named - read_paths,
            always_gates=is_part and each.name == naming.WHOLE_INPUT,
        )
        for each in _with_dumps(environments, dumps)
    ]


def _may_run_pods(part: Part) -> bool:
    """Return whether a part has to be evaluated even if it is commented out, because it may be applied by hand."""
    return any(map(is_installer, part.rendered.documents)) or _is_relevant(assemble("", [part]).snapshot)


def _read_stdin(repository: Repository, top: Path, text: str) -> Part:
    field_lines.register_text(manifests.STDIN_NAME, text)
    if mentions_installer(text):
        return Part(repository, top, plain.parse_text(repository, Path(manifests.STDIN_NAME), text))
    return Part.from_snapshot(repository, top, manifests.read([manifests.STDIN_PATH], io.StringIO(text)))


def _assemble_all(groups: Sequence[Group]) -> tuple[list[Environment], set[Path]]:
    """Return the environments with their names and purposes. Of several, those that run no pods are left out.

    Also return the files of what is left out, but could affect the workloads of the others.
    """
    assembled = {group: assemble(naming.WHOLE_INPUT, group.parts) for group in groups}
    relevant = [group for group in groups if len(groups) == 1 or _is_relevant(assembled[group].snapshot)]
    relevant = relevant or list(groups[:1])
    if not relevant:
        return [], set()
    guesses = guess_purposes(relevant)
    names = naming.name_groups(relevant, [guess.purpose for guess in guesses])
    declared = naming.declared_names(relevant)
    destinations = description.find_destinations(relevant, declared)
    environments = [
        dataclasses.replace(
            assembled[group],
            name=names[index],
            declared_as=declared[index],
            guess=guesses[index],
            source_paths=tuple(map(group.parts[0].repository.label, group.sources)),
            rendered_from=description.describe(group),
            has_destination=destinations[index],
        )
        for index, group in enumerate(relevant)
    ]
    return environments, _files_beside([group for group in groups if group not in relevant], relevant)


def _files_beside(left_out: Sequence[Group], evaluated: Sequence[Group]) -> set[Path]:
    """Return the files that only `left_out` has, with objects that may be in the namespace of an evaluated workload."""
    namespaces = {None if obj.unplaced else obj.namespace for group in evaluated for obj in group.workloads}
    objects = (obj for group in left_out for part in group.parts for obj in part.objects)
    files = {obj.file for obj in objects if obj.unplaced or not namespaces.isdisjoint((None, obj.namespace))}
    if files:
        files -= {obj.file for group in evaluated for part in group.parts for obj in part.objects}
    return {Path(file).absolute() for file in files}


def _with_dumps(rendered: Sequence[Environment], dumps: Mapping[str, Snapshot]) -> list[Environment]:
    """Add the dumps that lie in a repository."""
    environments = [each for each in rendered if not dumps or _is_relevant(each.snapshot)]
    environments = [
        dataclasses.replace(each, name=naming.beside_dumps(each.name, dumps.keys())) for each in environments
    ]
    return environments + [
        dataclasses.replace(_of_dump(name, dump), guess=guess_dump_purpose(name)) for name, dump in dumps.items()
    ]


def _of_dump(name: str, dump: Snapshot) -> Environment:
    return Environment(name, dump, rendered_from="cluster dump", has_destination=True)


def _is_relevant(snapshot: Snapshot) -> bool:
    """Return whether the snapshot has workloads, or may have some in what could not be read."""
    if snapshot.gaps or snapshot.problems:
        return True
    try:
        complete = snapshot.derive(with_operands)
    except Unreadable:
        return True
    return any(complete.objects.get(model) for model in _WORKLOADS)
