"""After a pod kill, the time for which the observer has seen the replacement Ready counts as settling."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.result import parse_timestamp
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, FakeApi
from tests.clocks import later

pytestmark = pytest.mark.integration(simulated=True)

SETTLE_S = 5.0
REPLACEMENT = f"{PODS}/web-0-again"


@pytest.fixture(autouse=True)
def _long_waits(quick: None, monkeypatch: pytest.MonkeyPatch) -> None:
    short = catalogue.default_experiment
    waits = {"settle_s": SETTLE_S, "cooldown_s": SETTLE_S}
    monkeypatch.setattr(catalogue, "default_experiment", lambda fault: replace(short(fault), **waits))


def lose_readiness(api: FakeApi) -> None:
    status = api.objects[REPLACEMENT]["status"]
    conditions, status["conditions"] = status["conditions"], []
    clock.sleep(1)
    status["conditions"] = conditions


def lose_api(api: FakeApi) -> None:
    api.down = True
    clock.sleep(1)
    api.down = False


@pytest.mark.parametrize(
    ("event", "waits_s"), [(lambda api: None, 0), (lose_readiness, SETTLE_S), (lose_api, SETTLE_S)]
)
def test_a_block_waits_only_if_the_replacement_was_not_seen_to_stay_ready(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest, event, waits_s: float
) -> None:
    with Chaos(settings, request).fault("pod-kill") as kill:
        kill.wait_for_recovery()
        clock.sleep(SETTLE_S)
        event(api)
    assert clock.now() - kill.times.rollback_finished == pytest.approx(waits_s, abs=0.5)
    assert kill.times.healthy >= kill.times.rollback_finished


def test_a_replacement_that_fails_while_it_settles_fails_the_block(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    chaos = Chaos(settings, request)
    with pytest.raises(pytest.fail.Exception, match="3 of 4 replicas"), chaos.fault("pod-kill") as kill:  # noqa: PT012
        kill.wait_for_recovery(within_s=3)
        later(SETTLE_S - 1, api.objects[REPLACEMENT]["status"].update, conditions=[])


@pytest.mark.parametrize(("outage_s", "lasts_s"), [(0, SETTLE_S), (2, 2 + SETTLE_S)])
def test_probes_go_on_after_both_the_recovery_and_their_last_failure(
    api: FakeApi, settings: Settings, outage_s: float, lasts_s: float
) -> None:
    api.app_outage_s = outage_s
    result = runner.run("pod-kill", settings)
    assert lasts_s - 0.1 <= parse_timestamp(result.finished) - parse_timestamp(result.injected) < lasts_s + 1.5
