"""The console that the terminal's reports are printed on, and the layouts that they share."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from io import StringIO
from typing import Any

from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.measure import Measurement
from rich.table import Table
from rich.text import Text

from evenkeel.base.result.model import Verdict
from evenkeel.base.wording import without_ci_commands
from evenkeel.report import wording

_GAP = 2  # between columns
STYLES = {
    Verdict.PASS: "green",
    Verdict.FAIL: "bold red",
    Verdict.UNKNOWN: "yellow",
    Verdict.WAIVED: "magenta",
    Verdict.ADVICE: "cyan",
    Verdict.NOT_APPLICABLE: "dim",
}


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


class _WordTable(Table):
    """A table that wraps only between words. If even its longest words don't fit side by side, a row is a paragraph."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        sizes = [
            [Measurement.get(console, options, cell) for cell in (column.header, *column.cells)]
            for column in self.columns
        ]
        least = [max(size.minimum for size in column) for column in sizes]
        widths = [max(size.maximum for size in column) for column in sizes]
        room = options.max_width - _GAP * (len(widths) - 1)
        if sum(least) > room:
            yield from self._paragraphs(console)
            return
        while sum(widths) > room:
            widths[max((n for n, width in enumerate(widths) if width > least[n]), key=widths.__getitem__)] -= 1
        for column, width in zip(self.columns, widths, strict=True):
            column.width = width
        yield from super().__rich_console__(console, options)

    def _paragraphs(self, console: Console) -> Iterator[Table]:
        for cells in zip(*(column.cells for column in self.columns), strict=True):
            texts = [cell if isinstance(cell, Text) else console.render_str(str(cell)) for cell in cells]
            named = zip((column.header for column in self.columns), texts, strict=True)
            lines = [Text()]
            for part in (Text.assemble((f"{name} " if name else "", "dim"), text) for name, text in named if text):
                if lines[-1] and len(lines[-1]) + len(part) + _GAP > console.width:
                    lines.append(Text())
                lines[-1].append_text(part).append(" " * _GAP)
            for line in lines:
                line.rstrip()
            yield _list([("-", Text("\n").join(lines))])


def _list(entries: Iterable[tuple[RenderableType, RenderableType]]) -> Table:
    grid = Table.grid(padding=(0, 1))
    grid.add_column()
    grid.add_column(overflow="fold")
    for entry in entries:
        grid.add_row(*entry)
    return grid


def new_table(*columns: str, **options: Any) -> Table:
    """Return a borderless table, which has a header if any column has a name."""
    grid = _WordTable(box=None, pad_edge=False, header_style="dim", show_header=any(columns), **options)
    for column in columns:
        grid.add_column(column, overflow="fold")
    return grid


def print_list(console: BufferedConsole, title: str, entries: Sequence[tuple[str, str]]) -> None:
    """Print a title and its entries, each a bullet or a verdict and a text. Nothing is printed without entries."""
    if not entries:
        return
    rows = [
        (Text(wording.verdict_label(bullet), STYLES[bullet]) if isinstance(bullet, Verdict) else bullet, text)
        for bullet, text in entries
    ]
    console.print("", title, _list(rows), sep="\n")


def cut(text: str, length: int) -> str:
    """Return `text` on one line of at most `length` characters. A longer one ends after a word, if it has several."""
    line = wording.one_line(text)
    return line if len(line) <= length else f"{line[: length - 2].rsplit(' ', 1)[0]} …"
