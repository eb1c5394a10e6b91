"""Opens paths without following a symbolic link from inside a work tree to a place outside it.

Anyone who can commit to a repository can replace any path in it with a link, including a path that a CI job passes as
an option. Links outside a work tree, such as /dev/stdin, belong to the user and are followed.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from itertools import accumulate
from pathlib import Path

_EXPORT_MARKERS = (".github", ".gitlab-ci.yml", ".sourceignore")  # of a repository that was downloaded without .git
MAX_LEVELS_WITHOUT_GIT = 4
"""How far above a directory the root of its repository is looked for if there is no `.git`."""


class LinkError(OSError):
    """A path leads through a link of a work tree to a place outside that tree."""


def find_root(directory: Path) -> Path | None:
    """Return the root of the checkout, or of the downloaded repository, that holds an absolute directory, or None."""
    ancestors = [directory, *directory.parents][:-1] or [directory]  # never the root of the file system
    if checkout := next((folder for folder in ancestors if os.path.exists(folder / ".git")), None):
        return checkout
    nearby = ancestors[: MAX_LEVELS_WITHOUT_GIT + 1]
    return next((folder for folder in nearby if any(os.path.lexists(folder / name) for name in _EXPORT_MARKERS)), None)


def contains(root: Path, path: Path) -> bool:
    """Return whether `path` is below `root` once its links are followed. `root` is absolute and has no links.

    Git's own directory does not count: in CI, its configuration holds a token.
    """
    try:
        real = os.path.realpath(path) + os.sep  # strings, because pathlib would cost more than reading the file
    except OSError, RuntimeError, ValueError:  # a loop of links, or a NUL in the name
        return False
    top = str(root).rstrip(os.sep) + os.sep
    return real.startswith(top) and ".git" not in real.removeprefix(top).lower().split(os.sep)  # noqa: PTH206


def resolve(path: Path, trusted: Path | None = None) -> Path:
    """Return the absolute path without links. It need not exist. Any link may lead into the directory `trusted`.

    Raises:
        LinkError: The path leaves a work tree through one of its links.
    """
    _check_links(path, trusted)
    return Path(os.path.realpath(path))


def _check_links(path: Path, trusted: Path | None) -> None:
    for link in _links(path.absolute(), set()):
        root = find_root(link.parent)
        if root and not contains(root, path) and not (trusted and contains(trusted, path)):
            message = f"the link {link.relative_to(root)} leaves the repository; if you trust it, name its target"
            raise LinkError(errno.EACCES, message, str(path))


def locate(path: Path) -> Path:
    """Return the absolute path, with links resolved outside work trees but kept inside them.

    The result therefore does not depend on the links that the checked-out commit contains.
    """
    located = Path(path.absolute().anchor)
    for part in path.absolute().parts[1:]:
        step = Path(os.path.normpath(located / part))
        located = Path(os.path.realpath(step)) if os.path.islink(step) and not find_root(located) else step
    return located


def _links(path: Path, seen: set[Path]) -> Iterator[Path]:
    """Yield each link that the kernel would follow for an absolute path, in its real directory."""
    for step in map(Path, filter(os.path.islink, accumulate(path.parts, os.path.join))):
        link = Path(os.path.realpath(step.parent), step.name)
        if link not in seen:
            seen.add(link)
            yield link
            yield from _links(link.parent / link.readlink(), seen)


def open_file(path: Path, flags: int, mode: int = 0o666, trusted: Path | None = None) -> int:
    """Return a file descriptor like `os.open`, for a path that `resolve` accepts.

    Raises:
        OSError: The file can't be opened, or `resolve` refuses it.
    """
    _check_links(path, trusted)
    return os.open(path, flags, mode)  # not the resolved path, which does not exist for a pipe such as /dev/stdin


def make_directory(path: Path, mode: int = 0o777) -> None:
    """Create a directory and its parents unless they exist, at a path that `resolve` accepts.

    Raises:
        OSError: The directory can't be created, or `resolve` refuses it.
    """
    resolve(path).mkdir(mode=mode, parents=True, exist_ok=True)
