"""Probes on the simulated clock, for the stand-ins of the outside prober and of the in-cluster prober."""

from __future__ import annotations

import asyncio
import heapq
import io
import ipaddress
import json
import signal
import threading
from http.client import parse_headers

import msgspec

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.prober import http, inside, transport
from evenkeel.chaos.clients.prober.schedule import ProbeScheduler
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from tests.chaos.fake_api import FakeApi

START_DELAY_S = 0.05  # until the first probe, as in both real probers


def due_probes(senders, began, stopped):
    """Yield the sender, number and time of each probe when it is due, until `stopped` is set or the test ends."""
    timer, first_due = clock.current, began + START_DELAY_S
    queue = [(first_due, index, 0) for index in range(len(senders))] or [(float("inf"), 0, 0)]
    while not timer.wait(stopped, queue[0][0] - timer.now()) and clock.current is timer:
        due, index, seq = queue[0]
        yield senders[index], seq, due
        heapq.heapreplace(queue, (first_due + (seq + 1) * senders[index].interval_s, index, seq + 1))


class ProbeSender(ProbeScheduler):
    """Sends the probes of one target. It calls a fake API server directly, and any other server over a socket."""

    def __init__(self, target):
        self._sent = []
        super().__init__(msgspec.structs.replace(target, reuse=False), self._sent.append)
        self.interval_s = target.interval_s

    def probe(self, seq, due, endpoint=None):
        if endpoint is not self._endpoint:
            self.set_endpoint(endpoint)
        started = clock.now()
        if started - due > self.interval_s:
            result = (ProbeOutcome.SKIPPED,)
        elif self._backoff.is_paused(started):
            result = (ProbeOutcome.THROTTLED,)
        elif self._address.protocol == "http" and (server := FakeApi.running.get(self._address.authority)):
            result = self._call(server, seq)
        else:
            with clock.current.in_transit():
                asyncio.run(self._probe(seq, due))
            sample = self._sent.pop()
            result = sample.outcome, sample.status, sample.content
        if clock.now() - started > self._request.timeout_s:
            result = (ProbeOutcome.TIMEOUT,)
        return Sample.of(self._request.name, seq, due, started, clock.now(), *result)

    def _call(self, server, seq):
        probe = self._request
        headers = {"User-Agent": http.USER_AGENT, **http.custom_headers(probe), **dict(probe.identity)}
        body = self._body(seq)
        status, data = server.serve(probe.method, self._address.path, headers, json.loads(body) if body else None)
        response = transport.Response(status, data, content=http.content_of(b"", data))
        outcome = self._classify(response, started=float("inf"))  # the caller knows the duration
        if outcome is ProbeOutcome.THROTTLED:
            self._backoff.refused(clock.now(), 0.0)
        return outcome, status, response.content


class _FixedSender:
    """Stands for a target whose outcome needs no request."""

    def __init__(self, name, interval_s, outcome):
        self._name, self.interval_s, self._outcome = name, interval_s, outcome

    def probe(self, seq, due):
        now = clock.now()
        outcome = ProbeOutcome.SKIPPED if now - due > self.interval_s else self._outcome()
        return Sample.of(self._name, seq, due, now, now, outcome)


class SimulatedPodProcess:
    """A stand-in for the process of prober.c, with the same arguments and log. It has no gRPC and no cookies."""

    def __init__(self, arguments, requests, dns, log):
        self._key, seconds, _, _, *targets = arguments
        self._lasts_s = float(seconds)
        entries = io.BytesIO(requests)
        self._senders = [
            _sender(str(index), *targets[3 * index : 3 * index + 3], entries, dns) for index in range(len(targets) // 3)
        ]
        self._log = log.open("w", buffering=1)
        self._log.write(f"{inside.FORMAT} {self._key}\n")
        self._killed, self._is_paused = threading.Event(), False
        self._began = clock.now()
        self._thread = threading.Thread(target=self._run, name="simulated-pod", daemon=True)
        self._thread.start()

    def send_signal(self, number):
        self._is_paused = {signal.SIGSTOP: True, signal.SIGCONT: False}[number]

    def kill(self):
        self._killed.set()

    def wait(self):
        self._thread.join()

    def _run(self):
        def micros(at):
            return round((at - self._began) * 1e6)

        lines = _FixedSender("", inside.INTERVAL_S, None)  # only its schedule is used
        probes = []
        with self._log:
            for sender, seq, due in due_probes([*self._senders, lines], self._began, self._killed):
                while self._is_paused and not clock.wait(self._killed, inside.INTERVAL_S):
                    pass
                if due - self._began > self._lasts_s:
                    return
                if sender is lines:
                    print(seq, micros(clock.now()), *probes, file=self._log)
                    probes.clear()
                    continue
                sample = sender.probe(seq, due)
                times = map(micros, (due, sample.start, sample.end))
                fields = (sample.name, seq, sample.outcome, sample.status, *times, sample.content)
                probes.append(",".join(str(int(field)) for field in fields))


def _sender(name, kind, host, port, entries, dns):
    """Return the sender of a target, whose request is the next of `entries`."""
    interval_us, timeout_us, low, high, request_size, expected_size, _, _ = map(int, entries.readline().split())
    request, expected = io.BytesIO(entries.read(request_size)), entries.read(expected_size).decode()
    interval_s = interval_us / 1e6
    if kind == "dns":
        return _FixedSender(name, interval_s, lambda: _look_up(dns, host, port))
    assert kind != "grpc", "a simulated pod can't send gRPC: run this test in real time"
    try:
        address = ipaddress.ip_address(dns.records.get(host, host))
    except ValueError:
        return _FixedSender(name, interval_s, lambda: ProbeOutcome.NAME)
    if not address.is_loopback:
        return _FixedSender(name, interval_s, lambda: ProbeOutcome.UNREACHABLE)
    method, path, headers = "GET", "", {}
    if kind == "http":
        method, path, _ = request.readline().decode().split()
        headers = dict(parse_headers(request))
    return ProbeSender(
        Probe(
            name=name,
            url=f"{kind}://{address}:{port}{path}",
            method=method,
            headers=headers,
            body=request.read().decode(),
            substitute_seq=False,
            interval_s=interval_s,
            timeout_s=timeout_us / 1e6,
            good_status=(low, high),
            expect=expected,
        )
    )


def _look_up(dns, name, expected):
    if dns.silent:
        return ProbeOutcome.TIMEOUT
    return ProbeOutcome.OK if dns.records.get(name) == expected else ProbeOutcome.NAME
