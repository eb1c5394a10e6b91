"""Writes the tests of a run's weaknesses into its directory. A test that the user has edited is the user's."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path

from evenkeel.base.confidentiality import private_files
from evenkeel.base.confidentiality.own_files import Signature
from evenkeel.base.result.model import Run

_NAME = re.compile(r"tests/\w+\.py")  # a replaced run.json could name any path


class GeneratedTests:
    """The tests in one directory that are as Evenkeel wrote them, in this run or in the one that it `replaced`."""

    def __init__(self, directory: Path, replaced: Run | None) -> None:
        self._directory = directory
        self._written = _tests(replaced)

    def write(self, run: Run) -> None:
        """Write the tests of `run`, except where the user has a file of that name. Raises `OSError`."""
        for name, content in _tests(run).items():
            file = self._directory / name
            private_files.make_directory(file.parent)
            with suppress(FileExistsError):
                _exactly(self._written.get(name, content)).write(file, content)
                self._written[name] = content

    def remove_others(self, run: Run) -> None:
        """Delete the tests of the weaknesses that `run` does not list. Raises `OSError`."""
        for name in self._written.keys() - _tests(run).keys():
            _exactly(self._written.pop(name)).remove(self._directory / name)

    def unedited(self, run: Run) -> set[str]:
        """Return the names of the tests of `run` whose files are as Evenkeel wrote them."""
        return _tests(run).keys() - self.edited(run)

    def edited(self, run: Run) -> list[str]:
        """Return the names of the tests of `run` whose files hold something else."""
        return [name for name, content in _tests(run).items() if not _exactly(content).matches(self._directory / name)]


def _tests(run: Run | None) -> dict[str, bytes]:
    """Return the content of each test file. Where weaknesses share one, that which must be fixed wins."""
    weaknesses = sorted(run.plan.weaknesses if run and run.plan else [], key=lambda weakness: not weakness.accepted_by)
    return {
        weakness.test_file: weakness.test.encode() for weakness in weaknesses if _NAME.fullmatch(weakness.test_file)
    }


def _exactly(content: bytes) -> Signature:
    return Signature(rb"\A" + re.escape(content) + rb"\Z")
