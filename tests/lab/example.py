"""Helpers that deploy an example on the lab and send requests to it."""

from __future__ import annotations

import urllib.error
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Event, Thread

from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from tests.lab.reference_systems import installed_system

READY_S = 120.0


def kubectl(lab: Cluster, *words: str, manifest: str = "") -> str:
    """Run kubectl on a control-plane node, with `manifest` on stdin if given, and return its output."""
    given = ["-f", "-"] if manifest else []
    done = lab.exec("master-1", ["kubectl", *words, *given], 180, stdin=manifest or None)
    assert done.returncode == 0, done.stderr
    return done.stdout


@contextmanager
def running(
    lab: Lab, system: str, example: Path, missing: Callable[[SystemAccess], list[str]]
) -> Iterator[SystemAccess]:
    """Deploy an example and the system it needs, and enter the block once `missing` returns nothing."""
    with installed_system(lab, system) as access:
        kubectl(lab, "apply", manifest=example.read_text())
        try:
            readiness.wait_for(str(example), lambda: missing(access), READY_S)
            yield access
        finally:
            kubectl(lab, "delete", manifest=example.read_text())


def status(url: str, method: str = "GET") -> int:
    """Return the HTTP status of a request, or 0 if there is no response."""
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=3) as answer:
            return int(answer.status)
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return 0


@contextmanager
def continuous_requests(url: str) -> Iterator[Counter[int]]:
    """Send up to 20 requests per second during the block, and yield a count of the response statuses."""
    responses, stop_event = Counter[int](), Event()

    def ask() -> None:
        while not stop_event.wait(0.05):
            responses[status(url)] += 1

    asking = Thread(target=ask)
    asking.start()
    try:
        yield responses
    finally:
        stop_event.set()
        asking.join()
