"""Computes the verdict of a data check from its history file alone, so that it can be recomputed."""

from __future__ import annotations

from array import array
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.clients.data import history
from evenkeel.chaos.clients.data.catalogue import systems_by_scheme
from evenkeel.chaos.clients.data.history import (
    ErrorRecord,
    Header,
    HistoryError,
    Outcome,
    ReadBackEnd,
    ReadBackStart,
    RegisterOperation,
    StoredRange,
    WriteRecord,
    WriterEnd,
)
from evenkeel.chaos.clients.data.linearizable import SearchLimitError, find_violation
from evenkeel.chaos.history.writes import LOST, anomaly_of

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


ABSENT, STORED, STORED_OUT_OF_ORDER, STORED_REPEATEDLY = range(4)
"""How a write was read back: not at all; once; once, but after a later write of its client; several times."""
ANOMALIES = {
    **{
        (outcome, state): anomaly_of(acknowledged=outcome is Outcome.ACKNOWLEDGED, copies=copies)
        for outcome in Outcome
        for copies, state in enumerate((ABSENT, STORED, STORED_REPEATEDLY))
    },
    # A write without a response may still be in flight, and be stored after its client's next write.
    (Outcome.ACKNOWLEDGED, STORED_OUT_OF_ORDER): OUT_OF_ORDER,
    (Outcome.REFUSED, STORED): REFUSED_BUT_STORED,
    (Outcome.REFUSED, STORED_OUT_OF_ORDER): REFUSED_BUT_STORED,
}
OUTCOMES = list(Outcome)


class _Writes:
    """One client's writes, in ten bytes each because there may be millions."""

    def __init__(self) -> None:
        self.outcomes = bytearray()  # indexes into `OUTCOMES`
        self.ended_us = array("Q")
        self.states = bytearray()
        self.began_us = 0
        self.highest = -1
        self.acknowledged_us = 0  # the end of the last acknowledged write

    def add(self, write: WriteRecord) -> None:
        self.began_us = write.began_us
        self.outcomes.append(OUTCOMES.index(write.outcome))
        self.ended_us.append(write.began_us + write.took_us)
        self.states.append(ABSENT)

    def reset_read_back(self) -> None:
        """Discard the results of the previous attempt to read back."""
        self.states = bytearray(len(self.outcomes))
        self.highest = -1

    def mark_stored(self, first: int, last: int) -> int:
        """Mark the writes `first` to `last` as read back. Return how many of them are not in the history."""
        recorded = min(last + 1, len(self.outcomes))
        for number in range(first, recorded):
            self.states[number] = (
                STORED_REPEATEDLY if self.states[number] else STORED_OUT_OF_ORDER if number < self.highest else STORED
            )
        self.highest = max(self.highest, last)
        return last + 1 - max(first, recorded)

    def anomalies(self) -> Iterator[tuple[str, int]]:
        """Yield the anomaly and the number of each write that has one."""
        for number, (outcome, state) in enumerate(zip(self.outcomes, self.states, strict=True)):
            if anomaly := ANOMALIES.get((OUTCOMES[outcome], state)):
                yield anomaly, number


def evaluate(path: Path) -> WriteSummary:
    """Read a history, and compare the acknowledged writes with those that were read back.

    Raises:
        HistoryError: The file is not a history, or was modified.
        OSError: The file can't be read.
    """
    header, records = history.read(path)
    summary = WriteSummary(system=header.system, address=header.address)
    clients: defaultdict[int, _Writes] = defaultdict(_Writes)
    registers: defaultdict[int, list[RegisterOperation]] = defaultdict(list)
    unrecorded = 0
    writer_stopped = False
    read_back = False
    for record in records:
        match record:
            case WriteRecord():
                writes = clients[record.client]
                if record.number != len(writes.outcomes) or record.began_us < writes.began_us:
                    raise HistoryError(
                        f"{path} was changed after it was written, or the clock went back: client {record.client}'s "
                        f"write {record.number} follows write {len(writes.outcomes) - 1}"
                    )
                writes.add(record)
                if record.client:  # client 0 wrote only to check that the system accepts writes
                    _count_write(summary, header, record, writes)
            case StoredRange():
                unrecorded += clients[record.client].mark_stored(record.first, record.last)
            case RegisterOperation():
                registers[record.register].append(record)
            case ReadBackStart():
                unrecorded = 0
                read_back = False
                for writes in clients.values():
                    writes.reset_read_back()
            case ReadBackEnd():
                read_back = True
            case WriterEnd():
                writer_stopped = True
            case ErrorRecord():
                summary.errors.append(record.text)
    clients.pop(0, None)
    if read_back:
        _compare(summary, header, clients)
    _check_registers(summary, header, registers)
    if not summary.acknowledged:
        summary.inconclusive_reasons.append("no write was acknowledged, so none could be lost")
    if not writer_stopped:
        summary.inconclusive_reasons.append("the writer died, and its last writes are not in the history")
    elif unrecorded:
        summary.inconclusive_reasons.append(f"{unrecorded} writes are there that the history does not know")
    if not read_back:
        summary.inconclusive_reasons.append("the writes could not be read back")
    return summary


