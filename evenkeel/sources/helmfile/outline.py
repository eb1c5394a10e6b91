"""Finds in the text of a Helmfile its environments and the files that it names, without running its templates.

Source: Helmfile documentation, "Configuration", "Environment" and "Separating helmfile.yaml into multiple files".
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from evenkeel.sources import plain
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository

DIRECTORY = "helmfile.d"
SUFFIXES = (".yaml", ".yml", ".gotmpl")
_ACTION = re.compile(r"\{\{ *`[^`\n]{0,200}` *\}\}|\{\{[^\n]{0,200}?\}\}")
_TEMPLATE_COMMENT = re.compile(r"\{\{(- )?/\*.*?(\*/( -)?\}\}|\Z)", re.DOTALL)
_COMMENT = re.compile(r"(^|(?<=\s))#.*", re.MULTILINE)
_PATH = re.compile(r"[\w./*@+-]+")
_CHART = re.compile(r"""(?<![\w.-])chart: *["']?([\w./*@+-]+)""")
_KEY = re.compile(r"""^( +)["']?(\w[\w.-]*)["']?:""", re.MULTILINE)
_STATE_KEY = re.compile(r"""^["']?(releases|helmfiles|bases)["']? *:""", re.MULTILINE)
_NESTED = re.compile(r"(?:^ {0,2}- +|\bpath: *)([^\s:]+)$|\[([^\[\]\n]*)\]", re.MULTILINE)
_SIGNS = tuple(
    re.compile(pattern, re.MULTILINE)
    for pattern in (r"^releases:", r"^[ -]+chart: *\S", r"^(repositories|helmDefaults|bases|environments):")
)
_API_VERSION = re.compile(r"^apiVersion:", re.MULTILINE)
_MAX_WILDCARDS = 3


@dataclass
class Outline:
    """What a Helmfile seems to consist of. All paths are absolute and in the repository.

    `states` are the Helmfile with its bases and nested Helmfiles, and `values` the other YAML files that they name.
    Neither has a file that kubectl could apply, because a mention must not keep a manifest from being audited.
    """

    environments: list[str] = field(default_factory=list)
    states: set[Path] = field(default_factory=set)
    values: set[Path] = field(default_factory=set)
    charts: set[Path] = field(default_factory=set)


def is_helmfile(repository: Repository, file: Path) -> bool:
    """Return whether a file is a Helmfile. One with another name, which needs `--file`, is known by its keys."""
    if not file.name.endswith(SUFFIXES) or file.name.startswith("helmwave"):  # Helmwave has the same keys
        return False
    has_name = file.name.startswith("helmfile")
    try:
        text = plain.read_text(repository, file)
    except SourceError:
        return has_name
    if has_name:
        return _STATE_KEY.search(text) is not None or (file.name.startswith("helmfile.y") and "{{" in text)
    is_values = os.path.exists(file.with_name("Chart.yaml"))
    return all(sign.search(text) for sign in _SIGNS) and not is_values and not _API_VERSION.search(text)


def read_outline(repository: Repository, path: Path) -> Outline:
    """Return the outline of a Helmfile or of a `helmfile.d`, following its `bases` and nested `helmfiles`.

    Comments are ignored, and each template action is replaced with `*`, so that in a path it matches any name.
    """
    outline = Outline()
    top_files = sorted(file for file in path.glob("*") if file.name.endswith(SUFFIXES)) if path.is_dir() else [path]
    # The paths in a base are relative to the Helmfile that includes it.
    queue = [(file, file.parent) for file in top_files]
    while queue:
        file, directory = queue.pop(0)
        if file in outline.states:
            continue
        outline.states.add(file)
        text = _COMMENT.sub("", _ACTION.sub("*", _TEMPLATE_COMMENT.sub("", _read(repository, file))))
        outline.environments += [
            name for name in _keys(_block(text, "environments")) if name not in outline.environments
        ]
        queue += [(base, directory) for base in _files(repository, directory, _block(text, "bases"))]
        nested_entries = _NESTED.findall(_block(text, "helmfiles"))
        nested_files = _files(repository, directory, " ".join(map(" ".join, nested_entries)))
        queue += [
            (nested_file, nested_file.parent)
            for nested_file in nested_files
            if _STATE_KEY.search(_read(repository, nested_file))
        ]
        outline.values.update(_files(repository, directory, text))
        outline.charts.update(_charts(repository, directory, text))
    # These files are not audited by themselves, so keep none that kubectl could apply.
    outline.states = {file for file in outline.states if not _may_hold_objects(repository, file)}
    outline.values = {
        file
        for file in outline.values
        if not _API_VERSION.search(_read(repository, file)) and not is_helmfile(repository, file)
        if not _may_hold_objects(repository, file)
    }
    return outline


def _may_hold_objects(repository: Repository, file: Path) -> bool:
    try:
        return bool(plain.parse_text(repository, file, plain.read_text(repository, file)).documents)
    except SourceError:
        return True  # kubectl also reads UTF-16


def _read(repository: Repository, file: Path) -> str:
    with suppress(SourceError):
        return plain.read_text(repository, file)
    return ""


def _block(text: str, key: str) -> str:
    """Return what is below each occurrence of a top-level key."""
    return "\n".join(re.findall(rf"^{key}:(.*(?:\n(?!---|\w).*)*)", text, re.MULTILINE))


def _keys(block: str) -> list[str]:
    found = _KEY.findall(block)
    return [name for indentation, name in found if indentation == found[0][0]]


def _files(repository: Repository, directory: Path, text: str) -> list[Path]:
    patterns = dict.fromkeys(pattern for pattern in _PATH.findall(text) if pattern.endswith(SUFFIXES))
    return [path for pattern in patterns for path in _matches(repository, directory, pattern) if os.path.isfile(path)]


def _charts(repository: Repository, directory: Path, text: str) -> Iterator[Path]:
    """Yield the local charts that `chart:` keys name. One that a wildcard matches must also be named in the text."""
    words = set(re.findall(r"[\w.-]+", text))
    for pattern in set(_CHART.findall(text)):
        for path in _matches(repository, directory, pattern):
            if os.path.isfile(path / "Chart.yaml") and ("*" not in pattern or path.name in words):
                yield path


def _matches(repository: Repository, directory: Path, pattern: str) -> list[Path]:
    """Return the existing paths in the repository that a glob matches, relative to `directory`."""
    pattern = re.sub(r"\*+", "*", pattern)
    path = Path(os.path.normpath(directory / pattern))
    if pattern.count("*") > _MAX_WILDCARDS or not path.is_relative_to(repository.root):
        return []
    with suppress(OSError, ValueError, SourceError):
        found = {repository.root}
        # One segment at a time, so that links neither lead out of the repository nor multiply the paths.
        for segment in path.relative_to(repository.root).parts:
            repository.check_deadline()
            paths = (
                match for above in found for match in (above.glob(segment) if "*" in segment else [above / segment])
            )
            found = {
                candidate.resolve()
                for candidate in paths
                if os.path.exists(candidate) and repository.contains(candidate)
            }
        return sorted(found)
    return []
