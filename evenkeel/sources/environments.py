"""Returns one snapshot per environment: those that the policy declares, or else those that are discovered.

During discovery, a part is the objects of one chart, kustomization or directory, and a group is the parts that run in
one cluster. Each group becomes an environment.
"""

from __future__ import annotations

import dataclasses
import io
import os
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from evenkeel.base.inputs.limits import MAX_ENVIRONMENTS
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
from evenkeel.sources import alternatives, archives, declaring, description, discovery, naming, plain, stages
from evenkeel.sources.commented_out import commented_out_paths
from evenkeel.sources.declared import declaration as declarations
from evenkeel.sources.directory_names import is_production
from evenkeel.sources.dumps import several
from evenkeel.sources.dumps.reading import read_dump
from evenkeel.sources.entry_points import with_cluster_label, without_repeats
from evenkeel.sources.formats import helm_chart
from evenkeel.sources.grouping import Group, group_parts
from evenkeel.sources.model import Environment, with_siblings
from evenkeel.sources.parts import Part, assemble
from evenkeel.sources.purposes import guess_purposes
from evenkeel.sources.reconcile import is_installer, mentions_installer
from evenkeel.sources.rendering import follow_installers, render_repository
from evenkeel.sources.repository import RenderOptions, Repository
from evenkeel.sources.root import check_links, open_repository
from evenkeel.sources.selection import select_environments
lazy from evenkeel.sources.declared import inputs as declared_inputs
lazy from evenkeel.sources.declared import rendering as declared_rendering

_WORKLOADS = (Deployment, StatefulSet, DaemonSet, ReplicaSet, ReplicationController, Job, CronJob, Pod)


def read_environments(
    paths: Sequence[str | Path], options: RenderOptions, policy: str = "", patterns: Sequence[str] = ()
) -> list[Environment]:
    """Return the declared environments that have a source in the paths, or else what `discover` finds in them.

    `policy` and `patterns` are the values of `--policy` and `--environment`. An environment that the user explicitly
    asks for gates the audit, which means that its findings can fail it.

    Raises:
        ProfileError: The policy is invalid.
        SourceError: A declared source does not exist.
        SelectionError: A pattern matches nothing.
        OSError, LimitError: As for `discover`.
    """
    files = list(map(Path, paths))
    check_links(files, options)
    is_in_repository = bool(files) and all(map(os.path.exists, files)) and not any(map(archives.is_archive, files))
    declaration = declarations.find(files, options, policy) if is_in_repository else None
    if declaration is None or not (within := declaration.names_within(files)):
        return select_environments(discover(paths, options), patterns)
    declaration.check_covers(files)
    environments = declared_rendering.render_selected(declaration, within, patterns)
    has_all_environments = len(environments) == len(declaration.environments)
    outside = declared_inputs.outside(declaration.repository, environments) if has_all_environments else []
    return [dataclasses.replace(environment, outside=outside) for environment in environments]


def discover(paths: Sequence[str | Path], options: RenderOptions) -> list[Environment]:
    """Return the environments in files and directories, at least one and the largest first. `-` is standard input.

    What runs no pods is left out if there are other environments. What can't be rendered is a gap of its snapshot.

    Raises:
        OSError: A path does not exist, leaves its work tree through a link, or contradicts the options.
        LimitError: The input exceeds a limit.
    """
    files = [Path(path) for path in paths if str(path) != manifests.STDIN_PATH]
    check_links(files, options)
    if len(paths) == len(files) == 1 and files[0].is_file() and (snapshot := _saved_snapshot(files[0])) is not None:
        return [Environment(naming.WHOLE_INPUT, snapshot, rendered_from="snapshot")]
    stdin_text = manifests.Reader().read_stream(sys.stdin.buffer) if len(files) < len(paths) else None
    archive = next(filter(archives.is_archive, files), None)
    if archive is None:
        try:
            return with_siblings(_read(files, stdin_text, options))
        except RecursionError:
            raise OSError("the input is nested too deeply to be read; audit a part of it") from None
    if len(paths) > 1:
        raise OSError(f"{archive}: an archive can't be combined with other paths; audit it by itself")
    with archives.unpacked(archive) as directory:
        root = _top_directory(directory)
        environments = _read([root], None, dataclasses.replace(options, root=root))
    return with_siblings([_named_after_archive(environment, directory, archive) for environment in environments])


