"""Starts the forwarder process and reads its events.

The forwarder runs as long as this process does, so the address of a Service never changes.
"""

from __future__ import annotations

import atexit
import math
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.chaos.clients.addresses import messages
from evenkeel.chaos.clients.addresses.messages import HEARTBEAT_S, Config
from evenkeel.chaos.clients.line_file import LineFile
from evenkeel.chaos.history.calls import RESOLUTION_S, CallHistory
from evenkeel.chaos.history.path_gaps import PathGaps, Period, add_period
from evenkeel.kube.clusters.cluster import ClusterError

JITTER_S = 0.25  # how long a busy machine may delay the forwarder or a heartbeat
TIMEOUT_S = 20.0
REPORT_TIMEOUT_S = 3.0
POLL_S = 0.01
_decoder: msgspec.json.Decoder[messages.Event] = msgspec.json.Decoder(messages.Event)


class AddressError(ClusterError):
    """A Service can't get an address. The message says why, and what to do."""


class PathLog:
    """Tracks from the forwarder's events when the path was slow or broken.

    A delay is a period in which a heartbeat was overdue, and it is *felt* if a client used the path meanwhile.
    """

    def __init__(self) -> None:
        self.configured = messages.Configured(0, {})
        self.connected = messages.Connected("")
        # The latest time at which the path is known to have worked. It is infinite while no path is expected.
        self.confirmed_at = math.inf
        self.sent_at = self._used_at = -math.inf
        self._round_trip_s = math.inf  # the shortest round trip so far, which is the normal network latency
        self._delays: list[Period] = []
        self._is_delay_felt = True  # whether a client used the path during the latest delay
        self._cuts: list[Period] = []
        self._unseen_failures: list[Period] = []

    def add(self, event: messages.Event) -> None:
        match event:
            case messages.Configured():
                self.configured = event
            case messages.Connected():
                self.connected = event
            case messages.Heartbeat(sent, returned):
                self._round_trip_s = min(self._round_trip_s, returned - sent)
                self.confirm(sent, returned)
            case messages.Used(at, sent_at):
                self.sent_at = max(self.sent_at, sent_at)
                self._note_use(at)
            case messages.Cut(at):
                self._note_use(at)
                add_period(self._cuts, at - JITTER_S, at + JITTER_S)
            case messages.UnseenFailure(at):
                add_period(self._unseen_failures, at - JITTER_S, at + JITTER_S)

    def confirm(self, until: float, now: float) -> None:
        """Record that the path worked at the time `until`. If this confirmation is overdue, record a delay too.

        The previous delay is dropped if no client used the path during it.
        """
        if self._is_overdue(now):
            if not self._is_delay_felt and self._delays[-1][1] < self.confirmed_at:
                self._delays.pop()
            add_period(self._delays, self.confirmed_at, now)
            self._is_delay_felt = self._used_at >= self._delays[-1][0]
        self.confirmed_at = until

    def _note_use(self, at: float) -> None:
        self._used_at = at
        # If the forwarder itself was stalled, it notices its waiting clients only just after the delay.
        self._is_delay_felt = self._is_delay_felt or at < self._delays[-1][1] + RESOLUTION_S

    def _is_overdue(self, now: float) -> bool:
        return now > self.confirmed_at + HEARTBEAT_S + self._round_trip_s + JITTER_S

    def gaps(self, now: float) -> PathGaps:
        """Return the periods in which the path was slow or broken, including a delay that is still going on.

        A past delay is left out if no client used the path during it. It would otherwise invalidate the calls of
        clients that don't use the path.
        """
        delays = self._delays[:] if self._is_delay_felt else self._delays[:-1]
        if self._is_overdue(now):
            add_period(delays, self.confirmed_at, now)
        return PathGaps(delays, self._cuts[:], self._unseen_failures[:])


class ForwarderProcess:
    """A thread-safe handle for the forwarder process.

    The forwarder starts when the first address is requested. It exits when this process does, even after SIGKILL.
    `port` and `configure` raise `AddressError` if the forwarder does not respond.
    """

    def __init__(self) -> None:
        self._config = Config()
        self._log = PathLog()
        self._process: subprocess.Popen[bytes] | None = None
        self._reading, self._configuring = threading.RLock(), threading.RLock()

    def port(self, service: str) -> int:
        """Return the port on loopback for a Service. Connections to it fail until it has a route and a relay."""
        with self._configuring:
            self.configure(services=tuple(sorted({*self._config.services, service})))
        return self.log().configured.ports[service]

    def disconnect(self) -> None:
        with suppress(AddressError):
            self.configure(routes={}, exec_url="", api=None)
        with self._reading:
            self.log().confirm(math.inf, time.monotonic())

    def configure(self, **changes: Any) -> None:
        """Change these fields of the `Config`, and wait until that is in effect."""
        with self._configuring:
            config = replace(self._config, **changes)
            process = self._process or self._start()
            assert process.stdin is not None
            if config != self._config:
                self._config = replace(config, number=config.number + 1)
                with suppress(BrokenPipeError):
                    process.stdin.write(msgspec.json.encode(self._config) + b"\n")
                    process.stdin.flush()
            for _ in attempts(TIMEOUT_S, POLL_S):
                if process.poll() is not None:
                    break
                if self.log().configured.number == self._config.number:
                    return
        raise AddressError("the process that forwards the addresses of Services has stopped; run this again")

    def _start(self) -> subprocess.Popen[bytes]:
        self._events = LineFile()
        self._process = subprocess.Popen(
            [sys.executable, "-m", "evenkeel.chaos.clients.addresses.forwarder"],
            stdin=subprocess.PIPE,
            stdout=self._events.file,
            cwd=Path(__file__).resolve().parents[4],
            start_new_session=True,  # fixtures may still need their addresses after Ctrl-C
        )
        return self._process

    def stop(self) -> None:
        with self._reading:
            if self._process is not None:
                self._process.kill()
                self._process.communicate()
                self._events.file.close()
            self._process, self._config, self._log = None, Config(), PathLog()

    def log(self) -> PathLog:
        with self._reading:
            if self._process is not None:
                for line in self._events.new_lines():
                    self._log.add(_decoder.decode(line))
            return self._log

    def was_used_since(self, moment: float) -> bool:
        """Return whether a client has sent anything to any address since that time. This waits for late events."""
        return wait_until(lambda: self.log().sent_at > moment, REPORT_TIMEOUT_S)

    def gaps(self) -> PathGaps:
        """Return when the path has not worked so far. There are no gaps in a run without addresses."""
        now = time.monotonic()
        with self._reading:
            return self.log().gaps(now)


forwarder = ForwarderProcess()
atexit.register(forwarder.stop)


def measured(history: CallHistory) -> CallHistory:
    """Return a local client's history with the calls that a slow or broken path affected marked as unmeasured."""
    calls, unmeasured = forwarder.gaps().split(history.calls)
    return replace(history, calls=calls, unmeasured=unmeasured)
