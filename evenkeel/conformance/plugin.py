"""The pytest plugin behind `--conformance`. Without that option, it does nothing."""

from __future__ import annotations

import pytest

from evenkeel.audit import suites
from evenkeel.conformance import fixtures
lazy from evenkeel.conformance import core_run


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """Raise `pytest.UsageError` if the options don't lead to one whole cluster."""
    if config.getoption("evenkeel_conformance"):
        for name in ("manifests", "snapshot", "owner", "complete"):
            if config.getoption(f"evenkeel_{name}"):
                raise pytest.UsageError(f"--conformance runs a fixed list of tests on a cluster: leave out --{name}")


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    if not config.getoption("evenkeel_conformance"):
        return
    if config.args_source != pytest.Config.ArgsSource.ARGS:
        config.args = [str(file) for file in sorted(suites.SUITES_DIR.glob("*/test_core.py"))]
    fixtures.load(config.pluginmanager)
    # The failure matrix decides which findings of an audit are only advice. In the core, every finding counts.
    config.pluginmanager.unregister(name="evenkeel.audit.matrix_plugin")
    config.pluginmanager.register(core_run)
    config.pluginmanager.register(core_run.CoreRun(config))
