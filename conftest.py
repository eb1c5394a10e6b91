"""In a checkout the suites are run by their path, `pytest suites --cluster=lab`, and need no `--evenkeel`."""

import pytest

from evenkeel.plugin import PARTS


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Not `pytest_plugins`: pytest refuses that variable when another project runs the suites of this checkout."""
    for part in PARTS:
        pluginmanager.import_plugin(part)
