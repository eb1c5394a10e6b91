"""A journal names the process of its run. The same number may belong to another process by now, since a restart of the
machine to any; and on another host it says nothing."""

from __future__ import annotations

import msgspec
import psutil
import pytest

from evenkeel.safety.process import Process


def test_a_pid_that_was_given_again_is_not_the_run() -> None:
    this = Process.this()
    assert this.alive
    for other in ({"started": this.started - 1}, {"boot": "another"}, {"host": "another"}, {"pid": 1}):
        assert not msgspec.structs.replace(this, **other).alive


def test_a_changed_wall_clock_does_not_make_a_living_run_look_dead(monkeypatch: pytest.MonkeyPatch) -> None:
    """Setting the clock moves the boot time that the kernel reports."""
    this, created, booted = Process.this(), psutil.Process().create_time(), psutil.boot_time()
    monkeypatch.setattr(psutil._psplatform, "boot_time", lambda: booted + 3600)
    assert psutil.Process().create_time() != created
    assert this.alive
