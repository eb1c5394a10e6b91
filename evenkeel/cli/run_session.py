"""Runs suites that may disrupt a cluster, with a line of progress for each fault instead of pytest's output."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext, redirect_stdout
from dataclasses import dataclass
from io import StringIO
from pathlib import Path

import pytest

from evenkeel import plugin
from evenkeel.base import progress
from evenkeel.base.confidentiality import redact
from evenkeel.chaos.context.night import NIGHT_KEY, Night
from evenkeel.cli import suite_runner
from evenkeel.cli.custom_suites import CustomSuitesCheck
from evenkeel.cli.output import ERASE_LINE, wrap_to_terminal
from evenkeel.cli.run_progress import Progress
from evenkeel.report import recorder
from evenkeel.report.stash import WRITER_KEY
from evenkeel.report.writer import RunWriter

STDERR_FD = 2


@dataclass(frozen=True)
class Session:
    """A pytest session that has ended. It has no `writer` if its options were rejected."""

    exit_code: int
    progress: Progress
    writer: RunWriter | None


@dataclass(eq=False)
class _Supplier:
    """A pytest plugin that hands the session its night, and the run that it continues."""

    night: Night | None
    writer: RunWriter | None

    @pytest.hookimpl(tryfirst=True)
    def pytest_configure(self, config: pytest.Config) -> None:
        if self.night is not None:
            config.stash[NIGHT_KEY] = self.night
        if self.writer is not None:
            config.stash[WRITER_KEY] = self.writer


def run(
    suite_args: Sequence[str],
    layers: Sequence[str],
    custom_suites: Sequence[Path] = (),
    *,
    night: Night | None = None,
    continued: RunWriter | None = None,
) -> Session:
    """Run pytest on the built-in suites of these layers, and on the user's directories."""
    watcher = Progress(sys.stdout)
    folders = [str(folder.absolute()) for folder in custom_suites]
    arguments = [
        *suite_runner.conftest_options(folders),
        "--no-summary",
        "-pno:cacheprovider",
        *(f"-p{part}" for part in plugin.PARTS),
        *suite_args,
    ]
    plugins = [CustomSuitesCheck(custom_suites), _Supplier(night, continued)]
    with (
        _showing_phases() if night and not progress.is_shown() else nullcontext(),
        redirect_stdout(StringIO()) as of_pytest,
    ):
        code = suite_runner.run_suites(watcher, arguments, (*layers, *folders), plugins)
    if code == pytest.ExitCode.INTERNAL_ERROR:
        sys.stderr.write(of_pytest.getvalue())
    recorded = recorder.get_recorder(watcher.config) if watcher.config is not None else None
    if recorded is None or recorded.writer.directory is None:  # a usage error has stopped the session
        return Session(code, watcher, None)
    return Session(code, watcher, recorded.writer)


@contextmanager
def _showing_phases() -> Iterator[None]:
    """Print the phases of long tests on a copy of standard error, which pytest does not capture."""
    with os.fdopen(os.dup(STDERR_FD), "w", errors="replace", buffering=1) as file:
        erase = f"\r{ERASE_LINE}" if file.isatty() else ""
        with progress.reporting_to(lambda line: print(erase + wrap_to_terminal(redact.text(line), 6), file=file)):
            yield
