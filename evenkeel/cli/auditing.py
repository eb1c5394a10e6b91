"""Runs the suites with pytest. Settings and plugins that the user has for tests of their own have no say."""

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
from evenkeel.chaos import interrupt
from evenkeel.cli.answers import BAD_INPUT
from evenkeel.installation import content
from evenkeel.report import recorder
from evenkeel.result.model import Run

UNUSED = (
    *("cacheprovider", "debugging", "doctest", "faulthandler", "junitxml", "legacypath", "logging", "monkeypatch"),
    *("pastebin", "pytester_assertions", "recwarn", "setuponly", "setupplan", "stepwise", "subtests"),
    *("threadexception", "tmpdir", "unittest", "unraisableexception", "warnings"),
)
"""Plugins of pytest that an audit doesn't need: each costs time at the start and again for every control."""


class Watcher:
    """A plugin that keeps pytest's configuration, and why the run ended early, if it did."""

    config: pytest.Config | None = None
    interruption = ""

    def pytest_configure(self, config: pytest.Config) -> None:
        self.config = config

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        self.interruption = interrupt.why(excinfo.value)


def judge(watcher: Watcher, options: Sequence[str], layers: Sequence[str]) -> int:
    """Run pytest on the suites of these layers. Returns its exit code."""
    os.environ.pop("PYTEST_ADDOPTS", None)
    isolated = [
        f"--rootdir={content.ROOT}",
        f"--config-file={os.devnull}",
        "--disable-plugin-autoload",
        "--import-mode=importlib",
        "--assert=plain",
    ]
    folders = [str(suites.FOLDER / layer) for layer in layers]
    with interrupt.ending_in_order():
        return int(pytest.main([*isolated, *options, *folders], plugins=[watcher]))


@dataclass
class Audit:
    """The result of an audit. Without a `run` the options were refused, and the reason is on standard error."""

    exit_code: int
    run: Run | None = None
    complaints: Sequence[str] = ()  # about what could not be read or written, and why it ended early


def audit(options: Sequence[str], run_dir: Path | None = None, own: Sequence[Path] = ()) -> Audit:
    """Run the audits with these pytest options, and the controls in the directories `own`, which may have conftest
    files. Prints only errors, to standard error."""
    watcher = Watcher()
    folders = [str(folder.absolute()) for folder in own]
    arguments = [
        f"--confcutdir={os.path.commonpath(folders)}" if own else "--noconftest",
        "--capture=no",
        "--no-summary",  # nobody would see it
        "-q",
        *(f"-pno:{name}" for name in UNUSED if not own),
        "-pevenkeel.audit.plugin",
        "-pevenkeel.impact.plugin",
        "-pevenkeel.report.recorder",
        *options,
        *([f"--run-dir={run_dir}"] if run_dir is not None else []),
    ]
    said, complaint = io.StringIO(), io.StringIO()
    with redirect_stdout(said), redirect_stderr(complaint), warnings.catch_warnings(action="ignore"):
        exit_code = judge(watcher, arguments, (*suites.AUDITS, *folders))
    if complaint.getvalue().strip():
        sys.stderr.write(complaint.getvalue().strip() + "\n")
    if exit_code == pytest.ExitCode.INTERNAL_ERROR:
        sys.stderr.write(said.getvalue())
    recorded = recorder.recorded(watcher.config) if watcher.config is not None else None
    if recorded is None:
        return Audit(exit_code)
    complaints = [*recorded.run.problems, *recorded.complaints, *filter(None, [watcher.interruption])]
    refused = exit_code == BAD_INPUT and not complaints
    return Audit(exit_code, None if refused else recorded.run, complaints)
