"""Discovers the load scenarios: every subclass of `LoadScenario` in scenarios/."""

from __future__ import annotations

import pkgutil
from functools import cache
from importlib import import_module

from evenkeel.chaos.load import scenarios
from evenkeel.chaos.load.scenario import LoadScenario


class UsageError(Exception):
    """The requested load test is unknown or not permitted. The message says what is valid."""


@cache
def all_scenarios() -> dict[str, LoadScenario]:
    for module in pkgutil.iter_modules(scenarios.__path__):
        import_module(f"{scenarios.__name__}.{module.name}")
    instances = [subclass() for subclass in LoadScenario.__subclasses__()]
    return {
        scenario.name: scenario
        for scenario in sorted(instances, key=lambda instance: (instance.controls, instance.name))
    }


def find_scenario(name_or_control: str) -> LoadScenario:
    for name, scenario in all_scenarios().items():
        if name_or_control == name or name_or_control.upper() in scenario.controls:
            return scenario
    choices = ", ".join(f"{name} ({' '.join(scenario.controls)})" for name, scenario in all_scenarios().items())
    raise UsageError(f"unknown load test {name_or_control!r}; choose from {choices}")
