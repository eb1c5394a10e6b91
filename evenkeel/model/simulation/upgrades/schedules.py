"""The times at which the scheduled disruption budgets of a Karpenter NodePool are active.

Source: Karpenter documentation, "Disruption", on the schedule and the duration of a budget.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

from evenkeel.base.timing.durations import duration_s
from evenkeel.kube import unstructured

MAX_PERIODS = 1000
"""After this many active periods without a pause between them, there is taken to be none."""
_START = datetime(2025, 1, 1, tzinfo=UTC)  # any time does, because schedules repeat
_WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_NUMBERS = {name: number for number, name in (*enumerate(_WEEKDAYS), *enumerate(_MONTHS, start=1))}
_RANGE = re.compile(r"\b([0-9]{1,2})-([0-9]{1,2})\b")


def is_valid(schedule: str) -> bool:
    """Return whether Karpenter parses the schedule. It has no weekday 7, and no range that wraps, such as `sat-sun`."""
    from croniter import croniter  # imported late: few clusters have a schedule

    if schedule.startswith("@"):
        return bool(croniter.is_valid(schedule))
    numeric = re.sub("[a-z]+", lambda name: str(_NUMBERS.get(name[0], name[0])), schedule.lower())
    return (
        re.fullmatch(r"([-0-9*?,/]+\s+){4}[-0-6*?,/]+", numeric) is not None
        and all(int(first) <= int(last) for first, last in _RANGE.findall(numeric))
        and bool(croniter.is_valid(schedule))
    )


def leave_a_pause(budgets: Sequence[Mapping[str, Any]]) -> bool:
    """Return whether there is a time at which none of the budgets, which have valid schedules, is active."""
    now = _START
    try:
        for _ in range(MAX_PERIODS):
            # Skip to the end of the periods that are active now. If all have ended already, this is a pause.
            end = max((_end_of_latest_period(budget, now) for budget in budgets), default=now)
            if end <= now:
                return True
            now = end
    except ValueError, OverflowError:  # a date that does not exist, or a duration of millennia
        return False
    return False


def _end_of_latest_period(budget: Mapping[str, Any], now: datetime) -> datetime:
    from croniter import croniter

    just_after = now + timedelta(seconds=1)  # a period that begins now counts
    start: datetime = croniter(unstructured.text(budget, "schedule"), just_after).get_prev(datetime)
    return start + timedelta(seconds=duration_s(unstructured.text(budget, "duration")) or 0)
