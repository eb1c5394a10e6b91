"""What stays broken is a weakness of the service whose restart cures it. What ends with its fault may be advice."""

from __future__ import annotations

import base64
import os
import random
from collections.abc import Callable, Collection
from dataclasses import replace
from datetime import date
from typing import Any

import pytest

from evenkeel.base.confidentiality import free_text
from evenkeel.base.profile import Profile
from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import ADVICE, Stage, WeaknessKind
from evenkeel.chaos.clients.functions.settling import Settlement, settle
from evenkeel.chaos.history import pod_output
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.prove.plan.scenarios import DNS, NODE
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import Failing, Rehearsal, hanging, journey, new_pod, old_pod, requests, trial

WEB, DB, CACHE, BLOG = "shop/web", "shop/db", "shop/cache", "shop/blog"
SHOP = application(
    service(WEB, replicas=2),
    service(DB),
    service(BLOG, replicas=2),
    calls=f"{WEB}>{DB}",
    is_whole=True,
    acceptance=Acceptance(accepts_advice=True),
)


def rehearse(kind: Scenario | Stage, target: str, *damaged: Requests, **fields: Any) -> Rehearsal:
    """Return a run in which only the faults on one target do damage."""
    healthy = {client.name: client for client in (requests(WEB), requests(BLOG), journey())}

    def record(planned: PlannedFault) -> Trial:
        if target not in planned.victims:
            return trial(planned, *healthy.values())
        return trial(planned, *(healthy | {client.name: client for client in damaged}).values(), **fields)

    return Rehearsal(SHOP, kind).run(record)


def keys(run: Rehearsal) -> list[tuple[str, str, str]]:
    return [weakness.key for weakness in run.findings.weaknesses.confirmed]


def test_a_container_that_never_starts_again_is_a_weakness_although_no_request_fails() -> None:
    run = rehearse(Stage.CRASH, WEB, failing={WEB}, restarted={WEB: True}, output={WEB: ["in use"], DB: ["other"]})
    assert (keys(run), run.findings.weaknesses.confirmed[0].output) == (
        [(WeaknessKind.NO_RECOVERY, WEB, "")],
        ["in use"],
    )


def test_requests_may_fail_only_for_as_long_as_dns_does() -> None:
    assert rehearse(Stage.DNS, WEB, requests(WEB, Failing(1, 21))).exit_code == 0
    lasting = rehearse(Stage.DNS, WEB, requests(WEB, Failing(1)), restarted={WEB: True})
    assert keys(lasting) == [(WeaknessKind.NO_RECOVERY, WEB, DNS)]


def test_a_service_that_makes_no_lookup_is_not_tested_by_a_dns_failure() -> None:
    assert rehearse(Stage.DNS, WEB, unused=[WEB]).findings.tested == {}


def test_a_broken_journey_blames_the_service_that_cures_it_and_the_other_targets_get_another_fault() -> None:
    run = rehearse(Scenario.ROLLOUT, DB, journey(Failing(1)), resumed={"buy": WEB})
    assert keys(run) == [(WeaknessKind.NO_RECOVERY, WEB, DB)]
    assert run.findings.plan_result(run.untested).complete
    assert [DB in fault.victims for fault in run.faults if BLOG in fault.victims] == [True, False]


def test_work_that_is_wrong_until_a_caller_restarts_is_one_weakness_with_the_message_of_its_check() -> None:
    def check() -> None:
        raise AssertionError("delivered twice, password=hunter2")

    free_text.choose(True, disposable=False)
    run = rehearse(Scenario.ROLLOUT, DB, work={"buy": settle([check], 5, 0)}, resumed={"buy": WEB})
    assert keys(run) == [(WeaknessKind.WORK_LOST, WEB, "")]
    assert "delivered twice" in run.findings.weaknesses.confirmed[0].evidence
    assert "hunter2" not in run.findings.weaknesses.confirmed[0].evidence


@pytest.mark.parametrize(("control", "faults"), [((), 1), ((Failing(9, 9.5),), 2)], ids=["steady", "unsteady"])
def test_what_nothing_cures_needs_no_repetition_while_the_control_group_works(
    control: tuple[Failing, ...], faults: int
) -> None:
    sent = requests(WEB, Failing(1)), requests(BLOG, *control)
    run = rehearse(Stage.DNS, WEB, *sent, restarted={WEB: False}, incurable=[WEB])
    assert (len(run.faults), run.exit_code) == (faults, 1)


def drain(*, on_node: Collection[str], after_rollout_of: str = "", **fields: Any) -> Rehearsal:
    """Return a run in which `web`, which calls `db` and `cache`, stays broken after the node `a` is drained."""
    services = [
        service(name, cell(Scenario.DRAIN), nodes="a") if name in on_node else service(name, nodes="b")
        for name in (WEB, DB, CACHE)
    ]
    shop = application(*services, calls=f"{WEB}>{DB} {WEB}>{CACHE}", is_whole=bool(after_rollout_of))

    def record(planned: PlannedFault) -> Trial:
        if planned.hits_nodes or after_rollout_of in planned.victims:
            return trial(planned, requests(WEB, Failing(1)), requests(DB), requests(CACHE), **fields)
        return trial(planned, requests(WEB), requests(DB), requests(CACHE))

    return Rehearsal(shop, Scenario.DRAIN, Scenario.ROLLOUT).run(record)


@pytest.mark.parametrize(
    ("on_node", "dependency"),
    [([DB], DB), ([DB, CACHE], NODE), ([WEB, DB], NODE), ([WEB, DB, CACHE], NODE)],
)
def test_a_drain_names_the_dependency_only_if_the_node_ran_no_other_cause(on_node: list[str], dependency: str) -> None:
    run = drain(on_node=on_node, restarted={WEB: True})
    assert (keys(run), run.findings.weaknesses.unconfirmed()) == ([(WeaknessKind.NO_RECOVERY, WEB, dependency)], [])


