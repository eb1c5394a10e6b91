"""SYS-32 for load balancers outside the cluster that the provider can inspect."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.fixtures import fixture_values
from evenkeel.base import profile
from tests.audit.controls.test_mutants import CASES, case_snapshot

CONTROL = catalogue.all_controls()["SYS-32"]
OUTSIDE = next(case for case in CASES if str(case) == "SYS-32/unknown-outside")


def balancer(name: str, **state: Any) -> dict[str, Any]:
    return {"name": name, "address": "198.18.0.2", "power": "on", "serves": True, **state}


@pytest.mark.parametrize(
    ("balancers", "expected"),
    [
        ([balancer("lb-1"), balancer("lb-2")], "pass"),
        ([balancer("lb-1")], "fail"),
        ([balancer("lb-1"), balancer("lb-2", power="off")], "fail"),
        ([balancer("lb-1", serves=False), balancer("lb-2")], "fail"),
        ([], "unknown"),
    ],
)
def test_two_serving_load_balancers_are_redundant(balancers: list[dict[str, Any]], expected: str) -> None:
    snapshot = case_snapshot(OUTSIDE, CONTROL)
    snapshot.cluster = {"balancers": balancers}
    outcome = verdict.evaluate_control(CONTROL, snapshot, fixture_values(snapshot, profile.load("kubeadm")))
    assert outcome.verdict == expected
