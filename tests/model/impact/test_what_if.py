"""What-if analysis: how a proposed change would alter the failure matrix."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Cell, Effect, Scenario, WhatIf
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import matrix, what_if
from evenkeel.report import matrix as matrix_report
from tests.model.impact.clusters import node, pods, snapshot, web

NODES = [node("a", "east"), node("b", "west"), node("c", "west")]


def cell_after_change(cluster: Snapshot, change: str, scenario: Scenario) -> Cell:
    estimate = matrix.estimate_matrix(
        what_if.apply_changes(cluster, what_if.parse_changes(change)), profile.load("kubeadm")
    )
    [row] = [row for row in estimate.rows if row.name == "shop/web"]
    return next(cell for cell in row.cells if cell.scenario is scenario)


def test_a_second_replica_is_placed_on_another_node_and_prevents_a_total_outage() -> None:
    cluster = snapshot(*NODES, *web(1), *pods("a"))
    assert cell_after_change(cluster, "shop/web replicas=2", Scenario.POD).effect is Effect.OK
    assert cell_after_change(cluster, "shop/web replicas=2", Scenario.NODE).effect is Effect.PART
    assert cell_after_change(cluster, "shop/web replicas=2", Scenario.ZONE).effect is Effect.PART, (
        "the other pod is in the other zone"
    )


def test_an_unschedulable_extra_replica_does_not_help() -> None:
    small_nodes = [node("a", cpu="150m"), node("b", cpu="50m")]
    cluster = snapshot(*small_nodes, *web(1), *pods("a"))
    assert cell_after_change(cluster, "shop/web replicas=2", Scenario.POD).effect is Effect.OUT


def test_the_original_snapshot_is_not_modified() -> None:
    cluster = snapshot(*NODES, *web(2), *pods("a", "b"))
    assert cell_after_change(cluster, "shop/web replicas=1", Scenario.POD).effect is Effect.OUT
    [row, *_] = matrix.estimate_matrix(cluster, profile.load("kubeadm")).rows
    assert row.cells[0].effect is Effect.OK


PDB_MANIFEST = """
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: shop}
spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
"""


def test_a_file_may_add_objects(tmp_path: Path) -> None:
    file = tmp_path / "budget.yaml"
    file.write_text(PDB_MANIFEST)
    cluster = snapshot(*NODES, *web(2), *pods("a", "b"))
    assert cell_after_change(cluster, str(file), Scenario.DRAIN).effect is Effect.STUCK


@pytest.mark.parametrize(
    ("change", "why"),
    [
        ("shop/wep replicas=2", "there is no workload shop/wep"),
        ("shop/web replicas=2", "has that value already"),
        ("shop/web spec.colour=red", "no failure scenario depends on such a field"),
        ("shop/web replicas=many", "expected int"),
        ("replicas=2", "neither a change such as"),
    ],
)
def test_an_invalid_change_is_rejected_with_the_reason(change: str, why: str) -> None:
    cluster = snapshot(*web(2), live=False)
    with pytest.raises(what_if.WhatIfError, match=why):
        what_if.apply_changes(cluster, what_if.parse_changes(change))


def test_the_cells_that_change_are_named() -> None:
    cluster = snapshot(*NODES, *web(1), *pods("a"))
    kubeadm = profile.load("kubeadm")
    changed = matrix.estimate_matrix(
        what_if.apply_changes(cluster, what_if.parse_changes("shop/web replicas=2")), kubeadm
    )
    change = WhatIf(changes=["shop/web replicas=2"], rows=changed.rows)
    estimate = msgspec.structs.replace(matrix.estimate_matrix(cluster, kubeadm), what_if=change)
    assert "shop/web, pod dies: OUT 9 s → ok" in matrix_report.what_if_changes(estimate)
