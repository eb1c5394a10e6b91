"""The objects that `chaos.client`, `chaos.writes`, `chaos.journey` and `chaos.locust` yield."""

from __future__ import annotations

import copy
import math
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Protocol, Self

import pytest
from msgspec.structs import replace

from evenkeel.base.confidentiality import free_text
from evenkeel.base.profile.fields import Traffic
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.clients import figures
from evenkeel.chaos.clients.client import Client as Source
from evenkeel.chaos.clients.figures import NotMeasuredError, Span
from evenkeel.chaos.clients.functions import journeys, read_back
from evenkeel.chaos.clients.functions.caller import name_of
from evenkeel.chaos.clients.functions.schedule import Schedule
from evenkeel.chaos.clients.outages import SUCCESS_THRESHOLD, compute_outage
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.clients.traffic.locustfile import LocustfileError
from evenkeel.chaos.clients.traffic.user_traffic import MAX_SAMPLE_WAIT_S, UserTraffic
from evenkeel.chaos.experiment.block import runs_in_effect
from evenkeel.chaos.history import path_gaps
from evenkeel.chaos.history.calls import Call, CallHistory, by_name
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import DUPLICATED, LOST

POLL_S = 0.05
MIN_WARM_UP_S = 3.0
# These exceptions are bugs in the client's function, which no fault can explain.
_MISTAKES = (NameError, ImportError, AttributeError, TypeError)


class HasTimes(Protocol):
    """A fault or a change, such as a `FaultBlock`."""

    @property
    def times(self) -> FaultTimes: ...


