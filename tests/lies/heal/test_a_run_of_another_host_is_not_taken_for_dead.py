"""Two hosts share a home directory. Whether the other one's run lives can't be seen from here: it is left alone."""

from __future__ import annotations

from pathlib import Path

import msgspec

from evenkeel.safety import journal as journals
from evenkeel.safety.journal import Journal
from evenkeel.safety.leftovers import State, find, undo
from evenkeel.safety.process import Process
from evenkeel.safety.undo import rollback
from tests.safety.breakables import remove


def test_a_run_of_another_host_is_not_taken_for_dead(tmp_path: Path) -> None:
    broken = tmp_path / "broken"
    broken.touch()
    elsewhere = msgspec.structs.replace(Process.this(), host="other-host")
    journal = Journal(tmp_path / "run.jsonl")
    opened = journals.Opened(role=journals.RUNNER, process=elsewhere, at="2026-01-01T00:00:00Z")
    journal.path.write_bytes(msgspec.json.encode(opened) + b"\n")
    journal.record("F-00", rollback(remove, "mend", args={"path": str(broken)}))
    [left] = find([journal.path])
    outcome = undo(left, patience_s=1.0)
    assert outcome.state is State.ELSEWHERE
    assert "started on host other-host: run `evenkeel chaos heal` there" in outcome.advice
    assert broken.exists()
