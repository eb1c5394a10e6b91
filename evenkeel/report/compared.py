"""A comparison as text, Markdown or JSON."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

import msgspec

from evenkeel.report import table
from evenkeel.report.changes import KINDS
from evenkeel.report.comparison import Comparison, Figure, Row
from evenkeel.report.markdown import escaped
from evenkeel.report.wording import clock, count, duration, printable
from evenkeel.result.model import Verdict

HEADINGS = {"outage": "Longest outage", "time": "Recovery steps with a budget", "step": "Where the time went"}


class Form(NamedTuple):
    """How a format writes names, what is missed, headings and tables."""

    said: Callable[[str], str]
    strong: str
    heading: str
    fault: str
    table: Callable[[Sequence[str], Sequence[Sequence[str]], int], str]


PLAIN = Form(printable, "{}", "{}", "{}", lambda *given: "".join(f"  {line}\n" for line in table.plain(*given)))
MARKDOWN = Form(escaped, "**{}**", "## {}", "### {}", lambda *given: "\n".join(table.markdown(*given)))


def text(comparison: Comparison) -> str:
    """For a terminal."""
    return "\n".join(_blocks(comparison, PLAIN))


def markdown(comparison: Comparison) -> str:
    """GitHub-flavoured."""
    return "\n\n".join(_blocks(comparison, MARKDOWN)) + "\n"


def as_json(comparison: Comparison) -> str:
    """The comparison itself."""
    return msgspec.json.format(msgspec.json.encode(comparison), indent=1).decode() + "\n"


FORMATS: dict[str, Callable[[Comparison], str]] = {"text": text, "markdown": markdown, "json": as_json}


def _blocks(comparison: Comparison, form: Form) -> list[str]:
    said = form.said
    one, other = labels = [said(label) for label in comparison.labels]
    runs = zip(labels, comparison.runs, comparison.started, strict=True)
    blocks = [" ".join(f"{label}: run {run}, {clock(started)}." for label, run, started in runs)]

    def add(title: str, head: Sequence[str], rows: Sequence[Sequence[str]], left: int) -> None:
        if rows:
            blocks.extend((form.heading.format(title), form.table(head, rows, left)))

    losses = [
        [said(each.service), each.loss.value if each.loss else "down", "worse" if each.worse else "better"]
        for each in comparison.losses
    ]
    add("What a loss costs", ["Service", "Loss", other], losses, 3)
    if any(comparison.judged_controls):
        blocks.append(changed(comparison, said))
    for kind in KINDS:
        controls = [c for c in comparison.controls if c.kind == kind]
        rows = [[said(c.control), *(v.value if v else "not run" for v in c.verdicts), said(c.title)] for c in controls]
        add(f"Controls: {kind}", ["Control", one, other, "Claim"], rows, 4)
    for kind in ("new", "gone"):
        findings = [(f.control, f.finding) for f in comparison.findings if f.kind == kind]
        rows = [[said(each) for each in (name, f.object, f.path, f.message)] for name, f in findings]
        add(f"Findings: {kind}", ["Control", "Object", "Field", "Finding"], rows, 4)
    if not comparison.faults:
        return blocks
    blocks += [summary(comparison, side, said) for side in (0, 1)]
    limit = comparison.budget_s or 0.0
    rows = [
        [said(fault.fault), said(row.what), *(_beyond(figure, limit, form) for figure in row.figures)]
        for fault, row in comparison.beyond()
    ]
    add(f"Longer than {duration(limit)}", ["Fault", "What", one, other], rows, 2)
    blocks.append(form.heading.format("Fault by fault"))
    for fault in comparison.faults:
        verdicts = [verdict.value if verdict else "not run" for verdict in fault.verdicts]
        title = f"{said(fault.fault)} {said(fault.title)} ({one} {verdicts[0]}, {other} {verdicts[1]})"
        blocks.append(form.fault.format(title))
        for kind, heading in HEADINGS.items():
            rows = [_cells(row, form) for row in fault.rows if row.kind == kind]
            head = [heading, *(["allowed"] if kind != "step" else []), one, other]
            blocks += [form.table(head, rows, 1)] if rows else []
    return blocks


def changed(comparison: Comparison, said: Callable[[str], str] = printable) -> str:
    """What changed in the controls, in numbers."""
    one, other = map(said, comparison.labels)
    controls, findings = (Counter(c.kind for c in found) for found in (comparison.controls, comparison.findings))
    if not controls and not findings:
        return f"The controls say the same in {one} and {other}."
    told = [f"{controls[kind]} {kind}" for kind in KINDS]
    return (
        f"From {one} to {other}: controls {', '.join(told)}; findings {findings['new']} new, {findings['gone']} gone."
    )


def summary(comparison: Comparison, side: int, said: Callable[[str], str] = printable) -> str:
    """Which budgets one of the runs missed, and by how much."""
    label, judged, missed = said(comparison.labels[side]), comparison.judged(side), comparison.missed(side)
    if not judged:
        return f"{label}: no budget was judged."
    budgets = count(len(judged), "budget")
    if not missed:
        return f"{label} meets all of its {budgets}."
    told = [f"{said(fault.fault)} {said(row.what)} ({_over(row.figures[side], row)})" for fault, row in missed]
    return f"{label} misses {len(missed)} of {budgets}: {'; '.join(told)}."


def _over(figure: Figure, row: Row) -> str:
    if figure.seconds is None or row.budget_s is None:
        return figure.missing or "not seen"
    return f"{duration(figure.seconds)}, by {duration(figure.seconds - row.budget_s)}"


def _cells(row: Row, form: Form) -> list[str]:
    allowed = [] if row.kind == "step" else [duration(row.budget_s)]
    return [form.said(row.what), *allowed, *(_cell(figure, form) for figure in row.figures)]


def _cell(figure: Figure, form: Form) -> str:
    told = figure.missing or duration(figure.seconds)
    if figure.cut_short:
        told = f"at least {told}"
    elif figure.error_s and figure.seconds:
        told += f" ± {duration(figure.error_s)}"
    return form.strong.format(told) if figure.verdict is Verdict.FAIL else told


def _beyond(figure: Figure, limit: float, form: Form) -> str:
    if figure.seconds is None:
        return figure.missing or "–"
    more, told = figure.seconds - limit, duration(figure.seconds)
    return form.strong.format(f"{told} (+{duration(more)})") if more > figure.error_s else told
