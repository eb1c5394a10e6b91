"""The catalogue of faults. It is discovered from the modules of this package, so a fault needs no registration."""

from __future__ import annotations

import importlib
import inspect
import pkgutil
from functools import cache
from pathlib import Path

from msgspec.structs import replace

from evenkeel.base.profile.fault_ids import FAULT_IDS
from evenkeel.base.wording import did_you_mean
from evenkeel.chaos import faults
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault, experiment_of


class UnknownFaultError(ValueError):
    """Its message suggests similar names."""


@cache
def all_faults() -> dict[str, Fault]:
    by_id: dict[str, Fault] = {}
    for module in pkgutil.walk_packages(faults.__path__, f"{faults.__name__}."):
        for cls in _classes_in(module.name):
            if cls.id in by_id and type(by_id[cls.id]) is not cls:
                raise ValueError(
                    f"fault {cls.id} is defined twice, by {type(by_id[cls.id]).__name__} and {cls.__name__}; give the "
                    "new one another id"
                )
            by_id[cls.id] = _instance(cls)
    return dict(sorted(by_id.items()))


def _classes_in(module: str) -> list[type[Fault]]:
    members = vars(importlib.import_module(module)).values()
    return [cls for cls in members if isinstance(cls, type) and issubclass(cls, Fault) and "id" in vars(cls)]


@cache
def _instance(cls: type[Fault]) -> Fault:
    return cls()


@cache
def _by_file(name: str) -> Fault | None:
    """Return the fault with this name, without importing all the others."""
    for path in Path(faults.__path__[0]).glob("*/*.py"):
        if path.stem.replace("_", "-") == name:
            module = f"{faults.__name__}.{path.parent.name}.{path.stem}"
            for cls in _classes_in(module):
                if cls.__module__ == module:
                    return _instance(cls)
    return None


def find(fault_id: str) -> Fault | None:
    name = next((name for name, known in FAULT_IDS.items() if known == fault_id), "")
    found = _by_file(name)
    return found if found and found.id == fault_id else all_faults().get(fault_id)  # `FAULT_IDS` may be out of date


def fault(name: str) -> Fault:
    """Return the fault with a name such as "pod-kill" or an id such as "F-01". Raises `UnknownFaultError`."""
    if found := _by_file(name) or find(name.upper()):
        return found
    by_name = {name_of(known): known for known in all_faults().values()}
    if name in by_name:
        return by_name[name]
    suggestion = did_you_mean(name, [*sorted(by_name), *all_faults()])
    raise UnknownFaultError(f"no fault {name!r}{suggestion}; `evenkeel explain faults` shows all")


def name_of(built_in: Fault) -> str:
    """Return the name that users type, which is that of the module: "pod-kill"."""
    return type(built_in).__module__.rpartition(".")[2].replace("_", "-")


def description(built_in: Fault) -> str:
    """Return the docstring without its first line, as one paragraph."""
    return " ".join(_docstring(built_in).partition("\n")[2].split())


def default_experiment(built_in: Fault) -> Experiment:
    """Return the experiment that the fault's name stands for."""
    title = _docstring(built_in).partition("\n")[0].rstrip(".")
    return replace(experiment_of(built_in), name=name_of(built_in), title=title)


def _docstring(built_in: Fault) -> str:
    return inspect.cleandoc(built_in.__doc__ or "")


def is_built_in(candidate: Fault) -> bool:
    """Return False for a user's own file, and for the change that a test makes."""
    return find(candidate.id) is not None
