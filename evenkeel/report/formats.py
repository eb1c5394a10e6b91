"""The registry of report formats and their file names.

To add a format, write a renderer and register it in `FORMATS` (written for every run) or in `EXPORT_FORMATS` (written
on request).
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from evenkeel.base.confidentiality import private_files
from evenkeel.base.result.model import Run
from evenkeel.report import allure, html, junit, markdown, timeline
from evenkeel.report.exchange import csv, openmetrics, openreports, sarif
from evenkeel.report.runs import NoRunError, read_file, write_atomically

Writer = Callable[[Run, Path, str], Path]
"""A function that writes a run's report into a directory. Its last argument is the SHA-256 of run.json."""


def _write_html(run: Run, directory: Path, digest: str) -> Path:
    return write_atomically(directory / "report.html", html.render(run, digest).encode())


def _file_writer(name: str, render: Callable[[Run], str]) -> Writer:
    return lambda run, directory, _: write_atomically(directory / name, render(run).encode())


def _directory_writer(name: str, render: Callable[[Run], dict[str, bytes]], pattern: str, signature: bytes) -> Writer:
    """Return a writer for a directory of files.

    The writer deletes the files of earlier renderings, which match the glob `pattern` and contain `signature`.
    """

    def write(run: Run, directory: Path, _: str) -> Path:
        target = directory / name
        files = render(run)
        private_files.make_directory(target)
        for old in target.glob(pattern):
            with suppress(NoRunError):  # what can't be read is not a file that this writer made
                if old.name not in files and signature in read_file(old):
                    old.unlink()
        for file, content in files.items():
            write_atomically(target / file, content)
        return target

    return write


FORMATS: dict[str, Writer] = {
    "html": _write_html,
    "junit": _file_writer("junit.xml", junit.render),
    "markdown": _file_writer("summary.md", markdown.render),
    "allure": _directory_writer("allure-results", allure.render, "*-result.json", allure.SIGNATURE),
    "svg": _directory_writer("faults", timeline.render, "*.svg", timeline.SIGNATURE),
}
EXPORT_FORMATS: dict[str, Writer] = {
    "sarif": _file_writer("evenkeel.sarif", sarif.render),
    "openreports": _file_writer("openreports.yaml", openreports.render),
    "openmetrics": _file_writer("evenkeel.prom", openmetrics.render),
    "csv": _file_writer("results.csv", csv.render),
}
