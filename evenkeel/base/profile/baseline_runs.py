"""Creates a baseline from the results of audits, and removes the entries that a later audit shows to be fixed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from datetime import date
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.profile.acceptance import WEAKNESS_KINDS
from evenkeel.base.profile.baseline import Baseline, Entry, FileEntry, FindingEntry, Impact, ServiceEntry, stable_name
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.matrix import MATRIX_CONTROL, Row
from evenkeel.base.result.model import TESTS_LAYER, Run, Verdict


class Audit(NamedTuple):
    """The result for one environment, with the number of unreadable manifests by file, relative to the baseline."""

    environment: str
    run: Run
    unreadable: Mapping[str, int]

    @property
    def rows(self) -> list[Row]:
        """The rows of its failure matrix."""
        return self.run.matrix.rows if self.run.matrix is not None else []

    @property
    def is_unevaluated(self) -> bool:
        """Whether the impact on no service is known."""
        return self.run.matrix is None or not self.run.matrix.has_evaluated_service


def record(audits: Sequence[Audit], expires: date) -> Baseline:
    """Return the baseline that accepts, until `expires`, everything that fails in the audits."""
    return Baseline(
        version=1,
        findings=tuple(entry for audit in audits for entry in _failing_findings(audit, expires)),
        services=tuple(entry for audit in audits for entry in _failing_services(audit, expires)),
        unreadable=tuple(
            FileEntry(file, count, environment=audit.environment, expires=expires)
            for audit in audits
            for file, count in audit.unreadable.items()
        ),
        unevaluated=tuple(
            Entry(environment=audit.environment, expires=expires) for audit in audits if audit.is_unevaluated
        ),
    )


def _failing_findings(audit: Audit, expires: date) -> Iterator[FindingEntry]:
    """Yield a baseline entry for each control, object and field that has failing findings in the audit.

    The failure matrix is skipped, because its failures are recorded as cells of services. Findings about broken tests
    are skipped, because a baseline must not accept them.
    """
    for control in audit.run.controls:
        if control.id == MATRIX_CONTROL or control.layer == TESTS_LAYER:
            continue
        failing = [finding for finding in control.findings if not finding.advice and finding.waiver is None]
        owners = {finding.object: finding.owner for finding in failing}
        for (name, field), count in Counter((finding.object, finding.field_key) for finding in failing).items():
            yield FindingEntry(
                control.id, name, field, count, environment=audit.environment, owner=owners[name], expires=expires
            )


def _failing_services(audit: Audit, expires: date) -> Iterator[ServiceEntry]:
    for row in audit.rows:
        down = bool(row.down_reason) and not row.waived
        impact = {cell.scenario.label: Impact.of(cell) for cell in row.cells if cell.fails}
        if down or impact:
            yield ServiceEntry(row.name, down, impact, environment=audit.environment, owner=row.owner, expires=expires)


def prune(baseline: Baseline, audit: Audit) -> Baseline:
    """Return the baseline without the entries that the audit shows to be fixed, and with improved entries reduced.

    No entry is added, and no expiry date changes. Three groups of entries stay unchanged: those of other environments,
    those of weaknesses, and those of controls that checked nothing because their input was unreadable.
    """
    unchecked = {
        control.id for control in audit.run.controls if control.verdict is Verdict.UNKNOWN and not control.checked
    }
    counts = Counter(
        (control.id, stable_name(finding.object), finding.field_key)
        for control in audit.run.controls
        for finding in control.findings
        if not finding.advice
    )
    rows = {row.name: row for row in audit.rows}

    def pruned_finding(entry: FindingEntry) -> FindingEntry | None:
        if entry.environment != audit.environment or entry.control in unchecked | WEAKNESS_KINDS:
            return entry
        return replace(entry, count=min(entry.count, counts[entry.key])) if counts[entry.key] else None

    def pruned_service(entry: ServiceEntry) -> ServiceEntry | None:
        if entry.environment != audit.environment or MATRIX_CONTROL in unchecked:
            return entry
        return _remaining_debt(entry, rows[entry.service]) if entry.service in rows else None

    def pruned_file(entry: FileEntry) -> FileEntry | None:
        if entry.environment != audit.environment:
            return entry
        count = min(entry.count, audit.unreadable.get(entry.file, 0))
        return replace(entry, count=count) if count else None

    return Baseline(
        version=1,
        findings=tuple(filter(None, map(pruned_finding, baseline.findings))),
        services=tuple(filter(None, map(pruned_service, baseline.services))),
        unreadable=tuple(filter(None, map(pruned_file, baseline.unreadable))),
        unevaluated=tuple(
            entry for entry in baseline.unevaluated if entry.environment != audit.environment or audit.is_unevaluated
        ),
    )


def _remaining_debt(entry: ServiceEntry, row: Row) -> ServiceEntry | None:
    """Return the entry with only the recorded scenarios that still exceed their limit or are unknown, or None.

    An impact that has improved replaces the recorded one. One that has worsened does not.
    """
    if row.down_reason:
        return entry  # it has no cells now
    impact = {}
    for cell in row.cells:
        recorded = entry.impact.get(cell.scenario.label)
        if recorded is None:
            continue
        direction = recorded.compare(cell)
        if cell.exceeds_limit or direction is Direction.UNKNOWN:
            impact[cell.scenario.label] = Impact.of(cell) if direction is Direction.BETTER else recorded
    return replace(entry, down=False, impact=impact) if impact else None
