"""The pytest hooks that connect the blocks of a `Chaos` with the outcomes and reports of the tests."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import TracebackType

import pytest

from evenkeel.base import progress
from evenkeel.base.confidentiality import free_text, redact
from evenkeel.base.crash import InternalError
from evenkeel.base.result.model import Verdict
from evenkeel.base.timing import clock
from evenkeel.chaos.checks.verdict import Decision
from evenkeel.chaos.safety.interrupt import MESSAGE, Interrupted
from evenkeel.chaos.safety.monitor import Stopped
from evenkeel.report import failed_tests
from evenkeel.testing import attachments, terminal, timeline
from evenkeel.testing.api import Chaos
from evenkeel.testing.block_record import BlockRecord
from evenkeel.testing.clients import Journey, recorded_calls

_HIDDEN_PACKAGES = ("evenkeel", "contextlib")


class Reporting:
    """A pytest plugin that the fixture `chaos` registers."""

    def __init__(self, chaos: Chaos, config: pytest.Config) -> None:
        self._records = chaos._records
        self._clients = chaos._clients
        self._faults = chaos._faults
        self._with_check = chaos._with_check
        self._with_logs = bool(config.getoption("evenkeel_pod_logs"))
        self._write = terminal.line_writer(config)
        self._test_started = clock.now()

    def pytest_runtest_logstart(self) -> None:
        """Drop the records of finished blocks and clients that no later test can assert on."""
        self._test_started = clock.now()
        self._records[:] = [record for record in self._records if record.fixture or record.closed is None]
        if not self._records:
            self._clients[:] = [client for client in self._clients if client._final is None]

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, request: pytest.FixtureRequest) -> Generator[None, object, object]:
        __tracebackhide__ = True
        earlier_count = len(self._records)
        with self._running():
            value = yield
        opened = [record for record in self._records[earlier_count:] if not record.fixture]

        def assign(fixture: str) -> None:
            for record in opened:
                record.fixture = fixture

        assign(request.fixturename or "")
        request.addfinalizer(lambda: assign(""))
        return value

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self) -> Generator[None, object, object]:
        __tracebackhide__ = True
        with self._running(), self._verifying():
            result = yield
        self._with_check.require_entered()
        for run in (record.run for record in self._records if record.closed is None):
            stops = [] if run.monitor.trigger is None else [_stopped_by(run.monitor.trigger.message)]
            if problems := stops + run.problems:
                pytest.fail(f"{run.experiment.name}: {'; '.join(problems)}", pytrace=False)
        return result

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self) -> Generator[None, object, object]:
        __tracebackhide__ = True
        with self._running(), self._verifying():
            result = yield
        self._with_check.require_entered()
        return result

    @contextmanager
    def _verifying(self) -> Iterator[None]:
        """After the enclosed code, check in Prometheus that the cluster has recovered from each closed block.

        The test fails if it has not. If the enclosed code raises an exception, the check is skipped here and happens in
        the test's teardown.
        """
        __tracebackhide__ = True
        yield
        problems = []
        for record in [record for record in self._records if not record.run.interrupted]:
            problems.append(record.verify_recovery(self._faults))
            if record.run.interrupted:  # a signal came during the check
                raise Interrupted(MESSAGE)
        if any(problems):
            pytest.fail("\n".join(filter(None, problems)), pytrace=False)

    @contextmanager
    def _running(self) -> Iterator[None]:
        """Show progress on the terminal while the enclosed code runs, and turn `Stopped` into a test failure.

        A stop condition of a fixture's block raises `Stopped` in the test's code. Otherwise pytest would treat that
        like Ctrl-C and end the run.
        """
        try:
            with progress.reporting_to(self._write):
                yield
        except Stopped as stop:
            raise pytest.fail.Exception(_stopped_by(str(stop)), pytrace=False) from None

    @pytest.hookimpl(wrapper=True, tryfirst=True)  # the outermost wrapper sees the final outcome
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Record the test's outcome in the blocks that it relied on, and add their timeline to a failure's report.

        A test relies on every block that is still open, on those that it has opened itself, and on those of its
        fixtures.
        """
        fixtures = getattr(item, "fixturenames", ())
        records = [record for record in self._records if record.closed is None or record.fixture in ("", *fixtures)]
        if call.excinfo is not None and "chaos" in fixtures and not item.config.getoption("fulltrace", default=False):
            failed_tests.is_from_evenkeel(call.excinfo.value)
            call.excinfo = _without_our_frames(call.excinfo, item.path)
        report = yield
        if not free_text.is_quoted() and any(isinstance(client, Journey) for client in self._clients):
            # What pytest has captured includes the logs of the journey's libraries, and the output of its processes.
            report.sections = [(title, free_text.keep(text, title)) for title, text in report.sections]
        if not report.passed:
            self._with_check.forget()  # the test may have ended before it could enter its blocks
        for record in records:
            if report.failed or report.when == "call":
                record.add_outcome(_outcome(item, call, report))
            if record.closed is not None and record.attachments is None:
                record.attachments = attachments.read(record.run, record.closed, with_logs=self._with_logs)
            record.publish(item, self._clients)
            # Mark the fault in Grafana once its result is final: after the teardown, unless a fixture holds the block.
            if report.when == "teardown" and record.closed is not None and not record.fixture:
                with progress.reporting_to(self._write):
                    record.annotate()
        if report.failed and (records or "chaos" in fixtures):
            self._explain(report, records)
        return report

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if note := free_text.note():
            terminalreporter.write_line(note)

    def _explain(self, report: pytest.TestReport, records: list[BlockRecord]) -> None:
        runs = [record.run for record in records]
        since = min([self._test_started, *(run.times.started for run in runs)])
        calls = [call for client in self._clients for call in recorded_calls(client) if call.end >= since]
        changes = dict.fromkeys(f"Not done by Evenkeel: {change.text}" for run in runs for change in run.interference)
        if text := "\n".join(filter(None, [timeline.describe(runs, calls), *changes])):
            if add_section := getattr(report.longrepr, "addsection", None):
                add_section(timeline.TITLE, text)
            else:
                report.sections.append((timeline.TITLE, text))
        if self._with_logs:
            report.sections += [section for record in records for section in (record.attachments or {}).items()]


