"""Every rate that the policy allows is enough for a verdict."""

from __future__ import annotations

import pytest

from evenkeel.chaos.checks import call_results
from evenkeel.chaos.clients.probes.service_requests import as_real_clients
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.result import PASS


@pytest.mark.parametrize("rate", [2, 3, 10])
def test_a_flawless_service_meets_a_limit_of_zero(rate: int) -> None:
    request = Probe(name="web", url="http://10.0.0.1/orders", functional=True, interval_s=1 / rate)
    on_new_connections, _kept_alive, _with_cookies = as_real_clients([request])
    starts = [index * on_new_connections.interval_s for index in range(20)]
    calls = [Call("web", start, duration_s=0.1 * (index % 3)) for index, start in enumerate(starts)]
    period = call_results.Period(start=starts[3], end=starts[-1], format_timestamp=str)
    assert call_results.measure("web", calls, period, starts[-1], limit_s=0, timeout_s=2).verdict is PASS
