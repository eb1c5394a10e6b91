"""The times of one fault."""

from __future__ import annotations

import msgspec

from evenkeel.base.timing import clock
from evenkeel.chaos.history.poll_history import NEVER


class FaultTimes(msgspec.Struct, kw_only=True):
    """Seconds on the monotonic clock, and `NEVER` (infinity) for what has not happened."""

    started: float = msgspec.field(default_factory=clock.now)  # preflight began
    injected: float = NEVER  # the injection began
    injection_finished: float = NEVER
    proven: float = NEVER
    rollback_started: float = NEVER  # also set for a fault that needs no rollback
    lifted: float = NEVER  # the same, but only for a fault that keeps disrupting until then, such as a freeze
    rollback_finished: float = NEVER
    healthy: float = NEVER  # apart from what the faults of enclosing blocks have hit
    effects_ended: float = NEVER  # the fault's own applications had stayed healthy, which an enclosing fault may delay
    ended: float = NEVER  # of a load test or an observation, which lasts from `started` until then
    evicted_early: float = NEVER  # the pods of the failed nodes were deleted before their tolerations had ended
    skipped_s: float = 0.0  # by so many seconds

    def skipped_between(self, start: float, end: float) -> float:
        """Return the seconds by which that period would have been longer without an early eviction."""
        return self.skipped_s if start <= self.evicted_early < end else 0.0


class WallClock(msgspec.Struct, frozen=True):
    """Converts monotonic times for display, with the offset that the wall clock had when the run began."""

    offset_s: float = msgspec.field(default_factory=lambda: clock.unix_time() - clock.now())

    def to_unix_time(self, monotonic_s: float) -> float:
        return monotonic_s + self.offset_s

    def format_timestamp(self, monotonic_s: float) -> str:
        from evenkeel.chaos.result import timestamp  # the prober imports this module, and must start quickly

        return timestamp(self.to_unix_time(monotonic_s))