def _stopped_by(condition: str) -> str:
    return f"stopped by a stop condition: {condition}"


def _outcome(item: pytest.Item, call: pytest.CallInfo[None], report: pytest.TestReport) -> Decision:
    name = redact.text(item.name)
    if report.passed:
        return Decision(Verdict.PASS, f"{name} passed")
    if report.skipped:
        return Decision(Verdict.UNKNOWN, f"{name} was skipped, or failed as expected")
    cause = "" if call.excinfo is None else f": {failed_tests.describe_error(call.excinfo.value, item.path)[0]}"
    return Decision(Verdict.FAIL, f"{name} failed{redact.message(cause)[: failed_tests.MAX_MESSAGE_LENGTH]}")


def _without_our_frames(
    failure: pytest.ExceptionInfo[BaseException], file: Path
) -> pytest.ExceptionInfo[BaseException]:
    """Return the failure without Evenkeel's frames in its traceback and its causes, unless Evenkeel has crashed.

    Those frames don't help the test's author, and pytest would print their arguments, which may contain credentials.
    """
    if isinstance(failure.value, InternalError):
        return failure
    error: BaseException | None = failure.value.with_traceback(_filtered(failure.tb, file))
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        cause = error.__cause__ or error.__context__
        if cause is not None and cause.__traceback__ is not None:
            cause.__traceback__ = _filtered(cause.__traceback__, file)
            if cause.__traceback__ is None:
                error.__cause__ = None  # as `raise ... from None`
        error = cause
    return pytest.ExceptionInfo.from_exception(failure.value)


def _filtered(traceback: TracebackType | None, file: Path) -> TracebackType | None:
    kept = []
    while traceback is not None:
        frame = traceback.tb_frame
        package = frame.f_globals.get("__name__", "").partition(".")[0]
        if package not in _HIDDEN_PACKAGES or frame.f_code.co_filename == str(file):
            kept.append(traceback)
        traceback = traceback.tb_next
    for entry in reversed(kept):
        traceback = TracebackType(traceback, entry.tb_frame, entry.tb_lasti, entry.tb_lineno)
    return traceback
