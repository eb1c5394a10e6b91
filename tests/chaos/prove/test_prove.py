"""`evenkeel prove`: which scenarios it runs, what it refuses before any disruption, and its exit codes."""

from __future__ import annotations

import dataclasses
import signal
from pathlib import Path
from unittest.mock import Mock

import pytest
from typer.testing import CliRunner

from evenkeel.base.result.matrix import Cell, Effect, Matrix, Scenario
from evenkeel.base.result.model import Experiment, Run, State, Verdict
from evenkeel.base.result.plan import Omission, PlannedTest, Untested
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.plan import experiments
from evenkeel.chaos.prove.plan.model import Plan, PlannedFault
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.chaos.prove.run import health
from evenkeel.chaos.prove.run.plan_run import PlanRun
from evenkeel.cli import exit_text, prove, prove_text
from evenkeel.cli.output import wrap_to_terminal
from evenkeel.cli.prove_runner import execute
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.report import runs
from evenkeel.report.plan import describe_weakness
from tests.chaos.fake_api import FakeApi
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import Failing, Rehearsal, concluded, finished_run, requests, trial
from tests.model.impact.clusters import node, pods, snapshot, web
from tests.report.measurements import ONE_THIRD, experiment, target

UPGRADE = Cell(scenario=Scenario.UPGRADE, effect=Effect.OK)
SHOP = application(service("shop/cart", cell(Scenario.POD), ONE_THIRD, UPGRADE))
NODE_FAILURE = PlannedFault(Scenario.NODE, ("a",), (PlannedTest("shop/cart", Scenario.NODE),))


def findings_of(result: Experiment) -> Findings:
    findings = Findings()
    findings.add(SHOP, NODE_FAILURE, concluded(result), trial(NODE_FAILURE, requests("shop/cart")))
    return findings


def exit_code(findings: Findings, *untested: Untested, named: bool = False) -> int:
    counted = Scope(columns=["node"] if named else []).counted([*findings.unmeasured.values(), *untested])
    return finished_run(findings, counted).summary.exit_code


def plan_run_with(findings: Findings, directory: Path) -> Mock:
    plan_run = Mock(findings=findings, scope=Scope(service="shop/cart"), observations=None, problems=[])
    plan_run.estimates.snapshot.cluster = {"name": "prod", "provider": "kubeconfig"}
    plan_run.estimates.snapshot.live = False  # so it has no inventory
    plan_run.estimates.matrix = Matrix(rows=[SHOP.services["shop/cart"].row])
    plan_run.settings = Settings(profile="kubeadm", run_directory=str(directory))
    plan_run.plan = Plan([], [])
    plan_run.dry_runs.return_value = []
    plan_run.isolation_advice.return_value = ""
    plan_run.untested.return_value = plan_run.services.return_value = []
    return plan_run


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("shop/web", "no service 'shop/web' in the failure matrix; choose from"),
        ("", "all services of a namespace with -n"),
        ("-n shop --time 30", "such as 90s"),
        ("-n shop --app-url http://127.0.0.1:1", "need one service"),
    ],
)
def test_invalid_input_is_rejected_and_nothing_is_changed(
    arguments: str, message: str, api: FakeApi, state: Path, tmp_path: Path
) -> None:
    cluster_options = ["--kubeconfig", str(api.kubeconfig(tmp_path)), "--context", "fake"]
    result = CliRunner().invoke(prove.app, [*arguments.split(), *cluster_options, "--allow-disruption"])
    assert result.exit_code == 4
    assert message in result.stderr
    assert api.changed == []


def test_only_the_requested_scenarios_are_selected() -> None:
    assert [test.scenario for test in Scope(service="shop/cart", columns=["node"]).tests(SHOP)] == [Scenario.NODE]
    assert len(Scope(service="shop/cart").tests(SHOP)) == 3
    with pytest.raises(UsageError, match="choose from pod, rollout, node"):
        Scope(service="shop/cart", columns=["nodes"]).check(SHOP)


