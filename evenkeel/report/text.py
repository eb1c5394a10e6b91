"""The terminal's summary of a run."""

from __future__ import annotations

from collections.abc import Sequence
from io import StringIO
from textwrap import shorten
from typing import Any

from rich.columns import Columns
from rich.console import Console
from rich.table import Table
from rich.text import Text

from evenkeel.report import matrix, wording
from evenkeel.report.wording import one_line, word
from evenkeel.result.matrix import Cell, Effect, Matrix
from evenkeel.result.model import NEEDS_CLUSTER, NOT_REACHED, Control, Experiment, Finding, Run, Tally, Verdict
from evenkeel.result.probed import probed

STYLES = {
    Verdict.PASS: "green",
    Verdict.FAIL: "bold red",
    Verdict.UNKNOWN: "yellow",
    Verdict.WAIVED: "magenta",
    Verdict.ADVICE: "cyan",
    Verdict.NOT_APPLICABLE: "dim",
}
MOST_FINDINGS = 5
MOST_SERVICES = 20
MOST_FIXES = 5
LONGEST = 160  # characters
WIDE = 100  # columns of a terminal
BESIDE = 16  # characters of a service's name that fit beside its losses in a narrower one

Cells = list[tuple[str, str]]
"""What each loss costs a service, and its style."""


class Paper(Console):
    """A terminal whose text is kept. Names are never taken for markup, nor for commands to a terminal."""

    def __init__(self, width: int, *, color: bool) -> None:
        how: dict[str, Any] = {"highlight": False, "markup": False, "emoji": False, "legacy_windows": False}
        super().__init__(file=StringIO(), width=max(width, 40), force_terminal=color, no_color=not color, **how)

    def render_str(self, text: str, **how: Any) -> Text:
        return super().render_str(wording.printable(text).replace("\n", " "), **how)

    @property
    def said(self) -> str:
        assert isinstance(self.file, StringIO)
        return "\n".join(line.rstrip() for line in self.file.getvalue().splitlines())


def table(*columns: str, **how: Any) -> Table:
    """With a head, if the columns have names."""
    made = Table(box=None, pad_edge=False, header_style="dim", show_header=any(columns), **how)
    for column in columns:
        made.add_column(column, overflow="fold")
    return made


def render(run: Run, *, width: int = 100, color: bool = False, advice: bool = False, brief: bool = False) -> str:
    """As text, with terminal colours and advice when asked. `brief`: only the failure matrix and what to fix first."""
    paper = Paper(width, color=color)
    paper.print(_header(run))
    if run.matrix is not None and run.matrix.rows:
        _matrix(paper, run.matrix, run.controls, narrow=width < WIDE)
    elif run.matrix is not None and run.matrix.reason:
        paper.print("", matrix.headline(run.matrix), sep="\n")
    if run.earlier is not None:
        paper.print("", wording.since(run.earlier), sep="\n")
    if not brief:
        _controls(paper, run, advice=advice)
        _faults(paper, run)
    if run.cluster.namespace:
        paper.print("", _more_rights(run), sep="\n")
    verdict = run.summary.verdict
    paper.print()
    paper.print(f"{word(verdict).upper()}  {wording.headline(run)}", style=STYLES[verdict])
    return paper.said


def _needs_cluster(result: Control | Experiment) -> bool:
    return result.verdict is Verdict.UNKNOWN and result.reason.endswith(NEEDS_CLUSTER)


def _more_rights(run: Run) -> str:
    """One line in place of an entry for each control that a run in one namespace can't evaluate."""
    count = sum(map(_needs_cluster, run.controls))
    controls = f" ({wording.count(count, 'control')})" if count else ""
    return f"Cluster-wide rights would add nodes, zones, DNS, control plane{controls}."


def _header(run: Run) -> Text:
    cluster = run.cluster
    what = [cluster.name, f"({cluster.provider})" if cluster.provider else "", cluster.distribution, cluster.version]
    facts = [
        " ".join(part for part in what if part),
        wording.count(len(cluster.nodes), "node") if cluster.nodes else "",
        f"namespace {cluster.namespace}" if cluster.namespace else "",
        f"profile {run.profile.name}" if run.profile.name else "",
        f"timings {run.timings}" if run.timings else "",
    ]
    said = one_line(", ".join(fact for fact in facts if fact))
    return Text.assemble((f"Evenkeel {one_line(run.tool.version)}  ", "bold"), said)


