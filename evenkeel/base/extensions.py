"""Discovers extensions, such as scenarios and report formats, by collecting attributes from a package's modules."""

from __future__ import annotations

import pkgutil
from importlib import import_module
from types import ModuleType
from typing import Any


def collect(package: ModuleType, name: str) -> list[Any]:
    """Return the attribute `name` of each module of a package that has it, in the order of the modules' names."""
    return [getattr(module, name) for module in _modules(package) if hasattr(module, name)]


def collect_by_key(package: ModuleType, name: str) -> dict[Any, Any]:
    """Return the union of the dictionaries called `name` in the modules of a package."""
    return {key: value for dictionary in collect(package, name) for key, value in dictionary.items()}


def collect_instances[T](package: ModuleType, model: type[T]) -> list[T]:
    """Return the instances of `model` that the public modules of a package define, whatever they are called.

    Raises:
        ImportError: A public module defines none.
    """
    instances: list[T] = []
    for module in _modules(package):
        defined = [value for value in vars(module).values() if isinstance(value, model)]
        if not defined:
            raise ImportError(
                f"{module.__name__} defines no {model.__name__}; if it is a helper, begin its name with _"
            )
        instances += defined
    return instances


def _modules(package: ModuleType) -> list[ModuleType]:
    names = (module.name for module in pkgutil.iter_modules(package.__path__))
    return [import_module(f"{package.__name__}.{name}") for name in names if not name.startswith("_")]
