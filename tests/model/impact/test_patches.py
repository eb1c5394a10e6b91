"""The patch of a remedy works unmodified: kubectl accepts it, and it reduces the impact of the scenario."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from evenkeel.artifacts.cache import cache_root
from evenkeel.audit import catalogue
from evenkeel.base import profile
from evenkeel.base.result.matrix import MATRIX_CONTROL, Cause, Effect, Patch, Scenario
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.impact import patches, what_if
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import (
    SLEEPS,
    Manifest,
    case,
    cell,
    container,
    estimate_matrix,
    pdb,
    shop_object,
    snapshot,
    web,
)
from tests.model.simulation.builders import app, cell_of, service

NO_READINESS_PROBE = {"containers": [container(probed=False) | {"ports": [{"containerPort": 80}]}]}
HPA = shop_object(
    "HorizontalPodAutoscaler",
    "web",
    "autoscaling/v2",
    spec={
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "minReplicas": 1,
        "maxReplicas": 3,
    },
)


def kubectl() -> str:
    built = (cache_root() / "binaries").glob("**/kubectl")
    path = shutil.which("kubectl") or next(map(str, built), None)
    if path is None:
        pytest.skip("kubectl is not on PATH and was not built yet: run `make setup`")
    return path


def apply_patch(patch: Patch, objects: list[Manifest], folder: Path) -> list[Manifest]:
    """Return `objects` after `kubectl patch --local`, or with the manifest appended if the patch is a new object."""
    if patch.new:
        return [*objects, patch.manifest]
    patched = []
    for manifest in objects:
        if (manifest["kind"], manifest["metadata"]["name"]) != (
            patch.manifest["kind"],
            patch.manifest["metadata"]["name"],
        ):
            patched.append(manifest)
            continue
        (folder / "object.yaml").write_text(yaml.safe_dump(manifest))
        (folder / "patch.yaml").write_text(yaml.safe_dump(patch.manifest))
        command = [kubectl(), "patch", "--local", "-f", "object.yaml", "--patch-file", "patch.yaml", "-o", "yaml"]
        process = subprocess.run(
            command,
            cwd=folder,
            env={**os.environ, "KUBECONFIG": os.devnull},
            capture_output=True,
            text=True,
            check=True,
        )
        patched.append(yaml.safe_load(process.stdout))
    assert patched != objects, "the patch changes nothing"
    return patched


@pytest.mark.parametrize(
    ("scenario", "objects", "after"),
    [
        pytest.param(Scenario.POD, web(1), Effect.OK, id="one pod"),
        pytest.param(Scenario.POD, [*web(1), HPA], Effect.OK, id="one pod, by an autoscaler"),
        pytest.param(
            Scenario.POD, [web(2, spec=NO_READINESS_PROBE)[0], service("web")], Effect.OK, id="no readiness probe"
        ),
        pytest.param(Scenario.NODE, web(2), Effect.PART, id="not spread over nodes"),
        pytest.param(Scenario.NODE, web(3, "StatefulSet"), Effect.PART, id="members not spread over nodes"),
        pytest.param(Scenario.ZONE, web(2), Effect.PART, id="not spread over zones"),
        pytest.param(Scenario.DRAIN, [*web(2), pdb(minAvailable=2)], Effect.OK, id="a PDB that allows no eviction"),
        pytest.param(Scenario.ROLLOUT, web(2, strategy={"type": "Recreate"}), Effect.OK, id="all pods stopped at once"),
    ],
)
@pytest.mark.integration
def test_the_patch_fixes_the_cell(scenario: Scenario, objects: list[Manifest], after: Effect, tmp_path: Path) -> None:
    before = cell(scenario, *objects, live=False)
    assert before.effect is not after
    assert before.causes[0].patch is not None
    patched = apply_patch(before.causes[0].patch, objects, tmp_path)
    if (remaining := cell(scenario, *patched, live=False)).is_termination_race:  # it shows once the outage is gone
        assert remaining.causes[0].patch is not None
        patched = apply_patch(remaining.causes[0].patch, patched, tmp_path)
    assert cell(scenario, *patched, live=False).effect is after


@pytest.mark.integration
def test_a_shorter_toleration_replaces_the_pods_of_a_failed_node_sooner(tmp_path: Path) -> None:
    other: dict[str, Any] = {"key": "gpu", "operator": "Exists"}
    objects = web(2, spec={"tolerations": [other]})
    before = cell(Scenario.NODE, *objects, live=False)
    [patch] = [cause.patch for cause in before.causes if "APP-21" in cause.controls]
    assert patch is not None
    patched = apply_patch(patch, objects, tmp_path)
    after = cell(Scenario.NODE, *patched, live=False)
    assert (before.seconds, after.seconds) == (355, 57)
    assert other in patched[0]["spec"]["template"]["spec"]["tolerations"], "a patch replaces the whole list"


def test_no_replica_patch_is_offered_for_a_single_instance_database() -> None:
    redis = {"containers": [{"name": "redis", "image": "redis:8"}]}
    assert cell(Scenario.POD, *web(1, spec=redis), live=False).causes[0].patch is None


@pytest.mark.integration
def test_a_new_pdb_makes_a_drain_evict_one_pod_at_a_time(tmp_path: Path) -> None:
    objects = web(2, spec=SLEEPS)
    patch = cell(Scenario.DRAIN, *objects, live=False).causes[0].patch
    assert patch is not None
    assert patch.new
    assert cell(Scenario.DRAIN, *objects, live=False).effect is Effect.OUT
    assert cell(Scenario.DRAIN, *apply_patch(patch, objects, tmp_path), live=False).effect is Effect.OK


@pytest.mark.parametrize(
    ("labels", "owner"),
    [({"team": "payments"}, "payments"), ({"example.com/owner": "ann"}, "ann"), ({"app.kubernetes.io/name": "x"}, "")],
)
def test_the_owner_of_a_workload_is_read_from_its_labels(labels: dict[str, str], owner: str) -> None:
    objects = web(1)
    objects[0]["metadata"]["labels"] = labels
    cause: Cause = cell(Scenario.POD, *objects, live=False).causes[0]
    assert cause.owner == owner


def counted_findings(objects: Snapshot) -> set[tuple[str, str]]:
    """Return the control and object of each finding that is no advice, except those about the failure matrix."""
    settings = profile.load("kubeadm")
    controls = [
        control for control in catalogue.all_controls().values() if control.id.startswith("APP") and not control.advice
    ]
    outcomes = [
        evaluate_alone(control, objects, settings)
        for control in controls
        if control.id != MATRIX_CONTROL and not control.live
    ]
    return {(outcome.control.id, finding.object) for outcome in outcomes for finding in outcome.findings}


def test_every_kind_of_patch_passes_the_audit_once_it_is_applied() -> None:
    fragile = [
        case("own-budget-fails"),
        [*web(1), HPA],
        [web(2, spec=NO_READINESS_PROBE)[0], service("web")],
        [*web(2, strategy={"type": "Recreate"}), pdb(minAvailable=2)],
        web(3, "StatefulSet"),
    ]
    remedies = set()
    for objects in fragile:
        before = snapshot(*objects, live=False)
        cells = [estimate for row in estimate_matrix(*objects, live=False).rows for estimate in row.cells]
        offered = {cause.remedy: cause.patch for estimate in cells for cause in estimate.causes if cause.patch}
        for patch in offered.values():
            assert counted_findings(what_if.apply_changes(before, [patch.manifest])) <= counted_findings(before)
        remedies |= {remedy.partition(":")[0] for remedy in offered}
    assert len(remedies) == 8, remedies


def test_patches_select_only_the_pods_of_their_workload() -> None:
    [worker, _] = app("worker", 2)
    worker["spec"]["template"]["metadata"]["labels"] = {"app": "web", "role": "worker"}
    worker["spec"]["selector"] = {"matchLabels": {"app": "web", "role": "worker"}}
    workloads = snapshot(*web(2), worker, live=False).derive(all_workloads)
    budget = patches.disruption_budget(workloads[0])
    spread = patches.topology_spread(workloads[0], "kubernetes.io/hostname")
    assert budget is not None
    assert spread is not None
    exclusion = {"key": "role", "operator": "NotIn", "values": ["worker"]}
    assert budget.manifest["spec"]["selector"] == {"matchLabels": {"app": "web"}, "matchExpressions": [exclusion]}
    [constraint] = spread.manifest["spec"]["template"]["spec"]["topologySpreadConstraints"]
    assert constraint["labelSelector"] == budget.manifest["spec"]["selector"]


def test_a_new_budget_has_no_namespace_if_its_workload_has_none() -> None:
    patch = cell_of(estimate_matrix(*case("own-budget-fails"), live=False), "drain").causes[0].patch
    assert patch is not None
    assert patch.manifest["metadata"] == {"name": "web"}
