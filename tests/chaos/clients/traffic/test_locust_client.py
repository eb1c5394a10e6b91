"""`chaos.locust` has the figures of any client."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.testing import Chaos, eventually
from tests.chaos.clients.traffic.shop import Shop, write_locustfile
from tests.chaos.clients.traffic.test_locustfile import CHECKOUT, PRODUCT, locust_processes

pytestmark = pytest.mark.integration(waits=True)


@pytest.fixture
def chaos(settings: Settings, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Chaos:
    monkeypatch.setattr("evenkeel.chaos.checks.outage_limit.RESOLUTION_S", 60.0)  # for a busy test machine
    return Chaos(settings, request)


def test_each_request_has_its_figures_for_a_fault(
    chaos: Chaos, shop: Shop, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    with chaos.locust(write_locustfile(tmp_path), host=shop.url, users=2) as load:
        with chaos.fault("node-drain") as drain:
            shop.failing = "/pay"
            eventually(lambda: not load.succeeding(), within_s=30)
            shop.failing = "none"
        eventually(load.succeeding, within_s=30)
    assert load.request(CHECKOUT).during(drain).errors == {"status 503": load.failed}
    assert load.during(drain).request(PRODUCT).success_rate == 1
    assert load.max_outage_s >= load.request(CHECKOUT).max_outage_s > 0
    assert locust_processes() == []


def test_load_that_ends_early_fails_the_test(chaos: Chaos, shop: Shop, tmp_path: Path) -> None:
    load = chaos.locust(write_locustfile(tmp_path), host=shop.url, users=1)
    with pytest.raises(pytest.fail.Exception, match="SIGKILL"), load:
        locust_processes()[0].kill()
