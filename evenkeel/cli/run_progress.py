"""Shows the progress of `evenkeel run`: one line for the audit, and one for each fault or load test."""

from __future__ import annotations

import shutil
from collections import Counter
from typing import TextIO

import pytest

from evenkeel.audit.control import LAYERS, get_control
from evenkeel.audit.plugin import CONTROL_PROPERTY, READ_ONLY_LAYER_COUNT
from evenkeel.base.confidentiality import redact
from evenkeel.base.result import ha_core
from evenkeel.base.result.model import Verdict
from evenkeel.base.result.verdict import merge
from evenkeel.base.wording import without_ci_commands
from evenkeel.cli.suite_runner import SessionWatcher
from evenkeel.report import failed_tests, wording
from evenkeel.report.recorder import MEASUREMENT_PROPERTIES
from evenkeel.report.stash import PREVIEW_KEY
from evenkeel.report.terminal.conformance import wrap
from evenkeel.report.terminal.console import cut

_DISRUPTIVE_LAYERS = list(LAYERS.values())[READ_ONLY_LAYER_COUNT:]
_ERASE_LINE = "\r\x1b[K"


class Progress(SessionWatcher):
    """A pytest plugin that writes to `stream`. On a terminal, it also shows the control that is running."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream
        self.has_printed = False
        self._test = ""  # the running test, if it is the user's and no control
        self._outcome = Verdict.PASS
        self._audited: Counter[str] = Counter()  # the verdicts of the read-only controls, until they are printed
        self._is_disrupting = False
        self._seconds = 0.0

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        for line in wrap(session.config.stash.get(PREVIEW_KEY, ()), shutil.get_terminal_size().columns):
            self.has_printed = True
            self._write(f"{line}\n")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> None:
        """Announce a control that may take minutes, and before the first one the result of the audit."""
        control = get_control(getattr(item, "function", None))
        self._seconds = 0.0
        self._test = redact.text(item.name) if control is None and not failed_tests.is_built_in(item) else ""
        self._outcome = Verdict.PASS
        if control is not None and control.layer not in _DISRUPTIVE_LAYERS:
            return
        if not self._is_disrupting and self._audited:
            verdict = merge(map(Verdict, self._audited))
            failed = f"{self._audited[Verdict.FAIL]:,} failed, {self._audited[Verdict.UNKNOWN]:,} unknown"
            label = Verdict.PASS if verdict in (Verdict.ADVICE, Verdict.WAIVED) else verdict
            self._print(label, f"Audit of {wording.count(self._audited.total(), 'control')}: {failed}")
        self._is_disrupting = True
        if self.stream.isatty() and (control or self._test):
            self._write(self._line("…", f"{control.id} {control.title}" if control else self._test))

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Print the verdict of a control that measured something. The summary has the others.

        It also prints the outcome of the user's tests, and counts the verdicts of the read-only controls.
        """
        self._seconds += report.duration
        if not report.passed:
            self._outcome = Verdict.FAIL if report.failed else Verdict.NOT_APPLICABLE
        if report.when != "teardown":
            return
        if self._test:
            self._print(self._outcome, self._test, f" ({self._seconds:.0f} s)")
        properties = dict(report.user_properties)
        control = properties.get(CONTROL_PROPERTY)
        if not isinstance(control, dict):
            return
        if control["layer"] not in _DISRUPTIVE_LAYERS:
            if control["verdict"] != Verdict.NOT_APPLICABLE:
                self._audited[control["verdict"]] += 1
        elif properties.keys() & MEASUREMENT_PROPERTIES.keys() or (
            control["verdict"] in (Verdict.PASS, Verdict.FAIL) and control["id"] in ha_core.BY_ID
        ):
            self._print(control["verdict"], f"{control['id']} {control['title']}", f" ({self._seconds:.0f} s)")
            if any(isinstance(value, dict) and value.get("repeated") for _, value in report.user_properties):
                self._print("", wording.REPEATED)
        else:
            self._write("")

    def pytest_sessionfinish(self) -> None:
        """Erase the line of a control that was interrupted."""
        self._write("")

    def _line(self, label: str, text: str, suffix: str = "") -> str:
        width = max(shutil.get_terminal_size().columns, 40) - 1
        return without_ci_commands(f"{label:<7} {cut(text, width - len(suffix) - 8)}{suffix}")

    def _print(self, verdict: str, text: str, suffix: str = "") -> None:
        self.has_printed = True
        self._write(f"{self._line('n/a' if verdict == Verdict.NOT_APPLICABLE else verdict, text, suffix)}\n")

    def _write(self, text: str) -> None:
        self.stream.write(f"{_ERASE_LINE}{text}" if self.stream.isatty() else text)
        self.stream.flush()
