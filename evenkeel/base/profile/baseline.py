"""The baseline: failures that existed when Evenkeel was adopted, and that are accepted as debt until they expire.

A waiver accepts a cause and all of its consequences. In contrast, a baseline entry accepts only the failure that was
recorded, so a new or worse failure still fails the run.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from datetime import date
from pathlib import Path
from typing import Annotated, Literal

import msgspec
import yaml
from msgspec import Meta

from evenkeel.base.profile.reading import read_file
from evenkeel.base.profile.section import Section
from evenkeel.base.result.cell_comparison import Direction, compare
from evenkeel.base.result.matrix import Cell, Effect
from evenkeel.base.result.plan import Weakness

FILE_NAME = "evenkeel-baseline.yaml"
HEADER = """\
# Failures that are accepted as debt until they expire. Anything new or worse fails the audit.
# `evenkeel init --prune` removes the entries that are fixed.
"""
_GENERATED_SUFFIX = re.compile(r"-[2456789bcdfghkmt]{10}$")  # the hash of the content, in Kustomize's alphabet

Count = Annotated[int, Meta(ge=1)]


def stable_name(reference: str) -> str:
    """Return the reference of an object without the suffix that changes with a generated object's content."""
    return _GENERATED_SUFFIX.sub("", reference)


class Entry(Section, frozen=True, kw_only=True, omit_defaults=True):
    """What all entries have. `environment` is empty for a cluster, and `expires` is the last valid day."""

    environment: str = ""
    owner: str = ""
    expires: date


class FindingEntry(Entry, frozen=True):
    """Up to `count` findings of a control about one field of an object."""

    control: str
    object: str
    field: str = ""
    count: Count = 1
    max_outage_s: Mapping[str, float] = {}  # for `limit-exceeded`, the only scenarios that are accepted

    @property
    def key(self) -> tuple[str, str, str]:
        """What identifies its findings. Messages and values are no part of that: an age changes every day."""
        return self.control, stable_name(self.object), self.field


class Impact(Section, frozen=True, omit_defaults=True):
    """The recorded impact of one scenario. The fields are those of a `Cell`."""

    effect: Effect
    possible: bool = False
    blocked: bool = False
    seconds: float | None = None
    share: float | None = None

    @classmethod
    def of(cls, cell: Cell) -> Impact:
        """Return the impact that a cell shows."""
        return cls(cell.effect, cell.possible, cell.blocked, cell.seconds, cell.share)

    def compare(self, cell: Cell) -> Direction | None:
        """Return how `cell` differs from this impact, under the cell's own limit, or None if it does not."""
        recorded = Cell(scenario=cell.scenario, allowed_s=cell.allowed_s, **msgspec.structs.asdict(self))
        return compare(recorded, cell)


class ServiceEntry(Entry, frozen=True):
    """A service that is down, or its cells that exceed their limit, by the label of their scenario."""

    service: str
    down: bool = False
    impact: Mapping[str, Impact] = {}

    def covers(self, cell: Cell | None) -> bool:
        """Return whether the cell is no worse than recorded. None stands for a service that is down now."""
        if cell is None:
            return self.down
        recorded = self.impact.get(cell.scenario.label)
        return recorded is not None and recorded.compare(cell) is not Direction.WORSE


class FileEntry(Entry, frozen=True):
    """Up to `count` unreadable manifests in a file, whose path is relative to the baseline. They stay `?` rows."""

    file: str
    count: Count = 1


class Baseline(Section, frozen=True, omit_defaults=True):
    """The content of a baseline file."""

    version: Literal[1]
    findings: tuple[FindingEntry, ...] = ()
    services: tuple[ServiceEntry, ...] = ()
    unreadable: tuple[FileEntry, ...] = ()
    unevaluated: tuple[Entry, ...] = ()  # the environments in which no service can be evaluated

    @property
    def entries(self) -> tuple[Entry, ...]:
        """The entries of all kinds."""
        return *self.findings, *self.services, *self.unreadable, *self.unevaluated


EMPTY = Baseline(version=1)


class Debt:
    """The entries of a baseline that are valid in one environment on one day. It counts the findings that it covers."""

    def __init__(self, baseline: Baseline = EMPTY, environment: str = "", today: date = date.min) -> None:
        def is_valid(entry: Entry) -> bool:
            return entry.environment == environment and entry.expires >= today

        self.expired = [entry for entry in baseline.entries if entry.environment == environment and not is_valid(entry)]
        self.covers_unevaluated = any(map(is_valid, baseline.unevaluated))
        self._findings = {entry.key: entry for entry in baseline.findings if is_valid(entry)}
        self._entries = list(filter(is_valid, baseline.findings))
        self._services = {entry.service: entry for entry in baseline.services if is_valid(entry)}
        self._files = {entry.file: entry for entry in baseline.unreadable if is_valid(entry)}
        self._seen: Counter[tuple[str, str, str]] = Counter()

    def for_finding(self, control: str, reference: str, field: str) -> FindingEntry | None:
        """Return the entry that covers one more finding of a control about a field of an object, or None."""
        key = control, stable_name(reference), field
        self._seen[key] += 1
        entry = self._findings.get(key)
        return entry if entry is not None and self._seen[key] <= entry.count else None

    def covers_weakness(self, weakness: Weakness) -> bool:
        """Return whether an entry has the weakness's kind, workload and dependency, and allows all of its outages.

        An entry without `max_outage_s` allows any outage. With it, a scenario that is not listed has a limit of 0.
        """
        key = weakness.kind.value, stable_name(weakness.workload), weakness.dependency
        return any(
            not limits or all(weakness.outage_s(name) <= limits.get(name, 0) for name in weakness.outages)
            for limits in (entry.max_outage_s for entry in self._entries if entry.key == key)
        )

    def for_cell(self, service: str, cell: Cell | None) -> ServiceEntry | None:
        """Return the entry that covers a cell of a service, or its being down now if `cell` is None."""
        entry = self._services.get(service)
        return entry if entry is not None and entry.covers(cell) else None

    def covers_file(self, file: str, problem_count: int) -> bool:
        """Return whether so many unreadable manifests are accepted in a file, named as in a `FileEntry`."""
        return file in self._files and problem_count <= self._files[file].count

    def unseen(self) -> list[FindingEntry]:
        """Return the entries that `for_finding` was never asked about."""
        return [entry for key, entry in self._findings.items() if not self._seen[key]]


def read(path: Path) -> Baseline:
    """Return the baseline in a file.

    Raises:
        ProfileError: The file is unreadable or invalid.
    """
    values, _ = read_file(path, Baseline)
    return msgspec.convert(values, Baseline, strict=False)


def render(baseline: Baseline) -> str:
    """Return the text of a baseline file. It has one line for each entry, so that a diff shows whole entries."""
    sections = msgspec.structs.asdict(baseline)
    lines = [f"version: {sections.pop('version')}"]
    for section, entries in sections.items():
        lines += [f"{section}:", *sorted(f"  - {flow_style(entry)}" for entry in entries)] if entries else []
    return HEADER + "\n".join(lines) + "\n"


def flow_style(entry: Entry) -> str:
    """Return an entry as one line of YAML."""
    values = msgspec.to_builtins(entry, builtin_types=[date])
    return yaml.safe_dump(values, default_flow_style=True, sort_keys=False, width=float("inf")).strip()
