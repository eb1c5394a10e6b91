"""Runs suites that may disrupt a cluster, with a line of progress for each fault instead of pytest's output."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import redirect_stdout
from dataclasses import dataclass
from io import StringIO
from pathlib import Path

import pytest

from evenkeel import plugin
from evenkeel.chaos.context.night import NIGHT_KEY, Night
from evenkeel.cli import suite_runner
from evenkeel.cli.custom_suites import CustomSuitesCheck
from evenkeel.cli.run_progress import Progress
from evenkeel.report import recorder
from evenkeel.report.stash import WRITER_KEY
from evenkeel.report.writer import RunWriter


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
    progress = Progress(sys.stdout)
    folders = [str(folder.absolute()) for folder in custom_suites]
    arguments = [
        *suite_runner.conftest_options(folders),
        "--no-summary",
        "-pno:cacheprovider",
        *(f"-p{part}" for part in plugin.PARTS),
        *suite_args,
    ]
    plugins = [CustomSuitesCheck(custom_suites), _Supplier(night, continued)]
    with redirect_stdout(StringIO()) as of_pytest:
        code = suite_runner.run_suites(progress, arguments, (*layers, *folders), plugins)
    if code == pytest.ExitCode.INTERNAL_ERROR:
        sys.stderr.write(of_pytest.getvalue())
    recorded = recorder.get_recorder(progress.config) if progress.config is not None else None
    if recorded is None or recorded.writer.directory is None:  # a usage error has stopped the session
        return Session(code, progress, None)
    return Session(code, progress, recorded.writer)
