"""Reads the files of a Helm chart into memory, from a directory or an archive."""

from __future__ import annotations

import gzip
import io
import os
import posixpath
import re
import tarfile
import zlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import Any

import yaml

from evenkeel.base.inputs import bounded_file, bounded_yaml
from evenkeel.base.inputs.limits import MAX_RENDER_MIB, MIB
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository
from evenkeel.sources.sandbox import InputLimitError, Quota

_MAX_IGNORE_RULES = 1000
_SPACE_AROUND = re.compile(r"\A[^\S\x1c-\x1f]+|(?<![^\S\x1c-\x1f])[^\S\x1c-\x1f]+\Z")  # as Go defines white space
_CLASS_MEMBER = r"(?:\\.|[^\\\]-])"
_PATTERN_TERM = re.compile(
    rf"\[(?P<negated>\^?+)(?P<members>(?:{_CLASS_MEMBER}(?:-{_CLASS_MEMBER})?)++)\]|\\?(?P<character>.)", re.DOTALL
)
_TextLoader: Any = getattr(yaml, "CBaseLoader", yaml.BaseLoader)  # keeps the version 1.10 apart from 1.1


@dataclass
class ChartFiles:
    """The files of a chart by their relative paths.

    `directory` is where they are, and None for an archive. `unreadable` are the paths that were left out because they
    link to something that is missing or outside the repository.
    """

    contents: dict[str, bytes]
    directory: Path | None = None
    unreadable: list[Path] = field(default_factory=list)


def metadata(contents: Mapping[str, bytes], name: str = "Chart.yaml") -> dict[str, Any]:
    """Return a file such as Chart.yaml with every scalar as text. It is empty if the file is missing or invalid."""
    try:
        text = bounded_file.decode(contents.get(name, b""))
        bounded_yaml.check(text)
        # Aliases, which begin with `*`, can expand to a huge document, so they are checked before it is loaded.
        if "*" in text and (node := next(yaml.compose_all(text, _TextLoader), None)):
            bounded_yaml.check_aliases(node)
        value = next(yaml.load_all(text, _TextLoader), None)
    except yaml.YAMLError, UnicodeDecodeError:
        return {}
    return value if isinstance(value, dict) else {}


def read(boundary: Repository, path: Path, quota: Quota) -> ChartFiles:
    """Return the files of a chart directory or archive, without those that its .helmignore names.

    Raises:
        SourceError: The path is outside `boundary`, is no chart, or is too large.
    """
    label = boundary.label(path)
    if not boundary.contains(path):
        raise SourceError(f"{label} is outside the repository; if you trust it, widen --root")
    try:
        chart = (
            _read_directory(boundary, path, quota) if path.is_dir() else unpack(quota.read(path, boundary.root), quota)
        )
    except OSError as error:
        raise SourceError(f"the chart {label} could not be read: {error.strerror}") from error
    if "Chart.yaml" not in chart.contents:
        raise SourceError(f"{label} has no readable Chart.yaml; check the path of the chart")
    return chart


def unpack(archive: bytes, quota: Quota) -> ChartFiles:
    """Return the regular files of a packaged chart. Nothing is written.

    Raises:
        SourceError: The archive is broken or too large, or a name in it leaves the chart.
    """
    contents = {}
    max_bytes = MAX_RENDER_MIB.value * MIB
    try:
        unpacked = gzip.GzipFile(fileobj=io.BytesIO(archive)).read(max_bytes + 1)
        if len(unpacked) > max_bytes:
            raise InputLimitError(str(MAX_RENDER_MIB.exceeded("a chart archive unpacks to more than")))
        with tarfile.open(fileobj=io.BytesIO(unpacked), mode="r:") as tar:
            for member in tar:
                quota.charge(max(member.size, 0))
                path = member.name.replace("\\", "/")
                if path.startswith("/") or ".." in path.split("/"):
                    raise SourceError("a chart archive names a file outside the chart; package it again")
                name = posixpath.normpath(path).partition("/")[2]
                if name and member.isfile() and (file := tar.extractfile(member)):
                    contents[name] = file.read()
    except (OSError, EOFError, ValueError, zlib.error, tarfile.TarError) as error:
        raise SourceError("a chart archive is broken, or is a Git LFS pointer; download it again") from error
    return ChartFiles(contents)


