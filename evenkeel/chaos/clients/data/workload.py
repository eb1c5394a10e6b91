"""The clients of `--data`: writers that store numbers as `chaos.writes` does, and clients that share registers.

A register is a single value that several clients read, write and compare-and-swap, so that their history can be checked
for linearizability. Register clients run only if the system promises linearizable operations.
"""

from __future__ import annotations

import random
from functools import partial

from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, run_concurrently
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.store import DataStore, Session, call_within, new_session
from evenkeel.chaos.clients.data.system import (
    BULK_TIMEOUT_S,
    TIMEOUT_S,
    WRITERS,
    DataError,
    RefusedWriteError,
    display_url,
)
from evenkeel.chaos.clients.functions.schedule import Schedule
from evenkeel.chaos.history.calls import CallHistory
from evenkeel.chaos.history.writes import DataWrites, RegisterOperation

CALL_TIMEOUT_S = 6 * TIMEOUT_S  # a call may try several hosts before it sends its request
READABLE_WITHIN_S = 60.0  # after a fault
MAX_STAGGER_S = 0.1
REGISTER_CLIENTS = 3
REGISTER_RATE = 10.0  # operations a second, of each client
REGISTER_LIFETIME_S = 5.0  # the cost of checking a register grows with each operation on it
OPERATION_WEIGHTS = {"read": 5, "write": 3, "swap": 2}


class DataWorkload:
    """Clients that together make `rate` writes a second to a new `DataStore`. Raises `DataError` for an invalid URL."""

    def __init__(self, url: str, rate: float) -> None:
        self._system = type(find(url))
        self._address = display_url(url)
        self._store = DataStore(url)
        self._refused: list[int] = []
        self._operations: dict[int, RegisterOperation] = {}
        self._final_reads: list[RegisterOperation] = []
        self._last_seen: dict[tuple[int, int], int | None] = {}  # by client and register
        self._stored: list[int] | None = None
        self._read_problem = "the experiment ended early"
        self._started = clock.now()
        self._schedules: list[Schedule] = []
        for client in range(WRITERS):
            write = partial(self._write, new_session(self._store), client)
            self._schedules.append(Schedule(f"writer {client}", write, rate / WRITERS, CALL_TIMEOUT_S))
        register_clients = REGISTER_CLIENTS if self._system.registers else 0
        for client in range(register_clients):
            operate = partial(self._operate, new_session(self._store), client)
            self._schedules.append(Schedule(f"register client {client}", operate, REGISTER_RATE, CALL_TIMEOUT_S))

    def start(self) -> None:
        """Create the store, and start the clients. Raises `DataError` if the system accepts no write."""
        self._store.__enter__()
        for schedule in self._schedules:
            schedule.start()
            # Stagger the clients. If all wrote at the same moment, a short loss could fall between two of their writes.
            clock.sleep(min(schedule.interval_s / WRITERS, MAX_STAGGER_S))

    def finish(self, within_s: float = READABLE_WITHIN_S) -> None:
        """Wait for the last writes, try for `within_s` seconds to read all of them back, and delete the store."""
        run_concurrently(Schedule.finish, self._schedules)
        for _ in attempts(within_s, 1.0):
            try:
                self._stored = call_within(BULK_TIMEOUT_S, self._read_back)
                break
            except DataError as error:
                self._read_problem = str(error)
        self._store.__exit__(None)

    def stop(self) -> None:
        """End the writes now, and delete the store without a long wait. After `finish`, this does nothing."""
        for schedule in self._schedules:
            schedule.stop()
        self._store.__exit__(InterruptedError)

    def history(self, start: float) -> CallHistory:
        writers = [schedule.all_calls(start) for schedule in self._schedules[:WRITERS]]
        return CallHistory(
            calls=sorted((call for writer in writers for call in writer.calls), key=lambda call: call.start),
            start=start,
            end=min(writer.end for writer in writers),
            in_flight=[began for writer in writers for began in writer.in_flight],
            stalls=[stall for writer in writers for stall in writer.stalls],
            problem="; ".join(writer.problem for writer in writers if writer.problem),
        )

    def writes(self) -> DataWrites:
        clients = [schedule.all_calls(self._started) for schedule in self._schedules]
        return DataWrites(
            address=self._address,
            advice=self._system.advice,
            writers=[client.calls for client in clients[:WRITERS]],
            refused=self._refused[:],
            stored=self._stored,
            read_problem=self._read_problem if self._stored is None else "",
            operations=[*self._operations.values(), *self._final_reads],
            problems=[client.problem for client in clients if client.problem],
        )

    def _write(self, session: Session, client: int, index: int) -> None:
        number = index * WRITERS + client
        try:
            with session.connected() as system:
                system.write(number)
        except RefusedWriteError:
            self._refused.append(number)
            raise

    def _operate(self, session: Session, client: int, index: int) -> None:
        """Read, write or compare-and-swap the current register at random.

        A write or swap without a response stays recorded, because it may have taken effect.
        """
        # This number is unique among all clients. It is both the value to write and the operation's key.
        number = index * REGISTER_CLIENTS + client
        register = self._current_register()
        [kind] = random.choices(tuple(OPERATION_WEIGHTS), tuple(OPERATION_WEIGHTS.values()))
        expected = self._last_seen.get((client, register)) if kind == "swap" else None
        if kind == "swap" and expected is None:
            kind = "write"
        operation = RegisterOperation(register, kind, number, expected, None, clock.now())
        if kind != "read":
            self._operations[number] = operation  # it is in doubt until there is a response
        try:
            operation = self._operations[number] = _perform(session, operation)
        except RefusedWriteError:
            self._operations.pop(number, None)
            raise
        if operation.done:
            self._last_seen[client, register] = operation.value

    def _current_register(self) -> int:
        return int((clock.now() - self._started) / REGISTER_LIFETIME_S)

    def _read_back(self) -> list[int]:
        stored = self._store.read_back()
        if self._system.registers:
            session = new_session(self._store)
            for register in range(self._current_register() + 1):
                read = RegisterOperation(register, "read", None, None, None, clock.now())
                self._final_reads.append(_perform(session, read))
        return stored


def _perform(session: Session, operation: RegisterOperation) -> RegisterOperation:
    value, done = operation.value, True
    with session.connected() as system:
        if operation.kind == "read":
            value = system.read(operation.register)
        elif operation.kind == "write":
            system.set(operation.register, value or 0)
        else:
            done = system.compare_and_swap(operation.register, operation.expected, value or 0)
    return replace(operation, value=value, done=done, end=clock.now())
