"""Every recorded run is compared with the one before it, and a broken format costs only its own file."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.result.model import Origin, State
from evenkeel.report import formats, runs
from evenkeel.report.writer import RunHeader, RunWriter


def finished(directory: Path, started: str, cluster: str = "prod") -> RunWriter:
    writer = RunWriter(directory, Origin())
    writer.run.started = started
    writer.set_header(RunHeader({"name": cluster, "provider": "kubeconfig"}))
    writer.finish(State.FINISHED, 0)
    return writer


@pytest.mark.parametrize(("cluster", "is_compared"), [("prod", True), ("staging", False)])
def test_a_run_is_compared_with_the_last_one_of_its_cluster(tmp_path: Path, cluster: str, is_compared: bool) -> None:
    finished(tmp_path / "20260130T093000Z-4f1c", "2026-01-30T09:30:00.000Z", cluster)
    finished(tmp_path / "20260131T093000Z-4f1c", "2026-01-31T09:30:00.000Z")
    saved = runs.read_run(tmp_path / "20260131T093000Z-4f1c" / runs.RUN_FILE)
    assert (saved.diff_from_earlier is not None) == is_compared


def test_a_broken_format_does_not_keep_the_others_from_being_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(formats.FORMATS, "html", lambda *_: 1 / 0)
    writer = finished(tmp_path, "2026-01-31T09:30:00.000Z")
    assert writer.errors == ["html could not be written: ZeroDivisionError: division by zero"]
    assert (tmp_path / "summary.md").is_file()
