"""Renders the summary of a run for the terminal."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from io import StringIO
from textwrap import shorten
from typing import Any

from rich.columns import Columns
from rich.console import Console
from rich.table import Table
from rich.text import Text

from evenkeel.base.result.matrix import Matrix, Row
from evenkeel.base.result.model import Control, Experiment, Finding, Run, Verdict, VerdictCounts
from evenkeel.base.result.probe_summary import describe_probes
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import without_ci_commands
from evenkeel.report import coverage, matrix, matrix_notes, wording
from evenkeel.report.fixes import rank_fixes
from evenkeel.report.terminal import matrix_table
from evenkeel.report.wording import one_line, verdict_label

STYLES = {
    Verdict.PASS: "green",
    Verdict.FAIL: "bold red",
    Verdict.UNKNOWN: "yellow",
    Verdict.WAIVED: "magenta",
    Verdict.ADVICE: "cyan",
    Verdict.NOT_APPLICABLE: "dim",
}
MAX_FINDINGS = 5
MAX_SERVICES = 20
MAX_GAP_ROWS = 5
MAX_FIXES = 5
MAX_REASON_LENGTH = 160  # characters


class BufferedConsole(Console):
    """A console that collects its output. Text is never interpreted as markup or as terminal escape sequences."""

    def __init__(self, width: int, *, color: bool) -> None:
        options: dict[str, Any] = {"highlight": False, "markup": False, "emoji": False, "legacy_windows": False}
        super().__init__(file=StringIO(), width=max(width, 40), force_terminal=color, no_color=not color, **options)

    def render_str(self, text: str, **options: Any) -> Text:
        """Render `text` on one line, with unprintable characters escaped."""
        return super().render_str(wording.printable(text).replace("\n", " "), **options)

    @property
    def output(self) -> str:
        """Everything printed so far, without trailing spaces."""
        assert isinstance(self.file, StringIO)
        return without_ci_commands("\n".join(line.rstrip() for line in self.file.getvalue().splitlines()))


def new_table(*columns: str, **options: Any) -> Table:
    """Return a borderless table, which has a header if any column has a name."""
    grid = Table(box=None, pad_edge=False, header_style="dim", show_header=any(columns), **options)
    for column in columns:
        grid.add_column(column, overflow="fold")
    return grid


def render(
    run: Run,
    *,
    width: int = 100,
    color: bool = False,
    advice: bool = False,
    brief: bool = False,
    show_all: bool = False,
) -> str:
    """Return the summary of a run.

    `advice` adds advisory findings, `brief` omits the controls and faults, and `show_all` lists every row and finding.
    """
    console = BufferedConsole(width, color=color)
    console.print(header(run))
    if run.coverage is not None:
        console.print(coverage.describe_coverage([run]))
    if headline := matrix.run_headline(run):
        console.print()
        console.print(headline, style="bold")
    if run.matrix is not None and run.matrix.rows:
        _print_matrix(console, run, run.matrix, show_all=show_all)
    if run.diff_from_earlier is not None:
        console.print("", wording.describe_diff(run.diff_from_earlier), sep="\n")
    if not brief:
        _print_controls(console, run, advice=advice, max_findings=sys.maxsize if show_all else MAX_FINDINGS)
        _print_faults(console, run)
    if debt := wording.describe_debt([run]):
        console.print("", debt, sep="\n", style=STYLES[Verdict.WAIVED])
        if show_all:
            console.print(_findings_table(wording.debt_findings(run.controls), sys.maxsize))
    if run.cluster.namespace:
        console.print("", _namespace_scope_note(run), sep="\n")
    verdict = run.summary.verdict
    console.print()
    console.print(f"{verdict_label(verdict).upper()}  {wording.headline(run)}", style=STYLES[verdict])
    return console.output


def _needs_cluster(result: Control | Experiment) -> bool:
    return result.verdict is Verdict.UNKNOWN and result.reason_code is ReasonCode.NEEDS_CLUSTER


def _namespace_scope_note(run: Run) -> str:
    """Return one line that stands for all controls that a run in one namespace cannot evaluate."""
    count = sum(map(_needs_cluster, run.controls))
    controls = f" ({wording.count(count, 'control')})" if count else ""
    return f"Cluster-wide rights would add nodes, zones, DNS, control plane{controls}."


def header(run: Run, *, with_environment: bool = True) -> Text:
    """Return the first line, which says what was evaluated and with which profile."""
    cluster = run.cluster
    cluster_parts = [
        cluster.name,
        f"({cluster.provider})" if cluster.provider else "",
        cluster.distribution,
        cluster.version,
    ]
    noun = "environment" if cluster.declared_as else "only"
    facts = [
        " ".join(part for part in cluster_parts if part),
        f"{noun} {cluster.environment}" if cluster.environment and with_environment else "",
        "report only" if not cluster.gates and with_environment else "",
        wording.count(len(cluster.nodes), "node") if cluster.nodes else "",
        f"namespace {cluster.namespace}" if cluster.namespace else "",
        f"profile {run.profile.name}" if run.profile.name else "",
        f"policy {run.profile.policy}" if run.profile.policy else "",
        f"timings {run.timings}" if run.timings else "",
    ]
    description = one_line(", ".join(fact for fact in facts if fact))
    return Text.assemble((f"Evenkeel {one_line(run.tool.version)}  ", "bold"), description)


def print_rows(
    console: BufferedConsole, rows: Sequence[Row], max_services: int, max_gaps: int, *, namespace: bool = True
) -> None:
    """Print the table of the worst services, the first gaps and the shared components, and count the other rows.

    `namespace` names the namespace above the table, if all services are in the same one.
    """
    rows = matrix.worst_first(rows)
    services = matrix.services_of(rows)
    gaps = [row for row in rows if row.gap]
    shown = [*services[:max_services], *gaps[:max_gaps], *(row for row in rows if row.shared)]
    prefix = matrix.common_namespace(rows)
    if prefix and namespace:
        console.print(f"Namespace {prefix[:-1]}", style="dim")
    for line in matrix_table.lines(shown, matrix.columns(rows), prefix, console.width):
        console.print(line)
    if omitted := wording.counts({"service": len(services[max_services:]), "gap": len(gaps[max_gaps:])}):
        console.print(f"and {omitted} more", style="dim")


def _print_matrix(console: BufferedConsole, run: Run, estimates: Matrix, *, show_all: bool) -> None:
    rows = matrix.worst_first(estimates.rows)
    prefix = matrix.common_namespace(rows)
    console.print()
    print_rows(console, rows, len(rows) if show_all else MAX_SERVICES, len(rows) if show_all else MAX_GAP_ROWS)
    if legend := matrix_notes.legend(rows):
        console.print(legend, style="dim")
    if footnote := matrix.footnote(rows):
        console.print(footnote, style="yellow")
    print_list(console, "Not evaluated", [("?", _plain(line)) for line in coverage.gap_lines([run])])
    print_list(console, "Through dependencies", [("-", line) for line in matrix_notes.chains(rows, prefix)])
    if show_all:
        print_list(console, "Causes", [("-", line) for line in matrix_notes.causes(rows, prefix)])
    reasons = matrix_notes.unknown_reasons(rows, prefix, show_all=show_all)
    print_list(console, "Unknown", [("?", line) for line in reasons])
    fixes = rank_fixes(rows, run.controls)[: None if show_all else MAX_FIXES]
    print_list(console, "Fix first", [(f"{number}.", str(fix)) for number, fix in enumerate(fixes, 1)])
    if not all(row.gap for row in rows):
        print_list(console, "Assumed", [("-", one_line(line)) for line in estimates.assumed_defaults])
    if estimates.what_if is not None:
        console.print()
        console.print(f"If {' and '.join(estimates.what_if.changes)}", style="bold")
        console.print(*matrix.what_if_changes(estimates), sep="\n")


def print_list(console: BufferedConsole, title: str, entries: Sequence[tuple[str, str]]) -> None:
    """Print a title and its entries, each a bullet and a text. Nothing is printed without entries."""
    if not entries:
        return
    grid = Table.grid(padding=(0, 1))
    grid.add_column()
    grid.add_column(overflow="fold")
    for bullet, text in entries:
        grid.add_row(bullet, text)
    console.print("", title, grid, sep="\n")


def _print_controls(console: BufferedConsole, run: Run, *, advice: bool, max_findings: int) -> None:
    if not run.controls:
        return
    layers = Table(box=None, pad_edge=False, header_style="dim")
    layers.add_column("Layer")
    for verdict in wording.VERDICTS:
        layers.add_column(verdict_label(verdict), justify="right")
    for name, controls in wording.group_by_layer(run.controls).items():
        tally = VerdictCounts.from_verdicts(control.verdict for control in controls)
        counts = [(tally.count(verdict), STYLES[verdict]) for verdict in wording.VERDICTS]
        layers.add_row(
            wording.layer_title(name), *(Text(str(n), style) if n else Text("·", "dim") for n, style in counts)
        )
    console.print("", layers, sep="\n")
    if not_passed := [
        control
        for control in wording.failed_or_unknown(run)
        if control.reason_code is not ReasonCode.NOT_REACHED and not _needs_cluster(control)
    ]:
        console.print(
            "",
            _findings_table([(control, wording.blocking_findings(control)) for control in not_passed], max_findings),
            sep="\n",
        )
    if advice_summary := wording.advice_summary(run.controls):
        console.print()
        if advice:
            console.print(
                f"Advice: {advice_summary}",
                _findings_table(wording.advice_findings(run.controls), max_findings),
                sep="\n",
            )
        else:
            console.print(f"Advice: {advice_summary} (shown with --advice)", style="dim")
    if passed := [control for control in run.controls if control.verdict is Verdict.PASS]:
        covered = [f"{control.id} {sum(control.checked.values()) or '':>3}" for control in passed]
        console.print("", "Passed, and how many objects each covers:", sep="\n")
        console.print(Columns(covered, padding=(0, 3)), style="dim")


def _verdict_grid() -> Table:
    """Return a grid with columns for a verdict, an id and text."""
    grid = Table.grid(padding=(0, 1))
    for width in (7, 7, None):
        grid.add_column(width=width, overflow="fold")
    return grid


def _findings_table(controls: Sequence[tuple[Control, Sequence[Finding]]], max_findings: int) -> Table:
    lines = _verdict_grid()
    for control, findings in controls:
        title = Text.assemble(_plain(control.title), (f"  {one_line(control.severity)}", "dim"))
        lines.add_row(
            Text(verdict_label(control.verdict), STYLES[control.verdict]),
            Text(one_line(wording.short_id(control)), "bold"),
            title,
        )
        for line in filter(None, (control.reason, *wording.finding_lines(findings, max_findings))):
            lines.add_row("", "", _plain(line))
        if findings and control.remedy:
            lines.add_row("", "", Text.assemble((f"→ {_plain(control.remedy)}", "dim")))
    return lines


def _plain(text: str) -> str:
    return wording.strip_backticks(one_line(text))


def _print_faults(console: BufferedConsole, run: Run) -> None:
    """Print each fault with its longest outage, its target and its probes."""
    lines = _verdict_grid()
    for e in run.experiments:
        if _needs_cluster(e):
            continue
        reason = shorten(
            wording.deciding_reason(e), MAX_REASON_LENGTH, placeholder=" …"
        )  # the control shows the full reason
        title = f"{e.title or e.name}{' (simulated)' if e.simulated else ''}"
        lines.add_row(
            Text(verdict_label(e.verdict), STYLES[e.verdict]), Text(one_line(e.fault), "bold"), f"{title}: {reason}"
        )
        if e.target:
            lines.add_row("", "", Text.assemble((one_line(e.target), "dim")))
        if sentences := describe_probes(e):
            lines.add_row("", "", Text.assemble((one_line(sentences), "dim")))
    if run.experiments:
        console.print("", lines, sep="\n")
