"""Helpers that check and wait for processes that the test did not start itself."""

from __future__ import annotations

import time

import psutil


def is_running(process: psutil.Process) -> bool:
    """Return whether a process is running. A zombie counts as exited, because many containers never reap orphans."""
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


def wait_for_exit(process: psutil.Process, within_s: float = 5.0) -> None:
    """Wait until a process exits. Unlike `psutil.Process.wait`, this does not need the process to be reaped."""
    deadline = time.monotonic() + within_s
    while is_running(process):
        assert time.monotonic() < deadline, f"{process} still runs after {within_s:g} s"
        time.sleep(0.01)
