"""What somebody else has broken is neither awaited, tested nor blamed."""

from __future__ import annotations

from dataclasses import replace
from math import inf
from typing import Any

import msgspec
import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission, Stage
from evenkeel.chaos.prove.judge import control_group
from evenkeel.chaos.prove.run import health
from evenkeel.kube.objects.pod import Pod
from tests.chaos.prove.applications import application, plan, service, targets, worker
from tests.chaos.prove.trials import Failing, Rehearsal, fault, new_pod, old_pod, requests, trial

WEB, OTHER = "shop/web", "shop/other"
EPOCH = "1970-01-01T00:00:00Z"
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
CRASHED = READY | {"containerStatuses": [{"restartCount": 5, "lastState": {"terminated": {"finishedAt": EPOCH}}}]}


def waiting(reason: str) -> dict[str, Any]:
    return {"containerStatuses": [{"state": {"waiting": {"reason": reason}}}]}


@pytest.mark.parametrize(
    ("status", "age_s", "replicas", "is_degraded"),
    [
        pytest.param(READY, 1000, 1, False, id="healthy"),
        pytest.param(READY, 1000, 2, True, id="a pod is not created"),
        pytest.param(waiting("ContainerCreating"), 5, 2, False, id="starting"),
        pytest.param(waiting("ContainerCreating"), 1000, 1, True, id="never started"),
        pytest.param(waiting("CrashLoopBackOff"), 5, 1, True, id="crashing"),
        pytest.param(CRASHED, 5, 1, True, id="Ready between crashes"),
        pytest.param(CRASHED, 1000, 1, False, id="crashed long ago"),
        pytest.param({"conditions": [{"type": "PodScheduled", "status": "False"}]}, 1, 1, True, id="unschedulable"),
    ],
)
def test_only_a_starting_workload_is_worth_waiting_for(
    status: dict[str, Any], age_s: float, replicas: int, is_degraded: bool
) -> None:
    pod = msgspec.convert({"metadata": {"name": "a", "creationTimestamp": EPOCH}, "status": status}, Pod)
    assert bool(health.degradation(replicas, [pod], age_s)) is is_degraded


@pytest.mark.parametrize(
    ("has_service", "calls", "omission"),
    [(True, "", Omission.REFUSED), (False, f"{OTHER}>{WEB}", Omission.REFUSED), (False, "", Omission.UNSUPPORTED)],
)
def test_a_degraded_workload_prevents_a_pass_only_as_a_part_of_the_application(
    has_service: bool, calls: str, omission: Omission
) -> None:
    degraded = replace(service(OTHER) if has_service else worker(OTHER), degraded_reason="a pod is Pending")
    made = plan(application(service(WEB), degraded, calls=calls), Scenario.POD)
    assert targets(made, Scenario.POD) == [WEB]
    assert [(left.test.service, left.omission) for left in made.untested] == [(OTHER, omission)]


@pytest.mark.parametrize(("deleted", "is_suspected"), [(2, False), (inf, True)], ids=["deployed", "scaled up"])
def test_the_errors_of_a_colleagues_deployment_are_no_hidden_dependency(deleted: float, is_suspected: bool) -> None:
    pods = [old_pod(OTHER, deleted=deleted), new_pod(OTHER, 12)]
    recorded = trial(fault(Scenario.POD, WEB), requests(WEB), requests(OTHER, Failing(2, 12)), pods=pods)
    assert any(control_group.bystanders(recorded, application(service(WEB), service(OTHER)))) is is_suspected


@pytest.mark.parametrize(
    ("unavailable", "omission"), [({}, Omission.NOT_MEASURED), ({Stage.BLACKHOLE: "rights"}, Omission.NOT_APPLICABLE)]
)
def test_a_start_that_only_more_rights_could_judge_is_listed_with_those(
    unavailable: object, omission: Omission
) -> None:
    shop = application(service(WEB), service(OTHER), calls=f"{WEB}>{OTHER}", unavailable=unavailable)
    run = Rehearsal(shop, Stage.AWAY_AT_START).run(
        lambda planned: trial(planned, requests(WEB), pods=[new_pod(WEB, 24)])
    )
    assert [left.omission for left in run.untested] == [omission]
