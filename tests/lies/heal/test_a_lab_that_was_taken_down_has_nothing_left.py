"""A run dies, its lab is taken down, and another one is started. The journal's changes were made in the first: undoing
them in the second would change what nobody broke. That the labs differ is simulated here."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from types import SimpleNamespace

import pytest

from evenkeel import clusters
from evenkeel.clusters.cluster import Cluster
from evenkeel.safety.heal import heal
from evenkeel.safety.journal import HEAL, Journal
from evenkeel.safety.undo import Undo


def test_a_lab_that_was_taken_down_has_nothing_left(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    second = SimpleNamespace(
        name="lab", identity="second", acts_as="", disposable=True, remember=lambda reference: None
    )
    monkeypatch.setattr(clusters, "open_cluster", lambda *_: second)
    journal = Journal(tmp_path / "run.jsonl")
    first = {"provider": "lab", "kubeconfig": "", "context": "", "identity": "first"}
    journal.record("F-10", Undo(text="switch master-1 on", function="tests.safety.breakables:remove", cluster=first))
    reopened: list[Mapping[str, str]] = []

    def reopen(reference: Mapping[str, str]) -> Cluster:
        reopened.append(reference)
        return clusters.reopen(reference)

    healed = heal(journal, HEAL, patience_s=1.0, open_cluster=reopen)
    assert reopened == [first]
    assert (healed.undone, healed.failed) == (["switch master-1 on"], [])
