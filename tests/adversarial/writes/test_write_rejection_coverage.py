"""No write may be acknowledged without a quorum. A prober that exited early cannot prove that for the whole fault."""

from __future__ import annotations

from evenkeel.base.profile import Profile
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.history.sample import ProbeOutcome, Sample


def injection_record(until: float) -> InjectionRecord:
    """Return the record of a quorum loss that was probed for `until` seconds.

    Writes fail from 1 s to 21 s, the rollback starts at 20 s, and the recovery objective is 5 s.
    """
    samples = [
        Sample.of(
            "probe", n, n / 10, n / 10, n / 10 + 0.01, ProbeOutcome.OK if n < 10 or n > 210 else ProbeOutcome.STATUS
        )
        for n in range(round(until * 10))
    ]
    profile = Profile(name="test", budgets={"F-15": {"return": 5}})
    return InjectionRecord(
        fault="F-15", profile=profile, samples={"api-write": samples}, injected=1, proven=2, rollback_started=20
    )


def test_rejection_is_unknown_when_the_prober_exits_early() -> None:
    check = injection_record(until=4).check_rejected("api-write")
    assert check.verdict == "unknown"
    assert "api-write was not probed for 16.1 s of the fault" in check.message


def test_recovery_is_unknown_when_the_prober_exits_before_the_rollback() -> None:
    assert injection_record(until=19).check_recovery("api-write").verdict == "unknown"


def test_rejection_and_recovery_pass_when_probed_throughout() -> None:
    assert injection_record(until=30).check_rejected("api-write").verdict == "pass"
    assert injection_record(until=30).check_recovery("api-write").verdict == "pass"
