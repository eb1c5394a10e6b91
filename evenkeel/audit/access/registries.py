"""Service registries that programs register with by themselves: Consul, ZooKeeper, etcd, Nacos, Eureka."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from evenkeel.kube.loose import yaml_in
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.snapshot.snapshot import View
from evenkeel.snapshot.views.control_plane import duration_s
from evenkeel.snapshot.views.software import Software, running
from evenkeel.snapshot.views.workloads import Workload, Workloads

IMAGES = {
    "consul": "Consul",
    "zookeeper": "ZooKeeper",
    "etcd": "etcd",
    "nacos-server": "Nacos",
    "nacos": "Nacos",
    "eureka": "Eureka",
    "eureka-server": "Eureka",
    "spring-cloud-eureka": "Eureka",
}

HEARTBEATS = {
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
class Heartbeat:
    """The setting for how long a registry lists an instance that stopped sending heartbeats. `seconds` is None if it
    can't be read.
    """

    subject: Object | Workload
    path: str
    product: str
    value: str
    seconds: float | None


class Registries(View):
    """Consul, ZooKeeper, etcd, Nacos, Eureka, where applications run them."""

    def all(self) -> Iterator[tuple[str, Sequence[Software]]]:
        """The product of each registry and its members: a workload's pods, or several workloads of one pod each."""
        found: dict[tuple[str, ...], list[Software]] = defaultdict(list)
        for each in running(Workloads(self.snapshot, self.profile).all(), IMAGES):
            workload = each.workload
            if workload.replicated:  # the others are agents on the nodes
                name = workload.reference if workload.effective_replicas > 1 else ""
                found[IMAGES[each.name], workload.namespace, name].append(each)
        return ((product, members) for (product, *_), members in found.items())

    def heartbeats(self) -> Iterator[Heartbeat]:
        """From environment variables and ConfigMaps (properties, YAML, or a key each)."""
        for workload in Workloads(self.snapshot, self.profile).all():
            for place, container in workload.containers:
                for variable in container.env or ():
                    if found := _read(variable.name, variable.value):
                        yield Heartbeat(workload, f"{place}.env[{variable.name}]", *found)
        for config in self.of(ConfigMap):
            for key, text in (config.data or {}).items():
                for name, value in _settings(key, text):
                    if found := _read(name or key, value):
                        yield Heartbeat(config, f"data[{key}] {name}".rstrip(), *found)


def _read(name: str, value: str) -> tuple[str, str, float | None] | None:
    """Product, value and seconds of a setting about heartbeats; None for any other."""
    ending = _ending(name)
    if ending is None:
        return None
    product, unit_s = HEARTBEATS[ending]
    text = value.strip()
    return product, text, float(text) * unit_s if re.fullmatch(r"\d+(\.\d+)?", text) else duration_s(text)


@lru_cache(maxsize=65_536)
def _ending(name: str) -> str | None:
    """Which of `HEARTBEATS` a setting is: the same names come again and again."""
    plain = re.sub(r"[^a-z0-9]", "", name.lower())
    return next((ending for ending in HEARTBEATS if plain.endswith(ending)), None)


_HINT = re.compile(r"lease-?expiration|heart[-_]?beat|health-?check-?interval|session")
_DEEPEST = 20  # a document may contain itself
_PROPERTY = re.compile(r"^[ \t]*([\w.\-\[\]]+)[ \t]*[=:][ \t]*(\S.*?)[ \t]*$", re.MULTILINE)


def _settings(key: str, text: str) -> Iterator[tuple[str, str]]:
    """Full names and values of what a ConfigMap's key holds; the name is empty where the key itself is the name."""
    if not _HINT.search((key + text).lower()):
        return  # most configuration: not worth parsing
    if "\n" not in text.strip() and "=" not in text and ": " not in text:
        yield "", text
    elif key.endswith((".yaml", ".yml")):
        for document in yaml_in(text):
            yield from _flat(document, "")
    else:
        yield from _PROPERTY.findall(text)


def _flat(value: Any, name: str, depth: int = 0) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict) and depth < _DEEPEST:
        for key, inner in value.items():
            yield from _flat(inner, f"{name}.{key}" if name else str(key), depth + 1)
    elif isinstance(value, str | int | float):
        yield name, str(value)
