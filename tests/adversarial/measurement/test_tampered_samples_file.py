"""A samples file that was truncated, deleted or replaced must not pass, even if it holds only successful probes."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.history.probe import Probe
from tests.adversarial.measurement.conftest import OnInjection, current_prober
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)


def truncate_half(path: Path, _: Path) -> None:
    os.truncate(path, path.stat().st_size // 2)


def truncate_last_byte(path: Path, _: Path) -> None:
    os.truncate(path, path.stat().st_size - 1)


def replace_file(path: Path, other: Path) -> None:
    shutil.copy(other, path)


@pytest.mark.parametrize("tamper", [truncate_last_byte, replace_file])
def test_samples_file_changed_after_probing_is_unknown(
    api: FakeApi,
    lenient_settings: Settings,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    tamper: Callable[[Path, Path], None],
) -> None:
    other = tmp_path / "other.samples"
    names = ("api-read", "api-read-reused", "api-write", "app", "app-reused")
    with Prober(Config(probes=[Probe(name=n, url=f"{api.url}/healthz") for n in names], samples=str(other))):
        pass
    stop = Prober.stop

    def stop_and_tamper(prober: Prober) -> None:
        was_alive = prober.alive
        stop(prober)
        if was_alive:
            tamper(prober.path, other)

    monkeypatch.setattr(Prober, "stop", stop_and_tamper)
    result = runner.run("pod-kill", lenient_settings)
    assert result.verdict == "unknown", result.reason
    assert "samples" in result.reason


@pytest.mark.parametrize("tamper", [truncate_half, lambda path, _: path.unlink()], ids=["cut", "removed"])
def test_samples_file_damaged_during_probing_is_unknown(
    lenient_settings: Settings, on_injection: OnInjection, tamper: Callable[[Path, Path], None]
) -> None:
    on_injection(lambda: tamper(current_prober().path, Path()))
    result = runner.run("pod-kill", lenient_settings)
    assert result.verdict == "unknown", result.reason
    assert ".samples" in result.reason
    assert result.healed is not None