def test_a_drain_that_breaks_a_service_again_is_evidence_for_its_known_weakness() -> None:
    run = drain(on_node=[WEB, DB, CACHE], after_rollout_of=DB, restarted={WEB: True})
    assert (keys(run), run.findings.weaknesses.unconfirmed()) == ([(WeaknessKind.NO_RECOVERY, WEB, DB)], [])
    faults = [run.faults[index] for index in run.findings.weaknesses.confirmed[0].experiments]
    assert {fault.kind for fault in faults} == {Scenario.ROLLOUT, Scenario.DRAIN}


@pytest.mark.parametrize(
    ("cured_by", "expected"),
    [({WEB: DB}, (WeaknessKind.STATE_LOST, DB, "")), ({}, (WeaknessKind.NO_RECOVERY, WEB, NODE))],
    ids=["cured", "not cured"],
)
def test_a_drain_blames_one_of_its_dependencies_only_if_restarting_that_one_cures_the_caller(
    cured_by: dict[str, str], expected: tuple[str, str, str]
) -> None:
    assert keys(drain(on_node=[WEB, DB, CACHE], restarted={WEB: False}, cured_by=cured_by)) == [expected]


def test_errors_that_end_whenever_a_new_pod_is_ready_are_not_ready_too_early() -> None:
    pods = [new_pod(WEB, 8), replace(new_pod(WEB, 18), created=8), old_pod(WEB, deleted=8, exited=14)]
    run = rehearse(Scenario.ROLLOUT, WEB, requests(WEB, Failing(2, 7), Failing(10, 17)), pods=pods)
    assert keys(run) == [(WeaknessKind.FAILED_REQUESTS, WEB, "")]


@pytest.mark.parametrize(("fail_on_advice", "code"), [(False, 0), (True, 1)])
def test_a_long_timeout_fails_a_run_only_if_the_policy_asks(fail_on_advice: bool, code: int) -> None:
    shop = replace(SHOP, acceptance=Acceptance.of(Profile(fail_on_advice=fail_on_advice), date.min))
    run = Rehearsal(shop, Stage.BLACKHOLE).run(lambda planned: trial(planned, requests(WEB, hanging(1, 20))))
    assert (keys(run), run.exit_code) == ([(WeaknessKind.MISSING_TIMEOUT, WEB, DB)], code)


def test_advice_on_a_timeout_does_not_excuse_a_caller_that_hangs_for_good() -> None:
    def record(planned: PlannedFault) -> Trial:
        if planned.kind is Stage.BLACKHOLE:
            return trial(planned, requests(WEB, hanging(1, 20)))
        return trial(planned, requests(WEB, hanging(1)), restarted={WEB: True})

    run = Rehearsal(SHOP, Stage.BLACKHOLE, Stage.GONE).run(record)
    assert ([weakness.accepted_by for weakness in run.findings.weaknesses.confirmed], run.exit_code) == (
        [ADVICE, ""],
        1,
    )


def test_advice_does_not_hide_a_gap_in_the_measurement() -> None:
    run = rehearse(
        Stage.BLACKHOLE, f"{WEB}={DB}", requests(WEB, hanging(1, 20)), work={"buy": Settlement(9, 0, "hung")}
    )
    assert ([weakness.accepted_by for weakness in run.findings.weaknesses.confirmed], run.exit_code) == ([ADVICE], 5)


def test_only_a_few_new_log_lines_are_quoted_and_no_credential() -> None:
    usual = pod_output.lines_by_shape(["10:00 GET /a1 took 3ms"])
    log = "10:07 GET /b22 took 41ms\n10:08 NOSCRIPT\n10:09 NOSCRIPT\nno postgres://app:hunter2@db/shop"
    assert pod_output.new_lines([log], usual) == ["10:09 NOSCRIPT", "no postgres://db/shop"]
    flood = pod_output.new_lines("x " * length for length in range(200, 220))
    assert list(map(len, flood)) == [pod_output.MAX_LINE_LENGTH] * pod_output.MAX_NEW_LINES


@pytest.mark.parametrize("line", ["curl -u svc:{}", "('AUTH', '{}')", "https://hooks.example/T01/{}", "{}"])
@pytest.mark.parametrize("encode", [bytes.hex, base64.b64encode, base64.urlsafe_b64encode])
def test_a_generated_key_is_not_quoted_although_nothing_names_it(line: str, encode: Callable[[bytes], Any]) -> None:
    keys = [os.fsdecode(encode(random.Random(seed).randbytes(32))) for seed in range(100)]
    assert [key for key in keys if key in pod_output.new_lines([line.format(key)])[0]] == []


def test_names_and_times_in_a_log_are_quoted() -> None:
    line = "20270103T123156Z web-6785bccb88-fd9gn X509TrustManager: ConnectionRefusedError in /usr/lib/python3/redis.py"
    assert pod_output.new_lines([line]) == [line]


@pytest.mark.parametrize(
    "line",
    [
        "DB_PASS=quokka",
        "Cookie: theme=dark; sid=quokka",
        "{'Set-Cookie': 'sid=quokka'}",
        "JSESSIONID=quokka",
        "session_id: quokka",
    ],
)
def test_a_named_credential_in_a_log_is_not_quoted(line: str) -> None:
    [quoted] = pod_output.new_lines([f"refused {line}"])
    assert (quoted.startswith("refused"), "quokka" in quoted) == (True, False)
