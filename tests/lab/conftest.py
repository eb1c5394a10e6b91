"""The `lab` fixture, which uses the running lab or starts one for the test session, and a profile for slow hosts."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab import start, state, stop
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import Topology
from tests.lab import team
from tests.nightly_parts import control_planes_for


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Run the whole path first. Its audit needs a new lab, in which no fault has moved or restarted a pod."""
    items.sort(key=lambda item: item.path.name != "test_the_whole_path.py")


@pytest.fixture(scope="session")
def lab(request: pytest.FixtureRequest) -> Iterator[Lab]:
    """A lab with fast timings and three workers. `control_planes_for` decides the number of control-plane nodes."""
    try:
        yield Lab.open()
        return
    except ClusterError:
        pass
    capture = request.config.pluginmanager.getplugin("capturemanager")

    def say(text: str) -> None:
        with capture.global_and_fixture_disabled():
            print(f"\n[lab] {text}", end="", flush=True)  # noqa: T201  # minutes without a word look like a hang

    markers = [item.get_closest_marker("nightly") for item in request.session.items]
    control_planes = control_planes_for({marker.kwargs["part"] if marker else None for marker in markers})
    start.up(state.home(), Topology(control_planes=control_planes), prepare(say), say)
    start.prepare_for_audit(state.home(), say)
    yield Lab.open()
    stop.down(state.home())


@pytest.fixture
def slow_host_policy(tmp_path: Path) -> Path:
    """The lab's profile with 30 s for every recovery, for tests that need a verdict but are not about speed.

    An experiment keeps the lab at 80 to 90 % of two cores. On a slower host, a pod is replaced in 7 s instead of 2 s.
    """
    file = tmp_path / "slow-host.yaml"
    file.write_text("extends: lab\nrecovery_budget_s: 30\nbudgets: {F-01: {app: 0, replacement-ready: 30}}\n")
    return file


@pytest.fixture(scope="module")
def broken_workload(lab: Lab) -> Iterator[None]:
    """Somebody else's Pending pod beside the reference application. Tests of `prove` and of the library use this."""
    with team.broken_workload(lab, "reference"):
        yield


@pytest.fixture
def editor(lab: Lab, tmp_path: Path) -> Iterator[Settings]:
    """The settings of an account with only `edit` in the reference application's namespace."""
    with team.editor(lab, "reference", tmp_path) as settings:
        yield settings
        runner.clean_up(settings)
