"""Renders copies of a repository's files with Helm and Kustomize.

A program never sees a path of the repository. It gets copies of the files that the caller has checked, so its output
depends only on those files and its arguments.
"""

from __future__ import annotations

import hashlib
import json
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from evenkeel.base.inputs import bounded_file, programs
from evenkeel.base.inputs.limits import (
    MAX_HELM_CPU_S,
    MAX_RENDER_FILES,
    MAX_RENDER_MIB,
    MIB,
    LimitError,
)
from evenkeel.kube.snapshot.manifests import check_length
from evenkeel.sources.model import SourceError
lazy from evenkeel.artifacts import renderers

_MAX_CACHED_CHARACTERS = 64 * MIB
_outputs: dict[str, str] = {}
_outputs_lock = threading.Lock()


class ProgramError(SourceError):
    """A program failed. `stderr` may quote secrets, so it is not a part of the message."""

    def __init__(self, cause: programs.ExitError) -> None:
        super().__init__(str(cause))
        self.stderr = cause.stderr


class InputLimitError(SourceError):
    """The input of one chart or kustomization is too large. It ends the rendering, and is never a gap for one part."""


@dataclass
class Quota:
    """Counts what is read for one chart or kustomization, so that links, archives and includes can't multiply it."""

    files: int = 0
    size_bytes: int = 0

    def charge(self, size_bytes: int = 0) -> None:
        """Count one file or directory.

        Raises:
            InputLimitError: There are too many files, or they are too large.
        """
        self.files += 1
        if self.files > MAX_RENDER_FILES.value:
            raise InputLimitError(str(MAX_RENDER_FILES.exceeded("the input has more than")))
        self.grow(size_bytes)

    def grow(self, size_bytes: int) -> None:
        """Count content that is no file of its own, such as the expansion of a parameter.

        Raises:
            InputLimitError: The input is too large.
        """
        self.size_bytes += size_bytes
        if self.size_bytes > MAX_RENDER_MIB.value * MIB:
            raise InputLimitError(str(MAX_RENDER_MIB.exceeded("the input is larger than")))

    def read(self, file: Path, root: Path | None = None) -> bytes:
        """Return the content of a regular file, and count it. `root` is that of its repository.

        Raises:
            OSError: The file can't be read.
            InputLimitError: There are too many files, or they are too large.
        """
        content = bounded_file.read_regular_file(file, MAX_RENDER_MIB.value * MIB, root)
        if content is None:
            raise InputLimitError(str(MAX_RENDER_MIB.exceeded(f"{file.name} is larger than")))
        self.charge(len(content))
        return content


def encode(value: Any) -> bytes:
    """Return a value as JSON, which every YAML parser reads alike.

    Raises:
        SourceError: The value has a type that JSON lacks.
    """
    try:
        return json.dumps(value, ensure_ascii=False).encode()
    except (TypeError, ValueError) as error:
        raise SourceError("a value has a YAML tag that Kubernetes does not know; remove the tag") from error


def render(program: str, arguments: Sequence[str], files: Mapping[str, bytes]) -> str:
    """Return the output of a program that runs offline in a directory with only `files`, by their relative paths.

    Outputs are cached by the content of the files, so an edited copy of a repository renders only what has changed.

    Raises:
        ProgramError: The program failed.
        SourceError: The program is missing, or exceeded a limit.
    """
    command = repr([renderers.find(program), *arguments]).encode()
    digest = hashlib.sha256(command)
    for name, content in files.items():
        digest.update(repr((name, len(content))).encode())
        digest.update(content)
    key = digest.hexdigest()
    if (cached := _outputs.get(key)) is not None:
        return cached
    with programs.workspace() as directory:
        write_files(directory, files)
        output = run(program, arguments, directory)
    with _outputs_lock:
        _outputs[key] = output
        while sum(map(len, _outputs.values())) > _MAX_CACHED_CHARACTERS:
            del _outputs[next(iter(_outputs))]
    return output


def write_files(directory: Path, files: Mapping[str, bytes]) -> None:
    """Write files, by their relative paths, into a directory that has no symbolic links.

    Raises:
        SourceError: A path leaves the directory, or a file can't be written.
    """
    if any(name.startswith("/") or ".." in name.split("/") for name in files):
        raise SourceError("the name of a file leaves its directory; remove that file")
    try:
        for parent in {name.rpartition("/")[0] for name in files}:
            (directory / parent).mkdir(parents=True, exist_ok=True)
        for name, content in files.items():
            (directory / name).write_bytes(content)
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise SourceError(f"the files could not be copied for rendering: {reason}") from error


def run(
    program: str,
    arguments: Sequence[str],
    directory: Path,
    *,
    network: bool = False,
    variables: Mapping[str, str] | None = None,
) -> str:
    """Return the output of a program that runs in a `programs.workspace`. See `programs.run`.

    Raises:
        ProgramError: The program failed.
        SourceError: The program is missing, or exceeded a limit.
    """
    max_cpu = MAX_HELM_CPU_S if program == "helm" else None
    try:
        output = programs.run(
            executable(program), arguments, directory, network=network, variables=variables, max_cpu=max_cpu
        )
        text = output.read_text("utf-8", errors="replace")
        check_length([text])
    except programs.ExitError as error:
        raise ProgramError(error) from None
    except (OSError, LimitError) as error:
        raise SourceError(str(error)) from error
    return text


def executable(program: str) -> Path:
    """Return the absolute path of a program.

    Raises:
        SourceError: It is not installed.
    """
    path = renderers.find(program)
    if path is None:
        raise SourceError(f"{program} is not installed; {renderers.install_hint(program)}")
    return path
