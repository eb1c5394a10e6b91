"""A run dies, and its lab is deleted and recreated. The journal's rollbacks must not be applied to the new lab.

The two lab identities are simulated.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from types import SimpleNamespace

import pytest

from evenkeel.chaos.safety.heal import heal
from evenkeel.chaos.safety.journal import HEAL_ROLE, Journal
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube import clusters
from evenkeel.kube.clusters.cluster import Cluster


def test_rollbacks_for_a_deleted_lab_are_not_applied_to_its_successor(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    new_lab = SimpleNamespace(
        name="lab", identity="second", impersonated_user="", disposable=True, restore_reference=lambda reference: None
    )
    monkeypatch.setattr(clusters, "open_cluster", lambda *_: new_lab)
    journal = Journal(tmp_path / "run.jsonl")
    old_lab = {"provider": "lab", "kubeconfig": "", "context": "", "identity": "first"}
    journal.record("F-10", Rollback(text="switch master-1 on", action="uncordon-node", cluster=old_lab))
    reopened: list[Mapping[str, str]] = []

    def reopen(reference: Mapping[str, str]) -> Cluster:
        reopened.append(reference)
        return clusters.reopen(reference)

    healed = heal(journal, HEAL_ROLE, timeout_s=1.0, open_cluster=reopen)
    assert reopened == [old_lab]
    assert (healed.undone, healed.failed) == (["switch master-1 on"], [])
