"""Checks that the system of `--data` has kept its acknowledged writes, from their history alone."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain

import msgspec

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.checks.linearizable import SearchLimitError, find_violation
from evenkeel.chaos.clients.data.catalogue import systems_by_scheme
from evenkeel.chaos.clients.data.history import ClientWrites, Header, Outcome, RegisterOperation, WriteHistory
from evenkeel.chaos.clients.outages import longest_silence
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.writes import LOST, anomaly_of, why_inconclusive

OUT_OF_ORDER = "out of order"
REFUSED_BUT_STORED = "refused, but there"
MAX_LISTED_WRITES = 5  # writes that are listed for each kind of anomaly
MIN_REPORTED_GAP_S = 1.0  # a shorter time without an acknowledgement is not reported


class WriteSummary(msgspec.Struct, kw_only=True):
    """The counts and anomalies of the writes in one history."""

    system: str
    address: str
    acknowledged: int = 0
    in_doubt: int = 0
    refused: int = 0
    # the number of writes by anomaly: LOST, DUPLICATED, …
    anomaly_counts: dict[str, int] = msgspec.field(default_factory=dict, name="troubles")
    # the first writes with each anomaly, as client/number
    anomaly_examples: dict[str, list[str]] = msgspec.field(default_factory=dict, name="named")
    # the time range of the writes with each anomaly
    anomaly_periods: dict[str, str] = msgspec.field(default_factory=dict, name="when")
    registers: int = 0  # the number of registers that were checked
    # register operations that violate linearizability
    linearizability_violations: list[str] = msgspec.field(default_factory=list, name="misfits")
    # reasons why the result is inconclusive
    inconclusive_reasons: list[str] = msgspec.field(default_factory=list, name="doubts")
    errors: list[str] = []  # the clients' error messages
    # monotonic time in seconds at which the first acknowledged write had ended
    first_acknowledged_at: float | None = msgspec.field(default=None, name="first")
    # monotonic time in seconds at which the last acknowledged write began
    last_acknowledged_at: float | None = msgspec.field(default=None, name="last")
    # the longest time in which one of the clients had no write acknowledged
    longest_unacknowledged_s: float = msgspec.field(default=0.0, name="silence_s")
    # the formatted time at which that period began
    longest_unacknowledged_since: str = msgspec.field(default="", name="silence_from")


def evaluate(history: WriteHistory, injected: float = NEVER, healed: float = -NEVER) -> WriteSummary:
    """Compare the acknowledged writes with those that were read back.

    `injected` and `healed` are the start and end of a fault on the monotonic clock. With a fault, a pass needs an
    acknowledged write both before and after it.
    """
    header = history.header
    clients = {number: writes for number, writes in history.clients.items() if number}  # 0 only tests the system
    summary = WriteSummary(system=header.system, address=header.address, errors=history.errors)
    for writes in clients.values():
        _count(summary, header, writes)
    if history.is_read_back:
        _compare(summary, header, clients)
    _check_registers(summary, header, history.registers)
    if reason := why_inconclusive(chain(*clients.values()), injected, healed):
        summary.inconclusive_reasons.append(reason)
    if not history.writer_stopped:
        summary.inconclusive_reasons.append("the writer died, and its last writes are not in the history")
    elif unrecorded := sum(map(_count_unrecorded, history.clients.values())):
        summary.inconclusive_reasons.append(f"{unrecorded} writes are there that the history does not know")
    if not history.is_read_back:
        summary.inconclusive_reasons.append("the writes could not be read back")
    return summary


def _count(summary: WriteSummary, header: Header, writes: ClientWrites) -> None:
    """Add the outcomes and the times of one client's writes to the summary."""
    summary.acknowledged += writes.outcomes.count(Outcome.ACKNOWLEDGED)
    summary.in_doubt += writes.outcomes.count(Outcome.IN_DOUBT)
    summary.refused += writes.outcomes.count(Outcome.REFUSED)
    if (first := next((write.end for write in writes if write.ok), None)) is None:
        return
    last = max(write.start for write in writes if write.ok)
    summary.first_acknowledged_at = min(first, summary.first_acknowledged_at or first)
    summary.last_acknowledged_at = max(last, summary.last_acknowledged_at or last)
    silence = longest_silence(writes, first, last)
    if (silence_s := round(silence.length, 6)) > summary.longest_unacknowledged_s:
        summary.longest_unacknowledged_s = silence_s
        summary.longest_unacknowledged_since = header.format_time(header.elapsed_us(silence.start))


def _count_unrecorded(writes: ClientWrites) -> int:
    return sum(max(0, numbers.stop - max(numbers.start, len(writes.outcomes))) for numbers in writes.stored)


