"""Lays out the failure matrix for a terminal, in the most compact form that fits its width."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rich.text import Text

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.report import matrix, matrix_notes
from evenkeel.report.wording import one_line

CORNER = "Scenario:"
GAP_NAME_WIDTH = 30  # so that a long path does not decide the layout; the notes have the full name
GAP_CELLS_WIDTH = 33  # of the columns of a table that has only gaps
INDENT = 2  # of the cells, when each name has a line of its own


@dataclass(frozen=True)
class _Layout:
    """A way to arrange the table. `stacked` puts durations below effects, and `names_above` names above cells."""

    gap: int
    stacked: bool = False
    names_above: bool = False


_LAYOUTS = (
    _Layout(gap=2),
    _Layout(gap=1),
    _Layout(gap=2, stacked=True),
    _Layout(gap=1, stacked=True),
    _Layout(gap=1, names_above=True),
    _Layout(gap=1, stacked=True, names_above=True),
)
"""The layouts in order of preference."""


def lines(rows: Sequence[Row], scenarios: Sequence[Scenario], prefix: str, width: int) -> Iterator[Text]:
    """Yield the lines of the table in the first layout that fits `width`, without `prefix` in the names.

    If no layout fits, the columns are divided between two tables. A single column is printed in the last layout even if
    it is too wide. Only the names of gaps, which are the rows for input that was not evaluated, are shortened.
    """
    names = [one_line(row.name.removeprefix(prefix)) for row in rows]
    service_widths = [len(name) for name, row in zip(names, rows, strict=True) if not row.gap]
    max_name_width = (
        max(GAP_NAME_WIDTH, *service_widths) if service_widths else max(GAP_NAME_WIDTH, width - GAP_CELLS_WIDTH)
    )
    names = [_elide(name, max_name_width) for name in names]
    for layout in _LAYOUTS:
        name_width = INDENT if layout.names_above else max(map(len, [CORNER, *names])) + layout.gap
        widths = [_column_width(rows, scenario, layout) + layout.gap for scenario in scenarios]
        if name_width + sum(widths) - layout.gap <= width:
            break
    else:
        if len(scenarios) > 1:
            half = (len(scenarios) + 1) // 2
            yield from lines(rows, scenarios[:half], prefix, width)
            yield Text()
            yield from lines(rows, scenarios[half:], prefix, width)
            return
    headings = [(_heading(scenario, layout), "dim") for scenario in scenarios]
    yield from _row_lines((CORNER, "dim"), headings, [name_width, *widths], layout)
    for name, row in zip(names, rows, strict=True):
        if row.down_reason:
            label = one_line(f"DOWN: {row.down_reason}{' (waived)' if row.waived else ''}")
            cells = [([label], "magenta" if row.waived else "bold red")]
        else:
            cells = [(_cell_lines(cell, layout), _style(cell)) for cell in matrix.cells(row, scenarios)]
        yield from _row_lines((name, ""), cells, [name_width, *(widths or [0])], layout)


def _elide(name: str, width: int) -> str:
    """Return the end of a name that is too long, since paths differ there."""
    return name if len(name) <= width else f"…{name[1 - width :]}"


def _column_width(rows: Sequence[Row], scenario: Scenario, layout: _Layout) -> int:
    texts = [text for row in rows for cell in matrix.cells(row, [scenario]) for text in _cell_lines(cell, layout)]
    return max(map(len, [*_heading(scenario, layout), *texts]))


def _heading(scenario: Scenario, layout: _Layout) -> list[str]:
    """Return the lines of a heading. A hyphenated one is broken unless there is width to spare."""
    return [scenario.label] if layout == _LAYOUTS[0] else scenario.label.replace("-", "- ").split()


def _cell_lines(cell: Cell | None, layout: _Layout) -> list[str]:
    if cell is None:
        return [matrix.format_cell(cell)]
    parts = [matrix.format_effect(cell), matrix.format_duration(cell), matrix_notes.marks(cell)]
    first, *rest = filter(None, parts)
    return [first, " ".join(rest)] if layout.stacked and parts[1] else [" ".join([first, *rest])]


def _row_lines(
    name: tuple[str, str], cells: Sequence[tuple[list[str], str]], widths: Sequence[int], layout: _Layout
) -> Iterator[Text]:
    """Yield the lines of one row. `name` and `cells` have their styles, and `widths` begins with that of the name."""
    if layout.names_above:
        yield Text(*name)
    columns = [([] if layout.names_above else [name[0]], name[1]), *cells]
    for number in range(max(len(texts) for texts, _ in columns)):
        padded = [
            ((texts[number] if number < len(texts) else "").ljust(width), style)
            for (texts, style), width in zip(columns, widths, strict=False)
        ]
        line = Text.assemble(*padded)
        line.rstrip()
        yield line


def _style(cell: Cell | None) -> str:
    if cell is None:
        return "dim"
    if cell.waived:
        return "magenta"
    if cell.exceeds_limit:
        return "yellow" if cell.possible else "bold red"
    if cell.dns_out:
        return "yellow"
    return {Effect.OK: "green", Effect.UNKNOWN: "yellow"}.get(cell.effect, "")
