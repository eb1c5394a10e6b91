"""The pytest plugin that records a run in run.json while it goes on, and renders the reports at its end.

Without `--run-dir` nothing is written, and `get_recorder` gives access to the run. Results arrive as the
`user_properties` of test reports:

    record_property("evenkeel.control", {...})       as `evenkeel.base.result.model.Control`
    record_property("evenkeel.experiment", {...})    as `evenkeel.base.result.model.Experiment`
    record_property("evenkeel.load", {...})          as `evenkeel.base.result.model.Load`

Other plugins leave the run's header, failure matrix and coverage at the keys of `evenkeel.report.stash`.

Every selected control is in run.json from the start, as `unknown`, so that a killed run shows what it did not evaluate.
A pytest failure that no verdict accounts for is recorded as a failed control of its own (see `failed_tests`).
"""

from __future__ import annotations

from collections.abc import Generator, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any, cast

import msgspec
import pytest

from evenkeel.base.result.model import (
    TESTS_LAYER,
    Control,
    Experiment,
    Load,
    State,
    Verdict,
)
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.verdict import decide, summarize
from evenkeel.base.wording import relative_path
from evenkeel.report import failed_tests, origin, runs
from evenkeel.report.stash import (
    CONFORMANCE_KEY,
    COVERAGE_KEY,
    HEADER_KEY,
    MATRIX_KEY,
    ORIGIN_KEY,
    PLAN_KEY,
    WRITER_KEY,
)
from evenkeel.report.writer import RunHeader, RunWriter

CONTROL_PROPERTY = "evenkeel.control"
PLANNED_FAILURE = ("evenkeel.planned", "fail")  # of a test whose failure the run's plan has
MEASUREMENT_PROPERTIES: dict[str, type[Experiment] | type[Load]] = {
    "evenkeel.experiment": Experiment,
    "evenkeel.load": Load,
}
PLUGIN_NAME = "evenkeel-recorder"

_UNFINISHED = Control(
    id="pytest",
    title="The run comes to its end",
    layer=TESTS_LAYER,
    verdict=Verdict.UNKNOWN,
    reason="the run was interrupted",
)
"""Shows an interruption that left no control unevaluated, in the formats that list nothing but results."""


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Start recording. This hook runs last, so a run with invalid options leaves no files."""
    config = session.config
    if config.getoption("collectonly", default=False):
        return
    config.option.continue_on_collection_errors = True  # they fail the run, and the other controls are still evaluated
    start(config)


def start(config: pytest.Config) -> None:
    """Register the recorder.

    Raises:
        pytest.UsageError: The run directory is not writable, or `--since` names no run.
    """
    if WRITER_KEY in config.stash:
        config.pluginmanager.register(Recorder(config, config.stash[WRITER_KEY]), PLUGIN_NAME)
        return
    is_xdist_worker = hasattr(config, "workerinput")  # it sees only a part of the run
    directory = None if is_xdist_worker else config.getoption("evenkeel_run_dir", default=None)
    since = config.getoption("evenkeel_since", default=None)
    provenance = config.stash.get(ORIGIN_KEY, None) or origin.collect(
        config.getoption("evenkeel_manifests", default=None) or (),
        config.getoption("evenkeel_approved_by", default=None) or "",
    )
    try:
        writer = RunWriter(Path(directory) if directory else None, provenance, since=Path(since) if since else None)
        config.pluginmanager.register(Recorder(config, writer), PLUGIN_NAME)
    except runs.NoRunError as error:
        raise pytest.UsageError(f"--since {since}: {error}") from error
    except OSError as error:
        raise pytest.UsageError(
            f"--run-dir {directory}: {error.strerror or error}; choose a new directory that you can write to"
        ) from error


def get_recorder(config: pytest.Config) -> Recorder | None:
    """Return the session's recorder, or None if the options were rejected before the run began."""
    recorder = config.pluginmanager.get_plugin(PLUGIN_NAME)
    return recorder if isinstance(recorder, Recorder) else None


def _annotate(
    report: pytest.TestReport | pytest.CollectReport,
    node: pytest.Item | pytest.Collector,
    call: pytest.CallInfo[Any] | None,
) -> None:
    """Attach what only the process that runs a test knows. These are plain values, which pytest-xdist can send."""
    test: dict[str, Any] = {
        "name": failed_tests.name_of(node),
        "file": relative_path(str(node.path)),
        "built_in": failed_tests.is_built_in(node),
    }
    if report.failed and call is not None and call.excinfo is not None:
        test["cause"], test["line"] = failed_tests.describe_error(call.excinfo.value, node.path)
        test["deliberate"] = isinstance(call.excinfo.value, pytest.fail.Exception)
    report.__dict__["evenkeel_test"] = test


