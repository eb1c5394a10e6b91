"""Adds the content folders and the compiled in-cluster prober to the wheel. Other settings are in pyproject.toml."""

from pathlib import Path
from runpy import run_path
from shutil import copytree, ignore_patterns

from setuptools import setup
from setuptools.command.build_py import build_py

FOLDERS = ("suites", "experiments", "loadtests", "fixtures", "reports/templates")
PROBER = Path("evenkeel/chaos/prober/inside")


class BuildWithContent(build_py):
    """A build step that also copies the content folders into the package and compiles the prober.

    An editable install needs neither: it reads the folders from the checkout, where `make prober` puts the binaries.
    """

    def run(self) -> None:
        super().run()
        if self.editable_mode:
            return
        for folder in FOLDERS:
            destination = Path(self.build_lib, "evenkeel", "files", folder)
            copytree(folder, destination, ignore=ignore_patterns("__pycache__"), dirs_exist_ok=True)
        # Loaded by path: importing its package would need Evenkeel's dependencies.
        prober_build = run_path(str(PROBER.absolute() / "build.py"))
        for architecture in prober_build["COMPILER_TARGETS"]:
            prober_build["compile_binary"](architecture, self.build_lib / PROBER)


setup(cmdclass={"build_py": BuildWithContent})
