"""Loads Evenkeel's plugins, so that `pytest suites` works in this repository without `--evenkeel`."""

import pytest

from evenkeel.plugin import PARTS


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Do not replace this with `pytest_plugins`: pytest rejects that variable when started in another project."""
    for part in PARTS:
        pluginmanager.import_plugin(part)
