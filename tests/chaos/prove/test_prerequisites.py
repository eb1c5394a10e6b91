"""A stand-in is in no cell and on no victim, and is restarted to test its callers."""

from __future__ import annotations

import json
from typing import Any
from unittest.mock import Mock

import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.plan import Stage, WeaknessKind
from evenkeel.chaos.clients.functions.journeys import Settlement
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.judge.trial import Trial
from evenkeel.chaos.prove.plan import estimation, experiments
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.kube.clusters.kind.prerequisites import on_their_node
from evenkeel.kube.objects.cluster import PREREQUISITE_LABEL, Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.report.matrix import format_cell
from tests.chaos.prove.applications import plan, targets
from tests.chaos.prove.trials import Failing, Rehearsal, journey, old_pod, refused, requests, trial
from tests.model.impact.clusters import container, node, pdb, pods, snapshot, web

WEB, DB = "shop/web", "shop/db"


def estimates(namespace: str = "shop", *, labelled: bool = True, has_volume: bool = True) -> estimation.Estimates:
    """Return those of two pods that call one database, whose budget allows no eviction."""
    spec = {"volumes": [{"name": "data", "emptyDir": {}}] * has_volume}
    parts = [pdb(minAvailable=1), *web(1, "StatefulSet", spec), *pods("extra", kind="StatefulSet", spec=spec)]
    database = json.loads(json.dumps(parts).replace("web", "db").replace("shop", namespace))
    extra = node("extra") | {"spec": {"taints": [{"key": PREREQUISITE_LABEL, "effect": "NoSchedule"}]}}
    for manifest in (extra, database[-1]) if labelled else ():
        manifest["metadata"]["labels"][PREREQUISITE_LABEL] = "true"
    calls = {"containers": [container() | {"env": [{"name": "DB_URL", "value": f"http://db.{namespace}:80"}]}]}
    own = [pdb(maxUnavailable=1), *web(2, spec=calls), *pods("a", "b", spec=calls, starts_s=70)]
    cluster = snapshot(*(node(name, name) for name in "abc"), extra, *database, *own)
    settings = Mock(read_snapshot=lambda: cluster, load_profile=lambda: profile.load("kind"), environment="")
    return estimation.estimate(settings, Scope(namespaces=["shop"]))


@pytest.mark.parametrize("namespace", ["shop", "cloud"])
def test_a_prerequisite_is_in_no_row_cell_or_advice_and_is_only_restarted(namespace: str) -> None:
    name, estimated = f"{namespace}/db", estimates(namespace)
    assert name in repr(estimates(namespace, labelled=False).matrix.rows)
    assert name not in repr(estimated.matrix.rows)
    *others, last = plan(estimated.application).faults
    assert {name, "extra"}.isdisjoint(target for fault in others for target in fault.victims)
    [block] = experiments.prepare(estimated.application, last, Settings())
    assert (block.fault.id, str(block.settings.applications[0])) == ("F-02", f"StatefulSet {name}")


def test_a_prerequisite_that_would_lose_its_files_is_not_restarted() -> None:
    made = plan(estimates(has_volume=False).application, Stage.RESTARTED)
    assert (len(made.faults), len(made.untested)) == (0, 1)


@pytest.mark.parametrize(
    ("failing", "fields", "found", "code"),
    [
        (Failing(0, 22), {}, [], 0),
        (Failing(0), {"restarted": {WEB: True}}, [(WeaknessKind.NO_RECOVERY, WEB, DB)], 1),
        (Failing(0, 22), {"work": {"buy": Settlement(19, 4, "")}}, [], 5),
    ],
)
def test_a_restart_judges_the_recovery_of_the_caller_and_fills_no_cell(
    failing: Failing, fields: dict[str, Any], found: list[object], code: int
) -> None:
    estimated = estimates()
    run = Rehearsal(estimated.application, Stage.RESTARTED)
    run.run(lambda planned: trial(planned, requests(WEB, failing), journey(), **fields), fault="F-02")
    assert ([weakness.key for weakness in run.findings.weaknesses.confirmed], run.exit_code) == (found, code)
    assert not any(cell.measured for cell in run.findings.with_measurements(estimated.matrix).rows[0].cells)


@pytest.mark.parametrize("scenario", [Scenario.POD, Scenario.ROLLOUT, Scenario.DRAIN, Scenario.NODE])
def test_the_cell_of_a_fault_that_has_run_is_measured(scenario: Scenario) -> None:
    def record(planned: PlannedFault) -> Trial:
        halves = [refused(second, second + 0.5) for second in range(36)]
        sent = requests(WEB, *(halves if planned.cuts_power else [refused(5, 5.5)]))
        return trial(planned, sent, pods=[old_pod(WEB, deleted=5, exited=6, has_readiness_probe=True)], lifted=39)

    estimated = estimates()
    [row, *_] = Rehearsal(estimated.application, scenario).run(record).findings.with_measurements(estimated.matrix).rows
    [cell] = [cell for cell in row.cells if cell.measured]
    assert (cell.scenario, cell.effect) == (scenario, Effect.PART if scenario is Scenario.NODE else Effect.OK)
    assert (format_cell(cell) == "ok") == (scenario is Scenario.POD)  # only there are two failures no weakness


def test_a_node_fault_hits_the_service_and_leaves_the_outage_of_an_untested_dependency_open() -> None:
    application = estimates("cloud", labelled=False).application
    assert targets(plan(application), Scenario.NODE) == ["a"]
    assert Rehearsal(application, Scenario.NODE).run(lambda planned: trial(planned, requests(WEB))).exit_code == 5


def test_only_the_pods_that_start_while_the_other_nodes_are_cordoned_are_labelled() -> None:
    nodes = [node for node in estimates().snapshot.list_objects(Node) if node.name in ("a", "extra")]
    new, old, _ = estimates().snapshot.list_objects(Pod)
    new.metadata.uid = "new"
    patches: dict[str, Any] = {}
    rest = Mock(merge=lambda path, patch: patches.update({path.rpartition("/")[2]: patch.get("spec")}))
    rest.items.side_effect = [nodes, [old], [old, new]]
    with on_their_node(rest):
        assert patches == {"a": {"unschedulable": True}, "extra": {"unschedulable": False}}
    assert patches.keys() == {"a", "extra", new.name}
    assert (patches["a"], patches["extra"]["taints"][0]["effect"]) == ({"unschedulable": False}, "NoSchedule")
