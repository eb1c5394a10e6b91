"""Whether a service gets `GET /` does not depend on how long ago it started."""

from __future__ import annotations

from collections.abc import Iterator
from unittest.mock import MagicMock

import pytest

from evenkeel.chaos.clients.probes import default_requests
from evenkeel.chaos.clients.probes.probes import RequestHistory
from evenkeel.chaos.history.calls import CallHistory
from evenkeel.chaos.history.sample import ProbeOutcome
from tests.chaos.prove.trials import START, Failing, hanging, refused, requests

WARM_UP_S = 30


@pytest.mark.parametrize(
    ("period", "is_used", "waits_s"),
    [
        pytest.param(Failing(START, START), True, 0, id="warm"),
        pytest.param(Failing(START, 10), True, 12, id="503 at first"),
        pytest.param(refused(START, 10), True, 12, id="refused at first"),
        pytest.param(hanging(START, 10), True, 20, id="silent at first"),
        pytest.param(Failing(START), False, WARM_UP_S, id="always 503"),
        pytest.param(Failing(START, status=404), False, 0, id="no such page"),
        pytest.param(Failing(START, outcome=ProbeOutcome.PROTOCOL, status=0), False, 0, id="not HTTP"),
    ],
)
def test_a_page_is_awaited_only_while_it_may_be_warming_up(
    monkeypatch: pytest.MonkeyPatch, period: Failing, is_used: bool, waits_s: int
) -> None:
    sent = requests("shop/web", period)
    probe, calls = sent.probe, sent.history.calls
    assert probe is not None
    sender = MagicMock()

    def each_second(within_s: int, _: float) -> Iterator[int]:
        for now in range(within_s + 1):
            in_flight = [call.start for call in calls if call.start <= now < call.end]
            history = CallHistory([call for call in calls if call.end <= now], START, now, in_flight)
            sender.requests.return_value = [RequestHistory(probe, history)]
            yield now

    monkeypatch.setattr(default_requests, "patient", lambda *_: sender)
    monkeypatch.setattr(default_requests, "attempts", each_second)
    working = default_requests.try_pages(MagicMock(), [probe], WARM_UP_S).probes
    assert (bool(working), sender.requests()[0].history.end) == (is_used, waits_s)
