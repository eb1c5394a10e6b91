"""Stored writes prove durability only if writes were acknowledged both before and after the fault."""

from __future__ import annotations

import pytest

from evenkeel.chaos.history.sample import Sample
from tests.adversarial.writes.writes import StubApi, acknowledged, check_writes, page, stored_write


def verdict_and_message(samples: list[Sample]) -> tuple[str, str]:
    check = check_writes(StubApi(lambda _: page(*(stored_write(s.seq) for s in samples))), samples)
    return check.verdict, check.message


@pytest.mark.parametrize("count", [15, 35])
def test_unknown_when_writes_stop_before_the_fault_ends(count: int) -> None:
    verdict, message = verdict_and_message(acknowledged(count))
    assert verdict == "unknown"
    assert "no write was acknowledged after the fault was over" in message


def test_unknown_when_writes_start_after_the_fault() -> None:
    verdict, message = verdict_and_message(acknowledged()[45:])
    assert verdict == "unknown"
    assert "no write was acknowledged before the fault" in message


def test_passes_with_writes_before_and_after_the_fault() -> None:
    assert verdict_and_message(acknowledged())[0] == "pass"