def _saved_snapshot(file: Path) -> Snapshot | None:
    from evenkeel.kube.snapshot import saved  # imported late: only saved snapshots need its patterns

    try:
        return saved.load(file) if saved.is_snapshot(file) else None
    except saved.SnapshotFileError as error:
        raise OSError(str(error)) from error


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
    return dataclasses.replace(environment, documents={}, declare=lambda: None)


def _read(paths: Sequence[Path], stdin_text: str | None, options: RenderOptions) -> list[Environment]:
    if (dump := read_dump(paths, stdin_text)) is not None:
        clusters = several.by_cluster(paths, dump, naming.WHOLE_INPUT)
        return [Environment(name, dump, rendered_from="cluster dump") for name, dump in clusters.items()]
    with gc_pause.paused():
        return _render(paths, stdin_text, options)


def _render(paths: Sequence[Path], stdin_text: str | None, options: RenderOptions) -> list[Environment]:
    """Return the environments that are discovered in files that are not a cluster dump, at least one.

    Each chart, kustomization and directory of manifests is rendered into a part, which is a set of objects that are
    always applied together. The parts that run in one cluster form a group, and each group becomes an environment. The
    files of a dump among the manifests are not audited, but listed as `outside`.
    """
    directories = [path.resolve() if path.is_dir() else path.parent.resolve() for path in paths]
    top = Path(os.path.commonpath(directories or [Path.cwd()]))
    inventories: dict[Repository, discovery.Inventory] = {}
    for path in paths:
        repository = open_repository(path, options)
        inventories.setdefault(repository, discovery.Inventory()).extend(discovery.search(repository, path))
    kinds = {source.kind for inventory in inventories.values() for source in inventory.sources}
    if (options.values or options.set_values) and helm_chart.KIND not in kinds:
        raise OSError("Helm values were given, but the input has no Chart.yaml; name the directory of a chart")
    _check_count(len({source.variant for inventory in inventories.values() for source in inventory.sources}))
    dump_files = several.dump_files([file for inventory in inventories.values() for file in inventory.files], top)
    for inventory in inventories.values():
        inventory.files = [file for file in inventory.files if file not in dump_files]
    results = [render_repository(repository, inventory, top) for repository, inventory in inventories.items()]
    parts = [split_part for result in results for part in result.parts for split_part in alternatives.split(part)]
    named_paths = [path.resolve() if path.is_dir() else path.parent.resolve() / path.name for path in paths]
    # Drop what a kustomization lists only in a comment, unless the user named it or it may run pods.
    commented_out = commented_out_paths(parts) - {*named_paths, *directories}
    parts = [part for part in parts if part.path not in commented_out or _may_run_pods(part)]
    if stdin_text is not None:
        parts.append(_read_stdin(open_repository(top, options), top, stdin_text))
    gitops_groups = without_repeats([with_cluster_label(group) for result in results for group in result.groups])
    other_groups = _group_other_parts(
        parts, top, has_flux_cluster=any(group.is_flux_cluster for group in gitops_groups)
    )
    groups = [stage for group in (*gitops_groups, *other_groups) for stage in stages.split(group)]
    all_parts = [*parts, *(part for group in (*gitops_groups, *other_groups) for part in group.parts)]
    # Record which files were really evaluated. Those that only an unrendered Helmfile names were not.
    plain_files = {file for inventory in inventories.values() for file in inventory.files}
    unrendered_helmfiles = [part for part in parts if part.is_unrendered_helmfile]
    unrendered_inputs = frozenset(path for part in unrendered_helmfiles for path in part.rendered.inputs)
    rendered_inputs = {path for part in all_parts if part not in unrendered_helmfiles for path in part.rendered.inputs}
    environments, left_out_files = _assemble_all(groups, named_paths)
    read_paths = frozenset(((plain_files - unrendered_inputs) | rendered_inputs) - left_out_files)
    dumps = sorted(os.path.relpath(file, top) for file in dump_files)
    return [
        dataclasses.replace(
            environment, read_paths=read_paths, unrendered_paths=unrendered_inputs - read_paths, outside=dumps
        )
        for environment in environments or [assemble(naming.WHOLE_INPUT, [])]
    ]


