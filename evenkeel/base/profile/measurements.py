"""Reads and writes `evenkeel-dependencies.yaml`, which records whether each measured dependency is hard or soft.

Users commit this file. It is sorted and holds no counts or latencies, so measuring the same behavior again changes only
a date.
"""

from __future__ import annotations

import datetime
import os
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Literal

import msgspec
import yaml

from evenkeel.base.confidentiality import own_files
from evenkeel.base.inputs import bounded_file, bounded_yaml, yaml_comments
from evenkeel.base.inputs.limits import MIB
from evenkeel.base.profile.fields import MeasuredDependency, Profile
from evenkeel.base.profile.section import ProfileError, Section
from evenkeel.base.result.dependency_outcomes import DependencyOutcome
from evenkeel.base.wording import printable

FILE_NAME = "evenkeel-dependencies.yaml"
MAX_FILE_MIB = 1  # thousands of entries
HEADER = "# Measured by Evenkeel's fault dependency-block. Commit this file: audits read it.\n"
ADVICE = "correct the file, or delete it and measure again"


class _Document(Section, frozen=True):
    version: Literal[1]
    dependencies: tuple[MeasuredDependency, ...] = ()


def candidates(option: str = "", policy: Path | None = None, roots: Iterable[Path] = ()) -> list[Path]:
    """Return where the file is looked for, in order.

    That is only `option` if it is given. Otherwise it is beside the file `policy`, in those of the audited `roots`
    that are directories, and in the working directory.
    """
    if option:
        return [Path(option)]
    beside_policy = [policy.parent] if policy else []
    directories = [*beside_policy, *(root for root in roots if root.is_dir()), Path()]
    return list(dict.fromkeys(directory / FILE_NAME for directory in directories))


def locate(option: str = "", policy: Path | None = None, roots: Iterable[Path] = ()) -> Path:
    """Return the first of the `candidates` that exists, or else the first, where a new file belongs."""
    paths = candidates(option, policy, roots)
    return next((path for path in paths if os.path.lexists(path)), paths[0])


def apply(profile: Profile, option: str, policy: Path | None, roots: Iterable[Path] = ()) -> Profile:
    """Return the profile with the measurements in the file that `locate` finds, for a command that only reads them.

    Raises:
        ProfileError: The file is invalid, or `option` names one that does not exist.
    """
    return _with_entries(profile, load(option, policy, roots))


def load(option: str, policy: Path | None, roots: Iterable[Path] = ()) -> tuple[MeasuredDependency, ...]:
    """Return the entries of the file that `locate` finds. Raises `ProfileError` like `apply`."""
    path = locate(option, policy, roots)
    if option and not path.exists():
        raise ProfileError(f"--dependencies {path}: no such file; check the path")
    return read(path)


def add_to_profile(profile: Profile, path: Path) -> Profile:
    """Return the profile with the measurements in `path`, if that file exists. Raises `ProfileError` like `read`."""
    return _with_entries(profile, read(path))


def _with_entries(profile: Profile, entries: tuple[MeasuredDependency, ...]) -> Profile:
    return msgspec.structs.replace(profile, measured_dependencies=entries) if entries else profile


def read(path: Path) -> tuple[MeasuredDependency, ...]:
    """Return the entries of the file, or none if it does not exist.

    Raises:
        ProfileError: The file can't be read or is invalid. The message names the file and the entry.
    """
    if not os.path.lexists(path):
        return ()
    if not Path(os.path.realpath(path)).is_relative_to(path.parent.resolve()):
        raise ProfileError(f"{path} is a link that leaves its directory; name the file itself with --dependencies")
    try:
        content = bounded_file.read_regular_file(path, MAX_FILE_MIB * MIB)
        if content is None:
            raise ProfileError(f"{path}: the file is larger than {MAX_FILE_MIB} MiB; {ADVICE}")
        entries = msgspec.convert(bounded_yaml.load(bounded_file.decode(content)), _Document).dependencies
    except OSError as error:
        raise ProfileError(f"{path}: {error.strerror or error}; {ADVICE}") from error
    except yaml.YAMLError as error:
        raise ProfileError(f"{bounded_yaml.format_error(path, error)}; {ADVICE}") from error
    except ProfileError:
        raise
    except ValueError as error:  # also invalid UTF-8, and a date that does not exist
        raise ProfileError(f"{path}: {printable(str(error).replace('`', ''))[:300]}; {ADVICE}") from error
    seen = set()
    for entry in entries:
        if (entry.caller, entry.dependency) in seen:
            raise ProfileError(f"{path}: {entry.caller} has two entries for {entry.dependency}; remove one")
        seen.add((entry.caller, entry.dependency))
    return entries


def merge(
    entries: Iterable[MeasuredDependency], outcomes: Iterable[DependencyOutcome], date: datetime.date
) -> list[MeasuredDependency]:
    """Return the sorted entries, with `outcomes` in place of those for the same caller and dependency.

    An outcome that shows neither hard nor soft changes nothing.
    """
    by_edge = {(entry.caller, entry.dependency): entry for entry in entries}
    for outcome in outcomes:
        if outcome.strength is not None:
            by_edge[outcome.caller, outcome.dependency] = MeasuredDependency(
                caller=outcome.caller,
                dependency=outcome.dependency,
                strength=outcome.strength,
                response=outcome.response,
                recovers=outcome.recovers,
                date=date,
                workload_digest=outcome.workload_digest,
                probes=tuple(sorted(outcome.probes)),
            )
    return [by_edge[edge] for edge in sorted(by_edge)]


def record(path: Path, outcomes: Sequence[DependencyOutcome], date: datetime.date | None = None) -> bool:
    """Merge `outcomes` into the file as measured on `date` (default: today, UTC). Return whether it was written.

    Raises:
        ProfileError: The existing file is invalid, and is left as it is; or the file can't be written.
    """
    if all(outcome.strength is None for outcome in outcomes):
        return False
    entries = merge(read(path), outcomes, date or datetime.datetime.now(datetime.UTC).date())
    document = msgspec.json.decode(msgspec.json.encode(_Document(1, tuple(entries))))
    text = HEADER + yaml.safe_dump(document, sort_keys=False, width=120)
    try:
        earlier = bounded_file.read_text(path) if path.exists() else ""
        own_files.rewrite(path, yaml_comments.carry_over(earlier, text).encode())
    except OSError as error:
        raise ProfileError(f"{path} can't be written: {error.strerror}; name another with --dependencies") from error
    return True
