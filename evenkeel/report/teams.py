"""Totals the results of a run by team. An object's team is the owner that its labels or annotations name."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass

from evenkeel.base.result.matrix import Effect
from evenkeel.base.result.model import NO_OWNER, Run
from evenkeel.base.wording import join_truncated
from evenkeel.report import service_counts, wording

COLUMNS = ("services", "failing", "unknown", "findings", "waived")


@dataclass
class Team:
    """The totals of one owner, whose `name` is empty for the objects without one.

    Of its `services`, `failing` are down or have a cell over its limit, and `unknown` are not failing but have a `?`
    cell. `findings` counts those that fail a control, and `waived` those that a waiver or the baseline accepts.
    """

    name: str = ""
    services: int = 0
    failing: int = 0
    unknown: int = 0
    findings: int = 0
    waived: int = 0

    @property
    def label(self) -> str:
        """The name for display."""
        return self.name or NO_OWNER

    @property
    def numbers(self) -> tuple[int, ...]:
        """The totals in the order of `COLUMNS`."""
        return self.services, self.failing, self.unknown, self.findings, self.waived


def totals(runs: Iterable[Run]) -> list[Team]:
    """Return the totals of each team over all `runs`, the worst first. The list is empty if nothing has an owner."""
    teams: defaultdict[str, Team] = defaultdict(Team)
    for run in runs:
        for rows in service_counts.application_services(run.matrix.rows if run.matrix is not None else ()):
            cells = [cell for row in rows for cell in row.cells]
            is_failing = any(row.down_reason and not row.waived for row in rows) or any(cell.fails for cell in cells)
            for owner in {row.owner for row in rows}:
                teams[owner].services += 1
                teams[owner].failing += is_failing
                teams[owner].unknown += not is_failing and any(cell.effect is Effect.UNKNOWN for cell in cells)
        for finding in (finding for control in run.controls for finding in control.findings if not finding.advice):
            teams[finding.owner].findings += finding.waiver is None
            teams[finding.owner].waived += finding.waiver is not None
    for name, team in teams.items():
        team.name = name
    if not any(teams.keys()):
        return []
    return sorted(teams.values(), key=lambda team: (-team.failing, -team.findings, -team.unknown, team.name))


def describe(runs: Iterable[Run]) -> str:
    """Name the teams with the most failures in one sentence; empty if none has any, or if there is only one team."""
    teams = totals(runs)
    failures = [
        f"{team.label} {team.failing:,} of {wording.count(team.services, 'service')}"
        if team.failing
        else f"{team.label} {wording.count(team.findings, 'finding')}"
        for team in teams
        if team.failing or team.findings
    ]
    return f"Failing by --owner: {join_truncated(failures, 4)}." if failures and len(teams) > 1 else ""
