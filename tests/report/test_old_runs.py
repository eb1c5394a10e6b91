"""The run.json of an earlier version opens whole. The commit in a name in `old_files/` has written that file."""

from __future__ import annotations

import gzip
import json
from pathlib import Path

import pytest

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.model import Run
from evenkeel.report import html, runs


def content(commit: str) -> bytes:
    return gzip.decompress((Path(__file__).with_name("old_files") / f"{commit}.json.gz").read_bytes())


@pytest.mark.parametrize("commit", ["afb9ec6a", "f1a6feac"])
def test_an_old_run_keeps_its_verdicts_and_phases(commit: str) -> None:
    run, written = runs.decode_run(content(commit), commit, Run), json.loads(content(commit))["experiments"]
    assert [(fault.verdict, [phase.what for phase in fault.phases]) for fault in run.experiments] == [
        (fault["verdict"], [phase["what"] for phase in fault["phases"]]) for fault in written
    ]
    assert run.id in html.render(run)


@pytest.mark.parametrize("kind", [Run, runs.RunHeader])
def test_a_cause_without_a_code_gets_one(kind: type[Run]) -> None:
    matrix = runs.decode_run(content("f1a6feac"), "", kind).matrix
    assert matrix is not None
    assert [cause.code for cause in matrix.rows[0].cells[0].causes] == [CauseCode.NOT_PREDICTED]
