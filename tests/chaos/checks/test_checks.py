"""The checks for acknowledged writes, a single leader and coupled restarts, on synthetic samples."""

from __future__ import annotations

from collections.abc import Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evenkeel.chaos.checks import acknowledged_writes, coupled_restarts, single_leader, starvation
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.leases import Election
from evenkeel.chaos.history.observer import Change, StaticPod
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.chaos.history.writes import ApiWrites
from evenkeel.chaos.result import Check, Result
from evenkeel.kube.clusters.pressure import CpuUsage


def write(seq: int, ok: bool = True, took: float = 0.01) -> Sample:
    return Sample.of(
        "probe", seq, seq * 0.05, seq * 0.05, seq * 0.05 + took, ProbeOutcome.OK if ok else ProbeOutcome.TIMEOUT
    )


def check_writes(samples: Sequence[Sample], stored: Sequence[int]) -> Check:
    """Evaluate the writes for a fault that began and ended right after the first write."""
    fault_time = min((s.end for s in samples), default=0.0)
    times = FaultTimes(injected=fault_time, rollback_finished=fault_time)
    return acknowledged_writes.of_api(samples, ApiWrites(stored), times, WallClock())


def cpu(at: float, waited_s: float) -> CpuUsage:
    return CpuUsage(sampled_at=at, cpu_count=2, waited_s=waited_s, busy_s=0, own_usage_s={})


@pytest.mark.parametrize("readings", [[None, None], [cpu(10, 5)], [cpu(10, 5), cpu(10, 5)]])
def test_without_two_readings_of_a_shared_machine_nothing_is_reported(readings: list[CpuUsage | None]) -> None:
    assert starvation.contention(readings) is None


def test_cpu_pressure_is_reported_without_affecting_the_verdict() -> None:
    result = Result(name="test", verdict="pass")
    contention = starvation.contention([cpu(10, 5), cpu(20, 12.5)])
    assert contention is not None
    starvation.account_for(result, contention)
    [check] = result.checks
    assert "waited for a CPU 75% of the time" in check.message
    assert (check.verdict, check.affects_verdict) == ("pass", False)


def test_check_passes_when_every_acknowledged_write_is_stored() -> None:
    check = check_writes([write(i) for i in range(5)], range(5))
    assert check.verdict == "pass"
    assert "all 5" in check.message


def test_an_acknowledged_write_that_is_gone_is_named() -> None:
    check = check_writes([write(i) for i in range(5)], [0, 1, 2, 4])
    assert check.verdict == "fail"
    assert "1 acknowledged but lost (keys 3)" in check.message


def test_unacknowledged_write_may_be_stored_or_not() -> None:
    samples = [write(0), write(1, ok=False), write(2, ok=False), write(3)]
    check = check_writes(samples, [0, 2, 3])
    assert check.verdict == "pass"
    assert "1 more were made" in check.message


def test_duplicated_write_fails() -> None:
    check = check_writes([write(0), write(1)], [0, 1, 1])
    assert check.verdict == "fail"
    assert "1 there more than once (keys 1)" in check.message


def test_write_with_a_lower_version_than_an_earlier_one_fails() -> None:
    check = check_writes([write(0), write(1)], [1, 0])
    assert check.verdict == "fail"
    assert "1 out of order (keys 0)" in check.message


def test_concurrent_writes_may_be_stored_in_either_order() -> None:
    samples = [write(0, took=0.2), write(1, took=0.2), write(9)]
    assert check_writes(samples, [1, 0, 9]).verdict == "pass"


def test_check_is_unknown_without_an_acknowledged_write() -> None:
    assert check_writes([write(0, ok=False)], []).verdict == "unknown"


@given(st.lists(st.tuples(st.booleans(), st.floats(0.001, 0.3)), min_size=1, max_size=40), st.data())
def test_exactly_the_lost_writes_are_counted(raw: list[tuple[bool, float]], data: st.DataObject) -> None:
    samples = [write(i, ok, took) for i, (ok, took) in enumerate(raw)]
    acknowledged = [s.seq for s in samples if s.ok]
    lost = data.draw(st.sets(st.sampled_from(acknowledged))) if acknowledged else set()
    order = sorted(samples, key=lambda s: s.end)
    stored = [s.seq for s in order if s.seq not in lost]
    check = check_writes(samples, stored)
    assert (check.verdict == "fail") == bool(lost)
    if lost:
        assert f"{len(lost)} acknowledged but lost" in check.message


def poll(at: float, holder: str, transitions: int, acquired: float, renewed: float) -> Election:
    return Election(
        at=at,
        name="kube-scheduler",
        holder=holder,
        transitions=transitions,
        duration_s=3,
        acquired=f"2026-01-01T00:00:{acquired:09.6f}Z",
        renewed=f"2026-01-01T00:00:{renewed:09.6f}Z",
    )


def steady_polls(*changes: Election) -> list[Election]:
    steady = [poll(i * 0.1, "a", 1, 0.0, 1.0) for i in range(10)]
    return [*steady, *changes]


def check_single_leader(polls: Sequence[Election], *, asked_to_end: bool = False) -> Check:
    """Evaluate the polls for a fault that lasts from the first poll to the last."""
    return single_leader.evaluate(
        polls, PollHistory(kind="leases"), injected=polls[0].at, until=polls[-1].at, asked_to_end=asked_to_end
    )


