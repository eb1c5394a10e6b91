"""Loads Evenkeel's plugins and the fixtures in `fixtures/`, so that `pytest --conformance` works in this repository."""

import pytest

from evenkeel.conformance import fixtures
from evenkeel.plugin import PARTS


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Do not replace this with `pytest_plugins`: pytest rejects that variable when started in another project."""
    for part in PARTS:
        pluginmanager.import_plugin(part)
    fixtures.load(pluginmanager)
