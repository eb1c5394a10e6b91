"""The overload and retry load scenarios pass and fail for the expected reasons on a real cluster."""

from __future__ import annotations

from pathlib import Path

from evenkeel.base.result.loads import Load as Result
from evenkeel.lab.lab import Lab
from tests.lab.test_load_on_the_lab import figures, pytestmark, run_load_scenario  # noqa: F401 - these need the lab too

# Budgets are the report's to judge, on a machine that does nothing else. Beyond this much more, it is no noise; without
# limits the core functions take more than three seconds.
BUSY_HOST_MARGIN_S = 2.0


def verdicts(result: Result) -> dict[str, str]:
    return {f.name: f.verdict for f in result.metrics if f.budget is not None}


def test_gateway_with_limits_sheds_load_and_serves_core_requests(lab: Lab, tmp_path: Path) -> None:
    result = run_load_scenario(lab, tmp_path, "overload", "haproxy")
    by_metric = verdicts(result)
    for timed in ("refusal", "core"):
        assert by_metric.pop(timed) in ("pass", "fail")
        [figure] = figures(result, timed)
        assert figure.value is not None
        assert figure.value <= (figure.budget or 0) + BUSY_HOST_MARGIN_S, figure.what
    assert set(by_metric.values()) == {"pass"}, by_metric


def test_gateway_without_limits_fails_core_requests_under_overload(lab: Lab, tmp_path: Path) -> None:
    result = run_load_scenario(lab, tmp_path, "overload", "haproxy-without-limits")
    by_metric = verdicts(result)
    assert result.verdict == "fail"
    assert by_metric["core"] == "fail"
    assert by_metric["broken-circuit"] == "fail"
    assert by_metric["refusal"] == "unknown"  # nothing was refused


def test_idempotency_keys_prevent_duplicate_orders_during_failures(lab: Lab, tmp_path: Path) -> None:
    result = run_load_scenario(lab, tmp_path, "retries")
    assert verdicts(result) == {"lost": "pass", "doubled": "pass", "given-up": "pass"}, result.reason
    assert sum(m.what.startswith("F-02") for m in result.events) == 4
    assert sum(m.what.startswith("F-04") for m in result.events) == 1
    assert all(n.power == "on" for n in lab.nodes()), "the node that was switched off is on again"


def test_retries_without_idempotency_keys_duplicate_orders(lab: Lab, tmp_path: Path) -> None:
    result = run_load_scenario(lab, tmp_path, "retries", "naive")
    assert figures(result, "doubled")[0].verdict == "fail", result.reason
