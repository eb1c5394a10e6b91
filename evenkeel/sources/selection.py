"""Chooses environments by name."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from fnmatch import fnmatchcase

from evenkeel.base.wording import join_truncated
from evenkeel.sources.model import Environment

MAX_LISTED_NAMES = 20


class SelectionError(Exception):
    """The names do not select what the command needs. The message lists the environments."""


def select_environments(environments: Sequence[Environment], patterns: Sequence[str]) -> list[Environment]:
    """Return the environments that a name or a glob matches, or all of them if there is no pattern.

    What a pattern matches gates, whatever the policy says.

    Raises:
        SelectionError: A pattern matches nothing.
    """
    selected: set[str] = set()
    names = [environment.name for environment in environments]
    for pattern in patterns:
        matches = {pattern, pattern.rstrip("/")} & set(names) or {name for name in names if fnmatchcase(name, pattern)}
        if not matches:
            raise SelectionError(f"--environment {pattern}: no such environment; choose from {_listing(environments)}")
        selected |= matches
    if not patterns:
        return list(environments)
    return [replace(environment, always_gates=True) for environment in environments if environment.name in selected]


def only_environment(environments: Sequence[Environment]) -> Environment:
    """Return the one environment, for commands that can't evaluate several. It decides their result.

    Raises:
        SelectionError: There are several.
    """
    if len(environments) > 1:
        raise SelectionError(
            f"there are {len(environments):,} environments; choose one with --environment: {_listing(environments)}"
        )
    return replace(environments[0], always_gates=True)


def _listing(environments: Sequence[Environment]) -> str:
    return join_truncated([environment.name for environment in environments], MAX_LISTED_NAMES)
