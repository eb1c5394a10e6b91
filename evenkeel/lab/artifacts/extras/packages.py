"""Builds an image from Debian packages and all their dependencies, without any file of this machine.

No maintainer script runs. An image's `prepare` function does whatever its programs need from those scripts.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from inspect import getsource
from pathlib import Path

from evenkeel.artifacts.tools import Progress, run_tool
from evenkeel.lab.artifacts import debian
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import ETC, PATH, File, Recipe
from evenkeel.lab.artifacts.extras.extra import ExtraImage

_RECIPE_VERSION = "1"  # increment when the processing of the packages changes
_RELEASE = Path("/etc/os-release")
_SHELL_PACKAGES = ("dash", "coreutils", "sed", "grep", "hostname", "libc-bin")  # the tools that shell scripts expect
# Paths that no server reads.
_NOT_COPIED = re.compile(
    r"^/(etc/(init\.d|cron\..*|logrotate\.d)|var|usr/(include|games|lib/(systemd|udev)|share/(doc|man|info|locale|lintian)))/"
)


def _no_preparation(root: Path) -> None:
    """Leave the unpacked packages unchanged."""


def compile_python(root: Path) -> None:
    """Precompile the Python modules under `root`, so that pods need not compile them at every start.

    Raises:
        ArtifactError: The compilation fails.
    """
    python = ("/usr/bin/python3", "-m", "compileall", "-q", "--invalidation-mode", "unchecked-hash", "/usr/lib/python3")
    versions = sorted(f"/{path.relative_to(root)}" for path in root.glob("usr/lib/python3.*"))
    run_tool("Python's modules could not be compiled", ["chroot", root, *python, *versions])


def image(
    reference: str,
    packages: Sequence[str],
    *,
    user: tuple[str, int],
    excluded: str = "",
    links: Mapping[str, str] = {},
    prepare: Callable[[Path], None] = _no_preparation,
    locks: Sequence[Path] = (),
) -> ExtraImage:
    """Return an image of Debian packages that runs as `user`, a (name, id) pair.

    Packages that match the regular expression `excluded` are omitted. `links` are additional symbolic links. `prepare`
    may change the unpacked packages before they are copied. A change to one of the files in `locks` rebuilds the image.
    """

    def cache_inputs(artifacts: Artifacts) -> Sequence[str | bytes]:
        # Package versions are not part of the key, so that a Debian update does not force a rebuild.
        options = (*packages, excluded, repr(links), str(user), getsource(prepare))
        return (_RECIPE_VERSION, *options, _RELEASE.read_text(), *(file.read_bytes() for file in locks))

    def recipe(artifacts: Artifacts, root: Path, progress: Progress) -> Recipe:
        debian.unpack_rootfs([*packages, *_SHELL_PACKAGES], excluded, root, progress)
        prepare(root)
        name, uid = user
        passwd = f"{ETC['/etc/passwd'].text}{name}:x:{uid}:{uid}::/tmp:/bin/sh\n"
        group = f"{ETC['/etc/group'].text}{name}:x:{uid}:\n"
        all_paths = {f"/{path.relative_to(root)}": path for path in root.rglob("*")}
        copied = {image_path: path for image_path, path in all_paths.items() if not _NOT_COPIED.match(image_path)}
        return Recipe(
            reference=reference,
            files={
                **{
                    image_path: File(source=path, mode=path.stat().st_mode & 0o755)
                    for image_path, path in copied.items()
                    if path.is_file() and not path.is_symlink()
                },
                **ETC,
                "/etc/passwd": File(text=passwd, mode=0o644),
                "/etc/group": File(text=group, mode=0o644),
            },
            links={
                **{image_path: str(path.readlink()) for image_path, path in copied.items() if path.is_symlink()},
                **links,
            },
            env={**PATH, "LANG": "C.UTF-8"},
            user=f"{uid}:{uid}",
        )

    return ExtraImage(reference=reference, cache_inputs=cache_inputs, recipe=recipe)
