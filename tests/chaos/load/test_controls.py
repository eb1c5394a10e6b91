"""The elasticity controls judge load tests that were recorded on the lab."""

from __future__ import annotations

from inspect import signature
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from evenkeel.audit.catalogue import all_controls
from evenkeel.audit.expect import Expect
from evenkeel.audit.plugin import CONTROL_KEY
from evenkeel.base import profile
from evenkeel.base.result.loads import Load
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.load import catalogue, runner
from evenkeel.chaos.load.own_service import FAILED_BELOW_TARGET
from evenkeel.chaos.result import UNKNOWN
from evenkeel.testing import Chaos
from tests.chaos.load.test_evaluation import evaluate_metrics, load_recording
from tests.chaos.load.test_lab_recordings import recording as lab_recording


def replay(recording: str, monkeypatch: pytest.MonkeyPatch) -> Mock:
    def run(name: str, *_: object) -> Load:
        started = Load(name=name, verdict=UNKNOWN)
        return runner.complete_result(
            started, catalogue.find_scenario(name), load_recording(recording), profile.load("lab")
        )

    monkeypatch.setattr(runner, "run", replayed := Mock(side_effect=run))
    return replayed


def new_request() -> Any:
    return Mock(node=Mock(stash={}, user_properties=[]), config=Mock(stash={}))


def evaluate(control_id: str, request: Any) -> Expect:
    control = request.node.stash[CONTROL_KEY] = all_controls()[control_id]
    expect = request.getfixturevalue.return_value = Expect()
    control.function(Chaos(Settings(), request))
    return expect


@pytest.mark.parametrize("name", ["autoscaling", "apart", "manual-scaling", "rolling-update", "twice-the-pods"])
def test_the_controls_of_a_load_test_pass_on_one_shared_run(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    run, request = replay(name, monkeypatch), new_request()
    for control in catalogue.find_scenario(name).controls:
        expect = evaluate(control, request)
        assert (expect.findings, expect.unknown_reasons, bool(expect.checked_counts)) == ([], [], True)
    assert run.call_count == 1


@pytest.mark.parametrize(
    ("control", "default_variant"), [("ELA-03", ""), ("ELA-07", "holding"), ("ELA-08", ""), ("ELA-10", "idempotent")]
)
def test_a_control_names_figures_that_its_scenario_limits(control: str, default_variant: str) -> None:
    found: dict[tuple[str, str], bool] = {}

    def load_test(name: str, variant: str = default_variant) -> Mock:
        figures = evaluate_metrics(lab_recording(f"{name}-{variant}"), name)
        limited = {figure.name for figure in figures if figure.budget is not None}
        return Mock(expect_within_objectives=lambda *names: found.update({(variant, n): n in limited for n in names}))

    function = all_controls()[control].function
    function(*(Mock(load_test=load_test) for _ in signature(function).parameters))
    assert set(found.values()) == {True}, found


def test_lost_requests_are_a_finding_of_a_control_and_fail_any_other_test(monkeypatch: pytest.MonkeyPatch) -> None:
    replay("manual-scaling-careless", monkeypatch)
    assert [each.object for each in evaluate("ELA-05", new_request()).findings] == ["Load test manual-scaling, errors"]
    with pytest.raises(pytest.fail.Exception):
        Chaos(Settings(), new_request()).load_test("manual-scaling")


def test_a_figure_without_an_objective_meets_no_expectation(monkeypatch: pytest.MonkeyPatch) -> None:
    replay("apart", monkeypatch)
    outcome = Chaos(Settings(), new_request()).load_test("apart")
    with pytest.raises(pytest.fail.Exception):
        outcome.expect_within_objectives("neighbour-p99")


@pytest.mark.parametrize(("name", "rates"), [("apart", (1, 10)), ("autoscaling", (10, 1))])
def test_rates_that_cannot_be_used_are_refused(name: str, rates: tuple[float, float]) -> None:
    with pytest.raises(catalogue.UsageError, match="rates"):
        runner.run(name, Settings(), rates=rates)


@pytest.mark.parametrize(
    ("failed_at_s", "values", "fails"),
    [
        (None, {}, False),
        (None, {FAILED_BELOW_TARGET: 3}, True),
        (27, {}, True),
        (27, {"ready-too-early": 1}, False),
        (27, {"cut-at-shutdown": 1}, True),
        (5, {"ready-too-early": 1}, True),  # before any new pod was Ready
        (98, {"cut-at-shutdown": 1}, False),
        (62, {"cut-at-shutdown": 1}, True),  # before any pod was removed
    ],
)
def test_the_users_autoscaler_may_lose_only_requests_that_an_accepted_weakness_explains(
    monkeypatch: pytest.MonkeyPatch, failed_at_s: int | None, values: dict[str, float], fails: bool
) -> None:
    recording = load_recording("autoscaling")
    recording.values |= values
    track, (start, _) = recording.subject, recording.span
    track.seconds = [replace(each, failed=int(each.t - start == failed_at_s)) for each in track.seconds]
    started = Load(name="autoscaling", variant="probes", verdict=UNKNOWN)
    result = runner.complete_result(started, catalogue.find_scenario("autoscaling"), recording, profile.load("lab"))
    monkeypatch.setattr(runner, "run", lambda *_: result)
    request, web = new_request(), Mock(kind="Deployment", namespace="shop")
    web.name = "web"
    control = request.node.stash[CONTROL_KEY] = all_controls()["ELA-13"]
    expect = request.getfixturevalue.return_value = Expect()
    control.function(
        Chaos(Settings(app="shop/web", profile="lab"), request), Mock(replicated_nonzero=lambda: [web]), expect
    )
    assert (bool(expect.findings), expect.unknown_reasons) == (fails, [])
