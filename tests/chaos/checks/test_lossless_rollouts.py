"""A rollout of a replicated service may fail no request, unless the user has set a limit for it."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.base import profile
from evenkeel.chaos.checks import locust_requests
from evenkeel.chaos.checks.call_results import Period
from evenkeel.chaos.checks.probe_results import evaluate_outage
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.files import custom
from evenkeel.chaos.history.client_limits import ClientLimits
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.history import judging_keys
from evenkeel.chaos.history.locust_recording import LocustRecording, LocustRun, Request, Status
from tests.chaos import own_files
from tests.chaos.prove.trials import END, Failing, requests

WEB = "shop/web"
[APP] = parse(WEB)
LOSSY, SOUND = requests(WEB, Failing(3, 4), kind="app"), requests(WEB, kind="app")
ROLLOUT = own_files.python("chaosk8s.deployment.actions.rollout_deployment", ns="shop", name="web")
TIMESTAMP = WallClock().format_timestamp


@pytest.fixture
def load(tmp_path):
    def saved_policy(text):
        (tmp_path / "evenkeel.yaml").write_text(yaml.safe_dump(yaml.safe_load(f"{{{text}}}")))
        return judging_keys(profile.load(policy=tmp_path / "evenkeel.yaml"))

    return saved_policy


def limits(fault="F-26", replicated=(str(APP),), **asserted):
    return ClientLimits(fault, frozenset(), {str(APP): {}}, replicated=frozenset(replicated), **asserted)


def probe_fails(policy, sent, limits):
    outage, limit = compute_outage(sent.history.calls, sent.probe.interval_s), limits.of_probe(policy, sent.probe)
    verdict = evaluate_outage(sent.probe, outage, limit, TIMESTAMP, stops=False, cut_short=False).verdict
    return {"pass": False, "fail": True}[verdict]


def locust_fails(policy, sent, limits):
    recording = LocustRecording(
        requests=[Request("/", call.start, call.duration_s, call.error) for call in sent.history.calls],
        statuses=[Status(at, 1, 0, 0, 0, []) for at in range(END + 1)],
    )
    locust = LocustRun(file="locustfile.py", users=1, timeout_s=2, recording=recording, early_end="")
    limit, period = limits.of_traffic(policy, APP), Period(start=0, end=END, format_timestamp=TIMESTAMP)
    [request], _ = locust_requests.evaluate(locust, period, limit.seconds, is_lossless=limit.is_lossless)
    return {"pass": False, "fail": True}[request.verdict]


@pytest.mark.parametrize("fails", [probe_fails, locust_fails])
@pytest.mark.parametrize(
    ("text", "is_failure"),
    [
        ("", True),
        ("extends: kind", True),
        ("extends: lab", True),
        ("recovery_budget_s: 60", True),
        ("budgets: {F-26: {api-read: 60}}", True),
        ("tiers: {critical: {match: [shop/web]}}", True),
        ("budgets: {F-26: {app: 10}}", False),
        ("extends: kind, budgets: {F-26: {app: 15}}", False),
        ("extends: kind, budgets: {F-26: {'*': 10}}", False),
        ("tiers: {standard: {max_outage: 10s}}", False),
    ],
)
def test_every_client_judges_a_rollout_alike(load, fails, text, is_failure):
    policy = load(text)
    assert (fails(policy, LOSSY, limits()), fails(policy, SOUND, limits())) == (is_failure, False)


@pytest.mark.parametrize("fails", [probe_fails, locust_fails])
@pytest.mark.parametrize(
    "other", [limits("F-01"), limits(replicated=()), limits(max_outage_s=3)], ids=["a kill", "one pod", "asserted"]
)
def test_the_usual_limit_applies_otherwise(load, fails, other):
    assert not fails(load(""), LOSSY, other)


@pytest.mark.parametrize("fails", [probe_fails, locust_fails])
def test_a_rollout_from_a_users_file_is_judged_alike(load, fails):
    assert (fails(load(""), LOSSY, limits("custom")), fails(load(""), LOSSY, limits("custom", ()))) == (True, False)


@pytest.mark.parametrize(
    ("method", "expected"), [([ROLLOUT], [str(APP)]), ([ROLLOUT, own_files.terminate(ns="shop")], []), ([], [])]
)
def test_a_file_is_a_rollout_if_it_does_nothing_else(tmp_path, method, expected):
    _, fault = custom.read(Path(own_files.write(tmp_path, method=method)))
    context = ExperimentContext(None, None, [APP, *parse("shop/api")])
    assert [each.app for each in fault.rolled_out(context)] == expected
