"""Guesses which values of a Helm chart could apply a fix. `helm_proof` tests the guesses by rendering the chart."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from evenkeel.audit.fixing import yaml_edit
from evenkeel.audit.fixing.model import EditError
from evenkeel.kube import merging
from evenkeel.kube.merging import FieldPath, value_at
from evenkeel.sources.model import Manifest

_REFERENCE = re.compile(r"\.Values((?:\.\w+)+)")
_MAX_DEPTH = 5


@dataclass
class ChartValues:
    """The values that a chart seems to accept.

    `current` are its defaults with those of the release. `declared` are the paths in those, in the schema and in the
    templates. `fields` are the words that follow a dot in a template, which may be values of a nested mapping.
    `subcharts` are the keys of the values of the chart's dependencies, and `own_fields` leaves their templates out.
    """

    current: Manifest = field(default_factory=dict)
    declared: dict[FieldPath, None] = field(default_factory=dict)
    fields: set[str] = field(default_factory=set)
    own_fields: set[str] = field(default_factory=set)
    subcharts: set[str | int] = field(default_factory=set)

    def without_subcharts(self) -> ChartValues:
        """Return only the values that the chart's own templates are likely to read."""
        declared = {path: None for path in self.declared if path[0] not in self.subcharts}
        return replace(self, declared=declared, fields=self.own_fields)

    def candidates(self, names: tuple[str, ...], hint: str, template: str) -> list[FieldPath]:
        """Return the paths that may set a field with one of `names`, the most likely first.

        `hint` is the name of the object, and `template` the text of its template. A path ends in one of the names, has
        one entry for each object below it (`replicaCount.web`), or is read in the template's line for the field.
        Undeclared paths are guessed too, in the sections of the values that are named after the object or after pods.

        Paths that the template uses come first, and then those whose words best match the name of the object.
        """
        suffixes = tuple(name[0].upper() + name[1:] for name in names)
        named = {path: None for path in self.declared if path[-1] in names or str(path[-1]).endswith(suffixes)}
        per_object = [path for path in self.declared if path[:-1] in named and _words(path[-1:]) & _words((hint,))]
        lines = re.findall(rf"^[ \t]*(?:{'|'.join(names)}):.*", template, re.MULTILINE)
        in_template = [tuple(reference[1:].split(".")) for reference in _REFERENCE.findall("\n".join(lines))]
        sections = [
            path
            for path in self.declared
            if isinstance(value_at(self.current, path), dict)
            and (_words(path[-1:]) & _words((hint,)) or any("pod" in str(step).lower() for step in path[-1:]))
        ]
        guessed = [(*section, name) for section in sections for name in names if name in self.fields]

        def rank(path: FieldPath) -> tuple[bool, int, bool, int]:
            is_used = ".Values." + ".".join(map(str, path)) in template
            words = _words(path) - _words(names) - _words(("replica", "count"))
            mismatch = len(words - _words((hint,))) - 2 * len(words & _words((hint,)))
            return not is_used, mismatch + (0 if path in self.declared else 2), path not in self.declared, len(path)

        return sorted(dict.fromkeys([*named, *per_object, *in_template, *guessed]), key=rank)

    def declares(self, path: FieldPath) -> bool:
        """Return whether the chart seems to read the value at `path`."""
        return path in self.declared or path[-1] in self.fields


def read_chart(files: Mapping[str, bytes], release_values: Manifest) -> ChartValues:
    """Return the values of a chart and its subcharts. `files` are those of `subcharts.AssembledChart`."""
    chart = ChartValues()
    for directory, prefix in reversed(list(_chart_directories(files, "chart", ()))):
        chart.subcharts.update(prefix[:1])
        defaults = _load(files.get(f"{directory}/values.yaml"))
        chart.current = merging.combine(chart.current, merging.with_value({}, prefix, defaults))
        paths = list(_schema_paths(_load(files.get(f"{directory}/values.schema.json")), ()))
        for name, content in files.items():
            if name.startswith(f"{directory}/templates/"):
                text = content.decode(errors="replace")
                paths += [tuple(reference[1:].split(".")) for reference in _REFERENCE.findall(text)]
                words = re.findall(r'[."](\w+)', text)
                chart.fields.update(words)
                chart.own_fields.update(() if prefix else words)
        for path in paths:
            chart.declared |= dict.fromkeys((*prefix, *path[:length]) for length in range(1, len(path) + 1))
    chart.current = merging.combine(chart.current, release_values)
    chart.declared = dict.fromkeys(_paths(chart.current, ())) | chart.declared
    return chart


def _chart_directories(
    files: Mapping[str, bytes], directory: str, prefix: FieldPath
) -> Iterator[tuple[str, FieldPath]]:
    """Yield the directory of a chart and of each subchart, parents first, with the key path of its Helm values.

    In `files`, subcharts are numbered: charts/0, charts/1 and so on. One with several aliases is yielded for each.
    """
    yield directory, prefix
    dependencies = _load(files.get(f"{directory}/Chart.yaml")).get("dependencies")
    index = 0
    while metadata := _load(files.get(f"{directory}/charts/{index}/Chart.yaml")):
        name = str(metadata.get("name"))
        entries = [d for d in dependencies if value_at(d, ("name",)) == name] if isinstance(dependencies, list) else []
        for alias in dict.fromkeys(str(entry.get("alias") or name) for entry in entries or [{}]):
            is_library = metadata.get("type") == "library"  # its templates see the values of the parent
            yield from _chart_directories(
                files, f"{directory}/charts/{index}", prefix if is_library else (*prefix, alias)
            )
        index += 1


def _load(content: bytes | None) -> Manifest:
    with suppress(EditError):
        data = yaml_edit.load((content or b"").decode(errors="replace"))
        return data if isinstance(data, dict) else {}
    return {}


def _paths(values: Any, path: FieldPath) -> Iterator[FieldPath]:
    for name, value in values.items() if isinstance(values, dict) and len(path) < _MAX_DEPTH else ():
        yield (*path, str(name))
        yield from _paths(value, (*path, str(name)))


def _schema_paths(schema: Any, path: FieldPath) -> Iterator[FieldPath]:
    properties = value_at(schema, ("properties",))
    for name, child in properties.items() if isinstance(properties, dict) and len(path) < _MAX_DEPTH else ():
        yield (*path, str(name))
        yield from _schema_paths(child, (*path, str(name)))


def _words(steps: FieldPath) -> set[str]:
    return {word.lower() for step in steps for word in re.findall(r"[A-Z]?[a-z0-9]+|[A-Z]+", str(step))}
