"""A run is compared with the one before it and replaces only that one. A broken format costs only its own file."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.result.model import Origin, State
from evenkeel.report import allure, formats, runs
from evenkeel.report.writer import RunHeader, RunWriter
from tests.report.example_run import example
from tests.sources.files import write


def finished(directory: Path, started: str, cluster: str = "prod") -> RunWriter:
    writer = RunWriter(directory, Origin())
    writer.run.started = started
    writer.run.passed_tests = ["test_web.py::test_checkout"]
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


@pytest.mark.parametrize("name", ["run.json", "junit.xml", "summary.md", "allure-results/categories.json"])
def test_a_run_does_not_replace_the_file_of_another_program(tmp_path: Path, name: str) -> None:
    write(tmp_path, {name: "{}"})
    with pytest.raises(FileExistsError):
        finished(tmp_path, "2026-01-31T09:30:00.000Z")
    assert (tmp_path / name).read_text() == "{}"


def test_a_later_run_deletes_only_the_outdated_files_of_evenkeel(tmp_path: Path) -> None:
    earlier = RunWriter(tmp_path, Origin())
    earlier.run = example()
    earlier.finish(State.FINISHED, 0)
    assert list(tmp_path.glob("faults/*.svg"))
    others = {"faults/01-diagram.svg": "<svg/>", "allure-results/a-result.json": "{}"}
    others["faults/postmortem.html"] = next(tmp_path.glob("faults/*.svg")).read_text()
    write(tmp_path, others)
    current = allure.render(finished(tmp_path, "2026-01-31T09:30:00.000Z").run)
    left = [*tmp_path.glob("faults/*"), *tmp_path.glob("allure-results/*-result.json")]
    assert {str(file.relative_to(tmp_path)) for file in left if file.name not in current} == others.keys()


def test_a_rejected_run_leaves_the_earlier_run_as_it_was(tmp_path: Path) -> None:
    finished(tmp_path, "2026-01-30T09:30:00.000Z")
    before = runs.digest(tmp_path / runs.RUN_FILE)
    rejected = RunWriter(tmp_path, Origin())
    rejected.save()
    rejected.discard()
    assert runs.digest(tmp_path / runs.RUN_FILE) == before
