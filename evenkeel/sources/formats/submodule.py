"""Reports each Git submodule that is not checked out as a gap, because it may hold manifests. This is common in CI."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from evenkeel.sources import plain
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.repository import Repository

_PATH = re.compile(r"^[ \t]*path[ \t]*=(.*)$", re.MULTILINE)


def find_sources(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[Source]:
    """Yield a source that can't be rendered if the directory is an empty submodule."""
    if file_names or os.listdir(directory):  # noqa: PTH208 - only its emptiness matters
        return
    with suppress(SourceError):
        paths = _PATH.findall(plain.read_text(repository, repository.root / ".gitmodules"))
        if repository.label(directory) in (path.strip().strip('"') for path in paths):
            yield Source(directory, "submodule", _refuse)


def _refuse() -> Rendered:
    raise SourceError("a submodule is not checked out; run `git submodule update --init`")
