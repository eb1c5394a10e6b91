"""Acknowledged traces survive when one of two trace stores is killed."""

from __future__ import annotations

import time
from pathlib import Path
from threading import Event, Thread

import msgspec
import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.run import run
from evenkeel.kube.clusters.systems import NAMESPACE, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.lab import Lab
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="platform")]

INGESTION_TIMEOUT_S = 60.0
EVERY_S = 0.1
STORES = ("jaeger-0", "jaeger-1")
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
COLLECTOR = f"/api/v1/namespaces/{NAMESPACE}/services/jaeger-collector:4318/proxy/v1/traces"


class Trace(msgspec.Struct):
    trace_id: str = msgspec.field(name="traceID")


class Traces(msgspec.Struct):
    data: list[Trace] = []


def test_both_stores_have_every_acknowledged_trace_after_one_was_killed(lab: Lab, tmp_path: Path) -> None:
    with installed_system(lab, "jaeger") as access:
        sent, stop_event = set[str](), Event()
        sender = Thread(target=send, args=(access, sent, stop_event))
        sender.start()
        run_settings = runner.settings_for(
            lab,
            allow_disruption=True,
            accept_outage=True,
            run_directory=str(tmp_path),
            app=f"StatefulSet/{NAMESPACE}/jaeger",
            app_url=f"http://{access.address(30110)}/api/services",
        )
        try:
            experiment, fault = runner.find_experiment("container-kill")
            result = run(experiment, run_settings, fault, may_repeat=False)  # a repetition would kill the other store
        finally:
            stop_event.set()
            sender.join()
            runner.clean_up(run_settings)
        assert result.proof.before != result.proof.after, result.reason
        lost: dict[str, set[str]] = {}
        for _ in attempts(INGESTION_TIMEOUT_S, every_s=2.0):
            lost = {store: sent - stored(access, store, len(sent)) for store in STORES}
            if not any(lost.values()):
                break
    assert len(sent) > 50
    assert lost == {store: set() for store in STORES}


def send(access: SystemAccess, sent: set[str], stop_event: Event) -> None:
    """A trace of one span after the other. Those that a collector has acknowledged are put into `sent`."""
    number = 0
    while not stop_event.wait(EVERY_S):
        number += 1
        now, trace = time.time_ns(), f"{number:032x}"
        span = {"traceId": trace, "spanId": f"{number:016x}", "name": "order", "kind": 2}
        times = {"startTimeUnixNano": str(now), "endTimeUnixNano": str(now + 1_000_000)}
        service = {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]}
        body = {"resourceSpans": [{"resource": service, "scopeSpans": [{"spans": [span | times]}]}]}
        try:
            access.rest.post(COLLECTOR, body)
        except RestError:
            continue  # never acknowledged
        sent.add(trace)


def stored(access: SystemAccess, store: str, most: int) -> set[str]:
    """The traces that a store has."""
    path = f"{PODS}/{store}:16686/proxy/api/traces"
    found = access.rest.get(path, Traces, {"service": "shop", "limit": 2 * most, "lookback": "1h"}).data
    return {trace.trace_id.rjust(32, "0") for trace in found}
