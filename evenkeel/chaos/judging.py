"""Turns measurements into findings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from evenkeel.audit.expect import Expect
from evenkeel.chaos.checks import audits, coupled_restarts
from evenkeel.chaos.faults.catalogue import fault
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Result, Target, Verdict, explain
from evenkeel.clusters.cluster import Cluster
from evenkeel.result.probed import probed

OF_THE_WHOLE_RUN = (audits.NAME, coupled_restarts.NAME)
"""Checks that have controls of their own, over all experiments."""


def judge(result: Result, expect: Expect) -> None:
    """Every target within its budget, and every other check of the fault held. An experiment that can't be judged adds
    only one uncertain finding; experiments on other targets are still judged."""
    if result.verdict == UNKNOWN:
        expect.uncertain(f"Experiment {result.name}", result.reason)
        return
    if sentences := probed(result):
        expect.note(sentences)
    for target in result.targets:
        if target.budget_s is not None:
            said = f"not measured: {explain(target)}" if target.verdict == UNKNOWN else explain(target)
            _judge(outage(result, target), target.verdict, said, expect)
    for check in result.checks:
        if check.name not in OF_THE_WHOLE_RUN:
            _judge_check(result, check, expect)
    if result.verdict == FAIL and result.healthy is None:
        expect(f"Experiment {result.name}", False, result.reason)


def judge_application(result: Result, expect: Expect) -> None:
    """Like `judge`, for a control that makes a claim about the application: that is uncertain if it was not probed."""
    judge(result, expect)
    for name in result.unprobed:
        expect.uncertain(name, f"was not probed during {result.name}: give it a Service, or pass --app-url")


def throughout(experiments: Sequence[Result], name: str, expect: Expect) -> None:
    """Judge one check over all experiments that have it; not applicable if none has."""
    found = [(result, check) for result in experiments for check in result.checks if check.name == name]
    if not found:
        expect.not_applicable(f"no experiment of this run checks {name}: run the recovery suite too")
    for result, check in found:
        _judge_check(result, check, expect)


def outage(result: Result, target: Target) -> str:
    """What a finding about one of its targets is about."""
    return f"Experiment {result.name}, target {target.name}"


def _judge_check(result: Result, check: Check, expect: Expect) -> None:
    verdict = check.verdict if check.judged else PASS
    _judge(f"Experiment {result.name}, check {check.name}", verdict, check.message, expect)


def _judge(about: str, verdict: Verdict, said: str, expect: Expect) -> None:
    if verdict == UNKNOWN:
        expect.uncertain(about, said)
    else:
        expect(about, verdict != FAIL, said)


def targets(fault_id: str, cluster: Cluster, expect: Expect) -> Iterator[str]:
    """What a fault can hit in this cluster. The report notes what is left out, and why."""
    broken = fault(fault_id)
    for target in broken.targets:
        lacking = broken.also_needs.get(target, frozenset()) - cluster.capabilities
        if lacking:
            expect.note(f"target {target} was left out: {'; '.join(cluster.why_not(c) for c in sorted(lacking))}")
        else:
            yield target