def _described_test(report: pytest.TestReport | pytest.CollectReport) -> dict[str, Any]:
    """Return what `_annotate` attached. The report of a crashed pytest-xdist worker has only a node id."""
    return getattr(report, "evenkeel_test", None) or {"name": report.nodeid, "file": report.fspath}


class Recorder:
    """A pytest plugin that collects the results of one run for its `writer`."""

    def __init__(self, config: pytest.Config, writer: RunWriter) -> None:
        self.config = config
        self.writer = writer
        self.run = writer.run
        self.run.timings = str(config.getoption("evenkeel_timings", default=None) or "")
        self.run.strict = bool(config.getoption("evenkeel_strict_verdicts", default=False))
        self.is_continued = WRITER_KEY in config.stash
        # By the test's name; a placeholder until it is evaluated.
        self.controls = {control.id: control for control in self.run.controls}
        self.failures: dict[str, Control] = {}  # by the test's name
        self.passed_tests: list[str] = []
        self.skipped_tests: dict[str, str] = {}
        self.interrupted = False
        self.measurements: dict[tuple[str, ...], Experiment | Load] = {}  # each once, even if tests share it
        self.collected = False  # whether pytest has collected the tests
        if writer.directory is not None:
            self.assemble()
            writer.save()  # fail early if the directory is not writable

    @property
    def experiments(self) -> list[Experiment]:
        """The experiments recorded so far, in order."""
        return [result for result in self.measurements.values() if isinstance(result, Experiment)]

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Record every selected control as `unknown`."""
        self.collected = True
        for item in session.items:
            if declared := getattr(getattr(item, "function", None), "evenkeel_control", None):
                planned = {
                    **declared.as_dict(),
                    "verdict": Verdict.UNKNOWN,
                    "reason": "not evaluated: the run ended before this control",
                    "reason_code": ReasonCode.NOT_REACHED,
                }
                self.controls[failed_tests.name_of(item)] = msgspec.convert(planned, Control)
        self.save()
        self.writer.mark_as_latest()

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(
        self, collector: pytest.Collector
    ) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
        """Add the collector's name and error to its report."""
        report = yield
        if not report.passed:
            _annotate(report, collector, getattr(report, "call", None))
        return report

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Add the test's name and error to its report."""
        report = yield
        _annotate(report, item, call)
        return report

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Record a file or directory that could not be collected, or that skips itself."""
        if report.failed:
            self._add_failure(report)
        elif report.skipped:
            name = _described_test(report)["name"]
            self.skipped_tests[name] = failed_tests.skip_reason(report, name)

    def pytest_keyboard_interrupt(self) -> None:
        """Note the interruption, because `pytest.exit` can end a run early with any exit code."""
        self.interrupted = True

    def _add_failure(self, report: pytest.TestReport | pytest.CollectReport) -> None:
        test = _described_test(report)
        cause = test.get("cause") or report.longreprtext.strip().rpartition("\n")[2]
        failure = failed_tests.failed_control(test["name"], report.when or "", cause, test["file"], test.get("line"))
        self.failures.setdefault(failure.id, failure)

    def _fails_by_verdict(self, report: pytest.TestReport) -> bool:
        """Return whether the test failed only because of its control's verdict, and not because of an error.

        That verdict is `fail`, or in a strict run `unknown` if the test ended deliberately with `pytest.fail`.
        """
        if report.when == "call" and PLANNED_FAILURE in report.user_properties:
            return True
        verdicts = [
            cast(Any, value).get("verdict") for name, value in report.user_properties if name == CONTROL_PROPERTY
        ]
        if report.when == "teardown" or not verdicts:
            return False
        by_strictness = (
            self.run.strict and verdicts[-1] == Verdict.UNKNOWN and _described_test(report).get("deliberate")
        )
        return bool(verdicts[-1] == Verdict.FAIL or by_strictness)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Record a failure in any phase of a test, and the results of a finished test."""
        test = _described_test(report)
        if report.failed and not self._fails_by_verdict(report):
            self._add_failure(report)
        elif report.passed and report.when == "call" and not test.get("built_in"):
            self.passed_tests.append(test["name"])
        elif report.skipped and not test.get("built_in") and test["name"] not in self.controls:
            self.skipped_tests[test["name"]] = failed_tests.skip_reason(report, test["name"])
        if report.when != "teardown":
            return
        for name, value in report.user_properties:
            if name == CONTROL_PROPERTY:
                self.controls[test["name"]] = self._convert_result(value, Control)
        self._add_measurements(test["name"], report.user_properties)
        self.save()

    def _add_measurements(self, test: str, properties: Iterable[tuple[str, object]]) -> None:
        """Record the experiments and load tests of a test. If its control is waived, so are their failures."""
        control = self.controls.get(test)
        waived = control is not None and control.verdict is Verdict.WAIVED
        for name, value in properties:
            if name in MEASUREMENT_PROPERTIES:
                result = self._convert_result(value, MEASUREMENT_PROPERTIES[name])
                if waived and result.verdict is Verdict.FAIL:  # or the run would be FAIL with exit code 0
                    result = msgspec.structs.replace(result, verdict=Verdict.WAIVED)
                self.measurements[name, result.name, result.target, result.started or ""] = result

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Finalize run.json, render the reports, and set pytest's exit code from the run's verdict.

        The run counts as interrupted if pytest was aborted, or if it ended before a selected control. A run that
        stopped with a usage error before its tests were collected is discarded.
        """
        if not self.collected and session.exitstatus == pytest.ExitCode.USAGE_ERROR:
            if not self.is_continued:
                self.writer.discard()
            return
        has_unevaluated = any(control.reason_code is ReasonCode.NOT_REACHED for control in self.controls.values())
        aborted = self.interrupted or session.exitstatus in (
            pytest.ExitCode.INTERRUPTED,
            pytest.ExitCode.INTERNAL_ERROR,
        )
        state = State.INTERRUPTED if has_unevaluated or aborted else State.FINISHED
        if aborted:
            for item in session.items:  # the interrupted test has sent no report
                self._add_measurements(failed_tests.name_of(item), item.user_properties)
        if aborted and not has_unevaluated:
            self.controls[_UNFINISHED.id] = _UNFINISHED
        self.assemble()
        self.run.state = state
        session.exitstatus = decide(self.run, int(session.exitstatus)).exit_code or pytest.ExitCode.OK
        if self.is_continued:
            return
        try:
            self.writer.finish(state, int(session.exitstatus))
        except OSError as error:
            self.writer.add_error(
                f"the report could not be written: {self.writer.directory}: {error.strerror or error}"
            )
            if session.exitstatus == pytest.ExitCode.OK:
                session.exitstatus = pytest.ExitCode.USAGE_ERROR

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the summary and the path of the report."""
        if self.writer.directory is None:
            return
        from evenkeel.report.terminal import short_text

        terminal = terminalreporter._tw
        summary = short_text.render(
            [self.run], width=min(terminal.fullwidth, 120), color=terminal.hasmarkup, all_command="The report"
        )
        terminalreporter.write_line(f"\n{summary} Report: {self.writer.report_path}")
        for error in self.writer.errors:
            terminalreporter.write_line(f"ERROR: {error}", red=True)

    def save(self) -> None:
        """Write the results so far. A full disk does not end the run, whose results can still be printed."""
        if self.writer.directory is not None:
            self.assemble()
            with suppress(OSError):
                self.writer.save()

    def assemble(self) -> None:
        """Update `run` with the results collected so far."""
        self.run.controls = [*self.controls.values(), *self.failures.values()]
        others = self.failures.keys() | self.controls.keys()
        self.run.passed_tests = [name for name in self.passed_tests if name not in others]
        self.run.skipped_tests = {name: why for name, why in self.skipped_tests.items() if name not in self.failures}
        self.run.experiments = self.experiments
        self.run.loads = [result for result in self.measurements.values() if isinstance(result, Load)]
        self.run.matrix = self.config.stash.get(MATRIX_KEY, None)
        self.run.coverage = self.config.stash.get(COVERAGE_KEY, None)
        cluster = self.run.cluster
        self.writer.set_header(self.config.stash.get(HEADER_KEY, RunHeader()))
        if self.is_continued:
            self.run.cluster = cluster
        if add_plan := self.config.stash.get(PLAN_KEY, None):
            add_plan(self.run)
        if assess := self.config.stash.get(CONFORMANCE_KEY, None):
            self.run.conformance = assess(self.run)
        summarize(self.run)

    def _convert_result[T: msgspec.Struct](self, result: Any, kind: type[T]) -> T:
        """Convert a test's result to `kind`. An invalid one keeps its name and gets the verdict `unknown`."""
        try:
            return msgspec.convert(result, kind)
        except msgspec.ValidationError as error:
            identity = {name: str(result.get(name, "?")) for name in ("id", "name", "title", "fault", "target")}
            reason = f"the result does not match the schema of run.json: {error}"
            self.writer.add_error(f"{result.get('id') or result.get('name')}: {reason}")
            return msgspec.convert({**identity, "verdict": Verdict.UNKNOWN, "reason": reason}, kind)
