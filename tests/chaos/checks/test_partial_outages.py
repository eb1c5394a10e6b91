"""A service that keeps failing a share of its requests has an outage, however short each gap between successes is."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, ProbeRecording, Sample
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)


def samples(pattern: str) -> list[Sample]:
    """Return ten probes a second: x failed, and a dot succeeded."""
    outcomes = [ProbeOutcome.STATUS if mark == "x" else ProbeOutcome.OK for mark in f"...{pattern}..."]
    return [Sample.of("probe", n, n / 10, n / 10, n / 10 + 0.01, outcome) for n, outcome in enumerate(outcomes)]


@pytest.mark.parametrize(
    ("pattern", "seconds", "share"),
    [
        pytest.param("xxxxxxx..." * 20, 20, 0.7, id="seven of ten"),
        pytest.param("x........." * 40, 39, 0.1, id="one of ten"),
        pytest.param(("x" * 40 + "...") * 3, 12, 0.95, id="long outages with short breaks"),
        pytest.param("xxx" + "." * 40 + "xxx", 0, 0, id="two blips"),
        pytest.param(("x" + "." * 40) * 10, 0, 0, id="rare failures"),
        pytest.param(("x" * 10 + "." * 60) * 6, 0, 0, id="separate outages"),
    ],
)
def test_a_partial_outage_lasts_from_its_first_failure_to_its_last(pattern: str, seconds: float, share: float) -> None:
    partial = compute_outage(samples(pattern), 0.1).partial()
    assert partial.length == pytest.approx(seconds, abs=0.6)
    assert partial.share == pytest.approx(share, abs=0.02)


def test_a_partial_outage_meets_the_stop_condition() -> None:
    probe = Probe(name="app", kind="app", url="", interval_s=0.1)
    recording = ProbeRecording(probes=[probe], samples={"app": samples("xxxxxxx..." * 4)})
    assert "of the requests to app have failed" in ongoing_outages.exceeded([recording], 3, since=0, now=4.5)


def test_a_partial_outage_over_the_limit_fails_the_experiment(api: FakeApi, settings: Settings, tmp_path: Path) -> None:
    policy = tmp_path / "policy.yaml"
    policy.write_text("extends: lab\nbudgets: {F-01: {app: 2}}\n")
    api.app_outage_s = 4.0
    api.app_fails = lambda: clock.now() % 0.6 < 0.4
    result = runner.run("pod-kill", replace(settings, policy=str(policy)))
    assert [request.verdict for request in result.targets if request.name == "app"] == ["fail"], result.reason
    assert all(phase.since_injection_s > 3 for phase in result.phases if phase.subject == "app")
