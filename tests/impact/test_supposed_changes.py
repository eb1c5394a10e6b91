"""What a change would do to the failure matrix, before anybody makes it."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from evenkeel import profile
from evenkeel.impact import matrix, supposed
from evenkeel.report import matrix as said
from evenkeel.result.matrix import Cell, Effect, Scenario, Supposed
from evenkeel.snapshot.snapshot import Snapshot
from tests.impact.clusters import node, pods, snapshot, web

NODES = [node("a", "east"), node("b", "west"), node("c", "west")]


def after(read: Snapshot, change: str, loss: Scenario) -> Cell:
    found = matrix.of(supposed.after(read, supposed.parse(change)), profile.load("kubeadm"))
    [row] = [row for row in found.rows if row.name == "shop/web"]
    return next(cell for cell in row.cells if cell.loss is loss)


def test_a_second_pod_is_placed_on_another_node_and_serves_when_one_is_lost() -> None:
    read = snapshot(*NODES, *web(1), *pods("a"))
    assert after(read, "shop/web replicas=2", Scenario.POD).effect is Effect.OK
    assert after(read, "shop/web replicas=2", Scenario.NODE).effect is Effect.PART
    assert after(read, "shop/web replicas=2", Scenario.ZONE).effect is Effect.PART, "the other pod is in the other zone"


def test_pods_that_would_fit_nowhere_help_nobody() -> None:
    tight = [node("a", cpu="150m"), node("b", cpu="50m")]
    read = snapshot(*tight, *web(1), *pods("a"))
    assert after(read, "shop/web replicas=2", Scenario.POD).effect is Effect.OUT


def test_the_cluster_itself_stays_as_it_was_read() -> None:
    read = snapshot(*NODES, *web(2), *pods("a", "b"))
    assert after(read, "shop/web replicas=1", Scenario.POD).effect is Effect.OUT
    [row, *_] = matrix.of(read, profile.load("kubeadm")).rows
    assert row.cells[0].effect is Effect.OK


BUDGET = """
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: shop}
spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
"""


def test_a_file_may_add_objects(tmp_path: Path) -> None:
    file = tmp_path / "budget.yaml"
    file.write_text(BUDGET)
    read = snapshot(*NODES, *web(2), *pods("a", "b"))
    assert after(read, str(file), Scenario.DRAIN).effect is Effect.STUCK


@pytest.mark.parametrize(
    ("change", "why"),
    [
        ("shop/wep replicas=2", "there is no workload shop/wep"),
        ("shop/web replicas=2", "has that already"),
        ("shop/web spec.colour=red", "no loss depends on such a field"),
        ("shop/web replicas=many", "expected int"),
        ("replicas=2", "neither a change such as"),
    ],
)
def test_what_can_not_be_supposed_is_refused_with_the_reason(change: str, why: str) -> None:
    read = snapshot(*web(2), live=False)
    with pytest.raises(supposed.SupposeError, match=why):
        supposed.after(read, supposed.parse(change))


def test_the_cells_that_change_are_named() -> None:
    read, kubeadm = snapshot(*NODES, *web(1), *pods("a")), profile.load("kubeadm")
    then = matrix.of(supposed.after(read, supposed.parse("shop/web replicas=2")), kubeadm)
    change = Supposed(changes=["shop/web replicas=2"], rows=then.rows)
    found = msgspec.structs.replace(matrix.of(read, kubeadm), supposed=change)
    assert "shop/web, pod dies: OUT 9 s → ok" in said.changes(found)
