"""The same calls get the same verdict, whichever kind of client has made them."""

from __future__ import annotations

import pytest

from evenkeel.chaos.checks import call_results
from evenkeel.chaos.checks.probe_results import evaluate_outage
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.chaos.result import FAIL, PASS, Verdict, timestamp
from evenkeel.model.impact.outage_limit import OutageLimit

TARGET = Probe(name="app", url="http://web/", interval_s=0.1)


@pytest.mark.parametrize(
    ("limit_s", "failures", "verdict"), [(0, 0, PASS), (0, 1, FAIL), (0, 2, FAIL), (1, 1, PASS), (1, 15, FAIL)]
)
def test_probes_and_other_calls_agree_on_a_limit(limit_s: float, failures: int, verdict: Verdict) -> None:
    outcomes = [ProbeOutcome.REFUSED if 30 <= n < 30 + failures else ProbeOutcome.OK for n in range(100)]
    calls = [Sample.of("app", n, n / 10, n / 10, n / 10 + 0.001, outcome) for n, outcome in enumerate(outcomes)]
    outage = compute_outage(calls, TARGET.interval_s)
    period = call_results.Period(start=2, end=10, format_timestamp=timestamp)
    as_probes = evaluate_outage(TARGET, outage, OutageLimit(limit_s), timestamp, stops=False, cut_short=False)
    as_calls = call_results.measure("app", calls, period, 10, limit_s=limit_s, timeout_s=1)
    assert (as_probes.verdict, as_calls.verdict) == (verdict, verdict)


@pytest.mark.parametrize("pattern", ["x" * 30, "x.." * 10, "xx....." * 6, "x.x.x....x.x.x", "xx" + "." * 60 + "xxx"])
def test_probes_and_other_calls_agree_on_the_length_of_an_outage(pattern: str) -> None:
    outcomes = [ProbeOutcome.REFUSED if mark == "x" else ProbeOutcome.OK for mark in f"...{pattern}..."]
    probes = [Sample.of("app", n, n / 10, n / 10, n / 10, outcome) for n, outcome in enumerate(outcomes)]
    calls = [Call(probe.name, probe.start, probe.duration_s, probe.error) for probe in probes]
    measured = compute_outage(probes, TARGET.interval_s), compute_outage(probes), compute_outage(calls)
    assert len({(round(outage.proven_s, 3), len(outage.windows)) for outage in measured}) == 1
