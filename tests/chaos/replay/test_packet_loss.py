"""Packet loss is judged by the share of failed requests, also for clients in the cluster.

The history is that of `evenkeel prove --fault bad-link --target loss` on kind. About 5 % of the requests to the Service
failed, one of them in the last second before the rollback.
"""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from evenkeel.chaos.result import FAIL, PASS, Result
from tests.chaos.replay.record import FOLDER


def judged_with_limit(failed_percent: float) -> Result:
    history: History = history_file.load(FOLDER / f"packet-loss{history_file.SUFFIX}")
    policy = replace(history.policy, budgets={"F-18": {"failed-percent": failed_percent}})
    return judge(history, policy).result()


def test_too_many_failures_of_clients_in_the_cluster_fail() -> None:
    result = judged_with_limit(2)
    assert result.verdict == FAIL
    assert "service reference/web-failed-percent" in [check.name for check in result.checks if check.verdict == FAIL]


def test_a_lost_packet_just_before_the_rollback_is_no_lasting_outage() -> None:
    assert judged_with_limit(10).verdict == PASS
