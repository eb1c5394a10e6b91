"""Memory and CPU settings in configuration, to compare with the limits of the container that reads them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from fractions import Fraction

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.quantities import Malformed, quantity
from evenkeel.snapshot.snapshot import Snapshot, by_namespace
from evenkeel.snapshot.views.software import config_names
from evenkeel.snapshot.views.workloads import Workload, all_workloads

_MEMORY = re.compile(r"(?:^|[._-])mem(?:ory)?(?:[._-]?(?:limit|max|size|allocation|request))?$", re.IGNORECASE)
_CPU = re.compile(r"(?:^|[._-])cpus?(?:[._-]?(?:limit|max|request))?$", re.IGNORECASE)
_LINE = re.compile(r"^[ \t]*[\"']?([\w.-]+)[\"']?[ \t]*[:=][ \t]*[\"']?([\w.]+)[\"']?[ \t]*,?[ \t]*$", re.MULTILINE)
_HEAP = re.compile(r"-Xmx(\d+)([kKmMgGtT]?)\b")
_OLD_SPACE = re.compile(r"--max[-_]old[-_]space[-_]size[= ](\d+)")
_GO = re.compile(r"(\d+)(B|KiB|MiB|GiB|TiB)")
_POWERS = {"": 0, "b": 0, "k": 1, "m": 2, "g": 3, "t": 4}
_SIZE = re.compile(r"\d+(?:\.\d+)?(?:[kKMGT]i?|[KMGT]i?B)")
_SUFFIXES = ("config", "configmap", "configuration", "settings", "env", "cm")


@dataclass(frozen=True)
class Promise:
    """`amount` bytes of memory or cores, as `text` says. A heap must stay below the limit, since the process needs
    more.
    """

    resource: str
    amount: Fraction
    text: str
    heap: bool = False

    def kept(self, limit: str | int | float | None) -> bool:
        """Whether it keeps to a limit, if there is one that can be read."""
        try:
            most = self.amount if limit is None else quantity(limit)
        except Malformed:
            return True  # APP-33 names the quantity
        return limit is None or self.amount < most or (self.amount == most and not self.heap)


def promised(key: str, value: str) -> Iterator[Promise]:
    """The memory and CPU settings in one variable, argument or file of a ConfigMap."""
    if "--max" in value or "-Xmx" in value:
        for number, unit in _HEAP.findall(value):
            yield Promise("memory", _bytes(number, unit), f"-Xmx{number}{unit}", heap=True)
        for number in _OLD_SPACE.findall(value):
            yield Promise("memory", _bytes(number, "m"), f"--max-old-space-size={number}", heap=True)
    if key == "GOMEMLIMIT" and (match := _GO.fullmatch(value)):
        yield Promise("memory", _bytes(match[1], match[2][0]), f"{key}={value}")
    elif _names_a_resource(value if "\n" in value else key):
        for name, said in _LINE.findall(value) if "\n" in value else [(key, value)]:
            if _MEMORY.search(name) and _SIZE.fullmatch(said):
                yield from _quantity("memory", name, said.removesuffix("B"))
            elif _CPU.search(name):
                yield from _quantity("cpu", name, said)


def _names_a_resource(text: str) -> bool:
    """A quick check: without these words neither `_MEMORY` nor `_CPU` matches."""
    lower = text.lower()
    return "mem" in lower or "cpu" in lower


def promising(snapshot: Snapshot) -> set[str]:
    """The namespaces in which a ConfigMap has a memory or CPU setting. For `Snapshot.derive`."""
    entries = ((each, key, value) for each in snapshot.of(ConfigMap) for key, value in (each.data or {}).items())
    return {each.namespace for each, key, value in entries if any(promised(key, value))}


def _quantity(resource: str, name: str, said: str) -> Iterator[Promise]:
    try:
        yield Promise(resource, quantity(said.replace("K", "k") if said.endswith("K") else said), f"{name}: {said}")
    except Malformed:
        return


def _bytes(number: str, unit: str) -> Fraction:
    return Fraction(int(number) * 1024 ** _POWERS[unit.lower()])


def _unread(snapshot: Snapshot) -> dict[str, list[ConfigMap]]:
    """By namespace, the ConfigMaps that no workload's containers read."""
    read = {(w.namespace, name) for w in snapshot.derive(all_workloads) for name in config_names(w)}
    return by_namespace(each for each in snapshot.of(ConfigMap) if each.key not in read)


def meant_for(workload: Workload) -> Iterator[ConfigMap]:
    """ConfigMaps that no container reads and that are named after the workload: `function-config` for `my-function`."""
    for each in workload.snapshot.derive(_unread).get(workload.namespace, ()):
        stem, _, suffix = each.name.rpartition("-")
        if stem and suffix in _SUFFIXES and f"-{stem}-" in f"-{workload.name}-":
            yield each
