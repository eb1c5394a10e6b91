"""A weakness of a Service with several workloads is blamed on the workload whose fault has shown it."""

from __future__ import annotations

from dataclasses import replace

from msgspec import structs

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage, Weakness, WeaknessKind
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.judge import reproducers
from evenkeel.chaos.prove.judge.confirmation import Weaknesses
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.plan import experiments
from evenkeel.chaos.prove.plan.model import Member
from evenkeel.report.plan import describe_weakness
from tests.chaos.prove.applications import application, cell, plan, service
from tests.chaos.prove.trials import Failing, Rehearsal, fault, new_pod, old_pod, requests, trial

STABLE, CANARY = "Deployment shop/web-stable", "Deployment shop/web-canary"


def with_canary(*cells):
    web = service(
        "shop/web", *cells, replicas=3, members={STABLE: Member(frozenset("b")), CANARY: Member(frozenset("a"))}
    )
    return replace(web, row=structs.replace(web.row, workloads=[CANARY, STABLE]))


def rehearse(kind: Scenario, *defective: str) -> Rehearsal:
    """Run the faults of one kind. A new pod of a `defective` workload fails requests in its first seconds."""

    def record(planned):
        failing = [Failing(8, 15)] if planned.workload in defective else []
        pods = [old_pod("shop/web"), new_pod("shop/web", 8)]
        return trial(planned, requests("shop/web", *failing, application=STABLE), pods=pods)

    def complete(shop, occurrence) -> Weakness:
        return structs.replace(occurrence.weakness, test=reproducers.source(shop, occurrence, Settings(profile="kind")))

    return Rehearsal(application(with_canary(cell(kind))), kind, findings=Findings(Weaknesses(complete))).run(record)


def test_the_defect_of_a_canary_is_blamed_on_it_and_its_test_names_it() -> None:
    run = rehearse(Scenario.ROLLOUT, CANARY)
    [weakness] = run.findings.weaknesses.confirmed
    assert (weakness.kind, weakness.workload, run.exit_code) == (WeaknessKind.READY_TOO_EARLY, CANARY, 1)
    assert "Deployment web-canary" in describe_weakness(weakness, "shop/")
    assert 'app="deployment/shop/web-canary"' in weakness.test
    assert "def test_deployment_web_canary_ready_too_early(" in weakness.test
    verdicts = {test.workload: tested.verdict for test, tested in run.findings.tested.items()}
    assert verdicts == {STABLE: "pass", CANARY: "fail"}


def test_the_defect_of_one_workload_does_not_hide_that_of_the_other() -> None:
    confirmed = rehearse(Scenario.ROLLOUT, CANARY, STABLE).findings.weaknesses.confirmed
    assert sorted(weakness.workload for weakness in confirmed) == [CANARY, STABLE]


def test_a_service_passes_once_each_of_its_workloads_has() -> None:
    run = rehearse(Scenario.POD)
    assert (sorted(fault.workload for fault in run.faults), run.exit_code) == ([CANARY, STABLE], 0)


def test_only_the_faults_on_its_pods_are_divided() -> None:
    shop = application(with_canary(cell(Scenario.NODE)), service("shop/front"), calls="shop/front>shop/web")
    divided = {fault.kind for fault in plan(shop).faults if fault.workload}
    assert divided == {Scenario.POD, Scenario.ROLLOUT, Stage.GONE}
    assert shop.services["shop/web"].culprit == "Service shop/web"


def test_a_drain_follows_the_workload_that_runs_on_its_node() -> None:
    shop = application(with_canary(cell(Scenario.DRAIN)))
    [block] = experiments.prepare(shop, fault(Scenario.DRAIN, "shop/web"), Settings(profile="kind"))
    assert list(map(str, block.settings.applications)) == [CANARY]