class Figures:
    """The numbers that describe a client's calls, either in its whole block or during one fault.

    If Evenkeel can't give a trustworthy value for a figure, the figure is "not measured", and reading it fails the test
    with the reason. If you read a figure within the client's block, Evenkeel waits for the calls in flight, and the
    figure covers the time until now.
    """

    def __init__(self, name: str, read: Callable[[bool], CallHistory], fault: HasTimes | None = None) -> None:
        self.name = name
        self._read = read  # its argument says whether to wait for the calls in flight
        self._fault = fault
        self._messages: Mapping[float, str] = {}  # as `Schedule.messages`

    def __repr__(self) -> str:
        try:
            span = self._span(wait=False)
        except NotMeasuredError:
            return f"<{self._title}: not measured>"
        if span.history.unmeasured_between(span.start, span.end):
            return f"<{self._title}: some calls were not measured>"
        calls = span.history.between(span.start, span.end)
        counts = f"{sum(bool(call.error) for call in calls)} of {len(calls)} calls failed"
        errors = outages.describe_failures(calls)
        return f"<{self._title}: {counts} in {max(0, span.end - span.start):.1f} s{errors and f' ({errors})'}>"

    @property
    def failed(self) -> int:
        """The number of calls that failed or timed out. It is never 0 if a call hung until a fault's rollback."""
        __tracebackhide__ = True
        return sum(self._figure("failed", figures.errors).values())

    @property
    def errors(self) -> dict[str, int]:
        """The number of failed calls for each error message, the most frequent first.

        You can compare a message, such as "ConnectionError: refused", without what looks like a credential. Unless the
        policy has `quote_logs: true`, a failed assertion prints only the type of the exception.
        """
        __tracebackhide__ = True
        return self._figure("errors", self._errors_with_messages)

    def _errors_with_messages(self, span: Span) -> dict[str, int]:
        calls = [
            replace(call, error=free_text.Message.of(text, call.error))
            if call.error and (text := self._messages.get(call.start))
            else call
            for call in span.history.calls
        ]
        return figures.errors(replace(span, history=replace(span.history, calls=calls)))

    @property
    def succeeded(self) -> int:
        """The number of calls that succeeded in time."""
        __tracebackhide__ = True
        return self._figure("succeeded", figures.succeeded)

    @property
    def success_rate(self) -> float:
        """The share of calls that succeeded, from 0 to 1.

        While a call hangs, the client makes no further calls. These missed calls count against the rate.

        The rate depends on how long the block lasts, because healthy time dilutes the failures. If calls failed or hung
        until a fault's rollback, and the time outside the fault would more than halve the share of failures, the rate
        is not measured. To show that an outage ends by itself, assert on `max_outage_s`.
        """
        __tracebackhide__ = True
        return self._figure("success_rate", figures.success_rate)

    @property
    def max_outage_s(self) -> float:
        """The length of the longest outage, in seconds.

        An outage is a period in which no call succeeded, or in which calls kept failing between successes. The value is
        an upper bound, so it is never less than the time between two calls. To assert that there was no outage, use
        `failed == 0`.

        The figure is not measured while the outage is still going on. It is also not measured if the outage lasted
        until the rollback of a fault such as a freeze.
        """
        __tracebackhide__ = True
        return round(self._figure("max_outage_s", figures.max_outage_s), 3)

    @property
    def p50_s(self) -> float:
        """The median duration of the successful calls, in seconds. It has the same limits as `p99_s`."""
        __tracebackhide__ = True
        return self._figure("p50_s", partial(figures.latency_s, share=0.5))

    @property
    def p99_s(self) -> float:
        """The 99th percentile of the duration of the successful calls, in seconds.

        A call that hung also counts once for each call that it kept from being made. The figure is not measured if it
        depends on a call that hung until a fault's rollback. It ignores calls that failed or timed out, so assert on
        `failed` too.
        """
        __tracebackhide__ = True
        return self._figure("p99_s", partial(figures.latency_s, share=0.99))

    def during(self, fault: HasTimes) -> Self:
        """Return the figures for the time of one fault. The client must have run throughout that fault.

        The figures cover the time from the injection until the application was healthy again, with two exceptions.
        `succeeded` counts only the calls that began after the fault was proven and ended before its rollback. `lost`
        and `duplicated` also cover all earlier calls, because a fault can lose data that was stored before it.
        """
        narrowed = copy.copy(self)
        narrowed._fault = fault
        return narrowed

    def request(self, name: str) -> Figures:
        """Return the figures of one request of a locustfile by its method and name, such as "POST /checkout"."""

        def read(wait: bool) -> CallHistory:
            history = self._read(wait)
            named = by_name(history.calls)
            problem = "" if name in named else f"no such request was sent, only {', '.join(named) or 'none'}"
            return replace(history, calls=named.get(name, ()), problem=history.problem or problem)

        named = Figures(name, read, self._fault)
        named._messages = self._messages
        return named

    @property
    def _title(self) -> str:
        return self.name if self._fault is None else f"{self.name} during {self._fault}"

    def _span(self, *, wait: bool) -> Span:
        times = None if self._fault is None else replace(self._fault.times)  # another thread may go on with the fault
        return figures.span_of(self._read(wait), times)

    def _figure[T](self, name: str, compute: Callable[[Span], T]) -> T:
        __tracebackhide__ = True
        return self._measured(name, lambda: compute(self._span(wait=True)))

    def _measured[T](self, name: str, compute: Callable[[], T]) -> T:
        __tracebackhide__ = True
        try:
            return compute()
        except NotMeasuredError as error:
            reason = str(error)
        pytest.fail(f"`{name}` of {self._title} was not measured: {reason}")


