"""A rollback is on disk before its change is made, and the journal alone is enough to apply it."""

from __future__ import annotations

import errno
import os
import resource
from collections.abc import Mapping
from pathlib import Path

import pytest

from evenkeel.chaos.safety.heal import heal, preload
from evenkeel.chaos.safety.journal import Journal, JournalError
from evenkeel.chaos.safety.rollback import Rollback, RollbackError, resolve, rollback
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from tests.chaos.safety.file_actions import remove, remove_and_log, remove_if_gate_exists, unregistered


def no_cluster(reference: Mapping[str, str]) -> Cluster:
    raise AssertionError("these rollback actions need no cluster")


@pytest.fixture
def journal(tmp_path: Path) -> Journal:
    return Journal(tmp_path / "undo" / "run.jsonl")


def create_file(folder: Path, name: str) -> Path:
    path = folder / name
    path.write_text("broken")
    return path


def test_a_change_is_pending_until_it_is_undone(journal: Journal, tmp_path: Path) -> None:
    number = journal.record("F-00", rollback(remove, "restore", args={"path": str(tmp_path / "x")}))
    assert [e.id for e in Journal(journal.path).pending()] == [number]
    journal.done(number, "runner")
    assert journal.pending() == []
    assert journal.undone_by(number) == "runner"


@pytest.mark.parametrize("kept", [0.0, 0.3, 0.6, 0.9])
def test_no_entry_is_lost_if_another_process_restores_only_a_part_of_a_deleted_journal(
    journal: Journal, kept: float
) -> None:
    numbers = [journal.record("F-00", rollback(remove, name, args={"path": name})) for name in "abc"]
    whole = journal.path.read_bytes()
    journal.path.write_bytes(whole[: round(kept * len(whole))])
    assert [entry.id for entry in journal.pending()] == numbers[::-1]
    assert [entry.id for entry in Journal(journal.path).pending()] == numbers[::-1]


def test_an_entry_is_on_disk_when_record_returns(
    journal: Journal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: list[bytes] = []
    real_fsync = os.fsync

    def fsync(file: int) -> None:
        if os.path.samestat(os.fstat(file), journal.path.stat()):
            synced.append(journal.path.read_bytes())
        real_fsync(file)

    monkeypatch.setattr(os, "fsync", fsync)
    journal.record("F-00", rollback(remove, "restore the thing", args={"path": "x"}))
    assert b"restore the thing" in synced[-1]


def test_every_change_is_undone_although_the_disk_is_full(journal: Journal, tmp_path: Path) -> None:
    paths = [create_file(tmp_path, name) for name in ("first", "second")]
    for path in paths:
        journal.record("F-00", rollback(remove, f"restore {path.name}", args={"path": str(path)}))
    original_limit = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(
        resource.RLIMIT_FSIZE, (journal.path.stat().st_size, original_limit[1])
    )  # no file may grow beyond it
    try:
        with pytest.raises(JournalError):
            journal.done(1, "nobody")
        healed = heal(journal, "runner", timeout_s=0, open_cluster=no_cluster)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, original_limit)
    assert healed.undone == ["restore second", "restore first"]
    assert healed.failed == []
    assert not any(path.exists() for path in paths)


def test_heal_rolls_back_in_reverse_order_and_is_idempotent(journal: Journal, tmp_path: Path) -> None:
    order = tmp_path / "order"
    for name in ("first", "second", "third"):
        path = create_file(tmp_path, name)
        journal.record("F-00", rollback(remove_and_log, name, args={"path": str(path), "order": str(order)}))
    assert heal(journal, "heal", open_cluster=no_cluster).undone == ["third", "second", "first"]
    assert order.read_text().split() == ["third", "second", "first"]
    again = heal(journal, "heal", open_cluster=no_cluster)
    assert (again.undone, again.failed) == ([], [])


