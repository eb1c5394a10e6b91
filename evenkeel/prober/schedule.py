"""Sends probes on a fixed schedule, without waiting for earlier answers (an open loop).

A target that hangs therefore gathers unanswered probes (timeout / interval of them) instead of silencing the probe,
and an outage is as long as it was, not as long as the first request waited.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections.abc import Callable

from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.prober import api, grpc, http, transport
from evenkeel.prober.config import Target
from evenkeel.prober.sample import Outcome, Sample

EARLY_S = 0.0005  # the loop's timers count whole milliseconds: half of one early is on time
CONNECTIONS: dict[str, type[transport.Connection]] = {
    "http": http.HttpConnection,
    "grpc": grpc.GrpcConnection,
    "tcp": transport.TcpConnection,
}


def prepare(target: Target) -> None:
    """Check that the target's request can be sent, and load its certificates before any probe is timed.

    Raises:
        ValueError: The URL, the method, a header or a TLS file can't be used. The message has no credentials.
    """
    address = transport.address_of(target.url)
    http.head(target, address, 0)
    if address.protocol == "grpc":
        grpc.start(target, address)
    if address.tls:
        try:
            transport.tls_context(target.tls, address.protocol)
        except OSError as error:
            raise ValueError(f"the CA, the client certificate or its key can't be loaded: {error}") from error


class Knocker:
    """Sends one target's probes and records what became of them."""

    def __init__(self, number: int, target: Target, record: Callable[[Sample], None]) -> None:
        self._number, self._target, self._record = number, target, record
        self._address = transport.address_of(target.url)
        self._expected = target.expect.encode()
        self._idle: list[transport.Connection] = []
        self._flying: set[asyncio.Task[None]] = set()
        self._endpoint: Endpoint | None = None

    def use(self, endpoint: Endpoint | None) -> None:
        """Send further probes with the endpoint's credentials, if the target is on the API server."""
        if not self._target.api:
            return
        tls = self._target.tls
        self._target, self._endpoint = api.with_endpoint(self._target, endpoint), endpoint
        while self._idle and self._target.tls != tls:  # a connection keeps the certificate that it began with
            self._idle.pop().drop()

    async def knock(self, first: float) -> None:
        """Until this is cancelled; the first probe is due at `first` on the monotonic clock."""
        for seq in itertools.count():
            due = first + seq * self._target.interval_s
            now = time.monotonic()
            while due - now > EARLY_S:
                await asyncio.sleep(due - now)
                now = time.monotonic()
            if now - due > self._target.interval_s:
                self._record(Sample(seq, due, now, now, Outcome.SKIPPED, target=self._number))
                continue
            probe = asyncio.create_task(self._probe(seq, due))
            self._flying.add(probe)
            probe.add_done_callback(self._flying.discard)

    async def stop(self) -> None:
        """Probes under way get their timeout to answer, then they are abandoned."""
        for patience in (self._target.timeout_s + 0.1, 1.0):
            if self._flying:
                _, late = await asyncio.wait(self._flying, timeout=patience)
                for probe in late:
                    probe.cancel()

    async def _probe(self, seq: int, due: float) -> None:
        started = time.monotonic()
        connection, status, tls = None, 0, self._target.tls
        try:
            async with asyncio.timeout(self._target.timeout_s):
                connection = await self._connection()
                answer = await connection.request(self._target, self._address, self._body(seq))
            status, outcome = answer.status, self._judged(answer, started)
        except asyncio.CancelledError:
            outcome = Outcome.ABANDONED
        except Exception as error:
            outcome = transport.outcome_of(error)
        self._record(Sample(seq, due, started, time.monotonic(), outcome, status, self._number))
        if connection is not None:
            if self._target.reuse and connection.usable and self._target.tls == tls:
                self._idle.append(connection)
            else:
                connection.drop()

    async def _connection(self) -> transport.Connection:
        while self._idle:
            kept = self._idle.pop(0)
            if kept.usable:
                return kept
            kept.drop()
        if self._endpoint is not None and self._endpoint.proxy:
            reader, writer = await api.connect_by_proxy(self._endpoint, self._target, self._address)
        else:
            reader, writer = await transport.connect(self._target, self._address)
        return CONNECTIONS[self._address.protocol](reader, writer)

    def _body(self, seq: int) -> bytes:
        body = self._target.body
        return (body.replace("{seq}", str(seq)) if self._target.numbered else body).encode()

    def _judged(self, answer: transport.Response, started: float) -> Outcome:
        low, high = self._target.good_status
        if api.rejects_credentials(self._target, answer):
            return Outcome.UNAUTHORIZED
        if answer.cached:
            return Outcome.CACHED
        if not low <= answer.status <= high:
            return Outcome.STATUS
        if not answer.serving:
            return Outcome.NOT_SERVING
        if time.monotonic() - started > self._target.timeout_s:
            return Outcome.UNSEEN  # this process did not run, or the timeout would have ended the wait
        return Outcome.OK if self._expected in answer.body else Outcome.CONTENT