def test_a_scenario_that_was_not_requested_is_not_listed_as_untested(
    settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = snapshot(node("a"), node("b"), *web(2), *pods("a", "b"))
    monkeypatch.setattr(Settings, "read_snapshot", lambda _: cluster)
    monkeypatch.setattr(health, "degraded", lambda *_: {})
    plan_run = PlanRun(Scope(service="shop/web", columns=["pod"]), settings, seconds=60)
    requested, other = PlannedTest("shop/web", Scenario.POD), PlannedTest("shop/web", Scenario.ROLLOUT)
    for test in (requested, other):
        plan_run.findings.give_up(test, "it can show nothing")
    assert [untested.test for untested in plan_run.untested("")] == [requested]


def test_a_node_fault_probes_the_services_that_it_hits_first_and_all_others_too() -> None:
    shop = application(service("shop/web", nodes="b"), service("shop/job", kind="Job"), service("shop/cart"))
    [prepared] = experiments.prepare(shop, NODE_FAILURE, Settings(profile="kind"))
    assert [app.service for app in prepared.settings.applications] == ["cart", "web"]
    with pytest.raises(UsageError, match=r"exactly one workload .*behind it is Job"):
        Scope(service="shop/job").check(application(shop.services["shop/job"]))


def test_a_fault_is_rolled_back_in_time_for_the_limit() -> None:
    fault = dataclasses.replace(NODE_FAILURE, recovery_s=350, seconds=400)
    settings = Settings(profile="kind")
    assert experiments.prepare(SHOP, fault, settings)[0].experiment.observe_s[1] == 460
    assert experiments.prepare(SHOP, fault, settings, remaining_s=420)[0].experiment.observe_s[1] == 370


def test_a_confirmed_estimate_over_its_limit_explains_the_exit_code() -> None:
    failed = experiment(target(50, 1 / 3, verdict=Verdict.FAIL), verdict=Verdict.FAIL)
    findings = findings_of(failed)
    run = finished_run(findings, [])
    assert (run.summary.exit_code, exit_text.reason(run)) == (
        1,
        "power-cut: an outage was longer than the policy allows",
    )


@pytest.mark.parametrize("planned", [NODE_FAILURE.tests, ()], ids=["planned", "bystander"])
@pytest.mark.parametrize(("allowed_s", "fails"), [(2, True), (4.5, False)])
def test_a_cell_over_its_limit_fails_although_its_estimate_is_confirmed(
    planned: tuple[PlannedTest, ...], allowed_s: float, fails: bool
) -> None:
    estimate = Cell(scenario=Scenario.NODE, fault="F-04", effect=Effect.OUT, seconds=4, allowed_s=allowed_s)
    result = experiment(target(4, budget_s=5))
    findings = Findings()
    fault = PlannedFault(Scenario.NODE, ("a",), planned)
    findings.add(application(service("shop/cart", estimate)), fault, concluded(result), trial(fault))
    verdicts = {outcome.verdict for outcome in findings.experiments} | {
        tested.verdict for tested in findings.tested.values()
    }
    assert verdicts == {Verdict.FAIL if fails else Verdict.PASS}
    assert (exit_code(findings) == 1) is fails
    assert (result.verdict, result.checks) == (Verdict.PASS, [])


def test_a_passed_experiment_that_did_not_probe_the_service_proves_nothing() -> None:
    assert exit_code(findings_of(experiment(target(0, kind="api-read")))) == 5


def test_a_run_without_a_fault_proves_nothing() -> None:
    assert exit_code(Findings()) == 5


@pytest.mark.parametrize(
    ("omission", "named", "code"),
    [
        (Omission.REFUSED, False, 5),
        (Omission.NOT_MEASURED, False, 5),
        (Omission.NOT_APPLICABLE, True, 5),
        (Omission.NOT_APPLICABLE, False, 0),
        (Omission.NO_TIME, True, 0),
    ],
)
def test_one_confirmed_cell_does_not_hide_one_that_was_refused(omission: Omission, named: bool, code: int) -> None:
    untested = Untested(PlannedTest("shop/cart", Scenario.DRAIN), omission, "")
    assert exit_code(findings_of(experiment(target(50, 1 / 3))), untested, named=named) == code


def test_tcp_connects_confirm_reachability_only(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    connects = target(50, 1 / 3, probe="TCP connect", functional=False)
    output = wrap_to_terminal(prove_text.service_summary(findings_of(experiment(connects)).cells))
    assert "reachability as estimated" in output
    assert "probed: TCP connect" in output
    assert "reachable, not that it works" in " ".join(output.split())
    assert max(map(len, output.splitlines())) <= 80


def test_the_summary_fits_a_screen_and_begins_with_the_weaknesses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    names = [f"shop/service-{number}" for number in range(12)]
    shop = application(*(service(name, cell(Scenario.POD), cell(Scenario.ROLLOUT), replicas=2) for name in names))
    sent = [requests(names[0], Failing(15, 19)), *map(requests, names[1:])]
    run = Rehearsal(shop).run(lambda fault: trial(fault, *sent[names[0] not in fault.victims :]), time_for=3)
    planned = run.findings.plan_result(run.untested)
    recorded = Run(id="a", started="2026-01-31T09:30:00Z", plan=planned, experiments=run.findings.experiments)
    lines = wrap_to_terminal(prove_text.summary(recorded, "shop/"), hanging=3).strip().splitlines()
    assert describe_weakness(planned.weaknesses[0], "shop/").startswith(lines[1].removeprefix("  1. "))
    assert (len(lines) <= 24, max(map(len, lines)) <= 80) == (True, True)
    assert " ".join(" ".join(lines).split()).count(planned.untested[0].reason) == 1


def test_summary_names_the_fault_in_which_each_request_of_the_locustfile_failed_longest() -> None:
    def during_fault(outage_s: float) -> Experiment:
        buy = target(0, name="GET buy", kind="traffic", longest_outage_s=outage_s, failed=int(outage_s))
        return experiment(buy, target(0, name="GET /", kind="traffic"))

    lines = prove_text.traffic_section([during_fault(3), during_fault(24.5), during_fault(0)])
    assert lines[2:] == ["  GET /: never failed", "  GET buy: failed for 24.5 s in fault 2"]


def test_summary_does_not_say_that_a_request_never_failed_when_locust_ended_early() -> None:
    measured = experiment(target(0, name="GET /", kind="traffic"))
    ended_early = experiment(target(0, name="GET /", kind="traffic", verdict=Verdict.UNKNOWN))
    assert prove_text.traffic_section([measured, ended_early])[2:] == ["  GET /: unknown in fault 2"]


def test_a_run_is_recorded_and_compared_with_the_one_before(tmp_path: Path) -> None:
    plan_run = plan_run_with(findings_of(experiment(target(3))), tmp_path)
    codes = [execute(plan_run), execute(plan_run)]
    recorded = runs.read_run(tmp_path / runs.RUN_FILE)
    assert (recorded.state, recorded.summary.exit_code) == (State.FINISHED, codes[1])
    assert (recorded.cluster.name, recorded.profile.name, len(recorded.experiments)) == ("prod", "kubeadm", 1)
    assert recorded.diff_from_earlier is not None
    assert (tmp_path / "report.html").is_file()


@pytest.mark.parametrize(
    ("problems", "error", "code"),
    [([], None, 0), (["shop/cart still fails"], None, 5), ([], ClusterError("no connection"), 5)],
)
def test_a_run_that_leaves_a_service_broken_or_ends_with_an_error_is_no_pass(
    problems: list[str], error: Exception | None, code: int, tmp_path: Path
) -> None:
    plan_run = plan_run_with(findings_of(experiment(target(50, 1 / 3))), tmp_path)
    plan_run.problems, plan_run.run_faults.side_effect = problems, error
    assert execute(plan_run) == code


def test_sigterm_between_two_faults_removes_the_clients_and_writes_the_report(tmp_path: Path) -> None:
    def terminate(*_: object) -> None:
        assert callable(signal.getsignal(signal.SIGTERM))
        signal.raise_signal(signal.SIGTERM)

    plan_run = plan_run_with(Findings(), tmp_path)
    plan_run.run_faults.side_effect = terminate
    assert (execute(plan_run), plan_run.close.called) == (2, True)
    assert runs.read_run(tmp_path / runs.RUN_FILE).state is State.INTERRUPTED
