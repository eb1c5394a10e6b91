"""Memory and CPU settings in configuration, to compare with the limits of the container that reads them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from fractions import Fraction

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import Snapshot, by_namespace
from evenkeel.kube.snapshot.views.software import config_map_names
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads

_MEMORY_KEY = re.compile(r"(?:^|[._-])mem(?:ory)?(?:[._-]?(?:limit|max|size|allocation|request))?$", re.IGNORECASE)
_CPU_KEY = re.compile(r"(?:^|[._-])cpus?(?:[._-]?(?:limit|max|request))?$", re.IGNORECASE)
_KEY_VALUE_LINE = re.compile(
    r"^[ \t]*[\"']?([\w.-]+)[\"']?[ \t]*[:=][ \t]*[\"']?([\w.]+)[\"']?[ \t]*,?[ \t]*$", re.MULTILINE
)
_JVM_MAX_HEAP = re.compile(r"-Xmx(\d+)([kKmMgGtT]?)\b")
_NODEJS_MAX_HEAP = re.compile(r"--max[-_]old[-_]space[-_]size[= ](\d+)")
_GO_MEMORY_LIMIT = re.compile(r"(\d+)(B|KiB|MiB|GiB|TiB)")
_UNIT_EXPONENTS = {"": 0, "b": 0, "k": 1, "m": 2, "g": 3, "t": 4}
_SIZE = re.compile(r"\d+(?:\.\d+)?(?:[kKMGT]i?|[KMGT]i?B)")
_CONFIG_MAP_SUFFIXES = ("config", "configmap", "configuration", "settings", "env", "cm")


@dataclass(frozen=True)
class ResourceSetting:
    """An application's setting for memory or CPU, such as `-Xmx2g`.

    `amount` is in bytes or cores, and `text` is the setting as written. A heap size must stay below the container's
    limit, because the process needs more memory than its heap.
    """

    resource: str
    amount: Fraction
    text: str
    is_heap_size: bool = False

    def fits_limit(self, limit: str | int | float | None) -> bool:
        """Return whether the setting respects `limit`. A missing or malformed limit counts as respected."""
        try:
            maximum = self.amount if limit is None else quantity(limit)
        except InvalidValueError:
            return True  # APP-33 reports the malformed quantity
        return limit is None or self.amount < maximum or (self.amount == maximum and not self.is_heap_size)


def parse_settings(key: str, value: str) -> Iterator[ResourceSetting]:
    """Yield the memory and CPU settings in one variable, argument or ConfigMap entry.

    These are the heap sizes of Java and Node.js, `GOMEMLIMIT`, and settings with names such as `memory_limit` or
    `cpus`. A `value` of several lines is read as a configuration file with one setting on each line.
    """
    if "--max" in value or "-Xmx" in value:
        for number, unit in _JVM_MAX_HEAP.findall(value):
            yield ResourceSetting("memory", _bytes(number, unit), f"-Xmx{number}{unit}", is_heap_size=True)
        for number in _NODEJS_MAX_HEAP.findall(value):
            yield ResourceSetting("memory", _bytes(number, "m"), f"--max-old-space-size={number}", is_heap_size=True)
    is_file = "\n" in value
    if key == "GOMEMLIMIT" and (match := _GO_MEMORY_LIMIT.fullmatch(value)):
        yield ResourceSetting("memory", _bytes(match[1], match[2][0]), f"{key}={value}")
    elif _names_a_resource(value if is_file else key):
        for name, amount in _KEY_VALUE_LINE.findall(value) if is_file else [(key, value)]:
            if is_file and name in ("memory", "cpu"):
                continue  # the resources of pods that the program creates
            if _MEMORY_KEY.search(name) and _SIZE.fullmatch(amount):
                yield from _parse_quantity("memory", name, amount.removesuffix("B"))
            elif _CPU_KEY.search(name):
                yield from _parse_quantity("cpu", name, amount)


def _names_a_resource(text: str) -> bool:
    """Return whether the text mentions memory or CPU. This is a fast filter before the regular expressions."""
    lower = text.lower()
    return "mem" in lower or "cpu" in lower


def namespaces_with_settings(snapshot: Snapshot) -> set[str]:
    """Return the namespaces in which a ConfigMap has a memory or CPU setting. Call this through `Snapshot.derive`."""
    entries = (
        (config_map, key, value)
        for config_map in snapshot.list_objects(ConfigMap)
        for key, value in (config_map.data or {}).items()
    )
    return {config_map.namespace for config_map, key, value in entries if any(parse_settings(key, value))}


def _parse_quantity(resource: str, name: str, amount: str) -> Iterator[ResourceSetting]:
    try:
        yield ResourceSetting(
            resource, quantity(amount.replace("K", "k") if amount.endswith("K") else amount), f"{name}: {amount}"
        )
    except InvalidValueError:
        return


def _bytes(number: str, unit: str) -> Fraction:
    return Fraction(int(number) * 1024 ** _UNIT_EXPONENTS[unit.lower()])


def _unreferenced_config_maps(snapshot: Snapshot) -> dict[str, list[ConfigMap]]:
    """Return the ConfigMaps that no workload refers to, by namespace."""
    referenced = {(w.namespace, name) for w in snapshot.derive(all_workloads) for name in config_map_names(w)}
    return by_namespace(
        config_map for config_map in snapshot.list_objects(ConfigMap) if config_map.key not in referenced
    )


def config_maps_named_after(workload: Workload) -> Iterator[ConfigMap]:
    """Yield the unreferenced ConfigMaps named after the workload, such as `function-config` for `my-function`."""
    for config_map in workload.snapshot.derive(_unreferenced_config_maps).get(workload.namespace, ()):
        stem, _, suffix = config_map.name.rpartition("-")
        if stem and suffix in _CONFIG_MAP_SUFFIXES and f"-{stem}-" in f"-{workload.name}-":
            yield config_map
