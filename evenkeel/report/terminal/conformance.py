"""Prints the preview and the result of a conformance run."""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator

from rich.text import Text

from evenkeel.base.result.conformance import Conformance, ConformanceTest, Result, Status
from evenkeel.base.result.model import Verdict
from evenkeel.base.wording import printable
from evenkeel.report import conformance_wording as words
from evenkeel.report.terminal.console import STYLES, BufferedConsole, print_list

_VERDICTS = {Result.CONFORMANT: Verdict.PASS, Result.NOT_CONFORMANT: Verdict.FAIL, Result.INCOMPLETE: Verdict.UNKNOWN}


def wrap(paragraphs: Iterable[str], width: int) -> list[str]:
    """Return the lines of paragraphs and list items."""
    return [
        line
        for text in paragraphs
        for line in textwrap.wrap(printable(text), width - 1, subsequent_indent="  ", break_on_hyphens=False)
    ]


def render(report: Conformance, *, width: int, color: bool) -> str:
    console = BufferedConsole(width, color=color)
    measured = [test for test in report.with_status(Status.PASSED) if any(not f.is_minimum for f in test.figures)]
    print_list(console, "Passed", [row for test in measured for row in _rows(test)])
    print_list(console, "Failed", [row for test in report.with_status(Status.FAILED) for row in _rows(test)])
    for title, status in (("Incomplete", Status.INCOMPLETE), ("The provider's responsibility", Status.PROVIDER)):
        by_reason = defaultdict(list)
        for test in report.with_status(status):
            by_reason[test.reason].append(test.id)
        print_list(console, title, [("-", f"{', '.join(ids)}: {reason}") for reason, ids in by_reason.items()])
    print_list(console, words.NOT_THE_CORES, [("-", text) for text in report.deviations])
    print_list(console, "Problems", [("-", text) for text in report.problems])
    result = Text(report.result.upper(), STYLES[_VERDICTS[report.result]])
    console.print("", Text.assemble(result, "  ", words.totals(report)), sep="\n")
    return console.output.lstrip("\n")


def _rows(test: ConformanceTest) -> Iterator[tuple[str, str]]:
    yield test.id, test.requirement
    for figure in test.figures:
        if not figure.is_minimum:  # a finding names such a count itself
            yield "", f"{words.label(figure)}: {words.measured(figure)} ({words.limit(figure)})"
    if test.reason:
        yield "", test.reason