class Client(Figures, ABC):
    """A client that runs during a `with` statement. `Chaos.client` and `Chaos.locust` yield it."""

    def __init__(self, name: str, source: Source, patience_s: float) -> None:
        super().__init__(name, lambda wait: replace(self._history(wait), faults=self._faults))
        self._source = source
        self._faults: Sequence[FaultTimes] = ()
        self._patience_s = patience_s + MAX_SAMPLE_WAIT_S  # the longest wait for the result of a new call
        self._started = NEVER
        self._final: CallHistory | None = None  # once its block has ended

    def succeeding(self) -> bool:
        """Wait for new calls, and return whether they all succeed.

        To return True, this needs at least three calls over at least 2 seconds. Earlier calls never count. The test
        fails if the client's block has ended.
        """
        __tracebackhide__ = True
        return self._measured("succeeding", self._next_outcome)

    def _next_outcome(self) -> bool:
        """Wait for new calls, and return whether they succeed. Raises `NotMeasuredError` if too few were measured."""
        asked = clock.now()
        timeout_s = figures.STEADY_S + SUCCESS_THRESHOLD * self._patience_s
        for _ in attempts(timeout_s, POLL_S):
            if self._final is not None:
                raise NotMeasuredError("it makes no more calls; ask within its block")
            if (outcome := figures.succeeding(self._recorded(), asked)) is not None:
                return outcome
        if periods := self._recorded().unmeasured_between(asked, NEVER):
            raise NotMeasuredError(path_gaps.describe(periods))
        raise NotMeasuredError(
            f"fewer than {SUCCESS_THRESHOLD} calls ended in {timeout_s:g} s; make more calls a second"
        )

    def _history(self, wait: bool) -> CallHistory:
        """With `wait`, first wait for the calls in flight. The history still ends at the time of this call."""
        asked = clock.now()
        for _ in attempts(self._patience_s, POLL_S):
            if self._final is not None:
                return self._final
            history = self._recorded()
            if not wait or history.problem:
                return history
            if history.is_complete(asked):
                break
        return replace(history, end=asked)

    @abstractmethod
    def _start(self, *, disturbed: bool) -> float:
        """Start the calls, and return when the warm-up ended. If `disturbed`, a fault is in effect already."""

    def _recorded(self) -> CallHistory:
        return self._source.history(self._started)

    def _finish(self) -> CallHistory:
        return self._history(wait=True)


class FunctionClient(Client):
    def __init__(self, schedule: Schedule, source: Source | None = None) -> None:
        super().__init__(schedule.name, source or schedule, schedule.interval_s + 2 * schedule.timeout_s)
        self._schedule = schedule
        self._messages = schedule.messages

    def _start(self, *, disturbed: bool) -> float:
        __tracebackhide__ = True
        try:
            self._source.start()
        except journeys.JourneyError as error:
            raise pytest.fail.Exception(str(error), pytrace=False) from None
        return self._warm_up(disturbed=disturbed)

    def _warm_up(self, *, disturbed: bool) -> float:
        """Wait for the first success, and return the time from which calls count. Under a fault, all of them do."""
        __tracebackhide__ = True
        schedule = self._schedule
        deadline = clock.now() + max(MIN_WARM_UP_S, schedule.timeout_s)
        while not (history := self._recorded()).problem:
            calls = history.calls
            if disturbed and calls and not isinstance(schedule.last_exception, _MISTAKES):
                return calls[0].start
            if successes := [call for call in calls if not call.error]:
                return calls[0].start if disturbed else math.nextafter(successes[0].end, NEVER)
            # Give up once the deadline has passed and every call that began before it has ended.
            if (calls or history.unmeasured) and history.is_complete(deadline):
                break
            clock.sleep(POLL_S)
        reason = history.problem or outages.describe_failures(history.calls) or path_gaps.describe(history.unmeasured)
        pytest.fail(
            f"client {self.name} does not work: {reason}\n"
            "It must succeed once before its block begins. It runs outside the test's thread and event loop, "
            "so let it open any connection that is bound to those."
        )

    def _finish(self) -> CallHistory:
        self._schedule.finish()
        return self._recorded()


