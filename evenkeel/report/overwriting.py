"""Decides whether reports may be written into a directory that the user named.

Evenkeel replaces its own earlier reports, and never the files of other programs. A report counts as Evenkeel's if the
JSON file from which it was rendered is there too.
"""

from __future__ import annotations

import errno
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import msgspec

from evenkeel.report.runs import RUN_FILE, NoRunError, read_file

SUMMARY = "summary.md"
FILES_OF_A_RUN = (RUN_FILE, "report.html", "junit.xml", SUMMARY, "allure-results", "faults")
CHANGES_JSON = "changes.json"
CHANGES_MARKDOWN = "changes.md"

_SOURCES = {
    SUMMARY: (RUN_FILE, f"*/{RUN_FILE}"),  # the runs of several environments have a common summary
    CHANGES_JSON: (CHANGES_JSON,),
    CHANGES_MARKDOWN: (CHANGES_JSON,),
}
"""For each report, the glob patterns of the JSON files that show that Evenkeel wrote it. The default is run.json."""


class _Document(msgspec.Struct):
    schema: str


def check(directory: Path, names: Iterable[str] = FILES_OF_A_RUN) -> None:
    """Check that writing the files with these names would replace only earlier reports.

    Raises:
        FileExistsError: A file that Evenkeel did not write has one of the names.
    """
    is_from_evenkeel = cache(_is_from_evenkeel)  # most reports share one run.json, which can be large
    for name in names:
        path = directory / name
        if not (path.is_file() or (path.is_dir() and any(path.iterdir()))):
            continue
        sources = (file for pattern in _SOURCES.get(name, (RUN_FILE,)) for file in directory.glob(pattern))
        if not any(map(is_from_evenkeel, sources)):
            raise FileExistsError(errno.EEXIST, f"the reports would overwrite your {name}", str(directory))


def check_for_several_runs(directory: Path) -> None:
    """Check that the directory can hold a subdirectory for each of several runs, and their common summary.

    Raises:
        FileExistsError: The summary would replace another program's file, or would stand beside the reports of an
            earlier run that contradict it.
    """
    if _is_from_evenkeel(directory / RUN_FILE):
        raise FileExistsError(errno.EEXIST, "it already holds the run of a single environment", str(directory))
    check(directory, [SUMMARY])


def _is_from_evenkeel(file: Path) -> bool:
    try:
        return msgspec.json.decode(read_file(file), type=_Document).schema.startswith("evenkeel.")
    except (NoRunError, msgspec.DecodeError):
        return False
