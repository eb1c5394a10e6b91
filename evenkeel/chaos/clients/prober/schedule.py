"""Sends requests on a fixed schedule, without waiting for earlier responses (an open loop).

Requests to a service that hangs therefore accumulate (timeout / interval of them) instead of blocking the prober, and
the measured outage does not depend on how long the first one waited.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections.abc import Callable
from http import HTTPStatus

from evenkeel.base.inputs.json_errors import reports_error
from evenkeel.chaos.clients.backoff import Backoff
from evenkeel.chaos.clients.prober import api, grpc, http, transport
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Content, ProbeOutcome, Sample
from evenkeel.kube.connection.endpoint import Endpoint

TIMER_TOLERANCE_S = 0.0005  # the loop's timers have a resolution of 1 ms, so waking this early counts as on time
CONNECTION_TYPES: dict[str, type[transport.Connection]] = {
    "http": http.HttpConnection,
    "grpc": grpc.GrpcConnection,
    "tcp": transport.TcpConnection,
}


def prepare(probe: Probe) -> None:
    """Load the certificates before any request is timed. Raises `ValueError`, without credentials, for a bad probe."""
    address = transport.parse_address(probe.url)
    http.request_head(probe, address, 0)
    if address.protocol == "grpc":
        grpc.start_health_check(probe, address)
    if address.tls:
        try:
            transport.tls_context(probe.tls, address.protocol)
        except OSError as error:
            raise ValueError(
                f"the CA, the client certificate or its key can't be loaded: {error}; "
                "check that they are readable PEM files"
            ) from error


class ProbeScheduler:
    def __init__(self, probe: Probe, record: Callable[[Sample], None]) -> None:
        self._request = probe
        self._record = record
        self._address = transport.parse_address(probe.url)
        self._expected = probe.expect.encode()
        self._idle: list[transport.Connection] = []
        self._in_flight: set[asyncio.Task[None]] = set()
        self._endpoint: Endpoint | None = None
        self._backoff = Backoff()

    def set_endpoint(self, endpoint: Endpoint | None) -> None:
        if not self._request.api:
            return
        tls = self._request.tls
        self._request = api.with_endpoint(self._request, endpoint)
        self._endpoint = endpoint
        while self._idle and self._request.tls != tls:  # a connection keeps the certificate that it began with
            self._idle.pop().drop()

    async def run(self, first_due: float) -> None:
        """Send requests until cancelled. One that is late by more than an interval is only recorded as skipped."""
        for seq in itertools.count():
            due = first_due + seq * self._request.interval_s
            now = time.monotonic()
            while due - now > TIMER_TOLERANCE_S:
                await asyncio.sleep(due - now)
                now = time.monotonic()
            if now - due > self._request.interval_s:
                self._record(Sample.of(self._request.name, seq, due, now, now, ProbeOutcome.SKIPPED))
                continue
            if self._backoff.is_paused(now):
                self._record(Sample.of(self._request.name, seq, due, now, now, ProbeOutcome.THROTTLED))
                continue
            probe = asyncio.create_task(self._probe(seq, due))
            self._in_flight.add(probe)
            probe.add_done_callback(self._in_flight.discard)

    async def stop(self) -> None:
        # The second round waits for the cancelled probes to record their samples.
        for timeout_s in (self._request.timeout_s + 0.1, 1.0):
            if self._in_flight:
                _, late = await asyncio.wait(self._in_flight, timeout=timeout_s)
                for probe in late:
                    probe.cancel()

    async def _probe(self, seq: int, due: float) -> None:
        started = time.monotonic()
        connection = None
        status, content = 0, Content.TEXT
        tls = self._request.tls
        try:
            async with asyncio.timeout(self._request.timeout_s):
                connection = await self._connection()
                response = await connection.request(self._request, self._address, self._body(seq))
            status, content = response.status, response.content
            outcome = self._classify(response, started)
            if outcome is ProbeOutcome.THROTTLED:
                self._backoff.refused(time.monotonic(), response.retry_after_s)
        except asyncio.CancelledError:
            outcome = ProbeOutcome.ABANDONED
        except Exception as error:
            outcome = transport.classify_error(error)
        self._record(Sample.of(self._request.name, seq, due, started, time.monotonic(), outcome, status, content))
        if connection is not None:
            if self._request.reuse and connection.usable and self._request.tls == tls:
                self._idle.append(connection)
            else:
                connection.drop()

    async def _connection(self) -> transport.Connection:
        while self._idle:
            connection = self._idle.pop(0)
            if connection.usable:
                return connection
            connection.drop()
        if self._endpoint is not None and self._endpoint.proxy:
            reader, writer = await api.connect_by_proxy(self._endpoint, self._request, self._address)
        else:
            reader, writer = await transport.connect(self._request, self._address)
        return CONNECTION_TYPES[self._address.protocol](reader, writer)

    def _body(self, seq: int) -> bytes:
        body = self._request.body
        return (body.replace("{seq}", str(seq)) if self._request.substitute_seq else body).encode()

    def _classify(self, response: transport.Response, started: float) -> ProbeOutcome:
        low, high = self._request.good_status
        if api.rejects_credentials(self._request, response):
            return ProbeOutcome.UNAUTHORIZED
        if response.cached:
            return ProbeOutcome.CACHED
        if not low <= response.status <= high:
            return ProbeOutcome.THROTTLED if response.status == HTTPStatus.TOO_MANY_REQUESTS else ProbeOutcome.STATUS
        if not response.serving:
            return ProbeOutcome.NOT_SERVING
        if time.monotonic() - started > self._request.timeout_s:
            return ProbeOutcome.UNSEEN  # the timeout did not fire in time, so this process must have been stalled
        if self._expected:
            return ProbeOutcome.OK if self._expected in response.body else ProbeOutcome.CONTENT
        is_error = self._address.protocol == "http" and reports_error(response.body)
        return ProbeOutcome.JSON_ERROR if is_error else ProbeOutcome.OK
