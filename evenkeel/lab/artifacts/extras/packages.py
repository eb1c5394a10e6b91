"""An image of Debian packages with everything that they need, and nothing of this machine.

No maintainer script runs. What a program needs of such a script, the image's own file says.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from inspect import getsource
from pathlib import Path

from evenkeel.lab.artifacts import debian
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress, told
from evenkeel.lab.artifacts.dockersave import ETC, PATH, File, Recipe
from evenkeel.lab.artifacts.extras.extra import Extra

_RECIPE = "1"  # to be raised when what is done with the packages changes
_RELEASE = Path("/etc/os-release")
_SHELL = ("dash", "coreutils", "sed", "grep", "hostname", "libc-bin")  # what scripts of any image expect
# What no program of a server reads.
_NOT_COPIED = re.compile(
    r"^/(etc/(init\.d|cron\..*|logrotate\.d)|var|usr/(include|games|lib/(systemd|udev)|share/(doc|man|info|locale|lintian)))/"
)


def _as_they_are(root: Path) -> None:
    """Nothing has to be prepared."""


def compile_python(root: Path) -> None:
    """The packages' Python modules, or each start of a pod would do it again. Raises `SupplyError`."""
    python = ("/usr/bin/python3", "-m", "compileall", "-q", "--invalidation-mode", "unchecked-hash", "/usr/lib/python3")
    versions = sorted(f"/{path.relative_to(root)}" for path in root.glob("usr/lib/python3.*"))
    told("Python's modules could not be compiled", ["chroot", root, *python, *versions])


def image(
    reference: str,
    packages: Sequence[str],
    *,
    user: tuple[str, int],
    left_out: str = "",
    links: Mapping[str, str] = {},
    prepare: Callable[[Path], None] = _as_they_are,
    locks: Sequence[Path] = (),
) -> Extra:
    """An image that runs as `user` (name, id), without the packages that the expression `left_out` matches. `links` are
    made beside the packages' own; `prepare` gets the unpacked packages before they are copied. `locks` list what it
    fetches: when one of these files changes, the image is assembled again."""

    def made_of(supply: Artifacts) -> Sequence[str | bytes]:
        # Not the packages' versions: a running lab must not wait for a new image with each of Debian's updates.
        chosen = (*packages, left_out, repr(links), str(user), getsource(prepare))
        return (_RECIPE, *chosen, _RELEASE.read_text(), *(file.read_bytes() for file in locks))

    def recipe(supply: Artifacts, root: Path, progress: Progress) -> Recipe:
        debian.unpack_whole([*packages, *_SHELL], left_out, root, progress)
        prepare(root)
        name, number = user
        passwd = f"{ETC['/etc/passwd'].text}{name}:x:{number}:{number}::/tmp:/bin/sh\n"
        group = f"{ETC['/etc/group'].text}{name}:x:{number}:\n"
        found = {f"/{path.relative_to(root)}": path for path in root.rglob("*")}
        copied = {inside: path for inside, path in found.items() if not _NOT_COPIED.match(inside)}
        return Recipe(
            reference=reference,
            files={
                **{
                    inside: File(source=path, mode=path.stat().st_mode & 0o755)
                    for inside, path in copied.items()
                    if path.is_file() and not path.is_symlink()
                },
                **ETC,
                "/etc/passwd": File(text=passwd, mode=0o644),
                "/etc/group": File(text=group, mode=0o644),
            },
            links={**{inside: str(path.readlink()) for inside, path in copied.items() if path.is_symlink()}, **links},
            env={**PATH, "LANG": "C.UTF-8"},
            user=f"{number}:{number}",
        )

    return Extra(reference=reference, made_of=made_of, recipe=recipe)
