"""A trace that was sent is still to be found after one of two stores of traces was killed."""

from __future__ import annotations

import time
from pathlib import Path
from threading import Event, Thread

import msgspec
import pytest

from evenkeel.chaos import runner
from evenkeel.kube.rest import RestError
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.system import NAMESPACE, Place
from evenkeel.timing.waiting import attempts
from tests.lab.added import added

pytestmark = [pytest.mark.lab, pytest.mark.nightly]

ARRIVED_S = 60.0
EVERY_S = 0.1
STORES = ("jaeger-0", "jaeger-1")
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
COLLECTOR = f"/api/v1/namespaces/{NAMESPACE}/services/jaeger-collector:4318/proxy/v1/traces"


class Trace(msgspec.Struct):
    trace_id: str = msgspec.field(name="traceID")


class Traces(msgspec.Struct):
    data: list[Trace] = []


def test_both_stores_have_every_acknowledged_trace_after_one_was_killed(lab: Lab, tmp_path: Path) -> None:
    with added(lab, "jaeger") as place:
        sent, enough = set[str](), Event()
        sender = Thread(target=send, args=(place, sent, enough))
        sender.start()
        aimed = runner.settings_for(
            lab,
            allow_disruption=True,
            accept_outage=True,
            run_directory=str(tmp_path),
            app=f"StatefulSet/{NAMESPACE}/jaeger",
        )
        try:
            result = runner.run("container-kill", aimed)
        finally:
            enough.set()
            sender.join()
            runner.leave(aimed)
        assert result.proof.before != result.proof.after, result.reason
        lost: dict[str, set[str]] = {}
        for _ in attempts(ARRIVED_S, every_s=2.0):
            lost = {store: sent - stored(place, store, len(sent)) for store in STORES}
            if not any(lost.values()):
                break
    assert len(sent) > 50
    assert lost == {store: set() for store in STORES}


def send(place: Place, sent: set[str], enough: Event) -> None:
    """A trace of one span after the other. Those that a collector has acknowledged are put into `sent`."""
    number = 0
    while not enough.wait(EVERY_S):
        number += 1
        now, trace = time.time_ns(), f"{number:032x}"
        span = {"traceId": trace, "spanId": f"{number:016x}", "name": "order", "kind": 2}
        times = {"startTimeUnixNano": str(now), "endTimeUnixNano": str(now + 1_000_000)}
        service = {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]}
        body = {"resourceSpans": [{"resource": service, "scopeSpans": [{"spans": [span | times]}]}]}
        try:
            place.rest.post(COLLECTOR, body)
        except RestError:
            continue  # never acknowledged
        sent.add(trace)


def stored(place: Place, store: str, most: int) -> set[str]:
    """The traces that a store has."""
    path = f"{PODS}/{store}:16686/proxy/api/traces"
    found = place.rest.get(path, Traces, {"service": "shop", "limit": 2 * most, "lookback": "1h"}).data
    return {trace.trace_id.rjust(32, "0") for trace in found}
