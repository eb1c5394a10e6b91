"""Two clusters have changes that dead runs left. `heal` asks which one is meant, and touches only that."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.faults.nodes.eviction import uncordon
from evenkeel.clusters.kubeconfig import KubeconfigCluster
from evenkeel.safety.journal import Journal
from evenkeel.safety.undo import rollback
from tests.chaos.fake_api import FakeApi
from tests.lies.heal.conftest import Heal


@pytest.fixture
def left(tmp_path: Path, api: FakeApi) -> dict[str, Path]:
    """Kubeconfigs of two clusters, "fake" and one that is not there, with a change left in each."""
    found = {}
    for name, server in (("fake", api.url), ("other", "http://127.0.0.1:1")):
        (tmp_path / name).mkdir()
        file = api.kubeconfig(tmp_path / name)
        file.write_text(file.read_text().replace('"fake"', f'"{name}"').replace(api.url, server))
        journal = Journal(tmp_path / "state" / "undo" / f"run-{name}.jsonl")
        cluster = KubeconfigCluster.open(file, name)
        journal.record("F-08", rollback(uncordon, f"open worker-1 of {name}", cluster, {"node": "worker-1"}))
        found[name] = file
    api.objects["/api/v1/nodes/worker-1"]["spec"]["unschedulable"] = True
    return found


def test_another_cluster_is_not_healed(heal: Heal, api: FakeApi, left: dict[str, Path]) -> None:
    unnamed = heal("--patience", "1")
    assert unnamed.code == 4, unnamed.said
    assert "changes are left in fake, other: name one with --context" in unnamed.said
    assert api.cordoned() == ["worker-1"]
    named = heal("--kubeconfig", str(left["fake"]), "--context", "fake", "--patience", "1")
    assert named.code == 0, named.said
    assert "of other" not in named.said
    assert api.cordoned() == []


def test_a_context_that_leads_elsewhere_by_now_is_not_touched(heal: Heal, api: FakeApi, left: dict[str, Path]) -> None:
    """The kubeconfig's context "other" was changed, and is given another cluster's address afterwards."""
    (left["fake"].parents[1] / "state" / "undo" / "run-fake.jsonl").unlink()
    left["other"].write_text(left["other"].read_text().replace("http://127.0.0.1:1", api.url))
    healed = heal("--patience", "1")
    assert healed.code == 1, healed.said
    assert "leads to another cluster than the one that was changed" in healed.said
    assert api.cordoned() == ["worker-1"]
