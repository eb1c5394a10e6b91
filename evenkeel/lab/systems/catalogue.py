"""Discovers the systems in this package: each module that defines `SYSTEM` is one."""

from __future__ import annotations

import importlib
from collections.abc import Iterable
from functools import cache
from pkgutil import iter_modules

from evenkeel.base.wording import did_you_mean
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab import systems as package
from evenkeel.lab.systems.system import Component, LeaderElectedSystem


@cache
def systems() -> dict[str, Component]:
    """Return all systems by name, sorted by name."""
    modules = [
        importlib.import_module(f"{package.__name__}.{module_info.name}")
        for module_info in iter_modules(package.__path__)
    ]
    discovered: list[Component] = [module.SYSTEM for module in modules if hasattr(module, "SYSTEM")]
    return {system.name: system for system in sorted(discovered, key=lambda system: system.name)}


def with_dependencies(names: Iterable[str]) -> list[Component]:
    """Return the named systems and their dependencies in start order.

    Raises:
        ClusterError: A name is unknown.
    """
    ordered: dict[str, Component] = {}
    for name in names:
        system = find(name)
        ordered |= {
            required.name: required
            for required in (*with_dependencies(system.depends_on), system)
            if required.name not in ordered
        }
    return list(ordered.values())


def leader_based_systems() -> dict[str, LeaderElectedSystem]:
    """Return the systems that elect a leader, by name."""
    return {name: system for name, system in systems().items() if isinstance(system, LeaderElectedSystem)}


def find(name: str) -> Component:
    """Return the system with this name.

    Raises:
        ClusterError: The name is unknown. The message lists the valid names.
    """
    try:
        return systems()[name]
    except KeyError:
        valid_names = ", ".join(systems())
        raise ClusterError(
            f"the lab has no system {name!r}{did_you_mean(name, systems())}; choose from {valid_names}"
        ) from None
