"""The child process of `PytestProcess`: pytest with a plugin that sets up one test once and reruns it on request.

Each line of standard input requests one run. Each line of standard output is a JSON string with an error message, which
is empty for a success. The first line is the result of the set-up, and each further line is the result of one run.
"""

from __future__ import annotations

import json
import os
import re
import signal
import sys
import threading
import time
import unittest
from collections.abc import Callable, Generator
from pathlib import Path
from queue import SimpleQueue

import pytest

from evenkeel.base.confidentiality import redact
from evenkeel.chaos.clients.functions.caller import MAX_ERROR_LENGTH, describe

TEARDOWN_S = 10.0
# A project's `addopts` must not move the test to other processes, deselect it, or let it inject faults of its own.
_OVERRIDDEN = {
    "numprocesses": 0,
    "keyword": "",
    "markexpr": "",
    "evenkeel": False,
    "evenkeel_allow_disruption": False,
    "evenkeel_run_dir": "",
}


def useful_line(output: str) -> str:
    """Return the line of pytest's output that names the error, without credentials. It is empty if there is none."""
    lines = re.findall(r"^(?:E +|ERROR: (?!usage)|\S+: error: |(?=[\w.]+Error: ))(.+)", output, re.MULTILINE)
    return redact.message(lines[-1])[:MAX_ERROR_LENGTH] if lines else ""


class Repeater:
    """The pytest plugin. It reserves standard input and output for the parent, and gives the test /dev/null."""

    def __init__(self, timeout_s: float) -> None:
        self._timeout_s = timeout_s
        self._requests: SimpleQueue[bool] = SimpleQueue()
        self._input, self._output = os.dup(0), os.dup(1)
        for descriptor in (0, 1):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        """Queue the parent's requests until standard input is closed, which means that the parent is done or dead.

        pytest then has `TEARDOWN_S` seconds to finish before the whole process group is killed, even if a test hangs.
        """
        while os.read(self._input, 1):
            self._requests.put(True)
        self._requests.put(False)
        time.sleep(TEARDOWN_S)
        os.killpg(os.getpid(), signal.SIGKILL)

    def _reply(self, error: str) -> None:
        os.write(self._output, f"{json.dumps(error)}\n".encode())

    @pytest.hookimpl(wrapper=True)
    def pytest_cmdline_main(self, config: pytest.Config) -> Generator[None, object, object]:
        """Override options before any plugin acts on them."""
        vars(config.option).update(_OVERRIDDEN)
        return (yield)

    @pytest.hookimpl(optionalhook=True, tryfirst=True)
    def pytest_timeout_set_timer(self) -> bool:
        """Disable pytest-timeout, which would apply one timeout to all runs together."""
        return True

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Report a file that can't be imported, or that skips itself."""
        if not report.passed:
            self._reply(f"collecting it has {report.outcome}: {useful_line(report.longreprtext)}".removesuffix(": "))

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        """Run nothing unless there is exactly one test, which fails only by raising an exception."""
        if len(session.items) != 1:
            self._reply(f"it matches {len(session.items)} tests")
        elif not _raises_its_failures(session.items[0]):
            self._reply("a unittest.TestCase or a test with subtests can't be repeated")
        else:
            return None
        return True

    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> None:
        """Report a fixture that fails, and a marker that skips the test."""
        if call.when == "setup" and call.excinfo is not None:
            error = call.excinfo.value
            reason = f"no fixture {error.argname}" if isinstance(error, pytest.FixtureLookupError) else describe(error)
            self._reply(f"its set-up fails ({reason})")

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None, object, object]:
        """Run the test once for each request."""
        test = item.runtest  # not the function: the plugins for async tests take part in this call

        def repeat() -> None:
            self._reply("")
            while self._requests.get():
                self._reply(self._run(test))

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(item, "runtest", repeat)
            return (yield)

    def _run(self, test: Callable[[], None]) -> str:
        """Run the test once, and return why it failed or an empty string.

        A test that hangs is interrupted after the timeout. Otherwise no later run could show that the outage has ended.
        """
        signal.signal(signal.SIGALRM, lambda *_: pytest.fail(f"no response within {self._timeout_s:g} s"))
        try:
            try:
                signal.setitimer(signal.ITIMER_REAL, self._timeout_s, self._timeout_s)
                test()
            finally:
                signal.setitimer(signal.ITIMER_REAL, 0)
        except BaseException as error:  # also a skip, such as "the service is unreachable"
            return describe(error)
        return ""


def _raises_its_failures(item: pytest.Item) -> bool:
    """Return whether the test fails by raising. unittest cases and subtests report to pytest instead."""
    if not isinstance(item, pytest.Function):
        return False
    return not (isinstance(item.instance, unittest.TestCase) or "subtests" in item.fixturenames)


def main(node_id: str, timeout_s: str) -> None:
    """Serve requests until the input ends. The process must lead its group."""
    sys.path.append(str(Path.cwd()))  # for projects that rely on `python -m pytest`
    pytest.main([node_id, "--capture=no", "--color=no"], plugins=[Repeater(float(timeout_s))])
    sys.stderr.flush()
    os.killpg(os.getpid(), signal.SIGKILL)  # no thread or process of the test may stay


if __name__ == "__main__":
    main(*sys.argv[1:])
