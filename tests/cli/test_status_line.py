"""A CI log gets the results of faults, and not their phases."""

from __future__ import annotations

import pytest

from evenkeel.base import progress
from evenkeel.cli.output import print_stderr
from evenkeel.cli.status_line import status_line


def test_only_records_get_a_line_while_the_status_is_shown(capsys: pytest.CaptureFixture[str]) -> None:
    with progress.reporting_to(print_stderr):
        with status_line():
            progress.report("phase")
            progress.record("result")
        progress.report("afterwards")
    log = capsys.readouterr().err
    assert [line.split()[-1] for line in log.splitlines()] == ["result", "afterwards"]
    assert "\x1b" not in log
