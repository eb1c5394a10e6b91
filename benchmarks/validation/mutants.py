"""Makes small random changes to manifests. It knows the names and types of fields, but none of their rules."""

from __future__ import annotations

import copy
import random
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from evenkeel.kube.validation.schema import schema

Manifest = dict[str, Any]
FieldPath = tuple[str | int, ...]

_NUMBERS = (0, -1, 1, 2, 101, 3601, 70_000, 2**31, 1.5)
_STRINGS = ("", "Bogus", "bogus", "a b", "a_b", "-a", "a/b/c", "a" * 64, "../a", "/a", "1", "0%", "150%", "1.5Gi", "-1")
_OTHER_TYPES = (True, 7, "text", [], {}, ["text"], {"a": "b"})


class Mutant(NamedTuple):
    """A change to the seed with this index: the field at `removed` is taken out, then `value` is put at `path`."""

    seed: int
    removed: FieldPath
    path: FieldPath
    value: Any

    def apply(self, seeds: Sequence[Manifest]) -> Manifest:
        manifest = copy.deepcopy(seeds[self.seed])
        if self.removed:
            del _at(manifest, self.removed[:-1])[self.removed[-1]]
        if self.path:
            parent = _at(manifest, self.path[:-1])
            if isinstance(parent, list) and self.path[-1] == len(parent):
                parent.append(None)
            parent[self.path[-1]] = copy.deepcopy(self.value)
        return manifest


def generate(seeds: Sequence[Manifest], rng: random.Random) -> Iterator[Mutant]:
    """Yield mutants for ever. Each field of each type is equally likely, however often the seeds have it."""
    places: dict[tuple[str, str], list[tuple[int, FieldPath, str]]] = defaultdict(list)
    for index, seed in enumerate(seeds):
        for path, field, spelling in _fields(seed, schema().kinds[f"{seed['apiVersion']} {seed['kind']}"], (), ""):
            if path[0] not in ("apiVersion", "kind", "status"):
                places[field, spelling].append((index, path, spelling))
    choices = list(places.values())
    while True:
        index, path, spelling = rng.choice(rng.choice(choices))
        mutant = Mutant(index, *_change(seeds[index], path, spelling, rng))
        if mutant.apply(seeds) != seeds[index]:
            yield mutant


def _fields(value: Any, spelling: str, path: FieldPath, field: str) -> Iterator[tuple[FieldPath, str, str]]:
    """Yield the path, the `type.field` and the type of everything in a value."""
    if path:
        yield path, field, spelling
    if isinstance(value, dict) and spelling in schema().types:
        for key, item in value.items():
            yield from _fields(item, schema().types[spelling].get(key, "any"), (*path, key), f"{spelling}.{key}")
    elif isinstance(value, dict | list) and spelling != "any":
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _fields(item, spelling[2:], (*path, key), field)


def _change(seed: Manifest, path: FieldPath, spelling: str, rng: random.Random) -> tuple[FieldPath, FieldPath, Any]:
    value = _at(seed, path)
    *parent, key = path
    action = rng.choice(("delete", "delete", "null", "type", "key", "value", "value", "value", "value"))
    if action == "delete":
        return path, (), None
    if action == "null":
        return (), path, None
    if action == "type":
        return (), path, rng.choice((*_OTHER_TYPES, [value], *([] if isinstance(value, dict | list) else [str(value)])))
    if action == "key" and isinstance(key, int):
        return (), (*parent, len(_at(seed, parent))), value
    if action == "key" and len(parent) > 1 and isinstance(parent[-1], str) and rng.random() < 0.25:
        return path, (*parent[:-1], key), value  # indented too little
    if action == "key":
        return path, (*parent, _misspell(key, rng)), value
    if absent := sorted(schema().types.get(spelling, {}).keys() - value) if isinstance(value, dict) else ():
        field = rng.choice(absent)
        return (), (*path, field), _any_value(schema().types[spelling][field], rng)
    if isinstance(value, str) and value and rng.random() < 0.4:
        return (), path, rng.choice((value.lower(), value.upper(), _misspell(value, rng)))
    return (), path, _any_value(spelling, rng)


def _any_value(spelling: str, rng: random.Random) -> Any:
    if spelling.startswith("[]"):
        return [_any_value(spelling[2:], rng) for _ in range(rng.randrange(2))]
    if spelling.startswith("{}"):
        return {rng.choice(_STRINGS): _any_value(spelling[2:], rng)}
    if spelling.startswith("="):
        return rng.choice((*spelling[1:].split("|"), "", "Bogus"))
    if spelling in schema().types:
        return {}
    candidates = {"boolean": (True, False), "int32": _NUMBERS, "int64": _NUMBERS, "string": _STRINGS}
    return rng.choice(candidates.get(spelling, _NUMBERS + _STRINGS))


def _misspell(word: str, rng: random.Random) -> str:
    at = rng.randrange(len(word) or 1)
    swapped = word[:at] + word[at : at + 2][::-1] + word[at + 2 :]
    return rng.choice((word[:at] + word[at + 1 :], swapped, word + "s", word[:1].swapcase() + word[1:], word + " x"))


def _at(value: Any, path: Sequence[str | int]) -> Any:
    for key in path:
        value = value[key]
    return value
