"""An independent measurement of outages, against which observations are checked."""

from __future__ import annotations

import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from evenkeel.base.result.model import Run
from evenkeel.chaos.result import parse_timestamp

TOLERANCE_S = 1.5  # curl waits for up to a second before it asks again


@contextmanager
def outages_seen_by_curl(url: str) -> Iterator[list[list[float]]]:
    """Yield a list that gets the Unix times of the start and the end of each outage."""
    outages: list[list[float]] = []
    done = threading.Event()

    def ask() -> None:
        while not done.wait(0.1):
            sent = time.time()
            if subprocess.run(["curl", "-fs", "--noproxy", "*", "-m", "1", url], capture_output=True).returncode:
                if not outages or sent - outages[-1][1] > 1:
                    outages.append([sent, sent])
                outages[-1][1] = time.time()

    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield outages
    finally:
        done.set()
        thread.join()


def approximately(outages: list[list[float]], run: Run) -> list[object]:
    """Return what equals those of curl's outages that were during the observation, and longer than its tolerance."""
    began, ended = (parse_timestamp(at or "") for at in (run.experiments[-1].started, run.experiments[-1].finished))
    return [
        pytest.approx([start, end], abs=TOLERANCE_S, rel=0)
        for start, end in outages
        if began < end and start < ended and end - start > TOLERANCE_S
    ]


def outages_in_report(run: Run, probe: str) -> list[tuple[str, list[float]]]:
    """Return the cause and the Unix times of each outage of a probe that is longer than curl's tolerance."""
    return [
        (f"{experiment.name} {experiment.target}", [parse_timestamp(window.start), parse_timestamp(window.end)])
        for experiment in run.experiments
        for request in experiment.targets
        for window in request.outage_windows
        if request.name == probe and window.duration_s > TOLERANCE_S
    ]
