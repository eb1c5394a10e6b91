"""A journal identifies its runner by more than the PID, which can be reused and means nothing on another host."""

from __future__ import annotations

import msgspec
import psutil
import pytest

from evenkeel.chaos.safety.process import Process


def test_reused_pid_is_not_mistaken_for_the_runner() -> None:
    process = Process.current()
    assert process.alive
    for difference in ({"started": process.started - 1}, {"boot": "another"}, {"host": "another"}, {"pid": 1}):
        assert not msgspec.structs.replace(process, **difference).alive


def test_wall_clock_change_does_not_make_a_live_runner_look_dead(monkeypatch: pytest.MonkeyPatch) -> None:
    """Setting the clock moves the boot time that the kernel reports."""
    process = Process.current()
    created = psutil.Process().create_time()
    booted = psutil.boot_time()
    monkeypatch.setattr(psutil._psplatform, "boot_time", lambda: booted + 3600)
    assert psutil.Process().create_time() != created
    assert process.alive
