"""`assert_survives` passes only if the application was measured and stayed within a limit."""

from __future__ import annotations

import json
import math
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from evenkeel.chaos.clients.probes import user_probes
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import probe_plan
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.rest import Rest
from evenkeel.testing import Chaos
from tests.chaos.fake_api import WEB, FakeApi
from tests.chaos.fake_kubelet import SERVICES, create_service

pytestmark = pytest.mark.integration(simulated=True)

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
    assert {target["kind"] for target in take_result(request)["targets"] if target["verdict"] == "fail"} == {"app"}


def test_an_outage_fails_a_block_with_probes(
    api: FakeApi, with_policy: WithPolicy, request: pytest.FixtureRequest
) -> None:
    api.app_outage_s = 1.5
    with pytest.raises(pytest.fail.Exception), Chaos(with_policy(""), request).fault("pod-kill", probes=True):
        pass
    assert "app" in {target["kind"] for target in take_result(request)["targets"] if target["verdict"] == "fail"}


def test_a_block_with_probes_has_an_outcome_after_its_end(
    with_policy: WithPolicy, request: pytest.FixtureRequest
) -> None:
    chaos = Chaos(replace(with_policy(""), max_outage_s=30), request)
    with chaos.fault("pod-kill", probes=True) as kill, pytest.raises(pytest.fail.Exception):
        assert kill.outcome.kept_acknowledged_writes
    take_result(request)
    assert kill.outcome.time_to_replace_pods.within_objective
    assert kill.outcome.kept_acknowledged_writes


def test_a_test_may_allow_more_than_the_policy(
    api: FakeApi, with_policy: WithPolicy, request: pytest.FixtureRequest
) -> None:
    api.app_outage_s = 1.0
    Chaos(with_policy(""), request).assert_survives("pod-kill", max_outage_s=30)
    assert any(target["failed"] for target in take_result(request)["targets"])


def test_an_application_that_got_no_request_is_not_known_to_survive_a_fault_elsewhere(
    with_policy: WithPolicy, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.experiment.steps.selection.hits_application", lambda *_: False)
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
        monkeypatch.delattr("evenkeel.chaos.experiment.measuring.service_names._by_selector")
    experiment, fault = runner.find_experiment("pod-kill")
    settings = with_policy("tiers: {gold: {match: [reference/storefront], max_outage: 2s}}")
    run = preparation.open_run(experiment, settings, fault)
    assert probe_plan.of_applications(run).limits.of_traffic(run.profile, run.context.applications[0]).seconds == 2


def test_the_url_and_the_traffic_of_the_run_do_not_measure_another_application(
    api: FakeApi, with_policy: WithPolicy, request: pytest.FixtureRequest
) -> None:
    settings = with_policy("traffic: {locustfile: front.py}")
    settings = replace(settings, app="shop/front", app_header=["A: b"], locustfile="front.py", locust_users=2)
    with pytest.raises(pytest.fail.Exception):
        Chaos(settings, request).assert_survives("pod-kill", app="reference/web", max_outage_s=30)
    result = take_result(request)
    assert (result["verdict"], result["injected"]) == ("unknown", None)


@pytest.mark.parametrize(
    ("app", "inherits"), [("deployment/reference/web", True), ("reference/web,shop/cart", True), ("shop/cart", False)]
)
def test_only_the_application_of_the_run_inherits_its_addresses_however_it_is_named(
    api: FakeApi,
    with_policy: WithPolicy,
    request: pytest.FixtureRequest,
    monkeypatch: pytest.MonkeyPatch,
    app: str,
    inherits: bool,
) -> None:
    create_service(api, "storefront")
    settings = with_policy(f"traffic: {{locustfile: front.py, host: '{api.url}'}}")
    settings = replace(settings, app="service/reference/storefront", app_expect="ok", locust_host=api.url)
    monkeypatch.setattr(runner, "run_chosen", run := Mock(side_effect=InterruptedError))
    with pytest.raises(InterruptedError):
        Chaos(settings, request).assert_survives("pod-kill", app=app, locustfile="own.py")
    used = run.call_args.args[2]
    traffic = locustfile.configured(used, used.load_profile())
    assert traffic is not None
    assert {bool(value) for value in (used.app_url, used.app_expect, traffic.host)} == {inherits}


@pytest.mark.parametrize("options", [{}, {"app_url": "", "locustfile": "front.py"}], ids=["url", "locustfile"])
@pytest.mark.parametrize("arguments", [{"app": "shop/cart"}, {"edges": ["shop/cart=shop/db"]}], ids=["app", "edges"])
def test_a_url_or_locustfile_of_no_named_application_is_neither_counted_nor_dropped(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest, options: dict[str, str], arguments: dict[str, Any]
) -> None:
    with pytest.raises(pytest.fail.Exception, match="app=NAMESPACE/NAME"):
        Chaos(replace(settings, **options), request).assert_survives("dependency-block", **arguments)
    assert api.changed == []


@pytest.mark.parametrize(
    ("app", "on", "is_probed"),
    [("cart", None, True), ("cart", NamedNode("worker-1"), False), ("web", NamedNode("worker-1"), True)],
)
def test_the_url_of_the_lab_measures_only_its_reference_application_and_no_fault_that_is_aimed_at_another(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch, app: str, on: NamedNode | None, is_probed: bool
) -> None:
    web = json.loads(Rest.for_cluster(settings.open_cluster()).request("GET", WEB))
    api.objects[WEB.replace("/web", "/cart")] = web
    monkeypatch.setattr("evenkeel.chaos.experiment.steps.preparation.application_url", lambda _: api.url)
    experiment, fault = runner.find_experiment("node-drain")
    run = preparation.open_run(experiment, replace(settings, app=f"reference/{app}", app_url="", on=on), fault)
    probes = user_probes.from_options(run.context, run.settings)
    assert {probe.application for probe in probes} == ({"Deployment reference/web"} if is_probed else set())