class Writes(FunctionClient):
    """A client that writes consecutive numbers. `Chaos.writes` yields it.

    Every access to `lost` or `duplicated` reads the stored numbers again. These figures therefore also show the damage
    of a fault that came after the client's block.
    """

    def __init__(self, write: Callable[[int], object], read: read_back.ReadBack, rate: float, timeout_s: float) -> None:
        self._first = read_back.first_number()
        self._read_back = read
        super().__init__(Schedule(name_of(write), lambda index: write(self._first + index), rate, timeout_s))

    @property
    def lost(self) -> list[int]:
        """The numbers that were acknowledged and are not stored. A write that failed or timed out is never lost."""
        __tracebackhide__ = True
        return self._figure("lost", partial(self._anomalies, LOST))

    @property
    def duplicated(self) -> list[int]:
        """The numbers that are stored more than once."""
        __tracebackhide__ = True
        return self._figure("duplicated", partial(self._anomalies, DUPLICATED))

    def _anomalies(self, kind: str, span: Span) -> list[int]:
        if span.history.problem:
            raise NotMeasuredError(span.history.problem)
        # An acknowledgement counts even if the relay was slow, and a write's number is its position among all calls.
        writes = self._schedule.all_calls(self._started).between(-NEVER, span.end if self._fault else NEVER)
        found = read_back.check(writes, self._first, self._read_back, self._schedule.timeout_s)
        # If every acknowledged write is missing, `read_back` is probably wrong, so "no duplicates" proves nothing.
        if not found[kind] and len(found[LOST]) == sum(not write.error for write in writes):
            raise NotMeasuredError("read_back returns none of the writes; it must return all of them each time")
        return found[kind]


class Journey(FunctionClient):
    """A client whose calls may return checks of the work that was accepted. `Chaos.journey` yields it.

    Every access to `lost` evaluates all checks again. The figure therefore also shows the damage of a fault that came
    after the client's block. If the journey has fixtures, read it within the block, because they are cleaned up at its
    end.
    """

    def __init__(self, journey: journeys.Journey, redelivery_s: float) -> None:
        super().__init__(journey.schedule, journey)
        self._redelivery_s = redelivery_s
        self._journey = journey
        self._check_failure = ""

    def __repr__(self) -> str:
        """Add what a check has raised, which pytest then shows below an assertion on `lost`."""
        calls = super().__repr__()
        return f"{calls.removesuffix('>')}; a check: {self._check_failure}>" if self._check_failure else calls

    @property
    def lost(self) -> int:
        """The number of successful calls whose check does not pass. A call that failed or timed out is never lost.

        Evenkeel retries the failing checks until no further check has passed for the policy's `redelivery_s`, which is
        60 seconds by default. A check that has failed once must then pass several times in a row, because replicas may
        give different answers.

        The figure is not measured in three cases: no call has returned a check, a check can't reach its server and no
        other check shows a loss, or a backlog is still draining after four times `redelivery_s`.
        """
        __tracebackhide__ = True
        return self._figure("lost", self._lost)

    def burst(self) -> None:
        """Start 40 additional calls in the background, 8 per second and at most 16 at once, as several users would.

        Overlapping calls can exhaust a connection pool, and make it likely that work is in flight when a process is
        killed. The checks of these calls count for `lost`, but no other figure includes the calls. The test fails if
        the journey is a pytest test.
        """
        __tracebackhide__ = True
        if not self._journey.can_overlap:
            pytest.fail(f"the calls of {self.name} can't overlap, because it is a test; write it as a function")
        self._journey.burst()

    def _lost(self, span: Span) -> int:
        if span.history.problem:
            raise NotMeasuredError(span.history.problem)
        later_starts = (call.start for call in span.history.calls if self._fault and call.start > span.end)
        settlement = self._journey.settle(min(later_starts, default=NEVER), self._redelivery_s)
        self._check_failure = settlement.failure
        if settlement.problem:
            raise NotMeasuredError(settlement.problem)
        if not settlement.accepted:
            raise NotMeasuredError("no call has returned a check; return a function that says whether the work is done")
        return settlement.lost


