"""Builds an image from this machine's Python interpreter and one installed distribution with its dependencies.

Modules are precompiled without timestamp checks. All files in an image have the same modification time, and compiling
2,000 modules would delay every pod's start.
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

from evenkeel.artifacts.tools import Progress
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import NOBODY, PATH, TMP, File, Recipe
from evenkeel.lab.artifacts.extras.extra import ExtraImage
from evenkeel.lab.artifacts.images import shared_libraries

_LIBRARY = f"lib/python{sys.version_info[0]}.{sys.version_info[1]}"
_HOME = Path("/usr/local")
# Packages that no service imports. Together they are two thirds of the standard library.
_UNUSED_PACKAGES = (
    "test",
    "tests",
    "idlelib",
    "lib2to3",
    "tkinter",
    "turtledemo",
    "pydoc_data",
    "ensurepip",
    "distutils",
)
_NOT_COPIED = shutil.ignore_patterns(
    *_UNUSED_PACKAGES,
    "config-*",
    "site-packages",
    "dist-packages",
    "__pycache__",
    "_tkinter*",
    "*.a",
    "_test*.so",
    "_crypt*",
)


def dependency_closure(distribution: str) -> list[metadata.Distribution]:
    """Return an installed distribution and all its installed dependencies, ignoring extras."""
    distributions: dict[str, metadata.Distribution] = {}
    pending = [distribution]
    while pending:
        name = re.sub(r"[-_.]+", "-", pending.pop()).lower()
        if name in distributions:
            continue
        try:
            distributions[name] = metadata.distribution(name)
        except metadata.PackageNotFoundError:
            continue  # for another platform or another Python
        requirements = (
            requirement for requirement in distributions[name].requires or () if "extra ==" not in requirement
        )
        pending += [match[0] for requirement in requirements if (match := re.match(r"[\w.-]+", requirement))]
    return list(distributions.values())


def image(
    reference: str,
    distribution: str,
    program: tuple[str, str],
    workdir: str,
    install_own: Callable[[Path], None] | None = None,
) -> ExtraImage:
    """Return an image of a distribution and its dependencies.

    `program` is the entry point's name and its Python source. If given, `install_own` installs the distribution itself
    into site-packages, for one whose files cannot be copied, such as an editable installation.
    """

    def cache_inputs(artifacts: Artifacts) -> Sequence[str | bytes]:
        packages = sorted(f"{dependency.name} {dependency.version}" for dependency in dependency_closure(distribution))
        return (sys.version, str(Path(sys.executable).resolve()), *packages, artifacts.root.name)

    def recipe(artifacts: Artifacts, scratch: Path, progress: Progress) -> Recipe:
        library = scratch / _LIBRARY
        shutil.copytree(sysconfig.get_path("stdlib"), library, ignore=_NOT_COPIED, symlinks=False)
        for dependency in dependency_closure(distribution):
            if install_own is None or dependency.name != distribution:
                _copy(dependency, library / "site-packages")
        if install_own:
            install_own(library / "site-packages")
        unchecked = py_compile.PycInvalidationMode.UNCHECKED_HASH
        compileall.compile_dir(
            library, quiet=2, workers=2, invalidation_mode=unchecked, stripdir=scratch, prependdir=_HOME
        )
        python = Path(sys.executable).resolve()
        copied = {str(_HOME / f.relative_to(scratch)): File(source=f) for f in scratch.rglob("*") if f.is_file()}
        modules = *library.rglob("*.so"), *library.rglob("*.so.*")
        # Conda's modules find their libraries by a relative path, which their copies have lost.
        libraries = shared_libraries(
            artifacts, python, *modules, bundled_dir=scratch, first_dir=Path(sys.base_prefix, "lib")
        )
        name, code = program
        return Recipe(
            reference=reference,
            files={
                **copied,
                **libraries,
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

    return ExtraImage(reference=reference, cache_inputs=cache_inputs, recipe=recipe)


def _copy(distribution: metadata.Distribution, site_packages: Path) -> None:
    """Copy a distribution's files in site-packages, without scripts and other files outside it."""
    for file in distribution.files or ():
        if ".." in file.parts or "__pycache__" in file.parts or any(part in _UNUSED_PACKAGES for part in file.parts):
            continue
        target = site_packages / file
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(str(file.locate()), target)
