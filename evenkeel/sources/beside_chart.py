"""Finds the manifests, templates and encrypted files in the directory of a chart that the chart does not render."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from evenkeel.base.inputs import bounded_file
from evenkeel.kube.placeholders import ENCRYPTED_PREFIX
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources import plain, unresolved
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.repository import Repository

_TYPE_FIELDS = (re.compile(r"^apiVersion:", re.MULTILINE), re.compile(r"^kind:", re.MULTILINE))
_UNQUOTED_ACTION = re.compile(r"^(\{\{| *[\w./-]+: +\{\{)", re.MULTILINE)
_LIBRARY = re.compile(r"""\btype["']?: *["']?library\b""")  # it renders nothing
_MAY_RUN_PODS = re.compile(r"^spec:", re.MULTILINE)  # unlike a ConfigMap, a Secret or a role


def manifests(repository: Repository, chart: Path, directory: Path, file_names: Sequence[str]) -> list[Path]:
    """Return the files of a directory in `chart` that are complete manifests, unless the chart may read them."""
    files = _unread_objects(repository, chart, directory, file_names)
    return [file for file in files if not _is_template(repository, file)]


def templates(repository: Repository, chart: Path, directory: Path, file_names: Sequence[str]) -> list[Source]:
    """Return a source for each template in `directory` that may run pods, but that the chart does not read.

    Rendering such a source always fails, so that the file is reported as not evaluated.
    """
    files = _unread_objects(repository, chart, directory, file_names)
    return [
        Source(file, "file", _refuse_template)
        for file in files
        if _is_template(repository, file) and _MAY_RUN_PODS.search(_read(repository, file))
    ]


def encrypted_files(repository: Repository, chart: Path, file_names: Sequence[str]) -> list[Path]:
    """Return the YAML and JSON files beside a chart's default values that are encrypted, in part or as a whole."""
    files = (chart / name for name in sorted(file_names) if name != "values.yaml")
    # Encrypted files often get a second suffix, as in `values.yaml.enc`.
    named_like_values = (file for file in files if not set(file.suffixes).isdisjoint(FILE_SUFFIXES))
    return [file for file in named_like_values if _may_be_encrypted(repository, file)]


def _may_be_encrypted(repository: Repository, file: Path) -> bool:
    with suppress(OSError):
        content = bounded_file.read_regular_file(file, unresolved.MAX_ENCRYPTED_BYTES, repository.root) or b""
        return unresolved.is_encrypted_file(content) or ENCRYPTED_PREFIX.encode() in content
    return False


def _refuse_template() -> Rendered:
    raise SourceError("it is a template that its chart does not render; pipe what is applied to `evenkeel audit -`")


def _unread_objects(repository: Repository, chart: Path, directory: Path, file_names: Sequence[str]) -> list[Path]:
    """Return the files with Kubernetes objects that the chart's templates do not seem to read.

    Templates can read other files only through `.Files`. If they use it, a file counts as read if the templates or the
    default values mention the first component of its path in the chart.
    """
    files = (directory / name for name in file_names if name.endswith(FILE_SUFFIXES) and name != "Chart.yaml")
    candidates = [file for file in files if _has_type_fields(_read(repository, file))]
    if not candidates:
        return []
    template_files = (chart / "templates").rglob("*") if repository.contains(chart / "templates") else ()
    template_text = "".join(_read(repository, file) for file in template_files)
    if ".Files" not in template_text or _LIBRARY.search(_read(repository, chart / "Chart.yaml")):
        return candidates
    chart_text = template_text + _read(repository, chart / "values.yaml")
    return [file for file in candidates if file.relative_to(chart).parts[0] not in chart_text]


def _has_type_fields(text: str) -> bool:
    return all(field.search(text) for field in _TYPE_FIELDS)


def _is_template(repository: Repository, file: Path) -> bool:
    """Return whether the file has braces outside of strings, unlike an alerting rule or an ApplicationSet."""
    text = _read(repository, file)
    if "{{" not in text:
        return False
    return _UNQUOTED_ACTION.search(text) is not None or bool(plain.parse_text(repository, file, text).gaps)


def _read(repository: Repository, file: Path) -> str:
    with suppress(SourceError):
        return plain.read_text(repository, file) if file.is_file() else ""
    return ""