def _anomalies(writes: ClientWrites) -> Iterator[tuple[str, int]]:
    """Yield the anomaly and the number of each write that has one."""
    copies, overtaken, highest = [0] * len(writes.outcomes), set(), -1
    for numbers in writes.stored:
        for number in range(numbers.start, min(numbers.stop, len(copies))):
            copies[number] += 1
            if number < highest:
                overtaken.add(number)
        highest = max(highest, numbers.stop - 1)
    for number, outcome in enumerate(writes.outcomes):
        acknowledged = outcome is Outcome.ACKNOWLEDGED
        if anomaly := anomaly_of(acknowledged=acknowledged, copies=copies[number]):
            yield anomaly, number
        elif outcome is Outcome.REFUSED and copies[number]:
            yield REFUSED_BUT_STORED, number
        elif acknowledged and number in overtaken:  # one in doubt may be stored after its client's next write
            yield OUT_OF_ORDER, number


def _compare(summary: WriteSummary, header: Header, clients: dict[int, ClientWrites]) -> None:
    """Add the lost, duplicated, reordered and wrongly stored writes to the summary."""
    times: dict[str, tuple[int, int]] = {}
    for client, writes in clients.items():
        for anomaly, number in _anomalies(writes):
            summary.anomaly_counts[anomaly] = summary.anomaly_counts.get(anomaly, 0) + 1
            if summary.anomaly_counts[anomaly] <= MAX_LISTED_WRITES:
                summary.anomaly_examples.setdefault(anomaly, []).append(f"{client}/{number}")
            at_us = writes.began_us[number] + writes.took_us[number]
            first_us, last_us = times.get(anomaly, (at_us, at_us))
            times[anomaly] = (min(first_us, at_us), max(last_us, at_us))
    summary.anomaly_periods = {
        anomaly: f"{header.format_time(first)} to {header.format_time(last)}"
        for anomaly, (first, last) in times.items()
    }


def _check_registers(summary: WriteSummary, header: Header, registers: dict[int, list[RegisterOperation]]) -> None:
    for register, operations in sorted(registers.items()):
        try:
            violation = find_violation(operations)
        except SearchLimitError as error:
            summary.inconclusive_reasons.append(f"register {register}: {error}")
            continue
        summary.registers += 1
        if violation is not None:
            summary.linearizability_violations.append(
                f"register {register} at {header.format_time(violation.began_us)}: {_describe_violation(violation)}"
            )


def _describe_violation(operation: RegisterOperation) -> str:
    """Describe an operation that violates linearizability."""
    client = f"client {operation.client}"
    value = "nothing" if operation.value is None else operation.value
    if operation.kind == "read":
        return f"{client} read {value}, but by then it had another value"
    if operation.kind == "write":
        return f"{client} wrote {value}, and what was read later does not fit"
    if operation.done:
        return f"{client} swapped {operation.expected} for {value}, but by then it had another value"
    return f"{client} could not swap {operation.expected} for {value}, but that was its value"


def verdict(summary: WriteSummary) -> Verdict:
    """Return the verdict of a data check."""
    if summary.anomaly_counts or summary.linearizability_violations:
        return Verdict.FAIL
    return Verdict.UNKNOWN if summary.inconclusive_reasons else Verdict.PASS


def explain(summary: WriteSummary) -> list[str]:
    """Return the write counts, followed by the reasons for the verdict with the most serious first."""
    reasons = [
        f"{count:,} {anomaly}, from {summary.anomaly_periods[anomaly]}: "
        f"client/write {', '.join(summary.anomaly_examples[anomaly])}"
        f"{', …' if count > MAX_LISTED_WRITES else ''}"
        for anomaly, count in summary.anomaly_counts.items()
    ]
    if summary.linearizability_violations:
        reasons.append(
            f"{len(summary.linearizability_violations)} of {summary.registers} registers went back in time: "
            f"{summary.linearizability_violations[0]}"
        )
    if summary.acknowledged == summary.anomaly_counts.get(LOST):
        reasons.append(
            "nothing of this run is there: the system lost everything, or another server responds at its address"
        )
    elif LOST in summary.anomaly_counts or summary.linearizability_violations:
        advice = {system.__name__: system.advice for system in systems_by_scheme().values()}.get(summary.system)
        reasons += [f"to keep them, {advice}"] if advice else []
    reasons += summary.inconclusive_reasons
    if summary.inconclusive_reasons and summary.errors:
        reasons.append(f"the last error: {summary.errors[-1]}")
    if not reasons:
        reasons = ["every acknowledged write is there, once and in order"]
        reasons += [f"{summary.registers} registers never went back in time"] if summary.registers else []
    counts = f"{summary.acknowledged:,} writes acknowledged, {summary.in_doubt:,} in doubt, {summary.refused:,} refused"
    if summary.longest_unacknowledged_s > MIN_REPORTED_GAP_S:
        counts += f"; a client had none acknowledged for {summary.longest_unacknowledged_s:.1f} s"
        counts += f", from {summary.longest_unacknowledged_since} on"
    return [counts, *reasons]
