"""What became of each loss, fault, recovery, control and finding over the runs of one cluster."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from datetime import UTC, date, datetime, timedelta
from enum import StrEnum

from msgspec import Struct

from evenkeel.history import shift
from evenkeel.history.index import Entry, Index
from evenkeel.report import points
from evenkeel.report.points import NOW, Kind, Point, Thing, Waived
from evenkeel.result.matrix import Scenario
from evenkeel.result.model import Run, Verdict, moment, timestamp


class Status(StrEnum):
    """How a thing stands in the last run, beside those before."""

    NEW = "new"  # wrong, and was not in the run before that could judge it
    STILL = "still there"
    FIXED = "fixed"
    GOOD = "good"
    UNKNOWN = "unknown"
    ABSENT = "not judged"  # by the last run


class Trend(Struct, kw_only=True):
    """One thing over all runs, oldest first. `seen` has None for runs that did not judge it."""

    thing: Thing
    owner: str = ""  # who answers for the object
    seen: list[Point | None]
    status: Status = Status.ABSENT
    since: int | None = None  # the run from which on it is as it is
    regressed: bool = False  # wrong now, and was good in an earlier run
    shift: shift.Shift | None = None  # of a recovery; `at` is a run

    @property
    def last(self) -> Point | None:
        """What the latest run says that judged it."""
        return next((point for point in reversed(self.seen) if point), None)

    @property
    def title(self) -> str:
        return next((point.title for point in reversed(self.seen) if point and point.title), "")

    @property
    def seconds(self) -> list[float]:
        """The times of a recovery."""
        return [point.seconds for point in self.seen if point and point.seconds is not None]


class History(Struct, kw_only=True):
    """The runs of one cluster, oldest first, and the last of them as a whole."""

    cluster: str
    timings: str
    runs: list[Entry]
    last: Run
    trends: list[Trend]
    expiring: list[Waived]  # waivers of the last run that end soon
    others: list[str]  # clusters with runs in the same place
    problems: list[str]

    def of(self, kind: Kind) -> list[Trend]:
        return [trend for trend in self.trends if trend.thing.kind == kind]

    def losses(self) -> tuple[dict[str, dict[str, Trend]], list[str]]:
        """What each loss would cost, by service and loss; and the losses that there are."""
        services: dict[str, dict[str, Trend]] = defaultdict(dict)
        for trend in self.of(Kind.LOSS):
            services[trend.thing.name][trend.thing.part] = trend
        return services, [part for part in (NOW, *Scenario) if any(part in row for row in services.values())]

    def recoveries(self) -> list[Trend]:
        """Those that took any time."""
        return [trend for trend in self.of(Kind.RECOVERY) if any(trend.seconds)]

    def at(self, run: int | None) -> str:
        """The day of a run."""
        return "" if run is None else self.runs[run].started[:10]


def read(
    index: Index, *, cluster: str = "", since: str = "", most: int = 90, soon_days: int = 30, daily: bool = False
) -> History | None:
    """The history of a cluster, by default that of the latest run; None when there is no run of it. `daily`: all runs
    of a day count as one.
    """
    tomorrow = timestamp(datetime.now(UTC) + timedelta(days=1))
    every = index.runs()
    entries = [entry for entry in every if entry.started < tomorrow]  # else one would be the latest for years
    latest = next((entry for entry in reversed(entries) if entry.cluster == (cluster or entry.cluster)), None)
    if latest is None:
        return None
    taken: dict[str, list[Entry]] = defaultdict(list)
    for entry in entries:
        if _group(entry) == _group(latest) and entry.started >= since:
            taken[entry.started[:10] if daily else entry.run].append(entry)
    runs = list(taken.values())[-most:]
    if not runs:
        return None
    last = index.read(latest.file)
    trends = of([points.together(map(index.points, one)) for one in runs])
    owners = points.owners(last)
    for trend in trends:
        trend.owner = owners.get(trend.thing, "")
    return History(
        cluster=latest.cluster,
        timings=latest.timings,
        runs=[one[-1] for one in runs],
        last=last,
        trends=trends,
        expiring=[each for each in points.waived(last) if _ends(each.expires, last, soon_days)],
        others=sorted({" ".join(_group(entry)).strip() for entry in entries if _group(entry) != _group(latest)}),
        problems=[
            *index.problems(),
            *(f"{one.file}: left out: its clock was wrong, {one.started}" for one in every if one not in entries),
        ],
    )


def _group(entry: Entry) -> tuple[str, str, str]:
    """What makes runs comparable: the same cluster, read in the same way, with the same timings."""
    return entry.cluster, entry.provider, entry.timings


def of(runs: Sequence[Iterable[Point]]) -> list[Trend]:
    """The trends of these runs, oldest first. Pure."""
    seen: dict[Thing, list[Point | None]] = defaultdict(lambda: [None] * len(runs))
    for number, said in enumerate(runs):
        for point in said:
            seen[point.thing][number] = point
    trends = []
    for thing, found in seen.items():
        control = seen.get(Thing(Kind.CONTROL, thing.name)) if thing.kind is Kind.FINDING else None
        if control is not None:
            found = [point or _mended(thing, judged) for point, judged in zip(found, control, strict=True)]
        trends.append(trend := Trend(thing=thing, seen=found))
        if thing.kind is Kind.RECOVERY:
            _time(trend)
        else:
            _judge(trend)
    return trends


def _mended(thing: Thing, control: Point | None) -> Point | None:
    """What a run says of a finding that its control looked for and did not have."""
    judged = control is not None and control.verdict is not Verdict.UNKNOWN
    return Point(thing=thing, verdict=Verdict.PASS) if judged else None


def _judge(trend: Trend) -> None:
    """New, fixed or still there. Runs that could not judge it don't interrupt what was before."""
    last = trend.seen[-1]
    if last is None:
        return
    if last.verdict is Verdict.UNKNOWN:
        trend.status = Status.UNKNOWN
        return
    wrong = last.verdict is Verdict.FAIL
    known = [(n, p.verdict is Verdict.FAIL) for n, p in enumerate(trend.seen) if p and p.verdict is not Verdict.UNKNOWN]
    other = max((number for number, was in known if was is not wrong), default=None)
    same = [number for number, _ in known if other is None or number > other]
    trend.since = same[0]
    trend.regressed = wrong and other is not None
    changed = len(same) == 1 and len(trend.seen) > 1
    if wrong:
        trend.status = Status.NEW if changed else Status.STILL
    else:
        trend.status = Status.FIXED if changed and other is not None else Status.GOOD


def _time(trend: Trend) -> None:
    """Whether a recovery became slower, since when, and whether only the last run told."""
    numbers = [number for number, point in enumerate(trend.seen) if point and point.seconds is not None]
    found = shift.last(trend.seconds)
    if found is not None:
        trend.shift = shift.Shift(at=numbers[found.at], before_s=found.before_s, after_s=found.after_s)
        trend.since = trend.shift.at
    if trend.seen[-1] is None:
        return
    trend.status = Status.GOOD if shift.enough(trend.seconds) else Status.UNKNOWN
    if found is not None and found.slower:
        trend.regressed = True
        known = shift.last(trend.seconds[:-1])
        trend.status = Status.STILL if known is not None and known.slower else Status.NEW


def _ends(expires: str, run: Run, soon_days: int) -> bool:
    """Whether a day comes soon after a run."""
    try:
        return date.fromisoformat(expires) <= moment(run.started).date() + timedelta(days=soon_days)
    except ValueError:
        return False
