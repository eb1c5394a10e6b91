"""The `lab` fixture, which uses the running lab or starts one for the test session."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab import start, state, stop
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import Topology


@pytest.fixture(scope="session")
def lab(request: pytest.FixtureRequest) -> Iterator[Lab]:
    """A lab of three control planes and three workers with fast timings, all nodes on."""
    try:
        yield Lab.open()
        return
    except ClusterError:
        pass
    capture = request.config.pluginmanager.getplugin("capturemanager")

    def say(text: str) -> None:
        with capture.global_and_fixture_disabled():
            print(f"\n[lab] {text}", end="", flush=True)  # noqa: T201  # minutes without a word look like a hang

    start.up(state.home(), Topology(), prepare(say), say)
    start.prepare_for_audit(state.home(), say)
    yield Lab.open()
    stop.down(state.home())
