"""Finds service registries (Consul, ZooKeeper, etcd, Nacos, Eureka) and the heartbeat timeouts of their clients."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from evenkeel.base.timing.durations import duration_s
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.snapshot.snapshot import View
from evenkeel.kube.snapshot.views.software import Software, find_by_image
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads
from evenkeel.kube.unstructured import parse_embedded_yaml
lazy from evenkeel.model.software.catalogue import products_checked_by

HEARTBEAT_SETTINGS = {
    "leaseexpirationdurationinseconds": ("Eureka", 1.0),
    "consuldiscoveryheartbeatttl": ("Consul", 1.0),
    "consuldiscoveryheartbeatttlvalue": ("Consul", 1.0),
    "consuldiscoveryhealthcheckinterval": ("Consul", 1.0),
    "preservedheartbeattimeout": ("Nacos", 1e-3),
    "nacosdiscoveryheartbeattimeout": ("Nacos", 1e-3),
    "zookeepersessiontimeout": ("ZooKeeper", 1e-3),
    "dubboregistrysession": ("ZooKeeper", 1e-3),
}
"""Settings for how long a registry lists an instance that stopped sending heartbeats: the end of the setting's name
(lower case, without punctuation), the product, and the unit of a bare number in seconds.
"""


@dataclass(frozen=True)
class HeartbeatTimeout:
    """The setting for how long a registry lists an instance that stopped sending heartbeats. `seconds` is None if it
    can't be read.
    """

    subject: Object | Workload
    path: str
    product: str
    value: str
    seconds: float | None


class Registries(View):
    """The service registries that run as workloads: Consul, ZooKeeper, etcd, Nacos and Eureka."""

    def all(self) -> Iterator[tuple[str, Sequence[Software]]]:
        """Yield each registry's product name and members: one replicated workload, or several with one pod each."""
        groups: dict[tuple[str, ...], list[Software]] = defaultdict(list)
        workloads = Workloads(self.snapshot, self.profile).all()
        products = products_checked_by(self.snapshot, "ACC-11")
        for software in find_by_image(workloads, products):
            workload = software.workload
            if workload.replicated:  # the others are agents on the nodes
                # The single-pod workloads of a product in one namespace share the empty name, so they form one group.
                name = workload.reference if workload.effective_replicas > 1 else ""
                groups[products[software.name].title, workload.namespace, name].append(software)
        return ((product, members) for (product, *_), members in groups.items())

    def heartbeats(self) -> Iterator[HeartbeatTimeout]:
        """Yield the heartbeat timeouts set in environment variables and ConfigMaps (properties, YAML or single
        keys).
        """
        for workload in Workloads(self.snapshot, self.profile).all():
            for container_path, container in workload.containers:
                for variable in container.env or ():
                    if setting := _parse_heartbeat(variable.name, variable.value):
                        yield HeartbeatTimeout(workload, f"{container_path}.env[{variable.name}]", *setting)
        for config in self.list_objects(ConfigMap):
            for key, text in (config.data or {}).items():
                for name, value in _config_map_settings(key, text):
                    if setting := _parse_heartbeat(name or key, value):
                        yield HeartbeatTimeout(config, f"data[{key}] {name}".rstrip(), *setting)


def _parse_heartbeat(name: str, value: str) -> tuple[str, str, float | None] | None:
    """Return the product, raw value and seconds of a heartbeat setting, or None for any other setting."""
    suffix = _heartbeat_suffix(name)
    if suffix is None:
        return None
    product, unit_s = HEARTBEAT_SETTINGS[suffix]
    text = value.strip()
    return product, text, float(text) * unit_s if re.fullmatch(r"\d+(\.\d+)?", text) else duration_s(text)


@lru_cache(maxsize=65_536)
def _heartbeat_suffix(name: str) -> str | None:
    """Return the key of `HEARTBEAT_SETTINGS` that the setting's name ends with, or None."""
    normalized = re.sub(r"[^a-z0-9]", "", name.lower())
    return next((suffix for suffix in HEARTBEAT_SETTINGS if normalized.endswith(suffix)), None)


_HEARTBEAT_HINT = re.compile(r"lease-?expiration|heart[-_]?beat|health-?check-?interval|session")
_MAX_DEPTH = 20  # a document may contain itself
_PROPERTY_LINE = re.compile(r"^[ \t]*([\w.\-\[\]]+)[ \t]*[=:][ \t]*(\S.*?)[ \t]*$", re.MULTILINE)


def _config_map_settings(key: str, text: str) -> Iterator[tuple[str, str]]:
    """Yield the (name, value) pairs in one ConfigMap entry. The name is empty if the entry is a single value."""
    if not _HEARTBEAT_HINT.search((key + text).lower()):
        return  # most configuration: not worth parsing
    if "\n" not in text.strip() and "=" not in text and ": " not in text:
        yield "", text
    elif key.endswith((".yaml", ".yml")):
        for document in parse_embedded_yaml(text):
            yield from _flatten(document, "")
    else:
        yield from _PROPERTY_LINE.findall(text)


def _flatten(value: Any, name: str, depth: int = 0) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict) and depth < _MAX_DEPTH:
        for key, child in value.items():
            yield from _flatten(child, f"{name}.{key}" if name else str(key), depth + 1)
    elif isinstance(value, str | int | float):
        yield name, str(value)
