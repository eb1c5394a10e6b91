"""A Python as pods run it: this machine's interpreter with locked packages, and nothing else of this machine.

Compiled beforehand, with checks of the sources' times switched off: every file of an image has the same time, and a
pod that compiled 2,000 modules at each start would be late.
"""

from __future__ import annotations

import compileall
import py_compile
import re
import shutil
import sys
import sysconfig
from collections.abc import Callable, Sequence
from importlib import metadata
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import Artifacts, Progress
from evenkeel.lab.artifacts.dockersave import NOBODY, PATH, TMP, File, Recipe
from evenkeel.lab.artifacts.extras.extra import Extra
from evenkeel.lab.artifacts.images import closure

_LIBRARY = f"lib/python{sys.version_info[0]}.{sys.version_info[1]}"
_HOME = Path("/usr/local")
# What no service imports: together they are two thirds of a standard library.
_LEFT_OUT = ("test", "tests", "idlelib", "lib2to3", "tkinter", "turtledemo", "pydoc_data", "ensurepip", "distutils")
_NOT_COPIED = shutil.ignore_patterns(
    *_LEFT_OUT, "config-*", "site-packages", "dist-packages", "__pycache__", "_tkinter*", "*.a", "_test*.so", "_crypt*"
)


def closure_of(distribution: str) -> list[metadata.Distribution]:
    """A distribution and everything it requires here, extras left out."""
    found: dict[str, metadata.Distribution] = {}
    waiting = [distribution]
    while waiting:
        name = re.sub(r"[-_.]+", "-", waiting.pop()).lower()
        if name in found:
            continue
        try:
            found[name] = metadata.distribution(name)
        except metadata.PackageNotFoundError:
            continue  # for another platform or another Python
        wanted = (r for r in found[name].requires or () if "extra ==" not in r)
        waiting += [m[0] for r in wanted if (m := re.match(r"[\w.-]+", r))]
    return list(found.values())


def image(
    reference: str, distribution: str, program: tuple[str, str], workdir: str, own: Callable[[Path], None] | None = None
) -> Extra:
    """An image of a distribution and what it requires. `program` is the name of its entry point and the Python that it
    runs. `own` puts the distribution itself into the directory of the packages, where it is none that can be copied.
    """

    def made_of(supply: Artifacts) -> Sequence[str | bytes]:
        packages = sorted(f"{one.name} {one.version}" for one in closure_of(distribution))
        return (sys.version, str(Path(sys.executable).resolve()), *packages, supply.root.name)

    def recipe(supply: Artifacts, scratch: Path, progress: Progress) -> Recipe:
        library = scratch / _LIBRARY
        shutil.copytree(sysconfig.get_path("stdlib"), library, ignore=_NOT_COPIED, symlinks=False)
        for one in closure_of(distribution):
            if own is None or one.name != distribution:
                _copy(one, library / "site-packages")
        if own:
            own(library / "site-packages")
        unchecked = py_compile.PycInvalidationMode.UNCHECKED_HASH
        compileall.compile_dir(
            library, quiet=2, workers=2, invalidation_mode=unchecked, stripdir=scratch, prependdir=_HOME
        )
        python = Path(sys.executable).resolve()
        copied = {str(_HOME / f.relative_to(scratch)): File(source=f) for f in scratch.rglob("*") if f.is_file()}
        name, code = program
        return Recipe(
            reference=reference,
            files={
                **copied,
                **closure(supply, python, *library.rglob("*.so"), *library.rglob("*.so.*"), beside=scratch),
                "/usr/local/bin/python3": File(source=python),
                f"/usr/local/bin/{name}": File(text=f"#!/usr/local/bin/python3\n{code}"),
            },
            directories={**TMP, workdir: 0o755},
            env={
                **PATH,
                "PYTHONHOME": str(_HOME),
                "PYTHONPATH": str(_HOME / _LIBRARY / "site-packages"),
                "PYTHONDONTWRITEBYTECODE": "1",
                "PYTHONUNBUFFERED": "1",
                "HOME": "/tmp",
            },
            user=NOBODY,
            entrypoint=(f"/usr/local/bin/{name}",),
            workdir=workdir,
        )

    return Extra(reference=reference, made_of=made_of, recipe=recipe)


def _copy(distribution: metadata.Distribution, to: Path) -> None:
    """Its importable files; scripts and what lies outside of site-packages stay behind."""
    for file in distribution.files or ():
        if ".." in file.parts or "__pycache__" in file.parts or any(part in _LEFT_OUT for part in file.parts):
            continue
        target = to / file
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(str(file.locate()), target)
