"""Writes the run.json of a run while it goes on, and its reports. Every command that records a run uses this."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.confidentiality import free_text, private_files
from evenkeel.base.installation.version import own_version
from evenkeel.base.result.model import Cluster, Origin, Profile, Run, State, Tool, add_seconds, timestamp
from evenkeel.base.result.regressions import Inventory
from evenkeel.base.result.verdict import summarize
from evenkeel.report import overwriting, runs
from evenkeel.report.generated_tests import GeneratedTests
lazy from evenkeel.report import regressions


@dataclass(frozen=True)
class RunHeader:
    """The `cluster`, `profile`, `problems` and `inventory` of a run, as plain values that are not yet validated."""

    cluster: Mapping[str, Any] = field(default_factory=dict)
    profile: Mapping[str, Any] = field(default_factory=dict)
    problems: Sequence[str] = ()
    inventory: Inventory = field(default_factory=dict)


class RunWriter:
    """One run and its directory. The caller adds results to `run`; without a directory, nothing is written."""

    def __init__(self, directory: Path | None, origin: Origin, *, since: Path | None = None) -> None:
        """Begin an empty run. `since` is the run to compare with, instead of the newest comparable one.

        Raises:
            NoRunError: `since` names no run.
            OSError: The directory can't be created, or the run would replace files that are not from a run.
        """
        self._started_monotonic = time.monotonic()
        self.directory = None if directory is None else directory.absolute()
        self._since = None if since is None else runs.read_run(runs.find_run_file(since))
        self._replaced: Run | None = None  # the run that was in the directory before
        self._replaced_content: bytes | None = None  # its run.json, whose digest is in its reports
        self._replaced_environments: list[Path] = []
        self._has_replaced = False
        self._is_new_directory = directory is not None and (runs.is_run_directory(directory) or not directory.exists())
        if self.directory is not None:
            overwriting.check(self.directory)
            self._replaced_environments = overwriting.earlier_environments(self.directory)
            with suppress(runs.NoRunError):
                self._replaced_content = runs.read_file(self.directory / runs.RUN_FILE)
                self._replaced = runs.decode_run(self._replaced_content, runs.RUN_FILE, Run)
            private_files.make_directory(self.directory)
        self.run = Run(
            id=runs.new_id() if self.directory is None else runs.id_for_directory(self.directory),
            started=timestamp(),
            tool=Tool(version=own_version()),
            origin=origin,
        )
        self._tests = None if self.directory is None else GeneratedTests(self.directory, self._replaced)
        self._page: Path | None = None
        self.errors: list[str] = []  # errors in recording or rendering, each once

    @property
    def report_path(self) -> Path | None:
        """The HTML page if it was written, or else run.json; None without a directory."""
        return None if self.directory is None else self._page or self.directory / runs.RUN_FILE

    def add_error(self, message: str) -> None:
        """Note an error that does not end the run."""
        if message not in self.errors:
            self.errors.append(message)

    def set_header(self, header: RunHeader) -> None:
        """Record what the run evaluates. A header that does not match the schema becomes one of `errors`."""
        try:
            self.run.cluster = msgspec.convert(header.cluster, Cluster)
            self.run.profile = msgspec.convert(header.profile, Profile)
            self.run.problems = msgspec.convert(header.problems, list[str])
            self.run.inventory = header.inventory
        except msgspec.ValidationError as error:
            self.add_error(f"the run's header does not match the schema of run.json: {error}")

    def save(self, exit_code: int | None = None, *, durable: bool = False) -> None:
        """Summarize the run, and write its tests and run.json, that with `durable` to the disk. Raises `OSError`."""
        self.run.private_text = free_text.location()
        summarize(self.run, exit_code)
        if self._tests is not None:
            self._tests.write(self.run)
        if self.directory is not None:
            runs.write_run(self.run, self.directory, durable=durable)
            runs.saved_directories.add(self.directory)

    def mark_as_latest(self) -> None:
        """Delete the reports of the run that this one replaces, and point the link `latest` here. Raises `OSError`.

        Call this once the run can't be discarded any more, and before anything else is written into its directory.
        """
        if self.directory is not None:
            self._remove_replaced()
            runs.update_latest_link(self.directory)

    def _remove_replaced(self) -> None:
        if self.directory is not None and not self._has_replaced:
            self._has_replaced = True
            overwriting.remove_reports(self.directory, self._replaced, self._replaced_environments)

    def render(self) -> None:
        """Write the reports of the saved run. A format that fails becomes one of `errors`."""
        if self.directory is None:
            return
        from evenkeel.report import formats  # imported late, because it takes about 0.2 s

        digest = runs.digest(self.directory / runs.RUN_FILE)
        for name, write in formats.of_run(self.run).items():
            try:
                written = write(self.run, self.directory, digest)
                self._page = self._page or written
            except Exception as error:  # a broken format must not affect the others or the exit code
                self.add_error(f"{name} could not be written: {type(error).__name__}: {error}")

    def finish(self, state: State, exit_code: int) -> None:
        """End the run, compare it with an earlier one, and write run.json and the reports.

        Raises:
            OSError: run.json can't be written. `run` is complete all the same.
        """
        self.run.state = state
        self.run.finished = add_seconds(self.run.started, time.monotonic() - self._started_monotonic)
        if (earlier := self._earlier_run()) is not None:
            has_siblings = self._since is None and self.directory is not None and runs.is_run_directory(self.directory)
            file = self.directory / runs.RUN_FILE if self.directory and has_siblings else None
            self.run.diff_from_earlier = regressions.diff_with_causes(earlier, self.run, file)
        if self._tests is not None and self.run.plan is not None:  # a run without a plan may be running those tests
            self._tests.write(self.run)
            self._tests.remove_others(self.run)
            notes = [f"{name} is not as Evenkeel wrote it, and was kept." for name in self._tests.edited(self.run)]
            self.run.plan = msgspec.structs.replace(self.run.plan, notes=[*self.run.plan.notes, *notes])
        self.save(exit_code, durable=True)
        self._remove_replaced()
        self.render()

    def discard(self) -> None:
        """Delete the files of a run that was rejected before it began, and restore the run that it replaced."""
        if self.directory is not None and self._replaced_content is not None:
            private_files.write_atomically(self.directory / runs.RUN_FILE, self._replaced_content)
        elif self.directory is not None:
            (self.directory / runs.RUN_FILE).unlink(missing_ok=True)
            if self._is_new_directory:
                with suppress(OSError):  # it has got other files since
                    self.directory.rmdir()
        self.directory = None

    def _earlier_run(self) -> Run | None:
        """Return the run named by `since`, or else the newest comparable one here or nearby that shares a test."""
        if self._since is not None:
            return self._since
        replaced = self._replaced
        if replaced is not None and runs.comparable(replaced, self.run) and runs.share_tests(replaced, self.run):
            return replaced
        if self.directory is not None and runs.is_run_directory(self.directory):
            return runs.find_previous_run(self.directory / runs.RUN_FILE, self.run)
        return None
