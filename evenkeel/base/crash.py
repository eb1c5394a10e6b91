"""Distinguishes a defect in Evenkeel from a problem with the cluster or the input.

A defect is raised as `InternalError`, so that it is never reported as a refused fault or as a test's verdict.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager


class InternalError(Exception):
    """Evenkeel's own code crashed. The original exception is the cause, and a command ends with exit code 3."""


def raise_if_crash(error: Exception | None) -> None:
    """Raise `InternalError` if `error` is a defect. Call this before an arbitrary exception is reported as a reason.

    An expected problem is an `OSError` or has a class of its own. Python's other built-in exceptions are defects.
    """
    if isinstance(error, InternalError):
        raise error
    if error is not None and type(error).__module__ == "builtins" and not isinstance(error, OSError):
        raise InternalError(f"{type(error).__name__}: {error}") from error


@contextmanager
def reporting_crashes() -> Iterator[None]:
    """Raise `InternalError` for a defect in the block, so that no caller takes its `ValueError` for invalid input."""
    try:
        yield
    except Exception as error:
        raise_if_crash(error)
        raise
