"""Finds the workloads that use a service registry. Their settings do not show which services they call."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache

from evenkeel.model.dependencies.detections import Detection, Gap
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.settings import Setting, container_settings

REGISTRY_SETTINGS = (
    ("dubbo", "registr"),
    ("eureka", "defaultzone"),
    ("nacos", "discovery"),
    ("spring", "consul", "discovery"),
    ("spring", "zookeeper", "connect"),
)
"""The parts of each setting's name that makes a program a registry's client. A file may have them on several lines."""
CALLS_THROUGH_REGISTRY = "calls through a service registry show in no setting, so declare or observe those of"


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield a gap for each workload that is configured as a client of Dubbo's or Spring Cloud's service discovery."""
    for component in inventory.components:
        if component.serves and any(
            _configures_registry(setting.key, setting.text) for setting in _settings(inventory, component)
        ):
            yield Gap(CALLS_THROUGH_REGISTRY, component.reference)


def _settings(inventory: Inventory, component: Component) -> Iterator[Setting]:
    for container in component.spec.containers or ():
        settings = container_settings(inventory.snapshot, component, container)
        yield from (setting for setting in settings if isinstance(setting, Setting))


@lru_cache(maxsize=16_384)
def _configures_registry(key: str, text: str) -> bool:
    setting = f"{key} {text}".lower()
    return any(all(part in setting for part in parts) for parts in REGISTRY_SETTINGS)