def _group_other_parts(parts: Sequence[Part], top: Path, *, has_flux_cluster: bool) -> list[Group]:
    """Group the parts that no GitOps entry point installs, and add what their own GitOps resources install."""
    # Beside a Flux cluster, a group that Flux does not install may be proposed as report-only. What another tool, such
    # as Helmfile or Terraform, installs is deployed all the same, so it gets groups of its own.
    of_other_tools = [part for part in parts if part.is_of_another_tool and has_flux_cluster]
    groups = group_parts([part for part in parts if part not in of_other_tools], top, keep_lone_label=has_flux_cluster)
    groups += group_parts(of_other_tools, top)
    return [followed for group in groups for followed in follow_installers(group)]


def _check_count(environments: int) -> None:
    if environments > MAX_ENVIRONMENTS.value:
        raise MAX_ENVIRONMENTS.exceeded("declare `environments` in evenkeel.yaml, because the input has more than")


def _may_run_pods(part: Part) -> bool:
    """Return whether a part has to be evaluated even if it is commented out, because it may be applied by hand."""
    return any(map(is_installer, part.rendered.documents)) or _is_relevant(assemble("", [part]).snapshot)


def _read_stdin(repository: Repository, top: Path, text: str) -> Part:
    field_lines.register_text(manifests.STDIN_NAME, text)
    if mentions_installer(text):
        return Part(repository, top, plain.parse_text(repository, Path(manifests.STDIN_NAME), text))
    return Part.from_snapshot(repository, top, manifests.read([manifests.STDIN_PATH], io.BytesIO(text.encode())))


def _assemble_all(groups: Sequence[Group], paths: Sequence[Path]) -> tuple[list[Environment], set[Path]]:
    """Return a named environment for each group, the largest first, and the files that were left out but may matter.

    Groups that run no pods are left out, but the first group is kept if none runs any. The files are those of the
    omitted groups that could affect the workloads of the others.
    """
    assembled = {group: assemble(naming.WHOLE_INPUT, group.parts) for group in groups}
    relevant = [group for group in groups if len(groups) == 1 or _is_relevant(assembled[group].snapshot)]
    relevant = relevant or list(groups[:1])
    if not relevant:
        return [], set()
    _check_count(len(relevant))
    guesses = guess_purposes(relevant)
    names = naming.name_groups(relevant, [guess.purpose for guess in guesses])

    def largest_first(index: int) -> tuple[int, ...]:
        group = relevant[index]
        size = len(group.workloads) + len(assembled[group].snapshot.gaps)
        return -size, guesses[index].purpose, not is_production(names[index])

    environments = [
        dataclasses.replace(
            assembled[group],
            name=names[index],
            declare=partial(declaring.declare, group, paths),
            guess=guesses[index],
            source_paths=tuple(map(group.parts[0].repository.label, group.sources)),
            rendered_from=description.describe(group),
            inputs=frozenset(path for part in group.parts for path in part.rendered.inputs).union(
                map(Path, group.files)
            ),
        )
        for index, group in enumerate(relevant)
    ]
    ordered = [environments[index] for index in sorted(range(len(relevant)), key=largest_first)]
    return ordered, _files_beside([group for group in groups if group not in relevant], relevant)


def _files_beside(left_out: Sequence[Group], evaluated: Sequence[Group]) -> set[Path]:
    """Return the files that only `left_out` has, with objects that may be in the namespace of an evaluated workload."""
    # An `unplaced` object names no namespace, so it may be applied to any. None stands for any namespace.
    namespaces = {None if obj.unplaced else obj.namespace for group in evaluated for obj in group.workloads}
    objects = (obj for group in left_out for part in group.parts for obj in part.objects)
    files = {obj.file for obj in objects if obj.unplaced or not namespaces.isdisjoint((None, obj.namespace))}
    if files:
        files -= {obj.file for group in evaluated for part in group.parts for obj in part.objects}
    return {Path(file).absolute() for file in files}


def _is_relevant(snapshot: Snapshot) -> bool:
    """Return whether the snapshot has workloads, or may have some in what could not be read."""
    if snapshot.gaps or snapshot.problems:
        return True
    try:
        complete = snapshot.derive(with_operands)
    except Unreadable:
        return True
    return any(complete.objects.get(model) for model in _WORKLOADS)
