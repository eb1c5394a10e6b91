"""Adds the content folders to the wheel. Other settings are in pyproject.toml.

With EVENKEEL_BUILD_PROBER=1, as for a release and for the image, the wheel also gets the in-cluster prober for every
architecture. Otherwise the build needs no compiler, and the first fault that needs the prober compiles it.
"""

import os
from pathlib import Path
from runpy import run_path
from shutil import copytree, ignore_patterns

from setuptools import setup
from setuptools.command.build_py import build_py

FOLDERS = ("suites", "experiments", "loadtests", "fixtures", "reports/templates")
PROBER = Path("evenkeel/chaos/clients/prober/inside")
WITH_PROBER = os.environ.get("EVENKEEL_BUILD_PROBER") == "1"
# Loaded by path: importing its package would need Evenkeel's dependencies.
prober_build = run_path(str(PROBER.absolute() / "build.py"))


class BuildWithContent(build_py):
    """A build step that also copies the content folders into the package and may compile the prober.

    An editable install needs neither: it reads the folders from the checkout, where `make prober` puts the binary.
    """

    def run(self) -> None:
        super().run()
        if self.editable_mode:
            return
        for folder in FOLDERS:
            destination = Path(self.build_lib, "evenkeel", "files", folder)
            copytree(folder, destination, ignore=ignore_patterns("__pycache__"), dirs_exist_ok=True)
        if WITH_PROBER:
            for architecture in prober_build["COMPILER_TARGETS"]:
                prober_build["compile_binary"](architecture, self.build_lib / PROBER)


setup(
    cmdclass={"build_py": BuildWithContent},
    setup_requires=[f"ziglang=={prober_build['ZIG_VERSION']}"] if WITH_PROBER else [],
)
