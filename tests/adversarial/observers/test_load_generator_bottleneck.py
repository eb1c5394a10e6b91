"""A load test is inconclusive if the generator sent far fewer requests than it could have, even if none failed."""

from __future__ import annotations

from evenkeel.load import generator
from tests.adversarial.observers.load import traffic_second


def test_low_request_rate_with_fast_responses_is_a_bottleneck() -> None:
    message = generator.bottleneck([traffic_second(t, sent=5) for t in range(30)])
    assert "made 5.0 requests a second where its users could have made 50.0" in message


def test_users_that_stop_sending_are_a_bottleneck() -> None:
    message = generator.bottleneck([traffic_second(t, sent=50 if t < 10 else 0) for t in range(60)])
    assert "where its users could have made" in message


def test_slow_service_is_not_a_generator_bottleneck() -> None:
    """Ten users that wait two seconds for each response make five requests per second."""
    assert generator.bottleneck([traffic_second(t, sent=5, took_s=2) for t in range(30)]) == ""


def test_service_that_hangs_at_the_end_is_not_a_generator_bottleneck() -> None:
    assert generator.bottleneck([traffic_second(t, sent=50 if t < 10 else 0) for t in range(22)]) == ""
