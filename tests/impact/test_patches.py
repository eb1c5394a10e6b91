"""A remedy can be applied as it stands: kubectl takes it, and afterwards the loss costs less."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from evenkeel.impact import causes
from evenkeel.impact.backend import Member
from evenkeel.lab.artifacts.cache import cache_root
from evenkeel.result.matrix import Cause, Effect, Patch, Scenario
from evenkeel.snapshot.views.workloads import all_workloads
from tests.impact.clusters import Made, budget, cell, container, named, snapshot, web

BARE = {"containers": [container(probed=False) | {"ports": [{"containerPort": 80}]}]}
SCALER = named(
    "HorizontalPodAutoscaler",
    "web",
    "autoscaling/v2",
    spec={"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "minReplicas": 1},
)


def kubectl() -> str:
    built = (cache_root() / "binaries").glob("**/kubectl")
    found = shutil.which("kubectl") or next(map(str, built), None)
    if found is None:
        pytest.skip("kubectl is not on PATH and was not built yet: run `make setup`")
    return found


def applied(patch: Patch, objects: list[Made], folder: Path) -> list[Made]:
    """The objects after `kubectl patch`, or `kubectl apply` of a new one."""
    if patch.new:
        return [*objects, patch.manifest]
    done = []
    for each in objects:
        if (each["kind"], each["metadata"]["name"]) != (patch.manifest["kind"], patch.manifest["metadata"]["name"]):
            done.append(each)
            continue
        (folder / "object.yaml").write_text(yaml.safe_dump(each))
        (folder / "patch.yaml").write_text(yaml.safe_dump(patch.manifest))
        command = [kubectl(), "patch", "--local", "-f", "object.yaml", "--patch-file", "patch.yaml", "-o", "yaml"]
        said = subprocess.run(
            command,
            cwd=folder,
            env={**os.environ, "KUBECONFIG": os.devnull},
            capture_output=True,
            text=True,
            check=True,
        )
        done.append(yaml.safe_load(said.stdout))
    assert done != objects, "the patch changes nothing"
    return done


@pytest.mark.parametrize(
    ("loss", "objects", "after"),
    [
        pytest.param(Scenario.POD, web(1), Effect.OK, id="one pod"),
        pytest.param(Scenario.POD, [*web(1), SCALER], Effect.OK, id="one pod, by an autoscaler"),
        pytest.param(Scenario.POD, web(2, spec=BARE), Effect.OK, id="no readiness probe"),
        pytest.param(Scenario.NODE, web(2), Effect.PART, id="not spread over nodes"),
        pytest.param(Scenario.NODE, web(3, "StatefulSet"), Effect.PART, id="members not spread over nodes"),
        pytest.param(Scenario.ZONE, web(2), Effect.PART, id="not spread over zones"),
        pytest.param(Scenario.DRAIN, [*web(2), budget(minAvailable=2)], Effect.OK, id="a budget that lets no pod go"),
        pytest.param(Scenario.ROLLOUT, web(2, strategy={"type": "Recreate"}), Effect.OK, id="all pods stopped at once"),
    ],
)
def test_the_remedy_mends_the_cell(loss: Scenario, objects: list[Made], after: Effect, tmp_path: Path) -> None:
    before = cell(loss, *objects, live=False)
    assert before.effect is not after
    assert before.causes[0].patch is not None
    assert cell(loss, *applied(before.causes[0].patch, objects, tmp_path), live=False).effect is after


def test_pods_that_tolerate_a_dead_node_briefly_are_replaced_sooner(tmp_path: Path) -> None:
    other: dict[str, Any] = {"key": "gpu", "operator": "Exists"}
    objects = web(2, spec={"tolerations": [other]})
    before = cell(Scenario.NODE, *objects, live=False)
    [patch] = [cause.patch for cause in before.causes if "APP-21" in cause.controls]
    assert patch is not None
    patched = applied(patch, objects, tmp_path)
    after = cell(Scenario.NODE, *patched, live=False)
    assert (before.seconds, after.seconds) == (355, 57)
    assert other in patched[0]["spec"]["template"]["spec"]["tolerations"], "a patch replaces the whole list"


def test_nobody_gets_a_patch_that_would_do_harm() -> None:
    redis = {"containers": [{"name": "redis", "image": "redis:8"}]}
    assert cell(Scenario.POD, *web(1, spec=redis), live=False).causes[0].patch is None


def _member(*objects: Made) -> Member:
    [workload] = all_workloads(snapshot(*objects, live=False))
    return Member(workload.name, workload.spec, workload)


def test_a_new_budget_lets_a_drain_stop_one_pod_at_a_time(tmp_path: Path) -> None:
    objects = web(2)
    patch = causes.unguarded(_member(*objects)).patch
    assert patch is not None
    assert patch.new
    assert cell(Scenario.DRAIN, *objects, live=False).effect is Effect.OUT
    assert cell(Scenario.DRAIN, *applied(patch, objects, tmp_path), live=False).effect is Effect.OK


@pytest.mark.parametrize(
    ("labels", "owner"),
    [({"team": "payments"}, "payments"), ({"example.com/owner": "ann"}, "ann"), ({"app.kubernetes.io/name": "x"}, "")],
)
def test_a_label_says_who_answers_for_a_workload(labels: dict[str, str], owner: str) -> None:
    objects = web(1)
    objects[0]["metadata"]["labels"] = labels
    found: Cause = cell(Scenario.POD, *objects, live=False).causes[0]
    assert found.owner == owner