def test_failing_rollback_is_reported_and_does_not_block_the_others(journal: Journal, tmp_path: Path) -> None:
    path = create_file(tmp_path, "easy")
    journal.record("F-00", rollback(remove, "restore the easy one", args={"path": str(path)}))
    args = {"path": str(create_file(tmp_path, "hard")), "gate": str(tmp_path / "gate")}
    journal.record("F-00", rollback(remove_if_gate_exists, "restore the hard one", args=args))
    result = heal(journal, "heal", timeout_s=0.3, open_cluster=no_cluster)
    assert result.undone == ["restore the easy one"]
    assert result.failed == ["restore the hard one: ConnectionRefusedError: gate closed"]
    assert not path.exists()
    (tmp_path / "gate").touch()
    assert heal(journal, "heal", open_cluster=no_cluster).failed == []


def test_run_objects_are_deleted_in_order_and_do_not_block_the_rollback_of_a_fault(
    journal: Journal, tmp_path: Path
) -> None:
    """The Lease is deleted before the namespace, because a namespace with a Lease looks like that of an active run."""

    def record_run_object(name: str) -> None:
        journal.record("", rollback(remove, name, args={"path": str(create_file(tmp_path, name))}))

    record_run_object("namespace")
    args = {"path": str(create_file(tmp_path, "lease")), "gate": str(tmp_path / "gate")}
    journal.record("", rollback(remove_if_gate_exists, "lease", args=args))
    journal.record("F-00", rollback(remove, "fault", args={"path": str(create_file(tmp_path, "fault"))}))
    record_run_object("writes")
    result = heal(journal, "heal", timeout_s=0.3, open_cluster=no_cluster)
    assert result.undone == ["writes", "fault"]
    assert result.failed == ["lease: ConnectionRefusedError: gate closed", "namespace: not tried"]
    (tmp_path / "gate").touch()
    assert heal(journal, "heal", open_cluster=no_cluster).undone == ["lease", "namespace"]


def test_partial_line_from_a_crash_is_ignored_and_does_not_corrupt_the_next(journal: Journal, tmp_path: Path) -> None:
    journal.record("F-00", rollback(remove, "one", args={"path": "x"}))
    with journal.path.open("ab") as file:
        file.write(b'{"type":"change","id":2,"fau')
    assert [e.rollback.text for e in journal.pending()] == ["one"]
    journal.record("F-00", rollback(remove, "two", args={"path": "x"}))
    assert [e.rollback.text for e in Journal(journal.path).pending()] == ["two", "one"]


def test_nothing_may_be_changed_when_the_journal_cannot_be_written(
    journal: Journal, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(*_: object) -> int:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "write", full)
    with pytest.raises(JournalError, match=r"No space left on device.*nothing was changed.*EVENKEEL_STATE"):
        journal.record("F-00", rollback(remove, "restore", args={"path": "x"}))
    assert journal.pending() == []


def test_journal_is_accessible_only_to_its_owner(journal: Journal) -> None:
    journal.record("F-00", rollback(remove, "restore", args={"path": "x"}))
    assert journal.path.stat().st_mode & 0o777 == 0o600


def test_journal_can_call_only_registered_rollback_actions() -> None:
    with pytest.raises(RollbackError, match="not registered"):
        rollback(unregistered, "no")
    for name in ("os:system", "tests.chaos.safety.file_actions:unregistered"):
        with pytest.raises(RollbackError, match="unknown rollback action"):
            resolve(name)
    with pytest.raises(RollbackError, match="unknown rollback action"):
        resolve("experiments.gone:heal")


def test_unknown_rollback_action_is_reported_by_name(journal: Journal) -> None:
    journal.record("F-00", Rollback(text="restore", action="no-such-action"))
    [failed] = heal(journal, "heal", timeout_s=0, open_cluster=no_cluster).failed
    assert "no-such-action" in failed


def test_preload_changes_nothing_and_never_raises(journal: Journal, tmp_path: Path) -> None:
    path = create_file(tmp_path, "one")
    journal.record("F-00", rollback(remove, "restore", args={"path": str(path)}))
    journal.record("F-00", Rollback(text="restore", action="no-such-action"))
    journal.record("F-00", Rollback(text="restore", action="test-remove-file", cluster={"provider": "gone"}))
    references: list[Mapping[str, str]] = []

    def open_missing_cluster(reference: Mapping[str, str]) -> Cluster:
        references.append(reference)
        raise ClusterError("no such cluster")

    preload(journal.entries(), open_cluster=open_missing_cluster)
    assert references == [{"provider": "gone"}]
    assert path.exists()
    assert len(journal.pending()) == 3
