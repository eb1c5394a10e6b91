"""Describes the result of the latest fault for the progress output."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.plan import Weakness
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.chaos.prove.judge.fault_history import CALLER_KIND
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.result import PASS, Result


def describe(findings: Findings, fault: PlannedFault, results: Sequence[Result], known: int, prefix: str) -> str:
    """`known` is the number of weaknesses that were confirmed before this fault."""
    confirmed = findings.weaknesses.confirmed

    def name(weakness: Weakness) -> str:
        return f"{weakness.kind} in {weakness.service.removeprefix(prefix)}"

    def shown_now(weaknesses: Iterable[Weakness]) -> str:
        shown = (weakness for weakness in weaknesses if len(results) - 1 in weakness.experiments)
        own = (weakness for weakness in shown if not findings.weaknesses.is_explained(weakness, by=confirmed))
        return ", ".join(dict.fromkeys(map(name, own)))  # a shared fault has a suspicion for each victim

    suspected = (
        occurrence.weakness for occurrences in findings.weaknesses.suspected.values() for occurrence in occurrences
    )
    new, earlier = confirmed[known:], confirmed[:known]
    shown = {
        "confirmed": shown_now(weakness for weakness in new if not weakness.is_advice),
        "withdrawn": ", ".join(name(old) for old in earlier if findings.weaknesses.is_explained(old, by=new)),
        "advice": shown_now(weakness for weakness in new if weakness.is_advice),
        "to be repeated": shown_now(suspected),
        "seen again": shown_now(earlier),
    }
    if any(shown.values()):
        return "; ".join(f"{state}: {names}" for state, names in shown.items() if names)
    if results[-1].verdict is not PASS:
        return f"{results[-1].verdict}: {bare_reason(results[-1])}"
    omitted = [findings.unmeasured[test] for test in fault.tests if test in findings.unmeasured]
    if omitted:
        return f"not tested: {omitted[0].test}: {omitted[0].reason}"
    own = (request for request in results[-1].targets if request.kind in ("app", CALLER_KIND, TRAFFIC_KIND))
    outage_s = max((request.affected_s for request in own), default=0.0)
    return f"no weakness, but requests failed for {outage_s:.1f} s" if outage_s else PASS
