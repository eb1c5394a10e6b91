"""The index of a run store is only a cache: it can be deleted or corrupted at any time."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from evenkeel.base.result.model import Verdict
from evenkeel.report import runs
from evenkeel.report.history import index, stores
from evenkeel.report.history.stores import INDEX_FILE, StoreError
from tests.report.history.synthetic_runs import history, nightly_run, replica_control, write_runs

RUNS = [nightly_run(n, controls=[replica_control(Verdict.PASS)]) for n in range(3)]


def indexed_run_ids(directory: Path) -> list[str]:
    with index.open_index(stores.open_store(str(directory))) as run_index:
        return [entry.run for entry in run_index.runs()]


def test_a_deleted_or_corrupt_index_is_rebuilt(tmp_path: Path) -> None:
    expected = indexed_run_ids(write_runs(tmp_path, RUNS))
    assert expected == [run.id for run in RUNS]
    (tmp_path / INDEX_FILE).unlink()
    assert indexed_run_ids(tmp_path) == expected
    (tmp_path / INDEX_FILE).write_bytes(b"no database " * 1000)
    assert indexed_run_ids(tmp_path) == expected
    assert indexed_run_ids(tmp_path) == expected


def test_only_what_changed_is_read_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    indexed_run_ids(write_runs(tmp_path, RUNS))
    read: list[str] = []
    real = stores.Folder.read
    monkeypatch.setattr(stores.Folder, "read", lambda self, name: read.append(name) or real(self, name))
    runs.write_run(RUNS[1], tmp_path / RUNS[1].id)
    assert len(indexed_run_ids(tmp_path)) == 3
    assert read == [f"{RUNS[1].id}/run.json"]


def test_a_deleted_run_is_removed_from_the_index(tmp_path: Path) -> None:
    indexed_run_ids(write_runs(tmp_path, RUNS))
    (tmp_path / RUNS[0].id / "run.json").unlink()
    assert indexed_run_ids(tmp_path) == [run.id for run in RUNS[1:]]


def test_links_and_copies_of_a_run_are_counted_once(tmp_path: Path) -> None:
    write_runs(tmp_path, RUNS)
    runs.update_latest_link(tmp_path / RUNS[2].id)
    (tmp_path / "copy.json").write_bytes((tmp_path / RUNS[2].id / "run.json").read_bytes())
    assert len(indexed_run_ids(tmp_path)) == 3


def test_a_file_that_is_not_a_run_is_reported_as_a_problem(tmp_path: Path) -> None:
    (tmp_path / "other.json").write_text("{}")
    os.mkfifo(tmp_path / "pipe.json")
    run_history = history(tmp_path, RUNS)
    assert len(run_history.runs) == 3
    assert [Path(problem.partition(":")[0]).name for problem in run_history.read_errors] == ["other.json", "pipe.json"]


def test_only_its_owner_can_read_the_index(tmp_path: Path) -> None:
    indexed_run_ids(write_runs(tmp_path, RUNS))
    assert (tmp_path / INDEX_FILE).stat().st_mode & 0o777 == 0o600


def test_a_missing_directory_raises_a_store_error(tmp_path: Path) -> None:
    with pytest.raises(StoreError, match="no such folder"):
        indexed_run_ids(tmp_path / "nowhere")
