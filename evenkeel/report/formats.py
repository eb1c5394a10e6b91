"""The registry of report formats.

To add a format, write a renderer, give its file a name and a signature in `overwriting`, and register it in `FORMATS`
(written for every run) or in `EXPORT_FORMATS` (written on request).
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from evenkeel.base.confidentiality import private_files
from evenkeel.base.inputs import work_tree
from evenkeel.base.result.model import Run
from evenkeel.report import allure, conformance, html, junit, markdown, overwriting, timeline
from evenkeel.report.exchange import csv, openmetrics, openreports, sarif
from evenkeel.report.overwriting import Output


@dataclass(frozen=True)
class Format:
    """A report: one file, or the files of one folder. `render` gets the SHA-256 of run.json, and names each file."""

    outputs: Sequence[Output]
    render: Callable[[Run, str], dict[str, bytes]]

    def __call__(self, run: Run, directory: Path, digest: str, *, shared: bool = False) -> Path:
        """Write the report in place of an earlier one, and return its path. Only with `shared` may others read it.

        Raises:
            OSError: A file can't be written, or would replace one that Evenkeel did not write.
        """
        first = Path(self.outputs[0].name)
        folder = directory / first.parent
        files = {folder / name: content for name, content in self.render(run, digest).items()}
        work_tree.make_directory(folder, 0o777 if shared else private_files.DIRECTORY_MODE)
        for output in self.outputs:
            for old in set(directory.glob(output.name)) - files.keys():
                output.signature.remove(old)
            for file in files:
                if file.match(output.name):
                    output.signature.write(file, files[file], shared=shared)
        return directory / first.parts[0]


def _file(output: Output, render: Callable[[Run], str]) -> Format:
    return Format([output], lambda run, _: {output.name: render(run).encode()})


FORMATS = {
    "html": Format([overwriting.HTML], lambda run, digest: {overwriting.HTML.name: html.render(run, digest).encode()}),
    "junit": _file(overwriting.JUNIT, junit.render),
    "markdown": _file(overwriting.SUMMARY, markdown.render),
    "allure": Format(overwriting.ALLURE, lambda run, _: allure.render(run)),
    "svg": Format([overwriting.TIMELINES], lambda run, _: timeline.render(run)),
}
EXPORT_FORMATS = {
    "sarif": _file(overwriting.SARIF, sarif.render),
    "openreports": _file(overwriting.OPENREPORTS, openreports.render),
    "openmetrics": _file(overwriting.OPENMETRICS, openmetrics.render),
    "csv": _file(overwriting.CSV, csv.render),
}


def of_run(run: Run) -> dict[str, Format]:
    """Return the formats that are written for a run. The first has the page that its reader starts with."""
    pages = Format(overwriting.CONFORMANCE, lambda run, _: conformance.render(run))
    return {"conformance": pages, **FORMATS} if run.conformance else FORMATS