def test_takeover_after_the_lease_expired_passes() -> None:
    check = check_single_leader(steady_polls(poll(5.0, "b", 2, 4.2, 4.2)))
    assert check.verdict == "pass"
    assert "1 change(s) of leader" in check.message


def test_a_takeover_while_the_old_leader_may_still_act_fails() -> None:
    check = check_single_leader(steady_polls(poll(3.0, "b", 2, 2.5, 2.5)))
    assert check.verdict == "fail"
    assert "b took over 1.50 s after a had renewed its Lease for 3 s" in check.message


def test_lease_expiry_allows_for_renew_times_truncated_to_seconds() -> None:
    """On the lab, a Lease of 3 s was taken over 2.74 s after its last renewal."""
    renewed = poll(1.0, "a", 1, 0.0, 1.96)
    assert check_single_leader(steady_polls(renewed, poll(5.0, "b", 2, 4.7, 4.7))).verdict == "pass"
    check = check_single_leader(steady_polls(renewed, poll(5.0, "b", 2, 3.7, 3.7)))
    assert "b took over 1.74 s after a had renewed its Lease for 3 s" in check.message


def test_released_lease_may_be_acquired_at_once() -> None:
    assert check_single_leader(steady_polls(poll(2.0, "", 1, 0.0, 1.4), poll(2.1, "b", 2, 1.5, 1.5))).verdict == "pass"


def test_gracefully_stopped_leader_may_release_its_lease_between_polls() -> None:
    early = steady_polls(poll(3.0, "b", 2, 2.5, 2.5))
    assert check_single_leader(early, asked_to_end=True).verdict == "pass"
    again = steady_polls(poll(3.0, "b", 2, 2.5, 2.5), poll(4.0, "a", 3, 3.9, 3.9))
    assert check_single_leader(again, asked_to_end=True).verdict == "fail"


def test_holder_change_without_a_lease_transition_fails() -> None:
    assert check_single_leader(steady_polls(poll(5.0, "b", 1, 4.5, 4.5))).verdict == "fail"


def test_single_leader_is_unknown_with_too_few_polls() -> None:
    assert check_single_leader(steady_polls()[:3]).verdict == "unknown"


def restart_change(at: float, pod: str, old: int | None, new: int | None) -> Change:
    def state(restarts: int | None) -> StaticPod | None:
        return None if restarts is None else StaticPod(restarts, True)

    return Change(at=at, key=f"static/{pod}", old=state(old), new=state(new))


VICTIM_PODS = {"kube-apiserver-master-1"}
POLL_HISTORY = PollHistory(kind="static-pods", succeeded=(9.0, 20.0))


def test_restart_of_only_the_victim_passes() -> None:
    changes = [restart_change(12, "kube-apiserver-master-1", 0, 1)]
    check = coupled_restarts.evaluate(changes, VICTIM_PODS, injected=10, history=POLL_HISTORY)
    assert check.verdict == "pass"
    assert "within 10.0 s" in check.message


def test_a_component_that_restarts_with_another_one_is_named() -> None:
    changes = [restart_change(12, "kube-apiserver-master-1", 0, 1), restart_change(13, "kube-scheduler-master-1", 2, 3)]
    check = coupled_restarts.evaluate(changes, VICTIM_PODS, injected=10, history=POLL_HISTORY)
    assert check.verdict == "fail"
    assert "kube-scheduler-master-1 (1 time(s)) restarted" in check.message


def test_earlier_restart_shown_late_by_a_stale_cache_is_ignored() -> None:
    changes = [
        restart_change(5, "kube-scheduler-master-1", 0, 1),
        restart_change(11, "kube-scheduler-master-1", 1, 0),  # another API server, whose cache is behind
        restart_change(12, "kube-scheduler-master-1", 0, 1),
    ]
    assert coupled_restarts.evaluate(changes, VICTIM_PODS, injected=10, history=POLL_HISTORY).verdict == "pass"


def test_recreated_mirror_pod_is_not_a_restart() -> None:
    changes = [restart_change(11, "etcd-master-2", 3, None), restart_change(12, "etcd-master-2", None, 3)]
    assert coupled_restarts.evaluate(changes, VICTIM_PODS, injected=10, history=POLL_HISTORY).verdict == "pass"


def test_only_a_leader_that_lost_its_lease_may_restart() -> None:
    lost = Change(at=12, key="lease/kube-scheduler", old=("master-1_uid", 3), new=("master-2_uid", 4))
    leader, follower = "kube-scheduler-master-1", "kube-scheduler-master-3"
    check = coupled_restarts.evaluate(
        [lost, restart_change(13, leader, 0, 1)], VICTIM_PODS, injected=10, history=POLL_HISTORY
    )
    assert check.verdict == "pass"
    assert f"except {leader}, which had to because it could not renew its Lease" in check.message
    check = coupled_restarts.evaluate(
        [lost, restart_change(13, follower, 0, 1)], VICTIM_PODS, injected=10, history=POLL_HISTORY
    )
    assert check.verdict == "fail"


@pytest.mark.parametrize("poll_times", [(), (9.0,), (9.0, 12.0), (11.0, 20.0)])
def test_coupled_restarts_are_unknown_without_polls_before_and_after_the_injection(
    poll_times: tuple[float, ...],
) -> None:
    assert (
        coupled_restarts.evaluate([], VICTIM_PODS, 10, PollHistory(kind="static-pods", succeeded=poll_times)).verdict
        == "unknown"
    )
