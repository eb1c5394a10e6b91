"""How a change is undone: the name of a function and its arguments, as plain data that survives this process."""

from __future__ import annotations

import importlib
from collections.abc import Callable, Mapping
from typing import Any, TypeVar

import msgspec

from evenkeel.clusters.cluster import Cluster
from evenkeel.safety.former_names import MODULES

_MARK = "_evenkeel_undo"
FunctionT = TypeVar("FunctionT", bound=Callable[..., None])


class UndoError(Exception):
    """A change could not be taken back (yet); the text names it and what to do next."""


class Undo(msgspec.Struct, frozen=True, kw_only=True):
    """One way back. `args` are JSON; `cluster` is `Cluster.reference()`, empty when no cluster is needed."""

    text: str  # for people: "switch master-1 on again"
    function: str  # "package.module:function", marked with @undoes
    args: dict[str, Any] = {}
    cluster: dict[str, str] = {}


def undoes(function: FunctionT) -> FunctionT:
    """Mark a function as one that an undo journal may call: `function(cluster, **args)`, idempotent. `cluster` is None
    where the journal names none.

    Only marked functions are ever called, so that a journal is data and not a way to run anything at all.
    """
    setattr(function, _MARK, True)
    return function


def rollback(
    function: Callable[..., None], text: str, cluster: Cluster | None = None, args: Mapping[str, Any] | None = None
) -> Undo:
    """The `Undo` that calls `function` with `args`. Raises `UndoError` when it is not marked with `@undoes`."""
    name = f"{function.__module__}:{function.__qualname__}"
    if not hasattr(function, _MARK):
        raise UndoError(f"{name} is not marked with @undoes")
    return Undo(text=text, function=name, args=dict(args or {}), cluster=dict(cluster.reference()) if cluster else {})


def resolve(name: str) -> Callable[..., None]:
    """The marked function behind "module:function". Raises `UndoError` naming what is missing."""
    module_name, _, function_name = name.partition(":")
    try:
        function: Callable[..., None] = getattr(
            importlib.import_module(MODULES.get(module_name, module_name)), function_name
        )
    except (ImportError, AttributeError, ValueError) as error:
        raise UndoError(
            f"undo function {name!r} can't be found ({error}); use the version of Evenkeel that made the change"
        ) from error
    if not hasattr(function, _MARK):
        raise UndoError(f"{name!r} is not marked as an undo function; this journal was not written by Evenkeel")
    return function


def call(undo: Undo, reopen: Callable[[Mapping[str, str]], Cluster]) -> None:
    """Take the change back. Raises whatever the function does; `UndoError` when it can't be called at all."""
    function = resolve(undo.function)
    function(reopen(undo.cluster) if undo.cluster else None, **undo.args)
