"""A load test is inconclusive if the generator sent fewer requests than intended, even if none failed."""

from __future__ import annotations

from evenkeel.chaos.load import generator
from tests.adversarial.observers.load import traffic_second


def test_a_low_request_rate_is_a_bottleneck() -> None:
    message = generator.bottleneck([traffic_second(t, sent=5) for t in range(30)])
    assert "sent only 150 of 1450 intended requests" in message


def test_users_that_stop_sending_are_a_bottleneck() -> None:
    message = generator.bottleneck([traffic_second(t, sent=50 if t < 10 else 0) for t in range(22)])
    assert "sent only 500 of 1050" in message


def test_a_slow_service_is_no_excuse_for_sending_less() -> None:
    assert "sent only" in generator.bottleneck([traffic_second(t, sent=45, took_s=2) for t in range(30)])


def test_a_slow_service_that_gets_every_request_is_not_a_generator_bottleneck() -> None:
    assert generator.bottleneck([traffic_second(t, sent=50, took_s=2) for t in range(30)]) == ""
