"""The child process of `PytestProcess`: pytest with a plugin that sets up one test once and reruns it on request.

Each line of standard input requests one run. Each line of standard output is a `Reply` in JSON. The first line is the
result of the set-up, each further line is the result of one run, and the last is that of the clean-up.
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
from contextlib import suppress
from pathlib import Path
from queue import SimpleQueue
from typing import NamedTuple

import pytest

from evenkeel.base.confidentiality import free_text

CLEANED_UP = "it is cleaned up"
CLEAN_UP_FAILS = "its clean-up fails"
# A project's `addopts` must not move the test to other processes, deselect it, or let it inject faults of its own.
_OVERRIDDEN = {
    "numprocesses": 0,
    "keyword": "",
    "markexpr": "",
    "evenkeel": False,
    "evenkeel_allow_disruption": False,
    "evenkeel_run_dir": "",
}


class Reply(NamedTuple):
    """The result of the set-up or of a run. All fields are empty for their success."""

    problem: str = ""  # in Evenkeel's words
    kind: str = ""  # of the exception, if there is one
    text: str = ""  # free text

    @classmethod
    def of(cls, error: BaseException, problem: str = "") -> Reply:
        return cls(problem, free_text.kind_of(error), free_text.with_message(error).partition(": ")[2])


def useful_line(output: str) -> str:
    """Return the line of pytest's output that names the error, which is free text, or an empty string."""
    lines = re.findall(r"^(?:E +|ERROR: (?!usage)|\S+: error: |(?=[\w.]+Error: ))(.+)", output, re.MULTILINE)
    return lines[-1] if lines else ""


class Repeater:
    """The pytest plugin. It reserves standard input and output for the parent, and gives the test /dev/null."""

    def __init__(self, timeout_s: float, clean_up_s: float) -> None:
        self._timeout_s = timeout_s
        self._clean_up_s = clean_up_s
        self._requests: SimpleQueue[bool] = SimpleQueue()
        self._input, self._output = os.dup(0), os.dup(1)
        for descriptor in (0, 1):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        """Queue the parent's requests until standard input is closed, which means that the parent is done or dead.

        pytest then has `clean_up_s` seconds to finish before the whole process group is killed, even if a test hangs.
        """
        while os.read(self._input, 1):
            self._requests.put(True)
        self._requests.put(False)
        time.sleep(self._clean_up_s)
        os.killpg(os.getpid(), signal.SIGKILL)

    def _reply(self, reply: Reply) -> None:
        with suppress(BrokenPipeError):  # the parent is dead, and the clean-up must still run
            os.write(self._output, f"{json.dumps(reply)}\n".encode())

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
        if not report.passed:
            self._reply(Reply(f"collecting it has {report.outcome}", text=useful_line(report.longreprtext)))

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        if len(session.items) != 1:
            self._reply(Reply(f"it matches {len(session.items)} tests"))
        elif not _raises_its_failures(session.items[0]):
            self._reply(Reply("a unittest.TestCase or a test with subtests can't be repeated"))
        else:
            return None
        return True

    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> None:
        if call.when == "setup" and call.excinfo is not None:
            error = call.excinfo.value
            if isinstance(error, pytest.FixtureLookupError):
                self._reply(Reply(f"its set-up fails: no fixture {error.argname}"))
            else:
                self._reply(Reply.of(error, "its set-up fails"))
        elif call.when == "teardown":
            self._reply(Reply.of(call.excinfo.value, CLEAN_UP_FAILS) if call.excinfo else Reply(CLEANED_UP))

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None, object, object]:
        test = item.runtest  # not the function: the plugins for async tests take part in this call

        def repeat() -> None:
            self._reply(Reply())
            while self._requests.get():
                self._reply(self._run(test))

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(item, "runtest", repeat)
            return (yield)

    def _run(self, test: Callable[[], None]) -> Reply:
        """Run the test once.

        A test that hangs is interrupted after the timeout. Otherwise no later run could show that the outage has ended.
        """
        timeout = f"no response within {self._timeout_s:g} s"
        signal.signal(signal.SIGALRM, lambda *_: pytest.fail(timeout))
        try:
            try:
                signal.setitimer(signal.ITIMER_REAL, self._timeout_s, self._timeout_s)
                test()
            finally:
                signal.setitimer(signal.ITIMER_REAL, 0)
        except BaseException as error:  # also a skip, such as "the service is unreachable"
            return Reply(timeout) if getattr(error, "msg", None) is timeout else Reply.of(error)
        return Reply()


def _raises_its_failures(item: pytest.Item) -> bool:
    """Return whether the test fails by raising. unittest cases and subtests report to pytest instead."""
    if not isinstance(item, pytest.Function):
        return False
    return not (isinstance(item.instance, unittest.TestCase) or "subtests" in item.fixturenames)


def main(node_id: str, timeout_s: str, clean_up_s: str) -> None:
    """Serve requests until the input ends. The process must lead its group."""
    sys.path.append(str(Path.cwd()))  # for projects that rely on `python -m pytest`
    pytest.main([node_id, "--capture=no", "--color=no"], plugins=[Repeater(float(timeout_s), float(clean_up_s))])
    sys.stderr.flush()
    os.killpg(os.getpid(), signal.SIGKILL)  # no thread or process of the test may stay


if __name__ == "__main__":
    main(*sys.argv[1:])