def _read_directory(boundary: Repository, directory: Path, quota: Quota) -> ChartFiles:
    """Return the files below a chart's directory, without `.git` and what the chart's .helmignore leaves out.

    A link that is broken, leaves `boundary` or forms a loop is not followed, but listed as unreadable.
    """
    chart = ChartFiles({}, directory)
    ignore_file = directory / ".helmignore"
    has_rules = boundary.contains(ignore_file) and ignore_file.is_file()
    text = quota.read(ignore_file, boundary.root).decode("utf-8-sig", errors="replace") if has_rules else ""
    rules = [rule for line in text.split("\n") if (rule := _SPACE_AROUND.sub("", line)) and not rule.startswith("#")]
    if len(rules) > _MAX_IGNORE_RULES:
        raise SourceError(f"a .helmignore has more than {_MAX_IGNORE_RULES} rules; shorten it")

    def entries(folder: Path, prefix: str) -> Iterator[tuple[os.DirEntry[str], str]]:
        for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
            name = prefix + entry.name
            is_directory = os.path.isdir(entry)
            if entry.name != ".git" and not any(_ignores(rule, name, is_directory=is_directory) for rule in rules):
                yield entry, name

    pending = [(directory, "")]
    while pending:
        for entry, name in entries(*pending.pop()):
            path = Path(entry.path)
            if entry.is_symlink() and not _is_safe_link(boundary, path):
                chart.unreadable.append(path)
            elif entry.is_dir():
                quota.charge()
                pending.append((path, f"{name}/"))
            elif entry.is_file() and name != ".helmignore":  # its rules must not apply to the subcharts that are added
                chart.contents[name] = quota.read(path, boundary.root)
    return chart


def _is_safe_link(boundary: Repository, link: Path) -> bool:
    return boundary.contains(link) and link.exists() and not link.parent.resolve().is_relative_to(link.resolve())


def _ignores(rule: str, name: str, *, is_directory: bool) -> bool:
    """Return whether one rule leaves out a path. Unlike in Git, `!` leaves out everything that does not match.

    Source: Helm documentation, "The .helmignore file", and the package helm.sh/helm/v3/pkg/ignore.
    """
    pattern = rule.removeprefix("!").removesuffix("/")
    subject = name if "/" in pattern else posixpath.basename(name)
    matches = _compile(pattern.removeprefix("/")).fullmatch(subject) is not None
    return (matches and (is_directory or not rule.endswith("/"))) != rule.startswith("!")


@lru_cache(maxsize=_MAX_IGNORE_RULES)
def _compile(pattern: str) -> re.Pattern[str]:
    """Return the regular expression for a pattern. Unlike in a shell, `^` negates a class and `!` does not.

    Source: Go documentation, the function Match of the package path/filepath.

    Raises:
        SourceError: The pattern is malformed.
    """
    malformed = SourceError("a .helmignore has a malformed pattern; check its brackets and backslashes")
    chunks = [""]  # what is between the stars
    for term in _PATTERN_TERM.finditer(pattern):
        if term[0] in ("[", "\\"):
            raise malformed
        if term[0] == "*":
            chunks.append("")
        elif term["members"]:
            members = re.findall(r"\\?(.)(?:-\\?(.))?", term["members"], re.DOTALL)
            ranges = "".join(f"{re.escape(low)}-{re.escape(high or low)}" for low, high in members)
            chunks[-1] += f"[{term['negated']}{ranges}]"
        else:
            chunks[-1] += "[^/]" if term[0] == "?" else re.escape(term["character"])
    chunks[-1] += r"\Z"
    try:
        # Atomic groups take the first match of each chunk, as Go does, and so can't take exponential time.
        return re.compile(chunks[0] + "".join(f"(?>[^/]*?{chunk})" for chunk in chunks[1:]))
    except re.error:
        raise malformed from None
