"""Ctrl-C during a recovery suite ends the current experiment cleanly, reports it and starts no other."""

from __future__ import annotations

import pytest

pytest_plugins = ["pytester"]

SUITE = """
import os, signal
import pytest
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.audit.expect import VerdictUnknown

# Whoever runs the tests in the background of a shell has Ctrl-C ignored, and so have all that they start.
signal.signal(signal.SIGINT, signal.default_int_handler)

@pytest.fixture(scope="session")
def evenkeel_disruption():
    return None

@pytest.fixture(scope="session")
def evenkeel_audits():
    return None

@pytest.fixture(autouse=True)
def swallowing(monkeypatch):
    def ends_in_order(name, *_):
        with open("begun", "a") as file:
            print(name, file=file)
        try:
            os.kill(os.getpid(), signal.SIGINT)
        except KeyboardInterrupt:
            pass
        return Result(name=name, verdict="pass", injected="2026-01-01T00:00:00.000Z")
    monkeypatch.setattr(runner, "run", ends_in_order)

def test_the_first(run):
    run("pod-kill")
    with pytest.raises(VerdictUnknown, match="the running experiment was ended"):
        run("node-drain")

def test_the_second(run):
    run("container-kill")
"""


def test_interrupted_experiment_is_reported_and_no_other_starts(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(SUITE)
    done = pytester.runpytest_subprocess("-pevenkeel.audit.plugin", "-pevenkeel.chaos.plugin", "-pno:cacheprovider")
    assert done.ret == pytest.ExitCode.INTERRUPTED
    done.assert_outcomes(passed=1)
    done.stdout.fnmatch_lines(["*the running experiment was ended*"])
    assert (pytester.path / "begun").read_text().split() == ["pod-kill"]
