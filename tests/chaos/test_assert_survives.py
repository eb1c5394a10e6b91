"""`assert_survives` passes only if the application was measured and stayed within a limit."""

from __future__ import annotations

import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos import runner
from evenkeel.chaos.procedure import preparation
from evenkeel.chaos.settings import Settings
from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.testing import Chaos
from tests.chaos.fake_api import FakeApi
from tests.chaos.fake_kubelet import SERVICES, create_service

pytestmark = pytest.mark.integration(waits=True)

WithPolicy = Callable[[str], Settings]


@pytest.fixture
def with_policy(settings: Settings, tmp_path: Path) -> WithPolicy:
    def write(text: str) -> Settings:
        file = tmp_path / "policy.yaml"
        file.write_text(f"extends: kubeadm\ninside: []\nbudgets: {{F-01: {{app: 0}}}}\n{text}")
        return replace(settings, profile="", policy=str(file))

    return write


def take_result(request: pytest.FixtureRequest) -> Any:
    """Remove the recorded experiment, which must not count for this session's own verdict."""
    return request.node.user_properties.pop()[1]


@pytest.mark.parametrize(
    ("tiers", "max_outage_s"),
    [("best-effort: {match: [reference/web]}", None), ("standard: {max_outage: 1m}", 0)],
)
def test_an_outage_fails_the_test_although_the_tier_allows_it(
    api: FakeApi, with_policy: WithPolicy, request: pytest.FixtureRequest, tiers: str, max_outage_s: float | None
) -> None:
    api.app_outage_s = 1.5
    with pytest.raises(pytest.fail.Exception):
        Chaos(with_policy(f"tiers: {{{tiers}}}"), request).assert_survives("pod-kill", max_outage_s=max_outage_s)
    assert {each["kind"] for each in take_result(request)["targets"] if each["verdict"] == "fail"} == {"app"}


def test_a_test_may_allow_more_than_the_policy(
    api: FakeApi, with_policy: WithPolicy, request: pytest.FixtureRequest
) -> None:
    api.app_outage_s = 1.0
    Chaos(with_policy(""), request).assert_survives("pod-kill", max_outage_s=30)
    assert any(each["failed"] for each in take_result(request)["targets"])


def test_an_application_that_got_no_request_is_not_known_to_survive_a_fault_elsewhere(
    with_policy: WithPolicy, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.conclusion.collection._hit_application", lambda _: False)
    with pytest.raises(pytest.fail.Exception, match="no request was sent"):
        Chaos(replace(with_policy(""), app_url=""), request).assert_survives("pod-kill")
    assert take_result(request)["verdict"] == "unknown"


@pytest.mark.parametrize("seconds", [-1, math.inf, math.nan])
def test_a_limit_that_is_none_is_rejected(request: pytest.FixtureRequest, seconds: float) -> None:
    with pytest.raises(ValueError, match="max_outage_s"):
        Chaos(Settings(), request).assert_survives("pod-kill", max_outage_s=seconds)


@pytest.mark.parametrize("modelled", [True, False])
def test_a_tier_that_names_a_service_applies_to_locust(
    api: FakeApi, with_policy: WithPolicy, monkeypatch: pytest.MonkeyPatch, modelled: bool
) -> None:
    create_service(api, "storefront")
    api.objects[f"{SERVICES}/storefront"]["metadata"]["namespace"] = "reference"
    if modelled:
        api.objects["/api/v1/namespaces/reference"] = {"metadata": {"name": "reference"}}
        for kind in ALL_KINDS:  # the fake serves only the kinds that faults need
            prefix = f"/apis/{kind.group}" if kind.group else "/api"
            api.objects[f"{prefix}/{kind.version}/namespaces/reference/{kind.plural}"] = {"items": []}
        monkeypatch.delattr("evenkeel.chaos.outage_limit._classes_by_selector")
    experiment, fault = runner.find_experiment("pod-kill")
    settings = with_policy("tiers: {gold: {match: [reference/storefront], max_outage: 2s}}")
    run = preparation.open_run(experiment, settings, fault)
    preparation.check(run)
    assert run.limits.of_traffic(run.context.applications[0], None).seconds == 2
