"""Parses the records that loadtests/run_locustfile.py writes."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from functools import cache
from itertools import pairwise

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from evenkeel.base.confidentiality import free_text, redact
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.path_gaps import PathGaps, Period, add_period

# One Python process uses one core at most; locust itself warns at 90 %. On a shared machine a process can be
# starved at a much lower use, which shows as late timers.
MAX_CPU_CORES = 0.9
MAX_TIMER_LAG_S = 0.25
MAX_SATURATED_TIME_FRACTION = 0.1  # of the time in which the generator may be limited


class Request(Call, frozen=True, array_like=True, tag="request"):
    """A call as Locust reports it."""

    in_on_start: bool = False
    status: int = 0  # of HTTP; 0 without a response


class Status(Struct, frozen=True, array_like=True, tag="status"):
    """The state of Locust, twice a second."""

    at: float
    users: int  # the number of users that have finished `on_start` and still run
    cpu: float  # cores
    timer_lag_s: float
    blocked_s: float  # the longest that a user has been neither asleep nor in an HTTP request, without a result
    pending: list[tuple[str, float]]  # the name and start of each HTTP request in flight


class TaskException(Struct, frozen=True, array_like=True, tag="exception"):
    """An exception in a task that did not follow a failed request."""

    at: float
    description: str


class _Loaded(Struct, array_like=True, tag="loaded"):
    hosts: list[str]


class _Error(Struct, array_like=True, tag="error"):
    message: str
    text: str = ""  # of an exception


_decoder: msgspec.json.Decoder[Request | Status | TaskException | _Loaded | _Error] = msgspec.json.Decoder(
    Request | Status | TaskException | _Loaded | _Error
)


class LocustRecording(Struct):
    """All records so far. `hosts` is None until the locustfile is imported, and `error` says why Locust gave up."""

    requests: list[Request] = []
    statuses: list[Status] = []
    exceptions: list[TaskException] = []
    hosts: list[str] | None = None
    error: str = ""
    gaps: PathGaps = PathGaps()

    def add(self, line: bytes) -> None:
        try:
            record = _decoder.decode(line)
        except msgspec.DecodeError:
            self.error = "it reported a request whose response time is not a number"
            return
        match record:
            case Request():
                self.requests.append(record)
            case Status():
                # To save memory, only the latest status keeps `pending`, which grows long while a service hangs.
                if self.statuses:
                    self.statuses[-1] = replace(self.statuses[-1], pending=[])
                self.statuses.append(record)
            case TaskException():
                self.exceptions.append(record)
            case _Loaded():
                self.hosts = [redact.address(host) for host in record.hosts]
            case _Error():
                self.error = ": ".join(filter(None, (record.message, free_text.quote(record.text, "Locustfile"))))

    @property
    def until(self) -> float:
        """The time of the last status, up to which every request is known, or 0."""
        return self.statuses[-1].at if self.statuses else 0.0

    def by_name(self, timeout_s: float) -> dict[str, list[Request]]:
        """Return the measured requests of the tasks by name, in the order of their start.

        A request that has taken longer than `timeout_s` is a failed one, whether or not it has ended.
        """
        return {name: self.gaps.split(requests)[0] for name, requests in self._sent(timeout_s).items()}

    def unmeasured(self, timeout_s: float) -> list[Period]:
        periods: list[Period] = []
        for period in sorted(period for sent in self._sent(timeout_s).values() for period in self.gaps.split(sent)[1]):
            add_period(periods, *period)
        return periods

    def _sent(self, timeout_s: float) -> dict[str, list[Request]]:
        if not self.statuses:
            return {}
        status = self.statuses[-1]
        timeout = f"no response within {timeout_s:g} s"
        finished = [request for request in self.requests if not request.in_on_start and request.end <= status.at]
        in_flight = [Request(name, start, status.at - start) for name, start in status.pending]
        grouped = defaultdict(list)
        for request in (*finished, *(request for request in in_flight if request.duration_s > timeout_s)):
            is_late = request.duration_s > timeout_s
            grouped[request.name].append(replace(request, error=timeout) if is_late else request)
        # Several names may become the same once their credentials are removed.
        named: dict[str, list[Request]] = defaultdict(list)
        for name, requests in sorted(grouped.items()):
            named[redact.message(name)] += requests
        return {name: sorted(requests, key=lambda request: request.start) for name, requests in named.items()}

    def awaits_response(self, sent_before: float, timeout_s: float) -> bool:
        return self.until < sent_before or any(start < sent_before for start in self.in_flight(timeout_s))

    def in_flight(self, timeout_s: float) -> list[float]:
        if not self.statuses:
            return []
        status = self.statuses[-1]
        return [start for _, start in status.pending if status.at - start <= timeout_s]

    def user_problems(self, statuses: Sequence[Status], users: int, max_blocked_s: float) -> list[str]:
        problems = []
        if (stopped := max((users - status.users for status in statuses), default=0)) > 0:
            problems.append(f"{stopped} of the users stopped")
        if (blocked_s := max((status.blocked_s for status in statuses), default=0.0)) > max_blocked_s:
            problems.append(f"a user waited {blocked_s:.0f} s for something other than an HTTP request")
        exceptions = Counter(exception.description for exception in self.exceptions)
        return problems + [f"a task raised {text} ({count} ×)" for text, count in exceptions.most_common(3)]

    def redacted(self) -> LocustRecording:
        public = cache(redact.message)
        statuses = [replace(old, pending=[(public(name), at) for name, at in old.pending]) for old in self.statuses]
        requests = [replace(request, name=public(request.name)) for request in self.requests if not request.in_on_start]
        return replace(self, requests=requests, statuses=statuses)


class LocustRun(Struct, frozen=True, kw_only=True):
    """A locustfile that has ended."""

    file: str
    users: int
    timeout_s: float
    recording: LocustRecording
    early_end: str  # why it ended before it was stopped


def is_cpu_bound(statuses: Sequence[Status]) -> bool:
    return 2 * sum(status.cpu >= MAX_CPU_CORES for status in statuses) > len(statuses)


def is_saturated(cpu: float, timer_lag_s: float) -> bool:
    return cpu >= MAX_CPU_CORES or timer_lag_s >= MAX_TIMER_LAG_S


def saturated_fraction(statuses: Sequence[Status]) -> float:
    saturated_s = sum(
        later.at - earlier.at for earlier, later in pairwise(statuses) if is_saturated(later.cpu, later.timer_lag_s)
    )
    return saturated_s / (statuses[-1].at - statuses[0].at) if saturated_s else 0.0
