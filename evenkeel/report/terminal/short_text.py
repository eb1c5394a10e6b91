"""Renders the audit of a repository for the terminal, on about two screens however large it is."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from textwrap import shorten

from rich.text import Text

from evenkeel.base.result.model import TESTS_LAYER, Run, State, Verdict
from evenkeel.base.wording import join_truncated, one_line
from evenkeel.report import (
    coverage,
    environment_headline,
    environments,
    matrix,
    matrix_notes,
    service_counts,
    table,
    wording,
)
from evenkeel.report.environments import Failure, rows_of
from evenkeel.report.fixes import merge_fixes, rank_fixes
from evenkeel.report.terminal import text
from evenkeel.report.terminal.text import BufferedConsole

MAX_LINES = 100
MAX_ENTRY_LENGTH = 300  # characters
MIN_NAME_WIDTH = 4


@dataclass(frozen=True)
class _Limits:
    """How many entries each section shows."""

    environments: int
    matrices: int
    rows: int  # of all matrices together
    notes: int
    detailed_controls: int  # with a finding and the remedy
    controls: int


_LIMITS = (
    _Limits(environments=20, matrices=6, rows=30, notes=5, detailed_controls=10, controls=20),
    _Limits(environments=15, matrices=4, rows=20, notes=4, detailed_controls=5, controls=12),
    _Limits(environments=12, matrices=3, rows=15, notes=3, detailed_controls=3, controls=8),
    _Limits(environments=10, matrices=2, rows=10, notes=3, detailed_controls=2, controls=6),
    _Limits(environments=10, matrices=2, rows=8, notes=3, detailed_controls=1, controls=5),
    _Limits(environments=8, matrices=1, rows=6, notes=2, detailed_controls=1, controls=4),
    _Limits(environments=8, matrices=1, rows=6, notes=1, detailed_controls=1, controls=4),
    _Limits(environments=5, matrices=1, rows=3, notes=1, detailed_controls=0, controls=3),
)
"""The first of these whose output fits is used."""


def render(runs: Sequence[Run], *, width: int = 100, color: bool = False, brief: bool = False) -> str:
    """Return the summary of one run per environment. A single run that fits is rendered as by `text.render`."""
    if len(runs) == 1 and runs[0].cluster.gates:
        output = text.render(runs[0], width=width, color=color, brief=brief)
        if _fits(output):
            return output
    summary = _Summary(runs, brief=brief)
    for limits in _LIMITS:
        output = summary.render(BufferedConsole(width, color=color), limits)
        if _fits(output):
            break
    return output


def _fits(output: str) -> bool:
    return output.count("\n") < MAX_LINES


class _Summary:
    """The content of all sections, which is computed once and then printed within different limits."""

    def __init__(self, runs: Sequence[Run], *, brief: bool) -> None:
        self.all_runs = environments.worst_first(runs)
        self.runs = environments.gating(self.all_runs)
        self.several = len(self.runs) > 1
        self.brief = brief
        self.groups = environments.group_by_matrix(run for run in self.runs if rows_of(run))
        self.failures = environments.failures(self.runs)
        self.fixes = merge_fixes(fix for run in self.runs for fix in rank_fixes(rows_of(run), run.controls))

    def render(self, console: BufferedConsole, limits: _Limits) -> str:
        worst = self.runs[0]
        console.print(text.header(worst, with_environment=not self.several))
        console.print(coverage.describe_coverage(self.runs))
        if paragraphs := environment_headline.headline(self.all_runs):
            console.print("", *paragraphs, sep="\n", style="bold")
        if report_only := environment_headline.report_only(self.all_runs):
            console.print(report_only)
        if len(self.all_runs) > 1:
            self._print_environments(console, limits)
        self._print_matrices(console, limits)
        rows = [row for group in self.groups for row in rows_of(group[0])]
        _print_notes(console, "Not evaluated", "?", coverage.gap_lines(self.runs), limits.notes)
        _print_notes(console, "Through dependencies", "-", matrix_notes.chains(rows_of(worst)), limits.notes)
        _print_notes(console, "Unknown", "?", matrix_notes.unknown_reasons(rows), limits.notes)
        fixes = [(f"{number}.", str(fix)) for number, fix in enumerate(self.fixes[: limits.notes + 1], 1)]
        text.print_list(console, "Fix first", fixes)
        matrices = [run.matrix for run in self.runs if run.matrix and matrix.services_of(run.matrix.rows)]
        assumptions = list(dict.fromkeys(line for each in matrices for line in each.assumed_defaults))
        _print_notes(console, "Assumed", "-", assumptions, limits.notes)
        self._print_what_if(console, limits)
        if not self.brief:
            self._print_controls(console, limits)
        if not self.several and worst.diff_from_earlier is not None:
            console.print("", wording.describe_diff(worst.diff_from_earlier), sep="\n")
        if debt := wording.describe_debt(self.runs):
            console.print("", debt, sep="\n", style=text.STYLES[Verdict.WAIVED])
        one_environment = "--environment NAME shows one of these, and " if len(self.all_runs) > 1 else ""
        console.print("", f"This is a summary: {one_environment}--all shows everything.", sep="\n", style="dim")
        console.print(verdict_line(self.all_runs))
        return console.output

    def _print_environments(self, console: BufferedConsole, limits: _Limits) -> None:
        shown = self.all_runs[: limits.environments]
        all_rows = [row for run in shown for row in rows_of(run)]
        # Without a limit, no outage would be counted.
        limited = {cell.scenario for row in all_rows for cell in row.cells if cell.allowed_s is not None}
        scenarios = [scenario for scenario in matrix.columns(all_rows) if scenario in limited]
        header = ["verdict", "workloads", "gaps", *(scenario.label for scenario in scenarios)]
        rows = []
        for run in shown:
            counts = service_counts.count_by_scenario(rows_of(run))
            gaps = str(len(coverage.distinct_gaps([run])) or "·")
            # Not "ok", which in a matrix means no outage at all.
            cells = [service_counts.format_counts(counts.get(scenario), zero="0") for scenario in scenarios]
            workloads = coverage.format_evaluated(run.coverage)
            rows.append([_verdict_in_table(run), workloads, gaps, *cells])
        lines = table.plain(header, rows, 1)
        names = ["Name", *(one_line(run.cluster.environment) for run in shown)]
        name_width = min(max(map(len, names)), max(console.width - len(lines[0]) - 2, MIN_NAME_WIDTH))
        console.print()
        for name, line in zip(names, lines, strict=True):
            if len(name) > name_width:
                console.print(name)  # in full, because it is the argument of --environment
            console.print(f"{name if len(name) <= name_width else '':<{name_width}}  {line}")
        if omitted := Counter(map(_verdict_in_table, self.all_runs[len(shown) :])):
            verdicts = ", ".join(f"{count:,} {verdict}" for verdict, count in omitted.items())
            console.print(f"and {omitted.total():,} more: {verdicts}", style="dim")
        if scenarios:
            console.print('Services over their limit; "2 + 3?" means that 3 more may be.', style="dim")
        if not all(run.cluster.gates for run in self.all_runs):
            console.print("A verdict in parentheses is only reported.", style="dim")

    def _print_matrices(self, console: BufferedConsole, limits: _Limits) -> None:
        shown = self.groups[: limits.matrices]
        for group in shown:
            if self.several:
                console.print("", f"Matrix of {environments.list_names(group)}", sep="\n", style="bold")
                if not environment_headline.has_claim(group[0], self.all_runs):
                    console.print(matrix.run_headline(group[0]))
            else:
                console.print()
            max_rows = limits.rows // len(shown)
            text.print_rows(console, rows_of(group[0]), max_rows, max(1, max_rows // 4), namespace=len(group) == 1)
        if omitted := len(self.groups) - len(shown):
            console.print("", f"and {omitted:,} more {'matrix' if omitted == 1 else 'matrices'}", sep="\n", style="dim")

    def _print_what_if(self, console: BufferedConsole, limits: _Limits) -> None:
        matrices = [(run, run.matrix) for run in self.runs if run.matrix is not None and run.matrix.what_if is not None]
        changes = [
            f"{run.cluster.environment}: {line}" if self.several else line
            for run, estimates in matrices
            for line in matrix.what_if_changes(estimates)
        ]
        _print_notes(console, "With the change of --if", "-", changes, limits.rows)

    def _print_controls(self, console: BufferedConsole, limits: _Limits) -> None:
        entries = [
            (wording.short_id(failure.control), line) if position == 0 else ("", line)
            for number, failure in enumerate(self.failures[: limits.controls])
            for position, line in enumerate(self._failure_lines(failure, detailed=number < limits.detailed_controls))
        ]
        if omitted := [failure.control.id for failure in self.failures[limits.controls :]]:
            entries.append(("and", join_truncated(omitted, 16)))
        text.print_list(console, "Failed controls", entries)
        unknown = {control.id for run in self.runs for control in run.controls if control.verdict is Verdict.UNKNOWN}
        if unknown:
            console.print("", f"Unknown controls: {join_truncated(sorted(unknown), 6)}", sep="\n", style="yellow")

    def _failure_lines(self, failure: Failure, *, detailed: bool) -> list[str]:
        scope = f" in {environments.list_names(failure.runs, 1)}" if self.several else ""
        extent = f"{wording.count(len(failure.findings), 'finding')}{scope}" if failure.findings else scope.lstrip()
        lines = [f"{failure.control.title} ({extent})" if extent else failure.control.title]
        if detailed or failure.control.layer == TESTS_LAYER:  # only the finding names a test
            lines += [*wording.finding_lines(failure.findings[:1], 1), f"→ {failure.control.remedy}"]
        return [shorten(wording.strip_backticks(line), MAX_ENTRY_LENGTH, placeholder=" …") for line in lines]


def _verdict_in_table(run: Run) -> str:
    label = wording.verdict_label(run.summary.verdict)
    return label if run.cluster.gates else f"({label})"


def _print_notes(console: BufferedConsole, title: str, bullet: str, lines: Sequence[str], limit: int) -> None:
    heading = f"{title} (more with --all)" if lines[limit:] else title
    text.print_list(console, heading, [(bullet, wording.strip_backticks(line)) for line in lines[:limit]])


def verdict_line(runs: Sequence[Run]) -> Text:
    """Return the verdict of the runs that gate, and which have it. Unless it is a failure, name what fails too."""
    gating = [run for run in runs if run.cluster.gates]
    worst = environments.overall_verdict(runs)
    unfinished = next((run for run in runs if run.state is not State.FINISHED), None)
    if unfinished is not None and worst is not Verdict.FAIL:
        sentence = wording.headline(unfinished)
    elif len(gating) > 1:
        sentence = f"In {environments.list_names(run for run in gating if run.summary.verdict is worst)}."
    else:
        sentence = wording.headline(gating[0]) if gating else "No environment gates."
    failed = [run for run in runs if not run.cluster.gates and run.summary.verdict is Verdict.FAIL]
    if gating and failed and worst is not Verdict.FAIL:
        sentence += f" Failed, but only reported: {environments.list_names(failed)}."
    return Text(f"{wording.verdict_label(worst).upper()}  {one_line(sentence)}", text.STYLES[worst])
