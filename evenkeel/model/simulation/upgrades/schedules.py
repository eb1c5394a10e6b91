"""The times at which the scheduled disruption budgets of a Karpenter NodePool are active.

Source: Karpenter documentation, "Disruption", on the schedule and the duration of a budget.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

MAX_WINDOWS = 1000
"""After this many active periods without a pause between them, there is taken to be none."""
_START = datetime(2025, 1, 1, tzinfo=UTC)  # any time does, because schedules repeat


class Window(NamedTuple):
    """A period that begins at each time of a cron `schedule`, in UTC."""

    schedule: str
    duration_s: float


def leave_a_pause(windows: Sequence[Window]) -> bool:
    """Return whether there is a time at which none of the windows is active. It is False for an invalid window."""
    from croniter import croniter  # imported late: few clusters have a schedule

    now = _START
    try:
        for _ in range(MAX_WINDOWS):
            just_after = now + timedelta(seconds=1)  # a window that begins now is active
            end = max(
                croniter(window.schedule, just_after).get_prev(datetime) + timedelta(seconds=window.duration_s)
                for window in windows
            )
            if end <= now:
                return True
            now = end
    except (ValueError, OverflowError):
        return False
    return False
