"""Rollback actions: idempotent functions that revert a change, and the records by which a journal refers to them.

A journal stores the name of an action and its JSON arguments, so the function may be moved or renamed. It never selects
a module, and can call nothing but a registered action.

The watchdog and `evenkeel cluster heal` search Evenkeel's source files for the line `@rollback_action("NAME")` and
import only that module, which keeps the watchdog quick. The name must therefore be a string literal.
"""

from __future__ import annotations

import importlib
import os
import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.kube.clusters.cluster import Cluster

EXTRA_PACKAGES_VARIABLE = "EVENKEEL_ROLLBACK_PACKAGES"

Action = Callable[..., None]

_DECORATOR_LINE = re.compile(rb'\n@rollback_action\("([^"]+)"\)')
_actions: dict[str, Action] = {}


class RollbackError(Exception):
    """A change could not be rolled back, or not yet. The message names the change and what to do next."""


class IncompleteRollbackError(RollbackError):
    """A rollback has done all that it may, so it is not retried. The message says what is left for the user."""


class Rollback(msgspec.Struct, frozen=True, kw_only=True):
    """A call of a rollback action, as plain data that another process can read from the journal."""

    text: str  # the description for users: "uncordon worker-1"
    action: str = msgspec.field(name="function")  # the name given to `rollback_action`
    args: dict[str, Any] = {}  # JSON values
    cluster: dict[str, str] = {}  # `Cluster.reference()`; empty if the action needs no cluster
    runs_user_code: bool = False  # the action also runs the rollbacks of a user's file, which only this machine has


def rollback_action[ActionT: Action](name: str) -> Callable[[ActionT], ActionT]:
    """Return a decorator that registers an idempotent function as the rollback action `name`.

    The function is called as `function(cluster, **args)`, where `cluster` is None if the journal entry names none.
    Journals outlive upgrades, so a change of `name` or of the parameters needs a step in `journal_versions.py`.
    `portable.py` decides whether another machine can run the action.
    """

    def register(function: ActionT) -> ActionT:
        registered = _actions.setdefault(name, function)
        if _qualified_name(registered) != _qualified_name(function):
            raise ValueError(
                f"rollback action {name!r} is defined twice, by {_qualified_name(registered)} and by "
                f"{_qualified_name(function)}; give the new one another name"
            )
        return function

    return register


def rollback(
    function: Action,
    text: str,
    cluster: Cluster | None = None,
    args: Mapping[str, Any] | None = None,
    *,
    runs_user_code: bool = False,
) -> Rollback:
    name = next((name for name, action in _actions.items() if action is function), None)
    if name is None:
        raise RollbackError(f"{_qualified_name(function)} is not registered; decorate it with @rollback_action")
    reference = dict(cluster.reference()) if cluster else {}
    return Rollback(text=text, action=name, args=dict(args or {}), cluster=reference, runs_user_code=runs_user_code)


def action_modules(package: str = "evenkeel") -> dict[str, str]:
    """Return the module of each rollback action in `package`, by action name, without importing those modules."""
    modules = {}
    for root in map(Path, importlib.import_module(package).__path__):
        for path in root.rglob("*.py"):
            for name in _DECORATOR_LINE.findall(path.read_bytes()):
                modules[name.decode()] = ".".join((package, *path.relative_to(root).with_suffix("").parts))
    return modules


def resolve(name: str) -> Action:
    for package in ("evenkeel", *filter(None, os.environ.get(EXTRA_PACKAGES_VARIABLE, "").split(","))):
        if name not in _actions and (module := action_modules(package).get(name)):
            importlib.import_module(module)
    if name not in _actions:
        raise RollbackError(
            f"unknown rollback action {name!r}; the entry stays in the journal. Run `evenkeel cluster heal` with the "
            "version of Evenkeel that made the change, or revert it by hand and use `evenkeel cluster heal --dismiss`"
        )
    return _actions[name]


def apply_rollback(change: Rollback, open_cluster: Callable[[Mapping[str, str]], Cluster]) -> None:
    action = resolve(change.action)
    action(open_cluster(change.cluster) if change.cluster else None, **change.args)


def _qualified_name(function: Action) -> str:
    return f"{function.__module__}.{function.__qualname__}"
