"""The times and probe samples of a finished injection, and the checks that faults run on them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise

import msgspec

from evenkeel.base.profile import Profile
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.outages import MAX_IGNORED_GAP_S, SUCCESS_THRESHOLD
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.poll_history import MAX_POLL_GAP_S, NEVER
from evenkeel.chaos.history.sample import ProbeOutcome, Sample, conclusive
from evenkeel.chaos.result import Check, checked

MAX_HANGING_REQUEST_FRACTION = 0.05  # of the requests that fail


class InjectionRecord(msgspec.Struct, frozen=True, kw_only=True):
    """The samples and timestamps of one fault."""

    fault: str  # the fault's id
    profile: Profile
    samples: Mapping[str, Sequence[Sample]]
    injected: float  # when the injection began
    injection_finished: float = NEVER  # when the injection finished
    proven: float = NEVER
    rollback_started: float = NEVER  # also set for a fault that needs no rollback
    rollback_finished: float = NEVER

    @classmethod
    def of(
        cls, fault: str, profile: Profile, samples: Mapping[str, Sequence[Sample]], times: FaultTimes
    ) -> InjectionRecord:
        return cls(
            fault=fault,
            profile=profile,
            samples=samples,
            injected=times.injected,
            injection_finished=times.injection_finished,
            proven=times.proven,
            rollback_started=times.rollback_started,
            rollback_finished=times.rollback_finished,
        )

    def during(self, probe_name: str) -> list[Sample]:
        """Return the evaluable samples of a probe sent after the fault was proven and finished before the rollback."""
        return self.sent(probe_name, self.proven, self.rollback_started)

    def sent(self, probe_name: str, begin: float, end: float) -> list[Sample]:
        return [sample for sample in self._evaluable_samples(probe_name) if sample.start >= begin and sample.end <= end]

    def recovery_time(self, probe_name: str) -> float | None:
        """Return the seconds from the start of the rollback until a probe responded steadily, or None if it never did.

        The time ends at the first of `SUCCESS_THRESHOLD` consecutive successful requests.
        """
        successes: list[Sample] = []
        for sample in self._evaluable_samples(probe_name):
            if sample.scheduled >= self.rollback_started:
                successes = [*successes, sample] if sample.ok else []
                if len(successes) == SUCCESS_THRESHOLD:
                    return successes[0].scheduled - self.rollback_started
        return None

    def limit(self, name: str) -> float:
        """Return the policy's limit `name` for this fault, in seconds, or in percent for `failed-percent`."""
        return self.profile.budget(self.fault, name)

    def check_recovery(self, probe_name: str) -> Check:
        """Check that a probe succeeded again within the policy's limit `return` after the rollback began."""
        recovered_after_s = self.recovery_time(probe_name)
        limit_s = self.limit("return")
        name = f"{probe_name}-return"
        probe_times = [sample.scheduled - self.rollback_started for sample in self._evaluable_samples(probe_name)]
        if not probe_times:
            return checked(name, None, f"{probe_name} was not probed")
        if recovered_after_s is None:
            message = f"{probe_name} did not respond again"
            if probe_times[-1] > limit_s:
                return checked(name, False, message)
            message += f", but it was not probed later than {probe_times[-1]:.1f} s after the rollback began"
            message += f", limit {limit_s:g} s"
            return checked(name, None, message)
        message = f"{probe_name} responds again {recovered_after_s:.2f} s after the rollback began, limit {limit_s:g} s"
        gap_s = recovered_after_s - max((at for at in probe_times if at < recovered_after_s), default=0.0)
        # If the limit expired during a gap between samples, the probe may have recovered in time.
        if recovered_after_s - gap_s <= limit_s < recovered_after_s and gap_s > MAX_IGNORED_GAP_S:
            return checked(name, None, f"{message}; it was not probed in the {gap_s:.1f} s before that")
        check = checked(name, recovered_after_s <= limit_s, message)
        return msgspec.structs.replace(check, seconds=round(recovered_after_s, 3), budget_s=limit_s)

    def check_rejected(self, probe_name: str, *, propagation_s: float = 0.0) -> Check:
        """Check that every request of a probe was rejected while the fault was in place.

        Requests in the first `propagation_s` seconds after the proof are ignored: some servers may not be affected yet.
        The check is unknown if no request ended for more than `MAX_POLL_GAP_S`, because one might have succeeded then.
        """
        begin = self.proven + propagation_s
        during = self.sent(probe_name, begin, self.rollback_started)
        name = f"{probe_name}-refused"
        if not during:
            return checked(name, None, f"{probe_name} was not probed while the fault lasted")
        accepted = [sample.seq for sample in during if sample.ok]
        if accepted:
            message = f"{len(accepted)} of {len(during)} requests were acknowledged; the fault must prevent all"
            return checked(name, False, f"{message} (keys {join_truncated(list(map(str, accepted)))})")
        ends = [
            begin,
            *sorted(sample.end for sample in during),
            *([] if self.rollback_started == NEVER else [self.rollback_started]),
        ]
        longest_gap = max(later - earlier for earlier, later in pairwise(ends))
        if longest_gap > MAX_POLL_GAP_S:
            message = (
                f"all {len(during)} were refused, but {probe_name} was not probed for {longest_gap:.1f} s of the fault"
            )
            return checked(name, None, message)
        return checked(name, True, f"all {len(during)} requests were refused while the fault lasted")

    def check_fast_failure(self, probe_names: Sequence[str]) -> Check:
        """Check that failed requests got an error instead of a timeout.

        Only requests that failed later than the policy's limit `refusal`, in seconds after the injection, are counted.
        Up to `MAX_HANGING_REQUEST_FRACTION` of them may still time out, because one in a hundred did so on a busy
        machine.
        """
        limit_s = self.limit("refusal")
        failed = [
            sample for probe_name in probe_names for sample in self._evaluable_samples(probe_name) if not sample.ok
        ]
        failed = [
            sample for sample in failed if self.injected <= sample.scheduled and sample.end <= self.rollback_started
        ]
        late = [sample for sample in failed if sample.end - self.injected > limit_s]
        hung = sum(sample.outcome is ProbeOutcome.TIMEOUT for sample in late)
        if not failed:
            return checked("clean-refusal", None, "no request failed")
        message = f"{hung} of {len(late)} requests that failed later than {limit_s:g} s after the fault got no response"
        return checked(
            "clean-refusal",
            hung <= MAX_HANGING_REQUEST_FRACTION * len(late),
            f"{message}; up to {MAX_HANGING_REQUEST_FRACTION:.0%} may",
        )

    def _evaluable_samples(self, probe_name: str) -> list[Sample]:
        return conclusive(self.samples.get(probe_name, ()))
