"""The pytest plugin that records a run in run.json while it goes on, and renders the reports at its end.

Without `--run-dir` nothing is written, and `recorded` has the run. Results reach it as the `user_properties` of test
reports:

    record_property("evenkeel.control", {...})       as `evenkeel.result.model.Control`
    record_property("evenkeel.experiment", {...})    as `evenkeel.result.model.Experiment`
    record_property("evenkeel.load", {...})          as `evenkeel.result.model.Load`

the run's header as `config.evenkeel_header`, a dict with `cluster`, `profile` and, when there are any, `problems`, and
the failure matrix as `config.evenkeel_matrix`.
Every selected control stands in run.json from the beginning, as `unknown`, so that a killed run never looks as if it
had judged less than it meant to.
"""

from __future__ import annotations

import time
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

import msgspec
import pytest

from evenkeel.installation.version import own_version
from evenkeel.report import changes, origin, runs
from evenkeel.result.model import (
    NOT_REACHED,
    Cluster,
    Control,
    Experiment,
    Load,
    Profile,
    Run,
    State,
    Tool,
    Verdict,
    elapsed_from,
    timestamp,
)

CONTROL = "evenkeel.control"
MEASURED: dict[str, type[Experiment] | type[Load]] = {"evenkeel.experiment": Experiment, "evenkeel.load": Load}
PLUGIN = "evenkeel-recorder"

T = TypeVar("T", bound=msgspec.Struct)


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """After every other plugin has had its chance to refuse the options: a refused run leaves nothing behind."""
    config = session.config
    if config.getoption("collectonly", default=False):
        return
    directory = config.getoption("evenkeel_run_dir", default=None)
    try:
        config.pluginmanager.register(Recorder(config, Path(directory) if directory else None), PLUGIN)
    except OSError as error:
        raise pytest.UsageError(
            f"--run-dir {directory}: {error.strerror or error}; choose a directory that you can write to"
        ) from error


def recorded(config: pytest.Config) -> Recorder | None:
    """The run of a session that has ended; None when it was refused before it began."""
    recorder = config.pluginmanager.get_plugin(PLUGIN)
    return recorder if isinstance(recorder, Recorder) else None


