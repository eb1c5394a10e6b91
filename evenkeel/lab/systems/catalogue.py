"""Every system there is: one a file of this folder, found by itself."""

from __future__ import annotations

import importlib
from collections.abc import Iterable
from functools import cache
from pkgutil import iter_modules

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab import systems as package
from evenkeel.lab.systems.system import Addition, Led
from evenkeel.wording import near


@cache
def systems() -> dict[str, Addition]:
    """By name, in order. A module that has a SYSTEM is one."""
    modules = [importlib.import_module(f"{package.__name__}.{one.name}") for one in iter_modules(package.__path__)]
    found: list[Addition] = [module.SYSTEM for module in modules if hasattr(module, "SYSTEM")]
    return {system.name: system for system in sorted(found, key=lambda system: system.name)}


def with_needs(names: Iterable[str]) -> list[Addition]:
    """These systems and those that they need, in the order in which to start them. Raises `ClusterError` for an unknown
    name."""
    found: dict[str, Addition] = {}
    for name in names:
        system = find(name)
        found |= {one.name: one for one in (*with_needs(system.needs), system) if one.name not in found}
    return list(found.values())


def led() -> dict[str, Led]:
    """Those that have a leader."""
    return {name: system for name, system in systems().items() if isinstance(system, Led)}


def find(name: str) -> Addition:
    """Raises `ClusterError` naming those there are."""
    try:
        return systems()[name]
    except KeyError:
        known = ", ".join(systems())
        raise ClusterError(f"there is no system {name!r}{near(name, systems())}; choose from {known}") from None
