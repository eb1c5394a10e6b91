"""Runs Helm, Kustomize and Git in a temporary directory, with a clean environment and within limits.

A program never sees a path of the repository. It gets copies of the files that the caller has checked, so its output
depends only on those files and its arguments.
"""

from __future__ import annotations

import hashlib
import json
import os
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import psutil

from evenkeel.artifacts import renderers
from evenkeel.inputs import bounded_file
from evenkeel.inputs.limits import MAX_RENDER_FILES, MAX_RENDER_MEMORY_MIB, MAX_RENDER_MIB, MIB, RENDER_TIMEOUT_S
from evenkeel.sources.model import SourceError

_POLL_INTERVAL_S = 0.05
_MAX_ERROR_BYTES = 2**16
_NETWORK_VARIABLES = frozenset({"PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR"})
# Callers remove every URL. In case they miss one, requests go to a proxy on port 0, where nothing can listen.
_OFFLINE_ENVIRONMENT = {"PATH": os.devnull, "HTTP_PROXY": "http://127.0.0.1:0", "HTTPS_PROXY": "http://127.0.0.1:0"}
# The kernel's limits hold between two polls, and if Evenkeel itself is killed. Units: KiB, s and 512 bytes.
_WITH_KERNEL_LIMITS = '{ ulimit -c 0; ulimit -d "$1"; ulimit -t "$2"; ulimit -f "$3"; } 2>/dev/null; shift 3; exec "$@"'
_MAX_CACHED_CHARACTERS = 64 * MIB
_outputs: dict[str, str] = {}
_outputs_lock = threading.Lock()


class ProgramError(SourceError):
    """A program failed. `stderr` may quote secrets, so it is not a part of the message."""

    def __init__(self, program: str, stderr: str) -> None:
        super().__init__(f"{program} failed; run it by hand to see why")
        self.stderr = stderr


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
        self.size_bytes += size_bytes
        if self.files > MAX_RENDER_FILES.value:
            raise InputLimitError(str(MAX_RENDER_FILES.exceeded("the input has more than")))
        if self.size_bytes > MAX_RENDER_MIB.value * MIB:
            raise InputLimitError(str(MAX_RENDER_MIB.exceeded("the input is larger than")))

    def read(self, file: Path) -> bytes:
        """Return the content of a regular file, and count it.

        Raises:
            OSError: The file can't be read.
            InputLimitError: There are too many files, or they are too large.
        """
        content = bounded_file.read_regular_file(file, MAX_RENDER_MIB.value * MIB)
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
    with workspace() as directory:
        write_files(directory, files)
        output = run(program, arguments, directory)
    with _outputs_lock:
        _outputs[key] = output
        while sum(map(len, _outputs.values())) > _MAX_CACHED_CHARACTERS:
            del _outputs[next(iter(_outputs))]
    return output


@contextmanager
def workspace() -> Iterator[Path]:
    """Yield an empty directory for `run`, which is removed afterwards."""
    with tempfile.TemporaryDirectory(prefix="evenkeel-render-") as temporary:
        directory = Path(temporary).resolve() / "work"
        directory.mkdir()
        yield directory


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


def run(program: str, arguments: Sequence[str], directory: Path, *, network: bool = False) -> str:
    """Return the output of a program that runs in a `workspace`. With `network`, it gets the user's proxy settings.

    Raises:
        ProgramError: The program failed.
        SourceError: The program is missing, or exceeded a limit.
    """
    executable = renderers.find(program)
    if executable is None:
        alternative = ", or run `python -m evenkeel.artifacts.renderers`" if program in renderers.PACKAGES else ""
        raise SourceError(f"{program} is not installed; put it on PATH{alternative}")
    kernel_limits = [
        2 * MAX_RENDER_MEMORY_MIB.value * 1024,
        4 * RENDER_TIMEOUT_S.value,
        8 * MAX_RENDER_MIB.value * 2048,
    ]
    argv = ["/bin/sh", "-c", _WITH_KERNEL_LIMITS, "sh", *map(str, kernel_limits), str(executable), *arguments]
    stdout_file, stderr_file = directory.parent / "stdout", directory.parent / "stderr"
    try:
        with stdout_file.open("wb") as stdout, stderr_file.open("wb") as stderr:
            process = subprocess.Popen(
                argv,
                cwd=directory,
                env=_environment(directory.parent / "home", network=network),
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                start_new_session=True,
            )
    except (OSError, ValueError) as error:
        raise SourceError(f"{program} could not be started: {getattr(error, 'strerror', None) or error}") from error
    _wait_within_limits(program, process, [stdout_file, stderr_file])
    if process.returncode == 0:
        return stdout_file.read_text(encoding="utf-8", errors="replace")
    message = stderr_file.read_bytes()[-_MAX_ERROR_BYTES:].decode(errors="replace")
    if "fatal error: " in message and ("out of memory" in message or "cannot allocate memory" in message):
        raise SourceError(str(MAX_RENDER_MEMORY_MIB.exceeded(f"{program} needed more than")))
    raise ProgramError(program, message.replace(f"{directory}/", ""))


def _environment(home: Path, *, network: bool) -> dict[str, str]:
    """Return an environment without the user's kubeconfig, plugins, configuration and credentials."""
    isolated = {
        "HOME": str(home),
        "TMPDIR": str(home.parent),
        "KUBECONFIG": str(home / "kubeconfig"),
        "HELM_NO_PLUGINS": "1",
        "GOGC": "400",  # saves about 30 % of the time of Kustomize
        "GOMEMLIMIT": f"{MAX_RENDER_MEMORY_MIB.value // 2}MiB",  # so that garbage does not exceed the limit
        "GIT_CONFIG_NOSYSTEM": "1",
        "GIT_TERMINAL_PROMPT": "0",
        "GIT_ALLOW_PROTOCOL": "http:https",
    }
    if not network:
        return isolated | _OFFLINE_ENVIRONMENT
    return isolated | {name: value for name, value in os.environ.items() if name.upper() in _NETWORK_VARIABLES}


def _wait_within_limits(program: str, process: subprocess.Popen[bytes], outputs: Sequence[Path]) -> None:
    # `Popen.wait` with a timeout polls, which would add up to half to the time of a typical run.
    waiter = threading.Thread(target=process.wait, daemon=True)
    waiter.start()
    deadline = time.monotonic() + RENDER_TIMEOUT_S.value
    try:
        while True:
            waiter.join(_POLL_INTERVAL_S)
            if sum(file.stat().st_size for file in outputs) > MAX_RENDER_MIB.value * MIB:
                raise SourceError(str(MAX_RENDER_MIB.exceeded(f"{program} printed more than")))
            if not waiter.is_alive():
                return
            if time.monotonic() > deadline:
                raise SourceError(str(RENDER_TIMEOUT_S.exceeded(f"{program} took more than")))
            if _resident_bytes(process.pid) > MAX_RENDER_MEMORY_MIB.value * MIB:
                raise SourceError(str(MAX_RENDER_MEMORY_MIB.exceeded(f"{program} needed more than")))
    finally:
        if waiter.is_alive():
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)
            waiter.join()


def _resident_bytes(pid: int) -> int:
    try:
        return int(psutil.Process(pid).memory_info().rss)
    except psutil.Error:
        return 0
