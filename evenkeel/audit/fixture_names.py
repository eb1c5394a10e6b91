"""Keeps the fixtures of controls apart from those of a project and of other plugins.

Each fixture is defined under a full name, such as `evenkeel_snapshot`. In the arguments of a control, the short name
`snapshot` always means Evenkeel's fixture. In other tests and in fixtures, the short name means Evenkeel's fixture only
if neither the project nor another plugin defines that name.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any, Literal

import pytest

_PREFIX = "evenkeel_"

Scope = Literal["session", "function"]
Function = Callable[..., Any]

_scopes: dict[str, Scope] = {}  # by short name


def control_fixture(scope: Scope, name: str = "") -> Callable[[Function], object]:
    """Return a decorator like `pytest.fixture`. The fixtures that the function requests must be defined before it."""

    def define(function: Function) -> object:
        short_name = name or function.__name__
        _scopes[short_name] = scope
        return pytest.fixture(with_full_names(function), scope=scope, name=full_name(short_name))

    return define


def full_name(name: str) -> str:
    """Return the full name for the short name of one of Evenkeel's fixtures, and any other name unchanged."""
    return _PREFIX + name if name in _scopes else name


def with_full_names(function: Function) -> Function:
    """Return a wrapper that requests Evenkeel's fixtures by their full names, or `function` if it needs none."""
    signature = inspect.signature(function)
    short_names = {full_name(name): name for name in signature.parameters if name in _scopes}
    if not short_names or inspect.isgeneratorfunction(function) or inspect.iscoroutinefunction(function):
        return function  # a wrapper would hide the function's kind from pytest

    @functools.wraps(function)
    def wrapper(*args: object, **fixtures: object) -> object:
        __tracebackhide__ = True
        return function(*args, **{short_names.get(name, name): value for name, value in fixtures.items()})

    parameters = [parameter.replace(name=full_name(name)) for name, parameter in signature.parameters.items()]
    wrapper.__dict__["__signature__"] = signature.replace(parameters=parameters)
    return wrapper


def register_short_names(session: pytest.Session) -> None:
    """Define the short names that are still free. Fixtures that pytest finds later override them."""
    for name, scope in _scopes.items():
        if not session._fixturemanager.getfixturedefs(name, session):
            pytest.register_fixture(name=name, func=_alias(full_name(name)), node=session, scope=scope)


def _alias(name: str) -> Function:
    def alias(**fixtures: object) -> object:
        return fixtures[name]

    alias.__doc__ = f"The same as {name}."
    alias.__dict__["__signature__"] = inspect.Signature([inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY)])
    return alias
