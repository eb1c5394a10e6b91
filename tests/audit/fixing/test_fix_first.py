"""The list "Fix first" promises only what its patches do, and they are those of `evenkeel fix`."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Cell, Matrix, Scenario
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import fix_estimates, what_if
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.report.fixes import is_cleared, rank_fixes
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.audit.fixing.repositories import CALLER, PROFILE, application, fix
from tests.model.impact.clusters import Manifest, node, pods, snapshot, web
from tests.model.impact.test_patches import HPA
from tests.sources.files import write

TUTORIAL = (Path(__file__).parents[3] / "examples/tutorial/web.yaml").read_text()
DATABASE = application("db", image="postgres:17")
WORKER = next(document for document in application("worker").split("---\n") if "kind: Deployment" in document)
BUDGET = """\
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
"""


def read(root: Path, manifests: str) -> Snapshot:
    write(root, {"all.yaml": manifests})
    return read_environments([root / "all.yaml"], RenderOptions())[0].snapshot


def audit(objects: Snapshot) -> Matrix:
    return fix_estimates.with_fix_estimates(estimate_matrix(objects, PROFILE), objects, PROFILE)


def cells(matrix: Matrix) -> dict[tuple[str, Scenario], Cell]:
    return {(row.name, cell.scenario): cell for row in matrix.rows for cell in row.cells}


def test_the_tutorials_second_pod_is_not_said_to_clear_a_node_failure_alone(tmp_path: Path) -> None:
    [first] = rank_fixes(audit(read(tmp_path, TUTORIAL)).rows, [])
    assert first.outcome == (
        "Also spread the pods; add a disruption budget with maxUnavailable 1. "
        "Together, estimated to clear 2 of 2 failing cells (node, drain)."
    )


@pytest.mark.parametrize("manifests", [TUTORIAL, application(), f"{CALLER}---\n{DATABASE}"], ids=["web", "bare", "db"])
def test_a_cell_is_cleared_by_its_patches_exactly_if_that_is_claimed(tmp_path: Path, manifests: str) -> None:
    objects = read(tmp_path, manifests)
    claims = {key: cell.fix for key, cell in cells(audit(objects)).items() if cell.fix is not None}
    assert claims
    for key, claim in claims.items():
        changed = what_if.apply_changes(objects, [cause.patch.manifest for cause in claim.changes if cause.patch])
        assert cells(estimate_matrix(changed, PROFILE))[key].fails is not claim.clears


@pytest.mark.parametrize("manifests", [TUTORIAL, application(), WORKER], ids=["web", "bare", "worker"])
def test_fix_writes_the_same_changes(tmp_path: Path, manifests: str) -> None:
    claims = [cell.fix for cell in cells(audit(read(tmp_path, manifests))).values() if cell.fix is not None]
    listed = {(cause.object, cause.remedy) for claim in claims for cause in claim.changes}
    assert listed == {(key.subject.reference, key.remedy) for key in fix(tmp_path).applied}


def test_a_patch_that_does_harm_promises_nothing_and_does_not_hide_the_others(tmp_path: Path) -> None:
    estimated = cells(audit(read(tmp_path, f"{application()}---\n{DATABASE}{BUDGET}")))
    assert estimated["db", Scenario.DRAIN].causes[0].patch is not None
    assert estimated["db", Scenario.DRAIN].fix is None
    assert is_cleared(estimated["web", Scenario.NODE])


def test_a_waived_cell_gets_no_patches(tmp_path: Path) -> None:
    objects = read(tmp_path, TUTORIAL)
    [row] = estimate_matrix(objects, PROFILE).rows
    waived = Matrix(rows=[replace(row, cells=[replace(cell, waived=True) for cell in row.cells])])
    assert fix_estimates.with_fix_estimates(waived, objects, PROFILE) == waived


def test_a_large_input_is_not_estimated_again_and_promises_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(fix_estimates, "MAX_ROWS", 0)
    monkeypatch.delattr(fix_estimates, "estimate_matrix")
    [first] = rank_fixes(audit(read(tmp_path, TUTORIAL)).rows, [])
    assert "clear" not in str(first)


@pytest.mark.parametrize("scalers", [[], [HPA]], ids=["replicas", "autoscaler"])
@pytest.mark.parametrize(("cpu", "clears"), [("4", True), ("50m", False)], ids=["room", "full"])
def test_a_second_pod_clears_a_cell_only_if_a_node_has_room(scalers: list[Manifest], cpu: str, clears: bool) -> None:
    objects = snapshot(node("a", cpu="150m"), node("b", cpu=cpu), node("c", cpu=cpu), *web(1), *pods("a"), *scalers)
    assert is_cleared(cells(audit(objects))["shop/web", Scenario.POD]) is clears
