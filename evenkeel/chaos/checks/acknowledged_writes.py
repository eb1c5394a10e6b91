"""Check that every acknowledged write still exists after a fault, none twice, and in order.

The check needs writes that were acknowledged before the fault, and others after it was over.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import suppress

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.linearizable import SearchLimitError, describe_violation, find_violation
from evenkeel.chaos.clients import figures
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.sample import Sample
from evenkeel.chaos.history.writes import (
    LOST,
    OUT_OF_ORDER,
    REFUSED_BUT_STORED,
    ApiWrites,
    DataWrites,
    RegisterOperation,
    anomalies,
    out_of_order,
    why_inconclusive,
)
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, checked

CHECK_NAME = "acknowledged-writes"
DATA_CHECK_NAME = "data"
MAX_LISTED_WRITES = 5  # for each kind of violation
MIN_REPORTED_OUTAGE_S = 1.0


def violations(
    groups: Sequence[Mapping[int, Call]], stored: Sequence[int], refused: Sequence[int] = ()
) -> dict[str, list[int]]:
    """Return the numbers of the offending writes for each kind of violation that occurs, such as `LOST`.

    Each of `groups` has the writes of one writer by their number, and their order must hold within the group. `stored`
    has the numbers that were read back, in the system's order. `refused` has those that were rejected or never sent.
    """
    found = anomalies((number for group in groups for number, write in group.items() if write.ok), stored)
    found[OUT_OF_ORDER] = sorted(number for group in groups for number in out_of_order(group, stored))
    found[REFUSED_BUT_STORED] = sorted(set(refused).intersection(stored))
    return {violation: numbers for violation, numbers in found.items() if numbers}


def of_api(samples: Sequence[Sample], read: ApiWrites, times: FaultTimes, clock: WallClock) -> Check:
    """Check the writes to the Kubernetes API. `samples` are the writes, and `read` is what was read back.

    If the fault restored etcd from a snapshot (`read.was_restored`), the writes that were acknowledged while the fault
    was being injected may be newer than the snapshot, so their loss is allowed.
    """
    if read.problem:
        return checked(CHECK_NAME, None, f"the writes could not be read back: {read.problem}")
    stored = set(read.stored)
    acknowledged = [sample for sample in samples if sample.ok]
    during = {sample.seq for sample in acknowledged if times.injected <= sample.end <= times.injection_finished}
    forgotten = during - stored if read.was_restored else set()
    writes = {sample.seq: sample for sample in acknowledged if sample.seq not in forgotten}
    if found := violations([writes], read.stored):
        details = "; ".join(_describe(found, writes, clock))
        return checked(CHECK_NAME, False, f"of {len(acknowledged)} acknowledged writes: {details}")
    if reason := why_inconclusive(samples, times.injected, times.rollback_finished):
        return checked(CHECK_NAME, None, reason)
    if read.was_restored:
        message = (
            f"all {len(acknowledged) - len(during)} writes acknowledged before the snapshot or after the restore are "
            f"there, none twice, in order; of {len(during)} acknowledged between the snapshot and the loss, "
            f"{len(forgotten)} are gone"
        )
    else:
        message = (
            f"all {len(acknowledged)} acknowledged writes to the Kubernetes API are there, none twice, in order; "
            f"{len(stored) - len(acknowledged)} more were made, but their acknowledgement did not reach the client"
        )
    return checked(CHECK_NAME, True, message)


def of_data(data: DataWrites, times: FaultTimes, clock: WallClock) -> Check:
    """Check the writes to the database or queue that `--data` names, and that its registers are linearizable.

    A register is a single key that the clients read and overwrite. The check fails if a write was lost, duplicated,
    reordered or stored despite a refusal, or if a register went back to an older value. Otherwise it is unknown if the
    evidence is incomplete, and passes if it is complete.
    """
    writers = data.by_writer()
    writes = {number: write for writer in writers for number, write in writer.items()}
    calls = CallHistory.of(writes.values())
    found = {} if data.stored is None else violations(writers, data.stored, data.refused)
    stale, doubts = _check_registers(data.operations, clock)
    failures = [*_describe(found, writes, clock), *stale]
    has_lost_all = LOST in found and len(found[LOST]) == sum(write.ok for write in calls.calls)
    if has_lost_all:
        failures.append("the system lost everything, or another server responds at its address")
    elif LOST in found or stale:
        failures.append(f"to keep them, {data.advice}")

    doubts += data.problems
    if reason := why_inconclusive(calls.calls, times.injected, times.rollback_finished):
        errors = [f"the last error: {write.error}" for write in calls.calls if write.error]
        doubts += [reason, *errors[-1:]]
    if data.stored is None:
        doubts.append(f"the writes could not be read back: {data.read_problem}")
    elif unrecorded := set(data.stored) - writes.keys():
        doubts.append(f"{len(unrecorded)} writes are there that the history does not know")

    passed = ["every acknowledged write is there, once and in order"]
    if registers := {operation.register for operation in data.operations}:
        passed.append(f"{len(registers)} registers never went back in time")
    reasons = "; ".join([*failures, *doubts] or passed)
    if failures:
        verdict = FAIL
    elif doubts:
        verdict = UNKNOWN
    else:
        verdict = PASS
    return Check(
        name=DATA_CHECK_NAME,
        subject=data.address,
        verdict=verdict,
        message=f"{data.address}: {_counts(calls, len(data.refused))}; {reasons}",
    )


def _counts(history: CallHistory, refused: int) -> str:
    acknowledged = sum(write.ok for write in history.calls)
    in_doubt = len(history.calls) - acknowledged - refused
    counts = f"{acknowledged:,} writes acknowledged, {in_doubt:,} in doubt, {refused:,} refused"
    with suppress(figures.NotMeasuredError):
        if (outage_s := figures.max_outage_s(figures.span_of(history))) > MIN_REPORTED_OUTAGE_S:
            counts += f"; longest outage of a client {outage_s:.1f} s"
    return counts


def _describe(found: Mapping[str, Sequence[int]], writes: Mapping[int, Call], clock: WallClock) -> list[str]:
    descriptions = []
    for violation, numbers in found.items():
        text = f"{len(numbers):,} {violation} (keys {join_truncated(list(map(str, numbers)), MAX_LISTED_WRITES)})"
        if ends := [writes[number].end for number in numbers if number in writes]:
            text += f", from {clock.format_timestamp(min(ends))} to {clock.format_timestamp(max(ends))}"
        descriptions.append(text)
    return descriptions


def _check_registers(operations: Sequence[RegisterOperation], clock: WallClock) -> tuple[list[str], list[str]]:
    """Return two lists of messages: a violation of linearizability, and the registers that could not be checked."""
    registers = defaultdict(list)
    for operation in operations:
        registers[operation.register].append(operation)
    stale, doubts = [], []
    for register in sorted(registers):
        try:
            if found := find_violation(registers[register]):
                stale.append(
                    f"register {register} at {clock.format_timestamp(found.start)}: {describe_violation(found)}"
                )
        except SearchLimitError as error:
            doubts.append(f"register {register}: {error}")
    if not stale:
        return [], doubts
    return [f"{len(stale)} of {len(registers)} registers went back in time: {stale[0]}"], doubts