def _count_write(summary: WriteSummary, header: Header, write: WriteRecord, writes: _Writes) -> None:
    if write.outcome is Outcome.IN_DOUBT:
        summary.in_doubt += 1
    elif write.outcome is Outcome.REFUSED:
        summary.refused += 1
    else:
        summary.acknowledged += 1
        ended_us = write.began_us + write.took_us
        began, ended = (header.monotonic_ns / 1e9 + at_us / 1e6 for at_us in (write.began_us, ended_us))
        summary.first_acknowledged_at = (
            ended if summary.first_acknowledged_at is None else min(summary.first_acknowledged_at, ended)
        )
        summary.last_acknowledged_at = (
            began if summary.last_acknowledged_at is None else max(summary.last_acknowledged_at, began)
        )
        silence_s = (ended_us - writes.acknowledged_us) / 1e6 if writes.acknowledged_us else 0.0
        if silence_s > summary.longest_unacknowledged_s:
            summary.longest_unacknowledged_s = silence_s
            summary.longest_unacknowledged_since = header.format_time(writes.acknowledged_us)
        writes.acknowledged_us = ended_us


def _compare(summary: WriteSummary, header: Header, clients: dict[int, _Writes]) -> None:
    """Add the lost, duplicated, reordered and wrongly stored writes to the summary."""
    times: dict[str, tuple[int, int]] = {}
    for client, writes in clients.items():
        for anomaly, number in writes.anomalies():
            summary.anomaly_counts[anomaly] = summary.anomaly_counts.get(anomaly, 0) + 1
            if summary.anomaly_counts[anomaly] <= MAX_LISTED_WRITES:
                summary.anomaly_examples.setdefault(anomaly, []).append(f"{client}/{number}")
            at_us = writes.ended_us[number]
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


def verdict(summary: WriteSummary, injected: float | None = None, healed: float | None = None) -> Verdict:
    """Return the verdict of a data check.

    `injected` and `healed` are the start and end of a fault on the monotonic clock. With a fault, a pass needs an
    acknowledged write both before and after it.
    """
    if summary.anomaly_counts or summary.linearizability_violations:
        return Verdict.FAIL
    return (
        Verdict.UNKNOWN if [*summary.inconclusive_reasons, *coverage_gaps(summary, injected, healed)] else Verdict.PASS
    )


def coverage_gaps(summary: WriteSummary, injected: float | None, healed: float | None) -> list[str]:
    """Return the reasons why the acknowledged writes do not span the fault; the list is empty if they do."""
    if summary.first_acknowledged_at is None or summary.last_acknowledged_at is None or injected is None:
        return []
    if summary.first_acknowledged_at > injected:
        return ["no write was acknowledged before the fault"]
    if healed is None or summary.last_acknowledged_at < healed:
        return ["no write was acknowledged after the fault was over"]
    return []


def explain(summary: WriteSummary, extra_doubts: Iterable[str] = ()) -> list[str]:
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
        advice = next(
            (
                system_class.advice
                for system_class in systems_by_scheme().values()
                if system_class.__name__ == summary.system
            ),
            "",
        )
        reasons += [f"to keep them, {advice}"] if advice else []
    doubts = [*summary.inconclusive_reasons, *extra_doubts]
    reasons += doubts
    if doubts and summary.errors:
        reasons.append(f"the last error: {summary.errors[-1]}")
    if not reasons:
        reasons = ["every acknowledged write is there, once and in order"]
        reasons += [f"{summary.registers} registers never went back in time"] if summary.registers else []
    counts = f"{summary.acknowledged:,} writes acknowledged, {summary.in_doubt:,} in doubt, {summary.refused:,} refused"
    if summary.longest_unacknowledged_s > MIN_REPORTED_GAP_S:
        counts += f"; a client had none acknowledged for {summary.longest_unacknowledged_s:.1f} s"
        counts += f", from {summary.longest_unacknowledged_since} on"
    return [counts, *reasons]
