"""Users who turn warnings into errors can use every part of Evenkeel."""

import subprocess
import sys

import pytest

IMPORT_EVERYTHING = """
import importlib, pkgutil, evenkeel
for module in pkgutil.walk_packages(evenkeel.__path__, "evenkeel."):
    if not module.name.endswith("__main__"):
        importlib.import_module(module.name)
"""


@pytest.mark.integration
def test_no_module_warns_when_it_is_imported():
    command = [sys.executable, "-W", "error", "-c", IMPORT_EVERYTHING]
    process = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (process.returncode, process.stderr) == (0, "")
