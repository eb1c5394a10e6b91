"""The machine is suspended for an hour, which the monotonic clock does not count. The clocks are simulated."""

from __future__ import annotations

import time

import msgspec
import pytest

from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.history.sample import ProbeRecording, suspended_s

pytestmark = pytest.mark.integration(simulated=True)


def test_suspended_time_is_the_difference_between_two_clocks(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    before = suspended_s()
    real_gettime = time.clock_gettime
    monkeypatch.setattr(time, "clock_gettime", lambda clock: real_gettime(clock) + 3600.0)
    assert suspended_s() - before == pytest.approx(3600.0, abs=1.0)


def test_result_is_unknown_when_the_machine_was_suspended(
    lenient_settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    read = Prober.recording

    def recording_with_suspend(prober: Prober) -> ProbeRecording:
        recording = read(prober)
        ended = recording.suspended_s is not None
        return msgspec.structs.replace(recording, suspended_s=3600.0 if ended else None)

    monkeypatch.setattr(Prober, "recording", recording_with_suspend)
    result = runner.run("pod-kill", lenient_settings)
    assert result.verdict == "unknown", result.reason
    assert "suspended for 3600.0 s" in result.reason
