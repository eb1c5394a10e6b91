"""Gives each environment a name that its owner recognizes, and that is the same in every checkout.

A `Group` is a discovered environment. Its `label` is the environment that its paths suggest, such as `prod`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from pathlib import Path

from evenkeel.sources.directory_names import (
    application_directory,
    declares_environment,
    environment_label,
    stage_word,
)
from evenkeel.sources.formats import helm_chart
from evenkeel.sources.grouping import Group
from evenkeel.sources.model import Purpose

WHOLE_INPUT = "."
"""The name of the only environment, if nothing else names it."""

_MAX_JOINED_DIRECTORIES = 3


def name_groups(groups: Sequence[Group], purposes: Sequence[Purpose]) -> list[str]:
    """Return a distinct name for each group, which is the manifests of one environment.

    Each group has three possible names (see `_choices`), and gets the first one that is free. If several groups want
    the same name, the one that matters most gets it. If they matter equally, they all try their next name. A group that
    has run out of names gets a number.
    """
    if len(groups) == 1:
        return [_with_label(groups[0].path, groups[0].label)]
    # The lowest rank matters most: the purpose decides, and then whether GitOps resources install the group.
    ranks = [(purpose, not group.gitops) for group, purpose in zip(groups, purposes, strict=True)]
    deployed = [group for group, purpose in zip(groups, purposes, strict=True) if purpose is Purpose.DEPLOYED]
    choices = [_choices(group, deployed) for group in groups]
    installed_directories = {parent for group in deployed for file in group.files for parent in Path(file).parents}
    for index, group in enumerate(groups):
        if purposes[index] is Purpose.NOT_INSTALLED and _shares_directory(group, installed_directories):
            # The bare directory name would suggest that nothing in that directory is installed.
            _, located, by_file = choices[index]
            choices[index] = [f"other files in {located}"] * 2 + [by_file]
    names: dict[int, str] = {}
    for level in range(len(choices[0])):
        wanted = {index: names_by_level[level] for index, names_by_level in enumerate(choices) if index not in names}
        claims = Counter((name, ranks[index]) for index, name in wanted.items())
        for index in sorted(wanted, key=ranks.__getitem__):
            is_tied = claims[wanted[index], ranks[index]] > 1
            if not is_tied and wanted[index] not in names.values():
                names[index] = wanted[index]
    for index in (index for index in range(len(groups)) if index not in names):
        numbered = (f"{choices[index][-1]}-{number}" for number in range(1, 2 * len(groups) + 1))
        names[index] = next(name for name in numbered if name not in names.values())
    return [names[index] for index in range(len(groups))]


def _declared_label(group: Group) -> str:
    """Return the group's label if it certainly names an environment, as in `clusters/NAME`, or an empty string."""
    label = group.label or environment_label(Path(group.directory).parts)
    paths = (source.relative_to(group.top).parts for source in group.sources if source.is_dir())
    is_certain = group.is_remote_cluster or any(declares_environment(label, segments) for segments in paths)
    return label if is_certain and not group.side_directory else ""


def _shares_directory(group: Group, directories: Collection[Path]) -> bool:
    """Return whether a directory that the group could be named after is among `directories`."""
    own = {group.top / group.directory, *group.sources}
    return any(directory in directories for directory in own - {group.top})


def _is_overlay_of_one_application(group: Group, deployed: Sequence[Group]) -> bool:
    """Return whether the group is like `apps/web/prod`, and the applications beside `apps/web` are in other groups."""
    application = Path(application_directory(Path(group.directory).parts))
    if group.gitops or len(application.parts) < 2:
        return False
    own = group.top / application
    sources = (source for other in deployed for source in other.sources)
    return any(source.is_relative_to(own.parent) and not source.is_relative_to(own) for source in sources)


def _choices(group: Group, deployed: Sequence[Group]) -> list[str]:
    """Return the three names that a group could have, from the shortest to the most specific.

    The first is usually its label, which is an environment's name such as `prod`, or else its path. The second is its
    directory, and the third is its first file. Both also show the label, as in `apps/web (prod)`.
    """
    short = _with_label(group.path, group.label) if group.label else _declared_label(group) or group.path
    if group.label and (group.is_remote_cluster or group.is_flux_cluster):
        short = group.label
    # `prod` would be a misleading name for `apps/web/prod` if the other applications are in other groups.
    is_too_general = short == Path(group.directory).name and _is_overlay_of_one_application(group, deployed)
    if not group.label and group.parts[0].kind == helm_chart.KIND and _runs_only_production(group):
        short = stage_word(group.production_namespaces[0])  # such as `prod` for a chart that runs in `shop-prod`
    elif short == WHOLE_INPUT or is_too_general:
        short = _unlabelled(group)
    located = _with_label(_unlabelled(group), group.label)
    files = (Path(file) for file in group.files)
    first_file = min((file for file in files if file.is_relative_to(group.top)), default=None)
    by_file = _with_label(first_file.relative_to(group.top).as_posix(), group.label) if first_file else located
    return [short, located, by_file]


def _runs_only_production(group: Group) -> bool:
    return bool(group.workloads) and {workload.namespace for workload in group.workloads} == set(
        group.production_namespaces
    )


def _with_label(path: str, label: str) -> str:
    if set(Path(label).parts) <= set(Path(path).parts):
        return path
    return label if path == WHOLE_INPUT else f"{path} ({label})"


def _unlabelled(group: Group) -> str:
    """Return the directory of the group's sources, or else the names of several."""
    if group.has_only_chart_defaults:
        return "default-values" if group.directory == WHOLE_INPUT else f"{group.directory} (default values)"
    if group.directory != WHOLE_INPUT:
        return group.directory
    directories = sorted({(*source.relative_to(group.top).parts, "top-level")[0] for source in group.sources})
    return "+".join(directories) if len(directories) <= _MAX_JOINED_DIRECTORIES else "other-directories"
