"""The catalogue of faults. It is discovered from the modules of this package, so a fault needs no registration."""

from __future__ import annotations

import importlib
import pkgutil
from functools import cache

from evenkeel.chaos import faults
from evenkeel.chaos.faults.fault import Fault


@cache
def all_faults() -> dict[str, Fault]:
    """Return every fault by its id, in order of id.

    Raises:
        ValueError: Two faults have the same id.
    """
    by_id: dict[str, Fault] = {}
    for module in pkgutil.walk_packages(faults.__path__, f"{faults.__name__}."):
        for cls in vars(importlib.import_module(module.name)).values():
            # Only a subclass of `Fault` that sets its own `id` belongs in the catalogue.
            if not isinstance(cls, type) or not issubclass(cls, Fault) or "id" not in vars(cls):
                continue
            if cls.id in by_id and type(by_id[cls.id]) is not cls:
                raise ValueError(
                    f"fault {cls.id} is defined twice, by {type(by_id[cls.id]).__name__} and {cls.__name__}; give the "
                    "new one another id"
                )
            by_id[cls.id] = cls()
    return dict(sorted(by_id.items()))


def fault(fault_id: str) -> Fault:
    """Return the fault with an id such as "F-01".

    Raises:
        KeyError: There is no such fault. The message lists the known ids.
    """
    try:
        return all_faults()[fault_id]
    except KeyError:
        raise KeyError(f"no fault {fault_id!r}; choose one of {', '.join(all_faults())}") from None


def is_built_in(candidate: Fault) -> bool:
    """Return whether a fault is one of the catalogue, and not a user's own file."""
    return candidate.id in all_faults()
