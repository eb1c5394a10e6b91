"""Runs the real helmfile on a copy of the repository.

Its templates can start programs and read the environment, so callers must check `RenderOptions.allow_helmfile`.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.inputs import programs
from evenkeel.base.inputs.limits import MIB
from evenkeel.sources import redaction, sandbox
from evenkeel.sources.helmfile.outline import SUFFIXES
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository
from evenkeel.sources.tool_directories import is_tool_directory
lazy from evenkeel.artifacts import renderers

_MAX_COPIED_BYTES = 4 * MIB  # far more than a release can hold
_HOOK_EVENTS = re.compile(rb"""\bevents: *(\[[^\]]*\]|(\s*- *["']?\w+["']?)+)""")
_REQUIRED_VARIABLE = re.compile(r"""requiredEnv\s+\\?["`](\w+)""")
_PRINTED_VARIABLE = re.compile(r'\{\{-?\s*requiredEnv\s+"(\w+)"\s*(?:\|\s*(?:s?quote|trim)\s*)*-?\}\}')
_ERROR_PREFIX = re.compile(r"^(err: |(in \S+: )+\[?)")


@dataclass(frozen=True)
class Helmfile:
    """A Helmfile at `path` in `copy`, the copy of the repository, with the environment variables that it gets."""

    repository: Repository
    copy: Path
    path: Path
    environment: str
    variables: Mapping[str, str]

    def run(self, *arguments: str) -> str:
        """Return the output of a command of helmfile. It has network access only with `RenderOptions.fetch`.

        Raises:
            SourceError: A program is missing, failed or exceeded a limit.
        """
        self.repository.check_deadline()
        options = [f"--file={self.path}", f"--environment={self.environment}", "--allow-no-matching-release", "--quiet"]
        options.append(f"--helm-binary={sandbox.executable('helm')}")
        options += [f"--kustomize-binary={path}" for path in [renderers.find("kustomize")] if path]
        with programs.workspace() as directory:
            try:
                network = self.repository.options.fetch
                return sandbox.run(
                    "helmfile", [*options, *arguments], directory, network=network, variables=self.variables
                )
            except sandbox.ProgramError as error:
                raise SourceError(f"helmfile failed: {self._cause(error.stderr)}") from None

    def original(self, path: Path) -> Path:
        """Return the path in the repository for one in the copy.

        Raises:
            SourceError: It is outside the repository.
        """
        return self.repository.resolve(self.repository.root, os.path.relpath(path, self.copy))

    def _cause(self, stderr: str) -> str:
        if missing := re.search(r"required env var `(\w+)` is not set", stderr):
            return f"it needs the environment variable {missing[1]}; set it"
        if "127.0.0.1:0" in stderr:
            return "it needs a download; allow that with --fetch"
        if 'unknown command "secrets"' in stderr:
            return "its environment has encrypted values, which are not decrypted; move them to the releases"
        # Other lines quote the rendered Helmfile, and with it any secret.
        line = next((line for line in stderr.splitlines() if _ERROR_PREFIX.match(line)), "run it by hand to see why")
        cause = _ERROR_PREFIX.sub("", line).replace(f"{self.copy}/", "").rpartition("error calling ")[2]
        return redaction.one_line(cause, list(redaction.likely_secrets(dict(self.variables))))


@contextmanager
def open_helmfile(repository: Repository, path: Path, environment: str) -> Iterator[Helmfile]:
    """Yield a Helmfile whose hooks do not run, because they commonly change a cluster.

    Raises:
        SourceError: helmfile can't be installed, or the repository can't be copied.
    """
    if renderers.find("helmfile") is None:
        try:
            renderers.install_helmfile(repository.options.progress)
        except ArtifactError as error:
            raise SourceError(
                f"helmfile is not installed; put it on PATH ({redaction.one_line(str(error))})"
            ) from error
    files = dict(_read_files(repository))
    templates = [content.decode(errors="replace") for content in files.values() if b"requiredEnv" in content]
    with programs.workspace() as copy:
        sandbox.write_files(copy, files)
        for name in (name for name, content in files.items() if content.startswith(b"#!")):
            (copy / name).chmod(0o700)
        variables = _stand_ins(templates) | {name: value for name, value in os.environ.items() if value}
        yield Helmfile(repository, copy, copy / repository.label(path), environment, variables)


def _read_files(repository: Repository) -> Iterator[tuple[str, bytes]]:
    quota = sandbox.Quota()
    for parent, folders, names in os.walk(repository.root):
        folders[:] = [name for name in folders if not is_tool_directory(Path(parent, name))]
        for file in (Path(parent, name) for name in names if name != ".git"):
            with suppress(OSError):  # helmfile reports a file that it misses
                if repository.contains(file) and file.stat().st_size <= _MAX_COPIED_BYTES:
                    content = quota.read(file, repository.root)
                    yield repository.label(file), _without_hooks(content) if file.name.endswith(SUFFIXES) else content


def _without_hooks(content: bytes) -> bytes:
    """Rename the hook events `prepare` and `cleanup` to `presync`, which rendering does not trigger."""
    return _HOOK_EVENTS.sub(lambda events: re.sub(rb"\b(prepare|cleanup)\b", b"presync", events[0]), content)


def _stand_ins(templates: Sequence[str]) -> dict[str, str]:
    """Return the placeholder `${NAME}` for each `requiredEnv` variable that the templates only print.

    The audit then judges it like any unknown value. A variable that a template computes with gets no placeholder,
    because the template could take a wrong branch unnoticed.
    """
    printed = {name for text in templates for name in _PRINTED_VARIABLE.findall(text)}
    computed = {name for text in templates for name in _REQUIRED_VARIABLE.findall(_PRINTED_VARIABLE.sub("", text))}
    return {name: f"${{{name}}}" for name in printed - computed}
