"""An example that runs on the lab, and what its clients see."""

from __future__ import annotations

import urllib.error
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Event, Thread

from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.system import Place
from tests.lab.added import added

READY_S = 120.0


def kubectl(lab: Lab, *words: str, manifest: str = "") -> str:
    """What kubectl says on a node; it is given the manifest, if there is one."""
    given = ["-f", "-"] if manifest else []
    done = lab.exec("master-1", ["kubectl", *words, *given], 180, stdin=manifest or None)
    assert done.returncode == 0, done.stderr
    return done.stdout


@contextmanager
def running(lab: Lab, system: str, example: Path, missing: Callable[[Place], list[str]]) -> Iterator[Place]:
    """An example, with the system that it needs, for as long as the block lasts. It begins when nothing is missing."""
    with added(lab, system) as place:
        kubectl(lab, "apply", manifest=example.read_text())
        try:
            readiness.wait_for(str(example), lambda: missing(place), READY_S)
            yield place
        finally:
            kubectl(lab, "delete", manifest=example.read_text())


def status(url: str, method: str = "GET") -> int:
    """0: no answer."""
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=3) as answer:
            return int(answer.status)
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return 0


@contextmanager
def asked(url: str) -> Iterator[Counter[int]]:
    """Twenty requests a second for as long as the block lasts: how often each status was the answer."""
    answers, enough = Counter[int](), Event()

    def ask() -> None:
        while not enough.wait(0.05):
            answers[status(url)] += 1

    asking = Thread(target=ask)
    asking.start()
    try:
        yield answers
    finally:
        enough.set()
        asking.join()
