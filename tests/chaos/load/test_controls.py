"""The elasticity controls judge load tests that were recorded on the lab."""

from __future__ import annotations

from inspect import signature
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from evenkeel.audit.catalogue import all_controls
from evenkeel.audit.expect import Expect, NotMeasuredError
from evenkeel.audit.plugin import CONTROL_KEY
from evenkeel.audit.verdict import ControlOutcome, compute_outcome
from evenkeel.base import profile
from evenkeel.base.profile import Profile
from evenkeel.base.result.loads import Load
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.load import catalogue, runner
from evenkeel.chaos.load.surge import FAILED_BELOW_TARGET
from evenkeel.testing import Chaos
from tests.chaos.load.test_evaluation import judged, load_recording
from tests.chaos.load.test_lab_recordings import recording as lab_recording


def replay(recording: str, monkeypatch: pytest.MonkeyPatch) -> Mock:
    def run(name: str, *_: object) -> Load:
        return judged(load_recording(recording), name)

    monkeypatch.setattr(runner, "run", replayed := Mock(side_effect=run))
    return replayed


def new_request() -> Any:
    return Mock(node=Mock(stash={}, user_properties=[]), config=Mock(stash={}))


def evaluate(control_id: str, request: Any, workloads: Any = None) -> ControlOutcome:
    control = request.node.stash[CONTROL_KEY] = all_controls()[control_id]
    expect = request.getfixturevalue.return_value = Expect()
    chaos = Chaos(Settings(app="shop/web", profile="lab"), request)
    fixtures = {"chaos": chaos, "expect": expect, "workloads": workloads, "profile": Profile()}
    try:
        control.function(*(fixtures[name] for name in signature(control.function).parameters))
    except (AssertionError, NotMeasuredError) as error:
        return compute_outcome(control, expect, error)
    return compute_outcome(control, expect, None)


@pytest.mark.parametrize("name", ["autoscaling", "apart", "manual-scaling", "rolling-update", "twice-the-pods"])
def test_the_controls_of_a_load_test_pass_on_one_shared_run(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    run, request = replay(name, monkeypatch), new_request()
    for control in catalogue.find_scenario(name).controls:
        assert evaluate(control, request).verdict == "pass"
    assert run.call_count == 1


@pytest.mark.parametrize(
    ("control", "default_variant"), [("ELA-03", ""), ("ELA-07", "holding"), ("ELA-08", ""), ("ELA-10", "idempotent")]
)
def test_a_control_asserts_on_figures_that_its_scenario_limits(
    control: str, default_variant: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    policy = profile.Profile(budgets={"ELA-08": {"broken-circuit": 0.1}})  # the recorded breaker closed early

    def run(name: str, settings: Settings, variant: str, *_: object) -> Load:
        return judged(lab_recording(f"{name}-{variant or default_variant}"), name, policy=policy)

    monkeypatch.setattr(runner, "run", run)
    outcome = evaluate(control, new_request())
    assert outcome.verdict == "pass", outcome.reason


def test_lost_requests_are_a_finding_of_a_control_and_fail_any_other_test(monkeypatch: pytest.MonkeyPatch) -> None:
    replay("manual-scaling-careless", monkeypatch)
    assert [finding.object for finding in evaluate("ELA-05", new_request()).findings] == [
        "Load test manual-scaling, errors"
    ]
    with pytest.raises(pytest.fail.Exception):
        Chaos(Settings(), new_request()).load_test("manual-scaling")


def test_a_figure_without_an_objective_has_only_a_value(monkeypatch: pytest.MonkeyPatch) -> None:
    replay("apart", monkeypatch)
    outcome = Chaos(Settings(), new_request()).load_test("apart")
    assert outcome.figure("neighbour-p99").value < 1
    with pytest.raises(pytest.fail.Exception):
        assert outcome.figure("neighbour-p99").within_objective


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
    track, (start, _) = recording.service, recording.span
    track.seconds = [replace(second, failed=int(second.t - start == failed_at_s)) for second in track.seconds]
    result = judged(recording, "autoscaling", "probes")
    monkeypatch.setattr(runner, "run", lambda *_: result)
    request, web = new_request(), Mock(kind="Deployment", namespace="shop")
    web.name = "web"
    assert evaluate("ELA-13", request, Mock(replicated_nonzero=lambda: [web])).verdict == ("fail" if fails else "pass")
