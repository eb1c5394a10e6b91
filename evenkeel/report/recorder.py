"""The pytest plugin that records a run in run.json while it goes on, and renders the reports at its end.

Without `--run-dir` nothing is written, and `get_recorder` gives access to the run. Results arrive as the
`user_properties` of test reports:

    record_property("evenkeel.control", {...})       as `evenkeel.result.model.Control`
    record_property("evenkeel.experiment", {...})    as `evenkeel.result.model.Experiment`
    record_property("evenkeel.load", {...})          as `evenkeel.result.model.Load`

The run's header is read from `config.evenkeel_header`, a dict with `cluster`, `profile` and optionally `problems`. The
failure matrix is read from `config.evenkeel_matrix`, and the coverage from `config.evenkeel_coverage`.

Every selected control is in run.json from the start, as `unknown`, so that a killed run shows what it did not evaluate.
A pytest failure that no verdict accounts for is recorded as a failed control of its own (see `failed_tests`).
"""

from __future__ import annotations

import time
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar, cast

import msgspec
import pytest

from evenkeel.confidentiality import private_files
from evenkeel.installation.version import own_version
from evenkeel.report import changes, failed_tests, origin, runs
from evenkeel.result.model import (
    NOT_REACHED,
    TESTS_LAYER,
    Cluster,
    Control,
    Experiment,
    Load,
    Origin,
    Profile,
    Run,
    State,
    Tool,
    Verdict,
    add_seconds,
    timestamp,
)
from evenkeel.wording import relative_path

CONTROL_PROPERTY = "evenkeel.control"
MEASUREMENT_PROPERTIES: dict[str, type[Experiment] | type[Load]] = {
    "evenkeel.experiment": Experiment,
    "evenkeel.load": Load,
}
PLUGIN_NAME = "evenkeel-recorder"
ORIGIN_KEY = pytest.StashKey[Origin]()
"""Where a caller puts the provenance if it is known, because determining it reads the whole repository."""
SOURCES_KEY = pytest.StashKey[dict[str, object]]()
"""Where a caller that has rendered a repository puts the fields of `Cluster` that describe the sources."""

_UNFINISHED = Control(
    id="pytest",
    title="The run comes to its end",
    layer=TESTS_LAYER,
    verdict=Verdict.UNKNOWN,
    reason="the run was interrupted",
)
"""Shows an interruption that left no control unevaluated, in the formats that list nothing but results."""

