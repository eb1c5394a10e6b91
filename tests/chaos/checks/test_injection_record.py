"""Checks for faults that stop a part of the cluster: rejected requests, timeouts, and recovery after the rollback."""

from __future__ import annotations

import pytest

from evenkeel.base.profile import Profile
from evenkeel.chaos.checks import acknowledged_writes
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.chaos.history.writes import ApiWrites

PROFILE = Profile(name="test", budgets={"F-15": {"return": 3, "refusal": 2}})


def probe(seq: int, outcome: ProbeOutcome = ProbeOutcome.OK, took: float = 0.01) -> Sample:
    """Return sample number `seq` of a target that is probed ten times a second."""
    return Sample.of("probe", seq, seq / 10, seq / 10, seq / 10 + took, outcome)


def injection_record(*samples: Sample, rollback_started: float = 6.0) -> InjectionRecord:
    """Return the record of a fault that is injected at 1 s, verified at 2 s and by default rolled back at 6 s."""
    return InjectionRecord(
        fault="F-15",
        profile=PROFILE,
        samples={"api-write": samples},
        injected=1.0,
        proven=2.0,
        rollback_started=rollback_started,
    )


def outage_samples(back_at: float, during: ProbeOutcome = ProbeOutcome.STATUS) -> list[Sample]:
    """Return 12 s of samples that fail from 1 s until `back_at`."""
    return [probe(i, ProbeOutcome.OK if i < 10 or i / 10 >= back_at else during) for i in range(120)]


def test_recovery_time_counts_from_the_start_of_the_rollback() -> None:
    record = injection_record(*outage_samples(back_at=8.5))
    assert record.recovery_time("api-write") == pytest.approx(2.5)
    assert record.check_recovery("api-write").verdict == "pass"


def test_recovery_over_the_limit_fails_with_time_and_limit() -> None:
    check = injection_record(*outage_samples(back_at=9.5)).check_recovery("api-write")
    assert (check.name, check.verdict) == ("api-write-return", "fail")
    assert "3.50 s after the rollback began, limit 3 s" in check.message


def test_target_that_never_recovers_fails() -> None:
    check = injection_record(*outage_samples(back_at=NEVER)).check_recovery("api-write")
    assert check.verdict == "fail"
    assert "did not respond again" in check.message


@pytest.mark.parametrize(("stopped", "resumed"), [(6.5, 12.0), (6.5, NEVER)])
def test_recovery_is_unknown_when_probes_are_missing_until_the_limit(stopped: float, resumed: float) -> None:
    """The prober stopped soon after the rollback began, and resumed after the limit or never."""
    samples = [sample for sample in outage_samples(back_at=7.0) if not stopped < sample.scheduled < resumed]
    samples += [probe(i) for i in range(120, 130)] if resumed < NEVER else []
    check = injection_record(*samples).check_recovery("api-write")
    assert check.verdict == "unknown", check.message
    assert "was not probed" in check.message


def test_one_successful_probe_is_not_a_recovery() -> None:
    samples = outage_samples(back_at=9.5)
    samples[70] = probe(70)
    assert injection_record(*samples).recovery_time("api-write") == pytest.approx(3.5)


def test_a_write_acknowledged_without_a_quorum_fails() -> None:
    samples = outage_samples(back_at=8.5)
    samples[40] = probe(40)
    check = injection_record(*samples).check_rejected("api-write")
    assert check.verdict == "fail"
    assert "keys 40" in check.message


def test_write_may_succeed_only_within_the_propagation_delay() -> None:
    samples = outage_samples(back_at=8.5)
    samples[25] = probe(25)
    assert injection_record(*samples).check_rejected("api-write", propagation_s=1.0).verdict == "pass"
    samples[35] = probe(35)
    assert injection_record(*samples).check_rejected("api-write", propagation_s=1.0).verdict == "fail"


def test_check_passes_when_every_write_is_rejected() -> None:
    assert injection_record(*outage_samples(back_at=8.5)).check_rejected("api-write").verdict == "pass"


def test_check_is_unknown_without_probes_between_verification_and_rollback() -> None:
    assert (
        injection_record(*outage_samples(back_at=8.5), rollback_started=2.0).check_rejected("api-write").verdict
        == "unknown"
    )


def test_fast_failure_check_fails_when_requests_time_out() -> None:
    clean = injection_record(*outage_samples(back_at=8.5)).check_fast_failure(["api-write"])
    assert clean.verdict == "pass"
    silent = injection_record(*outage_samples(back_at=8.5, during=ProbeOutcome.TIMEOUT)).check_fast_failure(
        ["api-write"]
    )
    assert silent.verdict == "fail"
    assert "got no response" in silent.message


def test_fast_failure_check_tolerates_one_timeout_but_not_every_third() -> None:
    samples = outage_samples(back_at=8.5)
    samples[45] = probe(45, ProbeOutcome.TIMEOUT)
    assert injection_record(*samples).check_fast_failure(["api-write"]).verdict == "pass"
    samples[40:60:3] = [probe(n, ProbeOutcome.TIMEOUT) for n in range(40, 60, 3)]
    assert injection_record(*samples).check_fast_failure(["api-write"]).verdict == "fail"


RESTORE = FaultTimes(injected=2.0, injection_finished=3.0, rollback_finished=3.0)


def test_writes_after_the_etcd_snapshot_may_be_lost_and_are_counted() -> None:
    samples = [probe(i) for i in range(40)]
    check = acknowledged_writes.of_api(
        samples, ApiWrites([*range(22), *range(30, 40)], was_restored=True), RESTORE, WallClock()
    )
    assert check.verdict == "pass", check.message
    assert "of 10 acknowledged between the snapshot and the loss, 8 are gone" in check.message


@pytest.mark.parametrize("lost", [5, 35])
def test_losing_a_write_from_before_the_snapshot_or_after_the_restore_fails(lost: int) -> None:
    samples = [probe(i) for i in range(40)]
    stored = ApiWrites([k for k in range(40) if k != lost], was_restored=True)
    check = acknowledged_writes.of_api(samples, stored, RESTORE, WallClock())
    assert check.verdict == "fail"
    assert f"acknowledged but lost (keys {lost})" in check.message