def _matrix(paper: Paper, found: Matrix, controls: Sequence[Control], *, narrow: bool) -> None:
    rows, losses = matrix.worst_first(found.rows), matrix.columns(found.rows)
    shared = matrix.namespace(rows)
    lines: list[tuple[str, Cells]] = []
    for row in rows[:MOST_SERVICES]:
        cells = [(matrix.cell(cell), _style(cell)) for cell in matrix.cells(row, losses)]
        lines.append((row.name.removeprefix(shared), [(f"DOWN: {row.down}", "bold red")] if row.down else cells))
    paper.print()
    paper.print(matrix.headline(found), style="bold")
    paper.print()
    if shared:
        paper.print(f"Namespace {shared[:-1]}", style="dim")
    if narrow and any(len(name) > BESIDE for name, _ in lines):
        _names_above(paper, [loss.value for loss in losses], lines)
    else:
        beside = table("Loss of a", padding=(0, 1, 0, 0) if narrow else (0, 1))
        for loss in losses:
            beside.add_column(loss.value, no_wrap=True)
        for name, cells in lines:
            beside.add_row(name, *(Text(one_line(said), style) for said, style in cells))
        paper.print(beside)
    if (more := len(rows) - MOST_SERVICES) > 0:
        paper.print(f"and {wording.count(more, 'service')} more", style="dim")
    if footnote := matrix.footnote(rows):
        paper.print(footnote, style="yellow")
    for number, fix in enumerate(matrix.fixes(rows, controls)[:MOST_FIXES], 1):
        paper.print(*(["", "Fix first"] if number == 1 else []), f"{number}. {fix}", sep="\n")
    if found.supposed is not None:
        paper.print()
        paper.print(f"If {' and '.join(found.supposed.changes)}", style="bold")
        paper.print(*matrix.changes(found), sep="\n")


def _names_above(paper: Paper, heads: Sequence[str], lines: Sequence[tuple[str, Cells]]) -> None:
    """Each name on a line of its own: beside eight losses a narrow terminal has no room for it."""
    whole = [[said for said, _ in cells] for _, cells in lines if len(cells) == len(heads)]  # one that is down has one
    widths = [max(map(len, column)) + 1 for column in zip(heads, *whole, strict=True)]
    for name, cells in [("Loss of a", [(head, "dim") for head in heads]), *lines]:
        paper.print(name, style="dim" if name == "Loss of a" else None)
        padded = [(one_line(said).ljust(width), style) for (said, style), width in zip(cells, widths, strict=False)]
        paper.print(Text.assemble("  ", *padded))


def _style(cell: Cell | None) -> str:
    if cell is None:
        return "dim"
    if cell.over:
        return "yellow" if cell.possible else "bold red"
    if cell.dns_out:
        return "yellow"
    return {Effect.OK: "green", Effect.UNKNOWN: "yellow"}.get(cell.effect, "")


def _controls(paper: Paper, run: Run, *, advice: bool) -> None:
    if not run.controls:
        return
    layers = Table(box=None, pad_edge=False, header_style="dim")
    layers.add_column("Layer")
    for verdict in wording.VERDICTS:
        layers.add_column(word(verdict), justify="right")
    for name, controls in wording.layers(run.controls).items():
        tally = Tally.of(control.verdict for control in controls)
        counts = [(tally.count(verdict), STYLES[verdict]) for verdict in wording.VERDICTS]
        layers.add_row(wording.layer(name), *(Text(str(n), style) if n else Text("·", "dim") for n, style in counts))
    paper.print("", layers, sep="\n")
    if wrong := [
        control for control in wording.wrong(run) if control.reason != NOT_REACHED and not _needs_cluster(control)
    ]:
        paper.print("", _listed([(control, wording.counting(control)) for control in wrong]), sep="\n")
    if given := wording.advice(run.controls):
        paper.print()
        if advice:
            paper.print(f"Advice: {given}", _listed(wording.advised(run.controls)), sep="\n")
        else:
            paper.print(f"Advice: {given} (shown with --advice)", style="dim")
    if passed := [control for control in run.controls if control.verdict is Verdict.PASS]:
        covered = [f"{control.id} {sum(control.checked.values()) or '':>3}" for control in passed]
        paper.print("", "Passed, and how many objects each covers:", sep="\n")
        paper.print(Columns(covered, padding=(0, 3)), style="dim")


def _entries() -> Table:
    """For verdicts, each with an id and several lines."""
    made = Table.grid(padding=(0, 1))
    for width in (7, 7, None):
        made.add_column(width=width, overflow="fold")
    return made


def _listed(controls: Sequence[tuple[Control, Sequence[Finding]]]) -> Table:
    lines = _entries()
    for control, findings in controls:
        title = Text.assemble(_plain(control.title), (f"  {one_line(control.severity)}", "dim"))
        lines.add_row(Text(word(control.verdict), STYLES[control.verdict]), Text(one_line(control.id), "bold"), title)
        for said in filter(None, (control.reason, *wording.listed(findings, MOST_FINDINGS))):
            lines.add_row("", "", _plain(said))
        if findings and control.remedy:
            lines.add_row("", "", Text.assemble((f"→ {_plain(control.remedy)}", "dim")))
    return lines


def _plain(text: str) -> str:
    return wording.without_marks(one_line(text))


def _faults(paper: Paper, run: Run) -> None:
    """What each fault was, how long the longest outage was, and below that what was hit."""
    lines = _entries()
    for e in run.experiments:
        if _needs_cluster(e):
            continue
        said = shorten(wording.decisive(e), LONGEST, placeholder=" …")  # the control that wanted the fault has it all
        title = f"{e.title or e.name}{' (simulated)' if e.simulated else ''}"
        lines.add_row(Text(word(e.verdict), STYLES[e.verdict]), Text(one_line(e.fault), "bold"), f"{title}: {said}")
        if e.target:
            lines.add_row("", "", Text.assemble((one_line(e.target), "dim")))
        if sentences := probed(e):
            lines.add_row("", "", Text.assemble((one_line(sentences), "dim")))
    if run.experiments:
        paper.print("", lines, sep="\n")
