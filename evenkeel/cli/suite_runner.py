"""Runs the suites with pytest, isolated from the user's own pytest settings and plugins."""

from __future__ import annotations

import io
import os
import sys
import warnings
from collections.abc import Sequence
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass
from pathlib import Path

import pytest

from evenkeel.audit import suites
from evenkeel.audit.pytest_options import with_full_flags
from evenkeel.audit.session import ENVIRONMENT_KEY
from evenkeel.base.installation import content
from evenkeel.base.result.model import Run
from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_INTERNAL_ERROR, EXIT_INTERRUPTED
from evenkeel.chaos.safety import interrupt
from evenkeel.cli.custom_suites import CustomSuitesCheck, imported_afresh
from evenkeel.report import private_parameters, recorder
from evenkeel.sources.model import Environment

UNUSED_PLUGINS = (
    *("cacheprovider", "debugging", "doctest", "faulthandler", "junitxml", "legacypath", "logging", "monkeypatch"),
    *("pastebin", "pytester_assertions", "recwarn", "setuponly", "setupplan", "stepwise", "subtests"),
    *("threadexception", "tmpdir", "unittest", "unraisableexception", "warnings"),
)
"""Built-in pytest plugins that an audit disables. Each costs time at start-up and for every control."""


class SessionWatcher:
    """A pytest plugin that keeps the session's configuration and the reason for an interruption."""

    config: pytest.Config | None = None
    interruption = ""

    def pytest_configure(self, config: pytest.Config) -> None:
        """Keep the configuration, and keep the parameters of the user's tests private."""
        self.config = config
        private_parameters.register(config)

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        """Keep the reason for the interruption."""
        self.interruption = interrupt.describe(excinfo.value)


def run_suites(
    watcher: SessionWatcher, options: Sequence[str], layers: Sequence[str], plugins: Sequence[object] = ()
) -> int:
    """Run pytest on the suites of the given layers and return its exit code."""
    os.environ.pop("PYTEST_ADDOPTS", None)
    isolated = [
        f"--rootdir={content.ROOT}",
        f"--config-file={os.devnull}",
        "--disable-plugin-autoload",
        "--import-mode=importlib",
        "--assert=plain",
    ]
    folders = [str(suites.SUITES_DIR / layer) for layer in layers]
    with interrupt.graceful_shutdown():
        return int(pytest.main([*isolated, *with_full_flags(options), *folders], plugins=[watcher, *plugins]))


def conftest_options(folders: Sequence[str]) -> list[str]:
    """Return the pytest options that limit conftest files to `folders`, the absolute paths of custom suites."""
    if folders:
        common = Path(os.path.commonpath(folders))
        return [f"--confcutdir={common.parent if common.is_file() else common}"]
    # Otherwise pytest would still scan every directory above the suites, such as site-packages.
    return ["--noconftest", f"--confcutdir={suites.SUITES_DIR}"]


@dataclass
class AuditResult:
    """The result of an audit. If `run` is None, the options were rejected and the reason is on standard error."""

    exit_code: int
    run: Run | None = None
    errors: Sequence[str] = ()  # read and write errors, and the reason for an interruption
    report: Path | None = None  # the HTML report, if one was written

    @property
    def matters(self) -> bool:
        """Whether this audit counts for the command's exit code and error messages.

        It does if its environment gates, which means that its failures fail the command. For a report-only environment,
        it does only if the audit itself broke: it was rejected or interrupted, crashed, or has an error other than
        unreadable input (`run.problems`).
        """
        if self.run is None or self.run.cluster.gates or self.exit_code in (EXIT_INTERRUPTED, EXIT_INTERNAL_ERROR):
            return True
        return not set(self.errors) <= set(self.run.problems)

    @property
    def reasons_for_stopping(self) -> Sequence[str]:
        """What to print for an audit that did not finish, where its report is not shown."""
        if self.errors or self.run is None:
            return self.errors
        return ["an audit did not finish; `evenkeel audit` on the same input shows why"]


def audit(
    options: Sequence[str],
    run_dir: Path | None = None,
    custom_suites: Sequence[Path] = (),
    plugins: Sequence[object] = (),
) -> AuditResult:
    """Run the audit suites with the given pytest options. Only errors are printed, to standard error.

    `custom_suites` are directories with additional controls, which may have conftest files. `plugins` are additional
    pytest plugins.
    """
    watcher = SessionWatcher()
    folders = [str(folder.absolute()) for folder in custom_suites]
    arguments = [
        *conftest_options(folders),
        "--capture=no",
        "--no-summary",  # pytest's output is discarded
        "-q",
        *(f"-pno:{name}" for name in UNUSED_PLUGINS if not custom_suites),
        "-pevenkeel.audit.plugin",
        "-pevenkeel.audit.matrix_plugin",
        "-pevenkeel.report.recorder",
        *options,
        *([f"--run-dir={run_dir}"] if run_dir is not None else []),
    ]
    if custom_suites:
        plugins = [*plugins, CustomSuitesCheck(custom_suites)]
    stdout = io.StringIO()
    stderr = io.StringIO()
    with (
        redirect_stdout(stdout),
        redirect_stderr(stderr),
        warnings.catch_warnings(action="ignore"),
        imported_afresh(folders),
    ):
        exit_code = run_suites(watcher, arguments, (*suites.READ_ONLY_SUITES, *folders), plugins)
    if stderr.getvalue().strip():
        sys.stderr.write(stderr.getvalue().strip() + "\n")
    if exit_code == pytest.ExitCode.INTERNAL_ERROR:
        sys.stderr.write(stdout.getvalue())
    recorded = recorder.get_recorder(watcher.config) if watcher.config is not None else None
    if recorded is None:
        return AuditResult(exit_code)
    errors = [*recorded.run.problems, *recorded.writer.errors, *filter(None, [watcher.interruption])]
    rejected = exit_code == EXIT_BAD_INPUT and not errors
    if rejected:
        return AuditResult(exit_code)
    page = recorded.writer.report_path
    return AuditResult(exit_code, recorded.run, errors, page if page and page.suffix == ".html" else None)


@dataclass(eq=False)
class _EnvironmentSupplier:
    """A pytest plugin that hands the session an environment, so that it does not render the repository again."""

    environment: Environment

    @pytest.hookimpl(tryfirst=True)
    def pytest_configure(self, config: pytest.Config) -> None:
        config.stash[ENVIRONMENT_KEY] = self.environment


def audit_environment(
    environment: Environment,
    options: Sequence[str] = (),
    run_dir: Path | None = None,
    custom_suites: Sequence[Path] = (),
    plugins: Sequence[object] = (),
) -> AuditResult:
    """Audit an environment that is already rendered, like `audit`. Call it from one thread at a time.

    A `--manifests` in `options` is not read; it names the run and locates its commit. The files in the result are
    relative to the working directory, or absolute.
    """
    return audit(options, run_dir, custom_suites, [_EnvironmentSupplier(environment), *plugins])
