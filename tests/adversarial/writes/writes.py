"""Samples of acknowledged writes, and a stub API server from which they are read back."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

from evenkeel.chaos.checks import acknowledged_writes
from evenkeel.chaos.clients.probes.api_writes import read_back
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.chaos.result import Check
from evenkeel.chaos.safety.run_namespace import RUN_LABEL
from evenkeel.kube.rest import Rest, RestError

RUN = "pod-kill-1"
INJECTED, HEALED = 2.0, 4.0


def acknowledged(count: int = 60) -> list[Sample]:
    """Return `count` samples of successful writes, ten per second."""
    return [Sample.of("probe", n, n / 10, n / 10, n / 10 + 0.01, ProbeOutcome.OK) for n in range(count)]


def stored_write(key: int, run: str = RUN) -> dict[str, Any]:
    """Return the ConfigMap that stores the write `key`."""
    metadata = {"resourceVersion": str(100 + key), "labels": {RUN_LABEL: run}}
    return {"metadata": metadata, "data": {"key": str(key)}}


def page(*items: dict[str, Any], continue_token: str = "") -> dict[str, Any]:
    return {"metadata": {"continue": continue_token}, "items": list(items)}


class StubApi(Rest):
    """A stub API server. `list_response` gets the list call's number; `lease` is whether the run's Lease exists."""

    def __init__(self, list_response: Callable[[int], dict[str, Any]], *, lease: bool = True) -> None:
        self._list_response = list_response
        self._lease = lease
        self.list_calls = 0

    def get(self, path: str, kind: type[Any], *_: Any, **__: Any) -> Any:
        if path.endswith("/configmaps"):
            self.list_calls += 1
            return msgspec.convert(self._list_response(self.list_calls), kind)
        if not self._lease:
            raise RestError(f"GET {path}: 404 not found", 404)
        return msgspec.convert({"metadata": {}, "spec": {"holderIdentity": RUN}}, kind)


def check_writes(api: StubApi, samples: list[Sample]) -> Check:
    times = FaultTimes(injected=INJECTED, rollback_finished=HEALED)
    return acknowledged_writes.of_api(samples, read_back(api, RUN, samples), times, WallClock())
