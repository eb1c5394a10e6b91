"""Checks a `--suites` directory, and rejects it if its controls would be skipped without an error."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from evenkeel.audit.control import get_control
from evenkeel.base.inputs import bounded_file

_NO_TESTS = "it has no controls or other tests; put them in files named test_*.py"
_CONTROL_DECORATOR = re.compile(r"^\s*@(\w+\.)*control\(", re.MULTILINE)


@dataclass(eq=False)
class CustomSuitesCheck:
    """A pytest plugin that compares what was collected with the contents of the directories."""

    folders: Sequence[Path]

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_modifyitems(self, session: pytest.Session, items: list[pytest.Item]) -> None:
        """Check the collected tests, before any are deselected.

        Raises:
            pytest.UsageError: A directory has no tests, or has controls in a file that pytest does not collect.
        """
        if session.testsfailed:
            return  # the run fails, and names the file that could not be collected
        controls = filter(None, (get_control(getattr(item, "function", None)) for item in items))
        collected = {item.path.resolve() for item in items}
        collected |= {Path(control.function.__code__.co_filename).resolve() for control in controls}
        for folder in self.folders:
            for file in sorted(folder.rglob("*.py")):
                if not _is_hidden(file, folder) and file.resolve() not in collected and _defines_controls(file):
                    raise pytest.UsageError(
                        f"--suites {folder}: pytest does not collect the controls in {file}; "
                        "name the file test_*.py, and define them at its top level"
                    )
            if not any(file.is_relative_to(folder.resolve()) for file in collected):
                raise pytest.UsageError(f"{folder}: {_NO_TESTS}")


def check_without_importing(folder: Path) -> None:
    """Raise `ValueError` unless there are test files, and they parse. Importing one may need its cluster."""
    found = (file for pattern in ("test_*.py", "*_test.py") for file in folder.rglob(pattern))
    files = [folder] if folder.is_file() else [file for file in found if not _is_hidden(file, folder)]
    if not files:
        raise ValueError(f"--suites {folder}: {_NO_TESTS}")
    for file in files:
        try:
            ast.parse(bounded_file.read_text(file).encode())
        except SyntaxError as error:
            raise ValueError(f"--suites {folder}: {error.msg} in line {error.lineno} of {file}; correct it") from error


def _is_hidden(file: Path, folder: Path) -> bool:
    return any(part.startswith(".") for part in file.relative_to(folder).parts)


def _defines_controls(file: Path) -> bool:
    with suppress(OSError):
        return _CONTROL_DECORATOR.search(bounded_file.read_text(file)) is not None
    return False


@contextmanager
def imported_afresh(folders: Sequence[str]) -> Iterator[None]:
    """Forget the modules that the block imports from the absolute `folders`.

    pytest keeps a module whose import failed, so the next audit in this process would not report the error.
    """
    known = set(sys.modules)
    try:
        yield
    finally:
        for name in set(sys.modules) - known if folders else ():
            file = getattr(sys.modules[name], "__file__", None) or ""
            if any(map(Path(file).is_relative_to, folders)):
                del sys.modules[name]
