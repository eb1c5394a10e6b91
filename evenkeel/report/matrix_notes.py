"""The notes below the failure matrix in text and Markdown: its marks, dependency chains and reasons for `?`."""

from __future__ import annotations

from collections.abc import Sequence
from textwrap import shorten

from evenkeel.base.result.matrix import Basis, Cell, Effect, Row
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import join_truncated
from evenkeel.report import matrix, wording

MAX_NOTES = 4  # of each kind
MAX_REASON_LENGTH = 150  # characters

Cells = list[tuple[Row, Cell]]


def marks(cell: Cell | None) -> str:
    """Return the marks that follow a cell, such as "(m)" for measured. An estimate that is not waived has none."""
    letters = "".join(word[0] for word in _marked_words(cell)) if cell is not None else ""
    return f"({letters})" if letters else ""


def _marked_words(cell: Cell) -> list[str]:
    return [*([cell.basis.value] if cell.basis is not Basis.ESTIMATED else []), *(["waived"] if cell.waived else [])]


def legend(rows: Sequence[Row]) -> str:
    """Return a sentence that says how the cells were obtained, and explains the marks that occur."""
    words = sorted({word for row in rows for cell in row.cells for word in _marked_words(cell)})
    keys = ", ".join(f"({word[0]}) {word}" for word in words)
    summary = matrix.basis_summary(rows)
    sentences = [summary, f"Marks: {keys}" if keys else ""]
    return " ".join(f"{sentence}." for sentence in sentences if sentence)


def chains(rows: Sequence[Row], prefix: str = "", limit: int | None = MAX_NOTES) -> list[str]:
    """Return one line for each service whose failure takes others over their limit, with one chain as an example."""
    by_root: dict[str, Cells] = {}
    for row in rows:
        for cell in row.cells:
            if cell.chain and cell.exceeds_limit:
                by_root.setdefault(cell.chain[-1], []).append((row, cell))
    lines = []
    for cells in sorted(by_root.values(), key=len, reverse=True):
        # The example is the longest chain, preferably from a service that clients outside the cluster reach.
        row, cell = max(cells, key=lambda pair: (pair[0].entry_point, len(pair[1].chain)))
        scenarios = _scenario_labels([pair for pair in cells if pair[0] is row])
        others = len({row.name for row, _ in cells}) - 1
        more = f", and {wording.count(others, 'more service')}" if others else ""
        lines.append(f"{matrix.format_chain(cell, prefix)} ({scenarios}){more}")
    return _truncate(lines, limit)


def causes(rows: Sequence[Row], prefix: str = "") -> list[str]:
    """Return one line for each service and root cause of its outages, whether or not they exceed their limit."""
    lines = []
    for row in rows:
        by_cause: dict[str, Cells] = {}
        for cell in row.cells:
            for cause in cell.causes[:1]:
                by_cause.setdefault(f"{cause.object} {cause.what}", []).append((row, cell))
        for cause_text, cells in by_cause.items():
            scenarios = ", ".join(cell.scenario.label for _, cell in cells)
            lines.append(wording.one_line(f"{row.name.removeprefix(prefix)} ({scenarios}): {cause_text}"))
    return lines


def unknown_reasons(
    rows: Sequence[Row], prefix: str = "", limit: int | None = MAX_NOTES, *, show_all: bool = False
) -> list[str]:
    """Return one line for each reason why cells are `?`.

    Input that was not evaluated and cells that need cluster-wide rights are left out, because they have other notes.
    Unless `show_all` is set, long reasons are shortened, and only the `limit` most frequent ones are returned.
    """
    by_reason: dict[str, Cells] = {}
    for row in rows:
        for cell in row.cells:
            if cell.effect is Effect.UNKNOWN and not row.gap and cell.reason_code is not ReasonCode.NEEDS_CLUSTER:
                by_reason.setdefault(cell.reason, []).append((row, cell))
    lines = []
    for reason, cells in sorted(by_reason.items(), key=lambda item: len(item[1]), reverse=True):
        names = list(dict.fromkeys(row.name.removeprefix(prefix) for row, _ in cells))
        sentence = wording.strip_backticks(reason)
        if show_all:
            lines.append(wording.one_line(f"{', '.join(names)} ({_scenario_labels(cells)}): {sentence}"))
        else:
            brief = shorten(sentence, MAX_REASON_LENGTH, placeholder=" …")
            lines.append(f"{join_truncated(names, 2)} ({_scenario_labels(cells)}): {brief}")
    return lines if show_all else _truncate(lines, limit)


def _scenario_labels(cells: Cells) -> str:
    return join_truncated(list(dict.fromkeys(cell.scenario.label for _, cell in cells)), 4)


def _truncate(lines: list[str], limit: int | None) -> list[str]:
    omitted = 0 if limit is None else len(lines) - limit
    return [*lines[:limit], f"and {omitted:,} more, in the HTML report"] if omitted > 0 else lines
