"""The writer's client threads: some append numbered writes, others operate on shared registers."""

from __future__ import annotations

import random
import threading
import time
from abc import abstractmethod
from collections.abc import Callable

from evenkeel.chaos.clients.data.history import Header, Outcome, Record, RegisterOperation, WriteRecord
from evenkeel.chaos.clients.data.system import Connection, RefusedWriteError, System, describe_error

REGISTER_LIFETIME_S = 5.0
"""The seconds for which one register is used. The cost of checking a register grows with each operation on it."""
OPERATION_WEIGHTS = {"read": 5, "write": 3, "swap": 2}
MAX_ERRORS = 20  # distinct errors that a client records


class Client(threading.Thread):
    """A thread that performs one operation every `every_s` seconds.

    It does not make up for missed operations, which would cause a burst after an outage.
    """

    def __init__(
        self, system: System, number: int, every_s: float, header: Header, record: Callable[[Record], None]
    ) -> None:
        super().__init__(name=f"client-{number}", daemon=True)
        self.system = system
        self.number = number
        self.every_s = every_s
        self.header = header
        self.record = record
        self.stopping = threading.Event()
        self.errors: dict[str, None] = {}  # an ordered set
        self._connection: Connection | None = None
        self._sent_at: float | None = None

    def run(self) -> None:
        """Perform operations until `stopping` is set."""
        due = time.monotonic() + self.every_s * random.random()
        while not self.stopping.wait(max(0.0, due - time.monotonic())):
            self.perform_operation()
            due = max(due + self.every_s, time.monotonic())
        self._disconnect()

    @abstractmethod
    def perform_operation(self) -> None:
        """Perform and record one operation."""

    def interrupt_if_overdue(self) -> None:
        """Interrupt the connection if its response is overdue. This is called from another thread."""
        connection = self._connection
        sent_at = self._sent_at
        if connection and sent_at and time.monotonic() - sent_at > self.system.timeout_s:
            connection.interrupt()

    def send(self, request: Callable[[Connection], None]) -> tuple[Outcome, int, int]:
        """Send one request, and return its outcome, its start in history time and its duration, both in microseconds.

        After any error the next request uses a new connection, because the primary may have moved.
        """
        began = time.monotonic()
        outcome = Outcome.REFUSED
        try:
            if self._connection is None:
                self._connection = self.system.connect()
            self._sent_at = time.monotonic()
            outcome = Outcome.IN_DOUBT
            request(self._connection)
            outcome = Outcome.ACKNOWLEDGED
        except Exception as error:
            if isinstance(error, RefusedWriteError):
                outcome = Outcome.REFUSED
            if len(self.errors) < MAX_ERRORS:
                self.errors[describe_error(error)] = None
            self._disconnect()
        finally:
            self._sent_at = None
        return outcome, self.header.elapsed_us(began), round((time.monotonic() - began) * 1e6)

    def _disconnect(self) -> None:
        if self._connection is not None:
            connection = self._connection
            self._connection = None
            try:
                connection.close()
            except Exception as error:  # the connection is discarded anyway
                self.errors[describe_error(error)] = None


class SequenceClient(Client):
    """A client that writes consecutive numbers."""

    count = 0

    def perform_operation(self) -> None:
        """Write the next number, and record the outcome."""
        number = self.count
        self.count = self.count + 1
        outcome, began_us, duration_us = self.send(lambda connection: connection.write(self.number, number))
        self.record(WriteRecord(self.number, number, outcome, began_us, duration_us))


class RegisterClient(Client):
    """A client that reads, writes and compare-and-swaps registers that other clients use concurrently."""

    count = 0
    register = 0
    last_value: int | None = None  # the register's value as this client last saw it

    def perform_operation(self) -> None:
        """Perform a random operation on the current register, and record it if it has a result or a possible effect."""
        register = int(self.header.elapsed_us(time.monotonic()) / 1e6 / REGISTER_LIFETIME_S)
        if register != self.register:
            self.register = register
            self.last_value = None
        kind = random.choices(tuple(OPERATION_WEIGHTS), tuple(OPERATION_WEIGHTS.values()))[0]
        if kind == "swap" and self.last_value is None:
            kind = "write"
        self.count += 1
        value: int | None = self.count * 1000 + self.number  # unique across all writes
        expected = self.last_value if kind == "swap" else None
        done = True

        def request(connection: Connection) -> None:
            nonlocal value, done
            if kind == "read":
                value = connection.read(register)
            elif kind == "write":
                connection.set(register, value or 0)
            else:
                done = connection.compare_and_swap(register, expected, value or 0)

        outcome, began_us, duration_us = self.send(request)
        if outcome is Outcome.REFUSED or (kind == "read" and outcome is Outcome.IN_DOUBT):
            return  # it had no effect and no result
        acknowledged = outcome is Outcome.ACKNOWLEDGED
        if acknowledged and done:
            self.last_value = value
        self.record(
            RegisterOperation(
                register, self.number, kind, value, expected, done if acknowledged else None, began_us, duration_us
            )
        )
