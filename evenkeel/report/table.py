"""Formats text tables. The first `text_columns` columns are left-aligned, and the others are right-aligned."""

from __future__ import annotations

from collections.abc import Sequence


def plain(header: Sequence[str], rows: Sequence[Sequence[str]], text_columns: int) -> list[str]:
    """Return the lines of a table whose columns are padded with spaces."""
    widths = [max(map(len, column)) for column in zip(header, *rows, strict=True)]
    return [
        "  ".join(
            cell.ljust(width) if n < text_columns else cell.rjust(width)
            for n, (cell, width) in enumerate(zip(row, widths, strict=True))
        ).rstrip()
        for row in (header, *rows)
    ]


def markdown(header: Sequence[str], rows: Sequence[Sequence[str]], text_columns: int) -> list[str]:
    """Return the lines of a GitHub-flavoured Markdown table."""
    return [
        f"| {' | '.join(cells)} |"
        for cells in (header, ["---"] * text_columns + ["--:"] * (len(header) - text_columns), *rows)
    ]
