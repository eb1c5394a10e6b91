"""The catalogue of faults. It is discovered from the modules of this package, so a fault needs no registration."""

from __future__ import annotations

import importlib
import inspect
import pkgutil
from functools import cache

from msgspec.structs import replace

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
        for cls in vars(importlib.import_module(module.name)).values():
            if not isinstance(cls, type) or not issubclass(cls, Fault) or "id" not in vars(cls):
                continue
            if cls.id in by_id and type(by_id[cls.id]) is not cls:
                raise ValueError(
                    f"fault {cls.id} is defined twice, by {type(by_id[cls.id]).__name__} and {cls.__name__}; give the "
                    "new one another id"
                )
            by_id[cls.id] = cls()
    return dict(sorted(by_id.items()))


def fault(name: str) -> Fault:
    """Return the fault with a name such as "pod-kill" or an id such as "F-01". Raises `UnknownFaultError`."""
    by_name = {name_of(known): known for known in all_faults().values()}
    if found := by_name.get(name) or all_faults().get(name.upper()):
        return found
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
    return candidate.id in all_faults()
