"""The base class of the policy's sections, the error for an invalid policy, and a helper for glob patterns."""

from __future__ import annotations

from collections.abc import Iterable
from fnmatch import fnmatchcase
from typing import ClassVar

from msgspec import Struct


class ProfileError(ValueError):
    """A policy, or a file that belongs to it, is missing or invalid. The one-line message names the file and line."""


class Section(Struct, frozen=True, forbid_unknown_fields=True):
    """A group of related settings. Omitted keys have their defaults, and unknown keys are errors."""

    DERIVED: ClassVar[tuple[str, ...]] = ()
    """The fields that Evenkeel fills in, and that a file may not set."""


def matches_any_glob(name: str, globs: Iterable[str]) -> bool:
    """Return whether `name` matches one of the case-sensitive glob patterns."""
    return any(fnmatchcase(name, glob) for glob in globs)