T = TypeVar("T", bound=msgspec.Struct)


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Register the recorder. This hook runs last, so a run with invalid options leaves no files.

    Raises:
        pytest.UsageError: The run directory is not writable, or `--since` names no run.
    """
    config = session.config
    if config.getoption("collectonly", default=False):
        return
    config.option.continue_on_collection_errors = True  # they fail the run, and the other controls are still evaluated
    is_xdist_worker = hasattr(config, "workerinput")  # it sees only a part of the run
    directory = None if is_xdist_worker else config.getoption("evenkeel_run_dir", default=None)
    try:
        config.pluginmanager.register(Recorder(config, Path(directory) if directory else None), PLUGIN_NAME)
    except OSError as error:
        raise pytest.UsageError(
            f"--run-dir {directory}: {error.strerror or error}; choose a directory that you can write to"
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
    """A pytest plugin that collects the results of one run and writes them to its directory, if it has one."""

    def __init__(self, config: pytest.Config, directory: Path | None) -> None:
        self.config = config
        self.started_monotonic = time.monotonic()
        self.directory = None if directory is None else directory.absolute()
        self.controls: dict[str, Control] = {}  # by the test's name; a placeholder until it is evaluated
        self.failures: dict[str, Control] = {}  # by the test's name
        self.passed_tests: list[str] = []
        self.interrupted = False
        self.measurements: dict[tuple[str, ...], Experiment | Load] = {}  # each once, even if tests share it
        self.page: Path | None = None
        self.errors: list[str] = []  # errors in recording or rendering
        self.earlier = self._load_earlier(config.getoption("evenkeel_since", default=None))
        if self.directory is not None:
            private_files.make_directory(self.directory)
        self.run = Run(
            id=runs.new_id() if self.directory is None else runs.id_for_directory(self.directory),
            started=timestamp(),
            tool=Tool(version=own_version()),
            origin=config.stash.get(ORIGIN_KEY, None) or origin.collect(config),
            timings=str(config.getoption("evenkeel_timings", default=None) or ""),
            strict=bool(config.getoption("evenkeel_strict_verdicts", default=False)),
        )
        self.collected = False  # whether pytest has collected the tests
        if self.directory is not None:
            self.assemble()
            runs.write_run(self.run, self.directory)  # fail early if the directory is not writable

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
                planned = {**declared.as_dict(), "verdict": Verdict.UNKNOWN, "reason": NOT_REACHED}
                self.controls[failed_tests.name_of(item)] = msgspec.convert(planned, Control)
        self._save()
        if self.directory is not None:
            runs.update_latest_link(self.directory)

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(
        self, collector: pytest.Collector
    ) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
        """Add the collector's name and error to its report."""
        report = yield
        if report.failed:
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
        """Record a file or directory that could not be collected."""
        if report.failed:
            self._add_failure(report)

    def pytest_keyboard_interrupt(self) -> None:
        """Note the interruption, because `pytest.exit` can end a run early with any exit code."""
        self.interrupted = True

    def _add_failure(self, report: pytest.TestReport | pytest.CollectReport) -> None:
        test = _described_test(report)
        cause = test.get("cause") or report.longreprtext.strip().rpartition("\n")[2]
        failure = failed_tests.failed_control(test["name"], report.when or "", cause, test["file"], test.get("line"))
        self.failures.setdefault(failure.id, failure)

    def _fails_by_verdict(self, report: pytest.TestReport) -> bool:
        """Return whether the test failed only to pass on the verdict of its control."""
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
        if report.when != "teardown":
            return
        for name, value in report.user_properties:
            if name == CONTROL_PROPERTY:
                self.controls[test["name"]] = self._convert_result(value, Control)
        control = self.controls.get(test["name"])
        waived = control is not None and control.verdict is Verdict.WAIVED
        for name, value in report.user_properties:
            if name in MEASUREMENT_PROPERTIES:
                result = self._convert_result(value, MEASUREMENT_PROPERTIES[name])
                if waived and result.verdict is Verdict.FAIL:  # or the run would be FAIL with exit code 0
                    result = msgspec.structs.replace(result, verdict=Verdict.WAIVED)
                self.measurements[name, result.name, result.target, result.started or ""] = result
        self._save()

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """Finalize run.json and render the reports."""
        if not self.collected and session.exitstatus == pytest.ExitCode.USAGE_ERROR:
            self._discard()
            return
        has_unevaluated = any(control.reason == NOT_REACHED for control in self.controls.values())
        aborted = self.interrupted or session.exitstatus in (
            pytest.ExitCode.INTERRUPTED,
            pytest.ExitCode.INTERNAL_ERROR,
        )
        self.run.state = State.INTERRUPTED if has_unevaluated or aborted else State.FINISHED
        if aborted and not has_unevaluated:
            self.controls[_UNFINISHED.id] = _UNFINISHED
        if self.run.state is State.INTERRUPTED and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.INTERRUPTED
        self.run.finished = add_seconds(self.run.started, time.monotonic() - self.started_monotonic)
        exit_code = int(session.exitstatus)
        self.assemble(exit_code)
        self._compare()
        if write_error := self._save(exit_code, durable=True):
            self._add_error(f"the report could not be written: {write_error}")
            if session.exitstatus == pytest.ExitCode.OK:
                session.exitstatus = pytest.ExitCode.USAGE_ERROR
        elif self.directory is not None:
            self._render(self.directory)

    def _render(self, directory: Path) -> None:
        from evenkeel.report import formats  # imported late, because it takes about 0.2 s

        digest = runs.digest(directory / runs.RUN_FILE)
        for name, write in formats.FORMATS.items():
            try:
                written = write(self.run, directory, digest)
                self.page = self.page or written  # the first format is the HTML page
            except Exception as error:  # a broken format must not affect the others or the exit code
                self._add_error(f"{name} could not be written: {type(error).__name__}: {error}")

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the summary and the path of the report."""
        if self.directory is None:
            return
        from evenkeel.report import text

        writer = terminalreporter._tw
        terminalreporter.write_line("")
        summary = text.render(self.run, width=min(writer.fullwidth, 120), color=writer.hasmarkup)
        terminalreporter.write_line(f"{summary} Report: {self.page or self.directory / runs.RUN_FILE}")
        for error in self.errors:
            terminalreporter.write_line(f"ERROR: {error}", red=True)

    def _load_earlier(self, since_option: str | None) -> Run | None:
        """Return the run named by `--since`, or else the run that this one replaces in its directory."""
        try:
            if since_option:
                return runs.read_run(runs.find_run_file(Path(since_option)))
            return runs.read_run(self.directory / runs.RUN_FILE) if self.directory is not None else None
        except runs.NoRunError as error:
            if since_option:
                raise pytest.UsageError(f"--since {since_option}: {error}") from error
            return None

    def _discard(self) -> None:
        """Delete the files of a run that was rejected before it began."""
        if self.directory is not None:
            (self.directory / runs.RUN_FILE).unlink(missing_ok=True)
            with suppress(OSError):  # the user's directory may contain other files
                self.directory.rmdir()
        self.directory = None

    def _compare(self) -> None:
        """Compare the run with the one named by `--since`, or else with the newest comparable earlier run."""
        earlier = self.earlier
        since_option = self.config.getoption("evenkeel_since", default=None)
        if not since_option and (earlier is None or not runs.comparable(earlier, self.run)):
            earlier = None
            if self.directory is not None and runs.is_run_directory(self.directory):
                earlier = runs.find_previous_run(self.directory / runs.RUN_FILE, self.run)
        if earlier is not None:
            self.run.diff_from_earlier = changes.diff_runs(earlier, self.run)

    def _save(self, exit_code: int | None = None, *, durable: bool = False) -> str:
        """Write the current state to run.json, if there is a run directory.

        Return an error message, or an empty string. A full disk does not end the run, whose results can still be
        printed.
        """
        if self.directory is None:
            return ""
        self.assemble(exit_code)
        try:
            runs.write_run(self.run, self.directory, durable=durable)
        except OSError as error:
            return f"{self.directory}: {error.strerror or error}"
        return ""

    def assemble(self, exit_code: int | None = None) -> None:
        """Update `run` with the results collected so far."""
        self.run.controls = [*self.controls.values(), *self.failures.values()]
        self.run.passed_tests = [name for name in self.passed_tests if name not in self.failures]
        self.run.experiments = self.experiments
        self.run.loads = [result for result in self.measurements.values() if isinstance(result, Load)]
        self.run.matrix = getattr(self.config, "evenkeel_matrix", None)
        self.run.coverage = getattr(self.config, "evenkeel_coverage", None)
        header: dict[str, Any] = getattr(self.config, "evenkeel_header", None) or {}
        try:
            facts = (header.get("cluster") or {}) | self.config.stash.get(SOURCES_KEY, {})
            self.run.cluster = msgspec.convert(facts, Cluster)
            self.run.profile = msgspec.convert(header.get("profile") or {}, Profile)
            self.run.problems = msgspec.convert(header.get("problems") or [], list[str])
        except msgspec.ValidationError as error:
            self._add_error(f"the run's header does not match the schema of run.json: {error}")
        self.run.summarize(exit_code)

    def _convert_result(self, result: Any, kind: type[T]) -> T:
        """Convert a test's result to `kind`. An invalid one keeps its name and gets the verdict `unknown`."""
        try:
            return msgspec.convert(result, kind)
        except msgspec.ValidationError as error:
            identity = {name: str(result.get(name, "?")) for name in ("id", "name", "title", "fault", "target")}
            reason = f"the result does not match the schema of run.json: {error}"
            self._add_error(f"{result.get('id') or result.get('name')}: {reason}")
            return msgspec.convert({**identity, "verdict": Verdict.UNKNOWN, "reason": reason}, kind)

    def _add_error(self, message: str) -> None:
        if message not in self.errors:
            self.errors.append(message)