class Recorder:
    """One run and, if it has one, its directory."""

    def __init__(self, config: pytest.Config, directory: Path | None) -> None:
        self.config = config
        self.began = time.monotonic()
        self.directory = None if directory is None else directory.absolute()
        self.controls: dict[str, Control] = {}  # by test; before it is judged, as it was declared
        self.measured: dict[tuple[str, ...], Experiment | Load] = {}  # once, whatever number of tests judge it
        self.page: Path | None = None
        self.complaints: list[str] = []  # about what could not be reported as it should be
        self.earlier = self._earlier(config.getoption("evenkeel_since", default=None))
        if self.directory is not None:
            self.directory.mkdir(mode=runs.DIRECTORY, parents=True, exist_ok=True)
        self.run = Run(
            id=runs.new_id() if self.directory is None else runs.id_of(self.directory),
            started=timestamp(),
            tool=Tool(version=own_version()),
            origin=origin.of(config),
            timings=str(config.getoption("evenkeel_timings", default=None) or ""),
            strict=bool(config.getoption("evenkeel_strict_verdicts", default=False)),
        )
        self.begun = False  # whether it is known what is to be judged
        if self.directory is not None:
            self.assemble()
            runs.write_run(self.run, self.directory)  # what can't even begin is refused

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        self.begun = True
        for item in session.items:
            if declared := getattr(getattr(item, "function", None), "evenkeel_control", None):
                planned = {**declared.described(), "verdict": Verdict.UNKNOWN, "reason": NOT_REACHED}
                self.controls[item.nodeid] = msgspec.convert(planned, Control)
        self._keep()
        if self.directory is not None:
            runs.point_latest(self.directory)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when != "teardown":
            return
        for name, value in report.user_properties:
            if name == CONTROL:
                self.controls[report.nodeid] = self._read(value, Control)
            elif name in MEASURED:
                found = self._read(value, MEASURED[name])
                self.measured[name, found.name, found.target, found.started or ""] = found
        self._keep()

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if not self.begun and session.exitstatus == pytest.ExitCode.USAGE_ERROR:
            self._forget()
            return
        unjudged = any(control.reason == NOT_REACHED for control in self.controls.values())
        broken_off = session.exitstatus in (pytest.ExitCode.INTERRUPTED, pytest.ExitCode.INTERNAL_ERROR)
        self.run.state = State.INTERRUPTED if unjudged or broken_off else State.FINISHED
        self.run.finished = elapsed_from(self.run.started, time.monotonic() - self.began)
        exit_code = int(session.exitstatus)
        self.assemble(exit_code)
        self._compare()
        if unwritten := self._keep(exit_code, durable=True):
            self._complain(f"the report could not be written: {unwritten}")
            if session.exitstatus == pytest.ExitCode.OK:
                session.exitstatus = pytest.ExitCode.USAGE_ERROR
        elif self.directory is not None:
            self._render(self.directory)

    def _render(self, directory: Path) -> None:
        from evenkeel.report import formats  # templates and colours take a fifth of a second to import: only now

        digest = runs.digest(directory / runs.RUN_FILE)
        for name, write in formats.FORMATS.items():
            try:
                written = write(self.run, directory, digest)
                self.page = self.page or written  # the first
            except Exception as error:  # one broken format must not cost the others, nor the run its exit code
                self._complain(f"{name} could not be written: {type(error).__name__}: {error}")

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if self.directory is None:
            return
        from evenkeel.report import text

        writer = terminalreporter._tw
        terminalreporter.write_line("")
        said = text.render(self.run, width=min(writer.fullwidth, 120), color=writer.hasmarkup)
        terminalreporter.write_line(f"{said} Report: {self.page or self.directory / runs.RUN_FILE}")
        for complaint in self.complaints:
            terminalreporter.write_line(f"ERROR: {complaint}", red=True)

    def _earlier(self, named: str | None) -> Run | None:
        """The run that `--since` names, else the one that this one replaces in its directory."""
        try:
            if named:
                return runs.read_run(runs.find_run_file(Path(named)))
            return runs.read_run(self.directory / runs.RUN_FILE) if self.directory is not None else None
        except runs.NoRunError as error:
            if named:
                raise pytest.UsageError(f"--since {named}: {error}") from error
            return None

    def _forget(self) -> None:
        """A run that was refused before it began has no report."""
        if self.directory is not None:
            (self.directory / runs.RUN_FILE).unlink(missing_ok=True)
            with suppress(OSError):  # somebody's own directory, with other things in it
                self.directory.rmdir()
        self.directory = None

    def _compare(self) -> None:
        """With the run that was named, or with the newest earlier one that can be compared."""
        earlier, named = self.earlier, self.config.getoption("evenkeel_since", default=None)
        if not named and (earlier is None or not runs.comparable(earlier, self.run)):
            earlier = None
            if self.directory is not None and runs.kept(self.directory):
                earlier = runs.earlier(self.directory / runs.RUN_FILE, self.run)
        if earlier is not None:
            self.run.earlier = changes.since(earlier, self.run)

    def _keep(self, exit_code: int | None = None, *, durable: bool = False) -> str:
        """Replace run.json, if there is to be one, with what is known now. Returns why it could not be: a disk that
        fills up does not end the run, and what is judged can still be told.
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
        """Bring the run up to what is known now."""
        self.run.controls = list(self.controls.values())
        self.run.experiments = [found for found in self.measured.values() if isinstance(found, Experiment)]
        self.run.loads = [found for found in self.measured.values() if isinstance(found, Load)]
        self.run.matrix = getattr(self.config, "evenkeel_matrix", None)
        header: dict[str, Any] = getattr(self.config, "evenkeel_header", None) or {}
        try:
            self.run.cluster = msgspec.convert(header.get("cluster") or {}, Cluster)
            self.run.profile = msgspec.convert(header.get("profile") or {}, Profile)
            self.run.problems = msgspec.convert(header.get("problems") or [], list[str])
        except msgspec.ValidationError as error:
            self._complain(f"the run's header does not fit the schema of run.json: {error}")
        self.run.summarize(exit_code)

    def _read(self, said: Any, kind: type[T]) -> T:
        """What a test said. If it does not fit, its name, as `unknown`."""
        try:
            return msgspec.convert(said, kind)
        except msgspec.ValidationError as error:
            known = {name: str(said.get(name, "?")) for name in ("id", "name", "title", "fault", "target")}
            reason = f"the result does not fit the report's model: {error}"
            self._complain(f"{said.get('id') or said.get('name')}: {reason}")
            return msgspec.convert({**known, "verdict": Verdict.UNKNOWN, "reason": reason}, kind)

    def _complain(self, complaint: str) -> None:
        if complaint not in self.complaints:
            self.complaints.append(complaint)
