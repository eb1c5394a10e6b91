"""If a cell of the failure matrix depends on an object that could not be decoded, it is `unknown`, not `ok`."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel import profile
from evenkeel.impact import matrix, supposed
from evenkeel.kube import decode, kinds
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.result.matrix import Cell, Effect, Scenario
from evenkeel.snapshot import manifests
from evenkeel.snapshot.snapshot import Snapshot
from tests.impact.clusters import Made, budget, node, pods, snapshot, web


def broken_budget(namespace: str = "shop") -> Made:
    made = budget(maxUnavailable=0, unhealthyPodEvictionPolicy=3)
    made["metadata"]["namespace"] = namespace
    return made


def cluster(broken: Made, *nodes: str) -> Snapshot:
    read = snapshot(node("a"), node("b"), *web(len(nodes)), *pods(*nodes))
    assert not decode.each(kinds.by_model(PodDisruptionBudget), [msgspec.json.encode(broken)], read.problems.append)
    return read


def cells(read: Snapshot) -> dict[Scenario, Cell]:
    return {cell.loss: cell for cell in matrix.of(read, profile.load("kubeadm")).rows[0].cells}


@pytest.mark.parametrize("loss", [Scenario.DRAIN, Scenario.UPGRADE])
def test_a_loss_that_a_broken_budget_may_block_is_unknown(loss: Scenario) -> None:
    cell = cells(cluster(broken_budget(), "a", "b"))[loss]
    assert cell.effect is Effect.UNKNOWN
    assert "PodDisruptionBudget shop/web" in cell.reason


def test_losses_that_no_budget_decides_are_still_estimated() -> None:
    found = cells(cluster(broken_budget(), "a", "b"))
    assert found[Scenario.POD].effect is found[Scenario.ROLLOUT].effect is Effect.OK


def test_a_broken_budget_of_another_namespace_changes_nothing() -> None:
    assert cells(cluster(broken_budget("other"), "a", "b"))[Scenario.DRAIN].effect is Effect.OK


def test_a_broken_budget_hides_no_outage() -> None:
    assert cells(cluster(broken_budget(), "a"))[Scenario.DRAIN].effect is Effect.OUT


def test_a_supposed_change_does_not_make_it_known() -> None:
    changed = supposed.after(cluster(broken_budget(), "a", "b"), supposed.parse("shop/web replicas=3"))
    assert cells(changed)[Scenario.DRAIN].effect is Effect.UNKNOWN


@pytest.mark.parametrize(("namespace", "effect"), [("shop", Effect.UNKNOWN), ("other", Effect.OK)])
def test_manifests_are_estimated_in_the_same_way(namespace: str, effect: Effect) -> None:
    reader = manifests.Reader()
    for each in (*web(2), budget(maxUnavailable=1), broken_budget(namespace)):
        reader.document(each, "objects.yaml", 1)
    assert cells(manifests.snapshot(reader))[Scenario.DRAIN].effect is effect