class LocustClient(Client):
    def __init__(self, traffic: Traffic, fallback_host: str) -> None:
        self._traffic = UserTraffic(traffic, fallback_host)
        super().__init__(Path(traffic.locustfile).name, self._traffic, 2 * traffic.timeout_s)

    def _start(self, *, disturbed: bool) -> float:
        __tracebackhide__ = True
        traffic, launched = self._traffic, clock.now()
        try:
            traffic.start()
            if not disturbed:
                traffic.wait_for_baseline()
                return clock.now()
            traffic.wait_for_users()
            return min((call.start for call in traffic.history(launched).calls), default=clock.now())
        except LocustfileError as error:
            problem = str(error)
        pytest.fail(problem)


@contextmanager
def running[AnyClient: Client](
    client: AnyClient, clients: list[Client], faults: Sequence[FaultTimes] = ()
) -> Iterator[AnyClient]:
    """Run `client` during a `with` statement, and add it to `clients` after its warm-up.

    A normal exit waits for the calls in flight, whereas an exception stops the client at once. `faults` is a list to
    which the caller keeps adding the times of each fault. With it, a client that has missed a fault reports its figures
    as not measured.
    """
    __tracebackhide__ = True
    in_effect = [run for run in runs_in_effect() if run.fault.is_injected]
    # The outage of a transient fault, such as a kill, may already be over, so a client that starts now can miss it.
    if missed := [run.experiment.name for run in in_effect if run.fault.is_transient and not run.recovered]:
        pytest.fail(
            f"client {client.name} starts too late to see the outage of {missed[0]}: put its block around the fault's, "
            "or call wait_for_recovery() first to measure only the time after it"
        )
    client._faults = faults
    try:
        client._started = client._start(disturbed=bool(in_effect))
        clients.append(client)
        yield client
        client._final = replace(client._finish(), ended_within=_unfinished_disruption())
    finally:
        try:
            client._final = client._history(wait=False)  # unchanged if it was set above
        finally:
            _stop(client)
    if client._final.problem:  # a test may rely on the load without reading a figure
        pytest.fail(f"client {client.name} did not work throughout its block: {client._final.problem}")


def _stop(client: Client) -> None:
    __tracebackhide__ = True
    try:
        client._source.stop()
    except journeys.JourneyError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def _unfinished_disruption() -> str:
    """Return the name of a kill, rollout or change from which the cluster has not recovered yet, or an empty string.

    A client that stops now may miss its outage. Only a fault that is completed at the end of its block has a `finish`.
    """
    runs = (run for run in runs_in_effect() if run.fault.is_transient or run.fault.finish)
    return next((run.experiment.name for run in runs if not run.recovered), "")


def await_samples(clients: Iterable[Client], times: FaultTimes) -> None:
    """Wait until each running client has made calls during the fault with these `times`.

    Without this wait, a very short block could end before any call, and its fault would seem harmless.
    """
    for client in clients:
        for _ in attempts(figures.STEADY_S + client._patience_s, POLL_S):
            if client._final is not None or figures.has_sampled(client._recorded(), times):
                break


def recorded_calls(client: Figures) -> list[Call]:
    history = client._read(False)
    return history.between(history.start, history.end)


def calls_during(client: Figures, times: FaultTimes) -> CallHistory | None:
    """Return the client's calls during the fault with these `times`, or None if it did not run then.

    The calls between the fault's preflight and its injection are included as the warm-up.
    """
    history = client._read(False)
    start, end = max(times.injected, history.start), min(times.effects_ended, history.end)
    calls = history.between(max(history.start, times.started), end)
    return replace(history, calls=calls, start=start, end=end) if calls and start < end else None


def outage_over(clients: Iterable[Client], times: FaultTimes, limit_s: float) -> str:
    """Describe an open client's outage of more than `limit_s`. Raises `NotMeasuredError` if one has stopped working."""
    for client in clients:
        history = client._history(wait=False)
        if client._final is not None:
            continue
        if history.problem:
            raise NotMeasuredError(f"{client.name}: {history.problem}")
        for name, calls in by_name(history.between(times.injected, NEVER)).items():
            if description := ongoing_outages.describe(name, compute_outage(calls), limit_s):
                return description
    return ""
