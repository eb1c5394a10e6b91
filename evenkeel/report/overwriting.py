"""Lists the files of a run's directory, and replaces an earlier run there without touching any other file."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from evenkeel.base.confidentiality.own_files import Signature
from evenkeel.base.result.model import Run
from evenkeel.report import runs
from evenkeel.report.generated_tests import GeneratedTests


class Output(NamedTuple):
    """Files that Evenkeel writes: their name in a run's directory, which may be a glob, and what they contain."""

    name: str
    signature: Signature

    def write(self, directory: Path, content: bytes, *, shared: bool = False) -> Path:
        """Write the one file of this name, like `Signature.write`."""
        return self.signature.write(directory / self.name, content, shared=shared)


def _output(name: str, pattern: bytes) -> Output:
    return Output(name, Signature(pattern))


# Each pattern must go on matching the files of earlier releases.
RUN = _output(runs.RUN_FILE, rb'(?s)\A\s*\{.*?"schema":\s*"evenkeel\.run/')
HTML = _output("report.html", rb"<p>Evenkeel \S* \S+ run <code>[^<]*</code> \S+ made from <code>run\.json</code>")
JUNIT = _output("junit.xml", rb'\A<\?xml [^>]*>\s*<testsuites name="evenkeel"')
SUMMARY = _output(  # of one run, or of several environments
    "summary.md", rb"\A## \S+ (.*\n\n.*\*\*Started\*\* .* \*\*Run\*\* |(?:[A-Z]+ )+ ?\S.*\n\n+    )"
)
ALLURE = (
    _output("allure-results/environment.properties", rb"\ARun=.*\n(.+\n)*Nodes=\d+\n"),
    _output("allure-results/categories.json", rb'\A\[\{"name":"Controls and faults that failed",'),
    _output("allure-results/*-result.json", rb'\{"name":"framework","value":"evenkeel"\}'),
)
TIMELINES = _output(
    "faults/*.svg", rb'\A<\?xml [^>]*>\s*(<!-- A timeline by Evenkeel -->|<svg [^>]*"standalone" width="1040")'
)
SARIF = _output("evenkeel.sarif", rb'"driver":\s*\{\s*"name":\s*"Evenkeel"')
OPENREPORTS = _output("openreports.yaml", rb"\AapiVersion: openreports\.io/.*\n(.+\n){1,12}source: evenkeel\n")
OPENMETRICS = _output("evenkeel.prom", rb"\A# HELP evenkeel_run_info ")
CSV = _output("results.csv", rb"\Arun,started,cluster,kind,name,part,verdict,seconds,what")
CONFORMANCE = (
    _output("conformance.html", rb'<meta name="generator" content="Evenkeel conformance">'),
    _output("conformance.json", rb'"schema":\s*"evenkeel\.conformance/'),
)
CHANGES_JSON = _output("changes.json", rb'"schema":\s*"evenkeel\.base/')
CHANGES_MARKDOWN = _output("changes.md", rb"\A## (PASS|FAIL|UNKNOWN)(:|&#58;) .*\n\n+    ")
MEASUREMENTS = Signature(rb'\A\{"')
"""Histories and samples. They count as Evenkeel's only if a run.json beside them names them."""

_OF_EVERY_RUN = (RUN, HTML, JUNIT, SUMMARY, *ALLURE, TIMELINES)
_ON_REQUEST = (SARIF, OPENREPORTS, OPENMETRICS, CSV, *CONFORMANCE, CHANGES_JSON, CHANGES_MARKDOWN)
_OBSERVATION = (
    _output("observation.samples.jsonl", rb'\A\{"format":"evenkeel\.samples/|\A\Z'),
    _output("probe-pods.samples.jsonl", rb'\A\{"format":"evenkeel\.samples/|\A\Z'),
    Output("observation.history.json.gz", MEASUREMENTS),
)
_RAW_RECORDS = (Output("*.samples", MEASUREMENTS), Output("loads/evenkeel-load-*/*", MEASUREMENTS))


def check(directory: Path, outputs: Iterable[Output] = (*_OF_EVERY_RUN, *_OBSERVATION)) -> None:
    """Check, before work begins whose results would be lost, that `outputs` can be written. The default is a run.

    Raises:
        FileExistsError: A file that Evenkeel did not write has one of the names.
    """
    for output in outputs:
        output.signature.check(directory / output.name)


def remove(directory: Path, outputs: Iterable[Output]) -> None:
    """Delete the files of `outputs` that Evenkeel wrote. Raises `OSError`."""
    for output in outputs:
        for file in list(directory.glob(output.name)):
            output.signature.remove(file)


def files_beside(run: Run, directory: Path) -> list[str]:
    """Return the names of the run's reports, measurements and generated tests. The user's own files are left out."""
    outputs = (each for each in (*_OF_EVERY_RUN, *_ON_REQUEST, *_OBSERVATION, *_RAW_RECORDS) if each is not RUN)
    reports = (file for output in outputs for file in directory.glob(output.name) if output.signature.matches(file))
    names = [file.relative_to(directory).as_posix() for file in reports]
    return sorted({*names, *runs.sample_files(run, directory), *GeneratedTests(directory, None).unedited(run)})


def earlier_run(directory: Path) -> Run | None:
    """Return the run in `directory`, or None if there is no readable one."""
    try:
        return runs.read_run(directory / runs.RUN_FILE)
    except runs.NoRunError:
        return None


def earlier_environments(directory: Path) -> list[Path]:
    """Return the subdirectories of an audit of several environments, if that is what `directory` holds."""
    if RUN.signature.matches(directory / RUN.name) or not any(
        output.signature.matches(directory / output.name) for output in (SUMMARY, CHANGES_JSON)
    ):
        return []
    found = []
    for file in directory.glob(f"*/{RUN.name}"):
        with suppress(runs.NoRunError):
            name = runs.directory_name(runs.read_header(file).cluster.environment)
            if name == file.parent.name and not file.parent.is_symlink():
                found.append(file.parent)
    return found


def remove_reports(directory: Path, run: Run | None, environments: Collection[Path] = ()) -> None:
    """Delete what the replaced `run` or `environments` left in `directory`, except run.json and generated tests.

    Raises:
        OSError: A file can't be deleted.
    """
    remove(directory, (output for output in (*_OF_EVERY_RUN, *_ON_REQUEST, *_OBSERVATION) if output is not RUN))
    for name in runs.sample_files(run, directory) if run else ():
        MEASUREMENTS.remove(directory / name)
    for environment in environments:
        remove_run(environment)
        for folder in ("allure-results", "faults", ""):
            with suppress(OSError):  # it holds other files
                (environment / folder).rmdir()


def remove_run(directory: Path, environments: Collection[Path] = ()) -> None:
    """Delete like `remove_reports`, and run.json too."""
    remove_reports(directory, earlier_run(directory), environments)
    remove(directory, [RUN])
