"""The record of one injection after it is over: its times and all probes. `Fault.examine` judges it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise

import msgspec

from evenkeel.chaos.observing.sight import BLIND_S, NEVER
from evenkeel.chaos.result import Check, checked
from evenkeel.prober.outage import GOOD_RUN, RESOLUTION_S
from evenkeel.prober.sample import Outcome, Sample
from evenkeel.profile import Profile
from evenkeel.wording import few

MAY_HANG = 0.05  # of the requests that fail


class Aftermath(msgspec.Struct, frozen=True, kw_only=True):
    """Times are readings of the monotonic clock, and infinite for what did not happen."""

    fault: str  # its id
    profile: Profile
    samples: Mapping[str, Sequence[Sample]]
    injected: float  # when the injection began
    in_place: float = NEVER  # when it had ended
    proven: float = NEVER
    healing: float = NEVER  # when healing began
    healed: float = NEVER

    def during(self, target: str) -> list[Sample]:
        """The judged probes of a target sent once the fault was proven and answered before healing began."""
        return self.sent(target, self.proven, self.healing)

    def sent(self, target: str, begin: float, end: float) -> list[Sample]:
        """The judged probes of a target that were sent at `begin` or later, and answered by `end`."""
        return [s for s in self._judged(target) if s.started >= begin and s.finished <= end]

    def back(self, target: str) -> float | None:
        """Seconds from the start of healing until the target answered steadily again; None: it never did."""
        run: list[Sample] = []
        for sample in self._judged(target):
            if sample.scheduled >= self.healing:
                run = [*run, sample] if sample.ok else []
                if len(run) == GOOD_RUN:
                    return run[0].scheduled - self.healing
        return None

    def budget(self, name: str) -> float:
        """Seconds that the profile allows this fault."""
        return self.profile.budget(self.fault, name)

    def returned(self, target: str) -> Check:
        """Whether a target that the fault had stopped answered again within the profile's budget `return`; unknown
        where no probe was sent while the budget ran out."""
        seconds, budget = self.back(target), self.budget("return")
        name = f"{target}-return"
        due = [sample.scheduled - self.healing for sample in self._judged(target)]
        if not due:
            return checked(name, None, f"{target} was not probed")
        if seconds is None:
            said = f"{target} did not answer again"
            if due[-1] > budget:
                return checked(name, False, said)
            said += f", but it was not probed later than {due[-1]:.1f} s after healing began, budget {budget:g} s"
            return checked(name, None, said)
        said = f"{target} answers again {seconds:.2f} s after healing began, budget {budget:g} s"
        unprobed = seconds - max((at for at in due if at < seconds), default=0.0)
        if seconds - unprobed <= budget < seconds and unprobed > RESOLUTION_S:
            return checked(name, None, f"{said}; it was not probed in the {unprobed:.1f} s before that")
        check = checked(name, seconds <= budget, said)
        return msgspec.structs.replace(check, seconds=round(seconds, 3), budget_s=budget)

    def refused(self, target: str, *, heard_s: float = 0.0) -> Check:
        """Whether every request was refused while the fault must prevent it. For `heard_s` seconds after the proof
        some servers may not know of the fault yet: what they let in does not count."""
        begin = self.proven + heard_s
        during = self.sent(target, begin, self.healing)
        name = f"{target}-refused"
        if not during:
            return checked(name, None, f"{target} was not probed while the fault lasted")
        good = [s.seq for s in during if s.ok]
        if good:
            said = f"{len(good)} of {len(during)} requests were acknowledged; the fault must prevent all"
            return checked(name, False, f"{said} (keys {few(list(map(str, good)))})")
        ends = [begin, *sorted(s.finished for s in during), *([] if self.healing == NEVER else [self.healing])]
        unwatched = max(later - earlier for earlier, later in pairwise(ends))
        if unwatched > BLIND_S:
            said = f"all {len(during)} were refused, but {target} was not probed for {unwatched:.1f} s of the fault"
            return checked(name, None, said)
        return checked(name, True, f"all {len(during)} requests were refused while the fault lasted")

    def hanging(self, targets: Sequence[str]) -> Check:
        """Whether failed requests get an error instead of no answer, from the profile's budget `refusal` on, in seconds
        after the injection. A few may hang later: on a busy machine one in a hundred did."""
        budget = self.budget("refusal")
        failed = [s for t in targets for s in self._judged(t) if not s.ok]
        failed = [s for s in failed if self.injected <= s.scheduled and s.finished <= self.healing]
        late = [s for s in failed if s.finished - self.injected > budget]
        hung = sum(s.outcome is Outcome.TIMEOUT for s in late)
        if not failed:
            return checked("clean-refusal", None, "no request failed")
        said = f"{hung} of {len(late)} requests that failed later than {budget:g} s after the fault got no answer"
        return checked("clean-refusal", hung <= MAY_HANG * len(late), f"{said}; up to {MAY_HANG:.0%} may")

    def _judged(self, target: str) -> list[Sample]:
        return [s for s in self.samples.get(target, ()) if s.outcome.judged]
