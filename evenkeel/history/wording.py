"""A history in words, the same in the terminal and on the page."""

from __future__ import annotations

from collections import Counter

from evenkeel.history import shift
from evenkeel.history.trends import History, Status, Trend
from evenkeel.report import matrix
from evenkeel.report.points import NOW, Kind
from evenkeel.report.wording import count, duration, one_line
from evenkeel.result.matrix import Scenario
from evenkeel.result.model import State, Verdict

ORDER = (Kind.LOSS, Kind.FAULT, Kind.RECOVERY, Kind.CONTROL, Kind.FINDING)


def loss(part: str) -> str:
    """Of a part of the failure matrix."""
    return "down now" if part == NOW else matrix.TITLES[Scenario(part)]


def name(trend: Trend) -> str:
    """`shop/cart, node dies`; `APP-01 Deployment shop/cart spec.replicas`"""
    thing = trend.thing
    if thing.kind is Kind.LOSS:
        return one_line(f"{thing.name}, {loss(thing.part)}")
    return one_line(f"{thing.name}, {thing.part}" if thing.kind is Kind.RECOVERY else f"{thing.name} {thing.part}")


def headline(history: History) -> str:
    """What changed since the run before, in a sentence."""
    if len(history.runs) == 1:
        return "There is one run: what is new is known after the next one."
    if history.last.state is not State.FINISHED:
        return "The last run did not finish: what it did not reach is not judged."
    numbers = Counter(trend.status for trend in (*changes(history), *still(history)))
    told = [
        f"{numbers[status]} {status.value}" for status in (Status.NEW, Status.STILL, Status.FIXED) if numbers[status]
    ]
    return f"Since the run before: {', '.join(told)}." if told else "Nothing is wrong, and nothing was before."


def stopping(history: History, gate: str) -> list[Trend]:
    """What is wrong in the last run and stops a pipeline at the gate `regression`, `new` or `any`."""
    wrong = [trend for trend in history.trends if trend.status in (Status.NEW, Status.STILL)]
    counts = {"regression": lambda t: t.regressed, "new": lambda t: t.status is Status.NEW, "any": lambda t: True}
    return sorted(filter(counts[gate], wrong), key=lambda trend: ORDER.index(trend.thing.kind))


def changes(history: History) -> list[Trend]:
    """What is new or fixed since the run before, worst first."""
    return _listed(history, Status.NEW, Status.FIXED)


def still(history: History) -> list[Trend]:
    """What is wrong, and was before."""
    return _listed(history, Status.STILL)


def _listed(history: History, *statuses: Status) -> list[Trend]:
    """A control says no more than its findings."""
    found = [trend for trend in history.trends if trend.status in statuses]
    told = [(Kind.CONTROL, trend.thing.name) for trend in found if trend.thing.kind is Kind.FINDING]
    return sorted(
        (trend for trend in found if (trend.thing.kind, trend.thing.name) not in told),
        key=lambda t: (t.status is Status.FIXED, ORDER.index(t.thing.kind), t.since or 0, t.thing),
    )


def about(trend: Trend, history: History) -> str:
    """What is wrong, and since when."""
    since = history.at(trend.since)
    if trend.shift is not None:
        return f"{duration(trend.shift.before_s)} → {duration(trend.shift.after_s)} since {since}"
    told = one_line(trend.title)
    if trend.status is not Status.STILL:
        return told
    return f"{told} (since {since})" if told else f"since {since}"


def steady(trend: Trend) -> str:
    """What can be said about the times of a recovery."""
    seconds = trend.seconds
    if not shift.enough(seconds):
        return f"too little history: {len(seconds)} of {shift.BEFORE + shift.AFTER} runs"
    if trend.shift is None:
        return "steady"
    return f"{'slower' if trend.shift.slower else 'faster'}, was {duration(trend.shift.before_s)}"


def found_from(trend: Trend) -> str:
    """How much slower a recovery must become to be found within ten runs."""
    seconds = trend.seconds
    if trend.shift is not None and shift.enough(since := seconds[-sum(map(bool, trend.seen[trend.shift.at :])) :]):
        seconds = since
    return f"+{duration(shift.visible(seconds))}" if shift.enough(seconds) else ""


def always_good(trend: Trend) -> bool:
    """Whether there is nothing to see."""
    return all(p is None or p.verdict not in (Verdict.FAIL, Verdict.UNKNOWN) for p in trend.seen)


def unread(history: History) -> str:
    """How many files of the place are no runs; empty for none."""
    if not history.problems:
        return ""
    return f"{count(len(history.problems), 'file')} could not be read, the first: {one_line(history.problems[0])}"
