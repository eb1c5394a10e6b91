"""Reads kustomization files, and knows which of their fields name other files.

Source: the Kustomize reference, "kustomization.yaml" and "Kustomize Built-Ins".
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.sources import plain
from evenkeel.sources.model import Location, Manifest, SourceError
from evenkeel.sources.repository import Repository

FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
PLUGIN_FIELDS = ("generators", "transformers", "validators")
GENERATOR_FIELDS = ("configMapGenerator", "secretGenerator")
_TEXT_FIELDS = ("apiVersion", "kind", "namespace", "namePrefix", "nameSuffix")
_MAPPING_FIELDS = (
    *("metadata", "sortOptions", "generatorOptions", "openapi"),
    *("commonLabels", "commonAnnotations", "helmGlobals"),
)
_FIELDS = (
    *PLUGIN_FIELDS,
    *GENERATOR_FIELDS,
    *_TEXT_FIELDS,
    *_MAPPING_FIELDS,
    *("resources", "bases", "components", "crds", "configurations", "labels", "buildMetadata"),
    *("patches", "patchesJson6902", "patchesStrategicMerge", "replacements", "vars"),
    *("images", "imageTags", "replicas", "helmCharts", "helmChartInflationGenerator"),
)
_REMOTE = re.compile(r"[a-z][a-z0-9+]*://|git::|[\w.-]+@[\w.-]+[:/]|github\.com[:/]", re.IGNORECASE)

Rename = Callable[[str], str | None]
"""Returns the new name of a file, or None to leave it out."""


@dataclass(frozen=True)
class Kustomization:
    """The fields of a kustomization. `file` is the directory itself for a generated one."""

    directory: Path
    file: Path
    fields: Manifest
    text: str = ""

    def location_of(self, entry: str = "") -> Location:
        """Return the first line that mentions `entry` outside a comment, or the first line of the file."""
        start = self.text.find(entry)
        while start > 0 and "#" in self.text[self.text.rfind("\n", 0, start) + 1 : start]:
            start = self.text.find(entry, start + 1)
        return Location(self.file, 1 + self.text.count("\n", 0, max(start, 0)))


def find_file(directory: Path) -> Path | None:
    """Return the kustomization file of a directory, or None."""
    return next((directory / name for name in FILE_NAMES if os.path.isfile(directory / name)), None)


def read(repository: Repository, directory: Path) -> Kustomization:
    """Return the kustomization of a directory.

    Raises:
        SourceError: There is none or more than one, or it is invalid.
    """
    file = find_file(directory)
    if file is None:
        raise SourceError(f"{repository.label(directory)} has no kustomization.yaml; add one")
    if sum(os.path.isfile(directory / name) for name in FILE_NAMES) > 1:
        raise SourceError(f"{repository.label(directory)} has several kustomization files; keep one")
    text = plain.read_text(repository, file)
    documents = _all_documents(text, repository.label(file))
    fields: Any = documents[0] if any(documents) else {}  # Kustomize reads only the first, even if it is empty
    if not isinstance(fields, dict):
        raise SourceError(f"{repository.label(file)} is not a kustomization; correct it")
    return Kustomization(directory, file, normalize(fields), text)


def parse(text: str, label: str) -> list[Any]:
    """Return the documents of a file that are not empty.

    Raises:
        SourceError: The YAML is invalid.
    """
    return [value for value in _all_documents(text, label) if value is not None]


def _all_documents(text: str, label: str) -> list[Any]:
    try:
        return [value for value, _ in load_documents(text)]
    except yaml.YAMLError as error:
        raise SourceError(bounded_yaml.format_error(Path(label), error).partition("\n")[0]) from None


def normalize(fields: Manifest) -> Manifest:
    """Return the fields that are set, spelled as documented, with `bases` added to `resources`.

    Raises:
        SourceError: A field is unknown. A later Kustomize might read a file or URL that it names.
    """
    fields = only_known(fields, _FIELDS)
    for name, value in fields.items():  # Kustomize never sees an empty one, so it can't reject its type
        expected = str if name in _TEXT_FIELDS else dict if name in _MAPPING_FIELDS else list
        if value is not None and not value and not isinstance(value, expected):
            raise SourceError(f"`{name}` in a kustomization has the wrong type; remove it")
    fields["resources"] = texts(fields, "resources") + texts(fields, "bases")
    return {name: value for name, value in fields.items() if value and name != "bases"}


def only_known(mapping: Any, names: Collection[str]) -> Manifest:
    """Return a mapping as `respell` does, if it has no other fields than `names`.

    Raises:
        SourceError: It has another one, or `respell` rejects it.
    """
    fields = respell(mapping, names)
    if unknown := [name for name in fields if name not in names]:
        raise SourceError(f"a kustomization has the unknown field {unknown[0]!r:.40}; remove it")
    return fields


def respell(mapping: Any, names: Iterable[str]) -> Manifest:
    """Return a copy of a mapping with `names` in their usual case. Kustomize reads `PATH` as `path`.

    Raises:
        SourceError: It is no mapping, or has one of the names in two spellings, which Kustomize would merge.
    """
    if not isinstance(mapping, dict):
        raise SourceError("a kustomization has an entry that should be a mapping; correct it")
    spellings = {name.casefold(): name for name in names}
    respelled = {}
    for key, value in mapping.items():
        name = spellings.get(str(key).casefold(), str(key))
        if name in respelled:
            raise SourceError(f"a kustomization has the field {name!r:.40} in two spellings; remove one")
        if name != str(key) and not str(key).isascii():  # Go and Python fold other letters differently
            raise SourceError(f"a kustomization has the unknown field {key!r:.40}; write {name!r}")
        respelled[name] = value
    return respelled


def entries(fields: Manifest, name: str) -> list[Any]:
    """Return the entries of a list field.

    Raises:
        SourceError: The field is no list.
    """
    value = fields.get(name) or []
    if not isinstance(value, list):
        raise SourceError(f"`{name}` in a kustomization should be a list; correct it")
    return list(value)


def texts(fields: Manifest, name: str) -> list[str]:
    """Return the entries of a list of strings.

    Raises:
        SourceError: The field is something else.
    """
    listed = entries(fields, name)
    if not all(isinstance(entry, str) for entry in listed):
        raise SourceError(f"`{name}` in a kustomization should be a list of strings; correct it")
    return listed


def is_remote(entry: str) -> bool:
    """Return whether an entry is a URL or a Git address."""
    return _REMOTE.match(entry) is not None


def is_inline(entry: str) -> bool:
    """Return whether an entry is a YAML document and not a path."""
    return "\n" in entry or entry.lstrip().startswith("{")


def with_overrides(fields: Manifest, overrides: Manifest) -> Manifest:
    """Return the fields after an edit such as `kustomize edit`: lists grow, mappings merge, and the rest is replaced.

    Raises:
        SourceError: A field is invalid.
    """
    merged = dict(fields)
    for name, value in normalize(overrides).items():
        if isinstance(value, list):
            existing = entries(fields, name)
            if name in ("images", "replicas"):
                replaced = [respell(entry, ["name"]).get("name") for entry in value]
                existing = [entry for entry in existing if respell(entry or {}, ["name"]).get("name") not in replaced]
            merged[name] = existing + [entry for entry in value if not (isinstance(entry, str) and entry in existing)]
        elif isinstance(value, dict) and isinstance(fields.get(name), dict):
            merged[name] = fields[name] | value
        else:
            merged[name] = value
    return merged


def rename_files(fields: Manifest, rename: Rename, rename_data: Rename) -> Manifest:
    """Return a kustomization with new names for its patches and configuration files, and for its generators' data.

    Raises:
        SourceError: A field is invalid.
    """
    renamed = dict(fields)
    for name in ("crds", "configurations", "patchesStrategicMerge"):
        renamed[name] = [rename(entry) for entry in texts(fields, name)]
    for name in ("patches", "patchesJson6902", "replacements"):
        renamed[name] = [_rename_field(entry, "path", rename) for entry in entries(fields, name)]
    for name in GENERATOR_FIELDS:
        renamed[name] = [_rename_generator_files(entry, rename_data) for entry in entries(fields, name)]
    renamed["openapi"] = _rename_field(fields.get("openapi") or {}, "path", rename)
    return {name: value for name, value in renamed.items() if value}


def rename_plugin_files(config: Manifest, rename: Rename, rename_data: Rename) -> Manifest:
    """Return the configuration of a built-in generator or transformer with new names for its files.

    Raises:
        SourceError: A field is invalid.
    """
    renamed = respell(_rename_generator_files(config, rename_data), ["paths", "replacements"])
    renamed = _rename_field(_rename_field(renamed, "path", rename), "targetFilePath", rename)
    if "paths" in renamed:
        renamed["paths"] = [rename(entry) for entry in texts(renamed, "paths")]
    if "replacements" in renamed:
        renamed["replacements"] = [_rename_field(entry, "path", rename) for entry in entries(renamed, "replacements")]
    return renamed


def _rename_field(entry: Any, name: str, rename: Rename) -> Manifest:
    renamed = respell(entry, [name])
    if renamed.get(name):
        renamed[name] = rename(str(renamed[name]))
    return renamed


def _rename_generator_files(entry: Any, rename: Rename) -> Manifest:
    """Return a ConfigMap or Secret generator with new names for its files. A file that is renamed to None is left out.

    `env` is merged into `envs`. Each entry of `files` becomes `KEY=NEW_NAME`, so that its key stays the same.
    """
    generator = respell(entry, ["files", "envs", "env"])
    env_files = texts(generator, "envs")
    if env_file := generator.pop("env", None):
        env_files.append(str(env_file))
    if env_files:
        generator["envs"] = [name for path in env_files if (name := rename(path))]
    if sources := texts(generator, "files"):
        generator["files"] = []
        for source in sources:
            key, _, path = source.rpartition("=")
            if name := rename(path):
                generator["files"].append(f"{key or Path(path).name}={name}")
    kept_count = len(generator.get("envs") or ()) + len(generator.get("files") or ())
    if kept_count < len(env_files) + len(sources):
        # A Secret's type demands keys, which may be in the file that was left out.
        generator = respell(generator, ["type"])
        generator.pop("type", None)
    return generator
