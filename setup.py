"""Puts the folders that people read and extend into the wheel, inside the package. All else is in pyproject.toml."""

from pathlib import Path
from shutil import copytree, ignore_patterns

from setuptools import setup
from setuptools.command.build_py import build_py

FOLDERS = ("suites", "experiments", "loadtests", "fixtures", "reports/templates")


class BuildWithContent(build_py):
    """An editable install finds the folders in the checkout (`evenkeel.installation.content`)."""

    def run(self) -> None:
        super().run()
        if not self.editable_mode:
            for folder in FOLDERS:
                inside = Path(self.build_lib, "evenkeel", "files", folder)
                copytree(folder, inside, ignore=ignore_patterns("__pycache__"), dirs_exist_ok=True)


setup(cmdclass={"build_py": BuildWithContent})
