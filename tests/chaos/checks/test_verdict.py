"""The verdict of an experiment is a function of its record, and no record passes without proof and a measurement."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.checks.verdict import decide
from evenkeel.chaos.experiment import run
from evenkeel.chaos.history import node_replacement
from evenkeel.chaos.history.record import ExperimentRecord, Stop
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, Check, RequestResult, Result, Verdict, checked

APP = RequestResult(name="app", kind="app", verdict=PASS, budget_s=5, requests=100, longest_outage_s=1)
TOO_LONG = replace(APP, verdict=FAIL, longest_outage_s=9)
UNLIMITED = RequestResult(name="reference", verdict=UNKNOWN, requests=100, reason="3 of 100 requests failed")
MET = Stop(message="errors: 7", met=True, since_injection_s=2.0)
NEW_FINDINGS = checked("audits", False, "new findings")
CALL = DependencyOutcome(
    caller="Deployment shop/web",
    dependency="Service shop/db",
    response=Response.UNKNOWN,
    recovers=Recovery.YES,
    evidence="no packet was hit",
)
PASSING = ExperimentRecord(injected=True, proven=True, healthy=True, request_results=(APP,))


def assert_decided(changes: dict[str, Any], verdict: Verdict, reason: str) -> None:
    decision = decide(replace(PASSING, **changes))
    assert decision.verdict is verdict
    assert decision.reason.startswith(reason)


def test_an_empty_record_does_not_pass() -> None:
    assert decide(ExperimentRecord()) == (UNKNOWN, "nothing was injected")


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({}, "within every limit; app: longest outage 1.00 s"),
        ({"request_results": (replace(APP, longest_outage_s=5.02),)}, "no outage is proven to exceed its limit"),
        ({"request_results": (APP, UNLIMITED)}, "within every limit"),
        ({"checks": (Check(name="note", verdict=FAIL, affects_verdict=False),)}, "within every limit"),
        ({"starvation": "starved"}, "within every limit"),
        ({"dependencies": (CALL,)}, "no caller hangs"),
    ],
)
def test_a_proven_fault_within_its_limits_passes(changes: dict[str, Any], reason: str) -> None:
    assert_decided(changes, PASS, reason)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"request_results": (TOO_LONG,)}, "app: longest outage 9.00 s"),
        (
            {"request_results": (TOO_LONG,), "problems": ("the prober ended",), "starvation": "starved"},
            "app: longest outage",
        ),
        ({"checks": (checked("data", False, "a write was lost"),)}, "data: a write was lost"),
        ({"healthy": False}, "not healthy again"),
        ({"healthy": False, "problems": ("timed out",)}, "timed out"),
        ({"audit": NEW_FINDINGS}, "audits: new findings"),
    ],
)
def test_what_was_seen_to_go_wrong_fails(changes: dict[str, Any], reason: str) -> None:
    assert_decided(changes, FAIL, reason)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"refusals": ("not permitted", "not healthy")}, "not permitted; not healthy"),
        ({"injected": False, "problems": ("no victim",)}, "no victim"),
        ({"proven": False, "request_results": (TOO_LONG,)}, "the fault is not proven to have happened"),
        ({"proven": False, "dependencies": (CALL, CALL)}, "the fault is not proven to have happened; no packet"),
        ({"problems": ("not undone",)}, "not undone"),
        ({"problems": ("not undone",), "starvation": "starved"}, "starved; not undone"),
        ({"problems": ("not undone",), "audit": NEW_FINDINGS}, "not undone"),
        ({"healthy": False, "interrupted": True, "problems": ("interrupted",)}, "interrupted"),
        ({"healthy": False, "lost_access": True, "problems": ("not measured",)}, "not measured"),
        ({"checks": (checked("data", None, "not read back"),)}, "data: not read back"),
        ({"request_results": (replace(APP, verdict=UNKNOWN, reason="a gap"),)}, "app: a gap"),
        (
            {"request_results": (APP, replace(UNLIMITED, requests=0, reason="was not measured"))},
            "reference: was not measured",
        ),
        ({"hit_unprobed": True}, "the fault hit an application that was not probed"),
        ({"unmeasured": ("Deployment shop/web",)}, "no request was sent to Deployment shop/web"),
        ({"request_results": (UNLIMITED,)}, "no target had a recovery objective"),
        ({"request_results": ()}, "nothing was measured"),
    ],
)
def test_what_was_not_proven_or_not_measured_is_unknown(changes: dict[str, Any], reason: str) -> None:
    assert_decided(changes, UNKNOWN, reason)


def test_a_fault_that_the_cluster_cannot_have_is_not_applicable_even_if_it_is_refused() -> None:
    assert decide(ExperimentRecord(not_applicable="no etcd", refusals=("refused",))) == (NOT_APPLICABLE, "no etcd")


@pytest.mark.parametrize(
    ("changes", "verdict", "reason"),
    [
        ({"stop": MET}, FAIL, "stopped 2.0 s after the injection by a stop condition: errors: 7"),
        ({"stop": replace(MET, since_injection_s=0.0)}, FAIL, "stopped 0.0 s after"),
        ({"stop": MET, "proven": False}, FAIL, "stopped 2.0 s after"),
        ({"stop": replace(MET, met=False)}, UNKNOWN, "stopped 2.0 s after"),
        ({"stop": replace(MET, met=False), "request_results": (TOO_LONG,)}, FAIL, "stopped 2.0 s after"),
        ({"stop": replace(MET, since_injection_s=None), "injected": False}, UNKNOWN, "stopped before the injection"),
    ],
)
def test_a_stopped_experiment_never_passes(changes: dict[str, Any], verdict: Verdict, reason: str) -> None:
    assert_decided(changes, verdict, reason)


def test_a_saved_record_has_the_same_verdict() -> None:
    record = replace(PASSING, stop=MET, dependencies=(CALL,), audit=NEW_FINDINGS)
    assert decide(msgspec.json.decode(msgspec.json.encode(record), type=ExperimentRecord)) == decide(record)


def test_the_result_lists_the_stop_condition_the_notes_and_the_audit_after_the_checks() -> None:
    replaced = Check(name=node_replacement.CHECK_NAME, verdict=PASS, message="worker-4 replaced worker-1")
    conclusion = Conclusion(Result(name="node", verdict=UNKNOWN), replace(PASSING, checks=(replaced,), stop=MET))
    note = Check(name="retry", verdict=UNKNOWN, affects_verdict=False)
    result = conclusion.with_note(note).with_facts(audit=NEW_FINDINGS).result()
    assert result.verdict is FAIL
    assert result.reason == f"{result.stop_reason}; worker-4 replaced worker-1"
    assert [check.name for check in result.checks] == [replaced.name, "stop-condition", "retry", "audits"]


def attempt(record: ExperimentRecord, *blast_radius: str) -> tuple[Conclusion, bool]:
    injected = "2026-01-31T09:30:00.000Z" if record.injected else None
    return Conclusion(
        Result(name="pod", verdict=UNKNOWN, injected=injected, blast_radius=[*blast_radius]), record
    ), True


@pytest.mark.parametrize(
    ("second", "verdict", "note"),
    [
        (attempt(PASSING), PASS, "first-attempt"),
        (attempt(replace(PASSING, request_results=(TOO_LONG,)), "shop/web"), FAIL, "first-attempt"),
        (attempt(PASSING, "shop/web"), UNKNOWN, "retry"),
        (attempt(ExperimentRecord()), UNKNOWN, "retry"),
    ],
)
def test_a_starved_experiment_is_repeated_and_audited_once(
    monkeypatch: pytest.MonkeyPatch, second: tuple[Conclusion, bool], verdict: Verdict, note: str
) -> None:
    starved = replace(PASSING, starvation="starved", request_results=(replace(APP, verdict=UNKNOWN),))
    attempts = [attempt(starved), second]

    def audit_and_attempt(_experiment, _settings, _fault, audit):
        audit()
        return (*attempts.pop(0), None)

    monkeypatch.setattr(run, "_attempt", audit_and_attempt)
    audits = Mock(after=lambda *_: checked("audits", True, "nothing new"))
    result = run.run(Mock(), Mock(), Mock(), audits=audits)
    assert (result.verdict, [check.name for check in result.checks]) == (verdict, [note, "audits"])
    audits.before.assert_called_once()


@pytest.mark.parametrize(
    ("facts", "weakness", "expected"),
    [
        ({}, UNKNOWN, UNKNOWN),
        ({}, Verdict.WAIVED, Verdict.WAIVED),
        ({"problems": ("a gap",)}, FAIL, FAIL),
        ({"problems": ("a gap",)}, Verdict.WAIVED, UNKNOWN),
        ({"healthy": False}, Verdict.WAIVED, FAIL),
        ({"healthy": False, "has_explained_health": True}, Verdict.WAIVED, Verdict.WAIVED),
        ({"checks": (checked("data", False, ""),), "has_explained_outages": True}, Verdict.WAIVED, FAIL),
        ({"inner": (ExperimentRecord(),)}, Verdict.WAIVED, UNKNOWN),
    ],
)
def test_a_weakness_decides_only_what_it_explains(facts: dict[str, Any], weakness: Verdict, expected: Verdict) -> None:
    ended = ExperimentRecord(injected=True, proven=True, healthy=True, needs_limit=False)
    assert decide(replace(ended, weaknesses=(Check(name="restarts", verdict=weakness),), **facts)).verdict == expected
