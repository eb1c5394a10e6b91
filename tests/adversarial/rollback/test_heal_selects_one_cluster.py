"""Dead runs left changes in two clusters. `heal` requires a context and changes only that cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.faults.nodes.eviction import uncordon
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.rollback import rollback
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.adversarial.rollback.conftest import Heal
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


@pytest.fixture
def kubeconfigs(tmp_path: Path, api: FakeApi) -> dict[str, Path]:
    """Return the kubeconfigs of the fake cluster and of an unreachable one, each with a pending rollback."""
    paths = {}
    for name, server in (("fake", api.url), ("other", "http://127.0.0.1:1")):
        (tmp_path / name).mkdir()
        file = api.kubeconfig(tmp_path / name)
        file.write_text(file.read_text().replace('"fake"', f'"{name}"').replace(api.url, server))
        journal = Journal(tmp_path / "state" / "undo" / f"run-{name}.jsonl")
        cluster = KubeconfigCluster.open(file, name)
        journal.record("F-08", rollback(uncordon, f"open worker-1 of {name}", cluster, {"node": "worker-1"}))
        paths[name] = file
    api.objects["/api/v1/nodes/worker-1"]["spec"]["unschedulable"] = True
    return paths


def test_heal_rolls_back_only_the_selected_context(heal: Heal, api: FakeApi, kubeconfigs: dict[str, Path]) -> None:
    without_context = heal("--timeout", "1")
    assert without_context.code == 4, without_context.output
    assert "in several clusters (fake, other): name one with --context" in without_context.output
    assert api.cordoned() == ["worker-1"]
    with_context = heal("--kubeconfig", str(kubeconfigs["fake"]), "--context", "fake", "--timeout", "1")
    assert with_context.code == 0, with_context.output
    assert "of other" not in with_context.output
    assert api.cordoned() == []


def test_context_that_now_points_at_another_cluster_is_not_changed(
    heal: Heal, api: FakeApi, kubeconfigs: dict[str, Path]
) -> None:
    """The context "other" is edited to point at a different cluster after the change was recorded."""
    (kubeconfigs["fake"].parents[1] / "state" / "undo" / "run-fake.jsonl").unlink()
    kubeconfigs["other"].write_text(kubeconfigs["other"].read_text().replace("http://127.0.0.1:1", api.url))
    healed = heal("--timeout", "1")
    assert healed.code == 1, healed.output
    assert "points to a different cluster than the one that was changed" in healed.output
    assert api.cordoned() == ["worker-1"]
