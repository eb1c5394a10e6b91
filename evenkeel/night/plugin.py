"""The pytest plugin behind a night."""

from __future__ import annotations

import pytest

lazy from evenkeel.audit.plugin import INTERRUPTION_KEY
lazy from evenkeel.chaos.context.night import NIGHT_KEY
lazy from evenkeel.night import night_run


def _is_night(config: pytest.Config) -> bool:
    is_permitted = bool(config.getoption("evenkeel_allow_disruption"))
    return is_permitted and NIGHT_KEY in config.stash and INTERRUPTION_KEY not in config.stash


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    if _is_night(config):
        config.pluginmanager.register(night_run.NightRun(config, config.stash[NIGHT_KEY]))


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Without a night, there is no plan."""
    if "evenkeel_planned_test" in metafunc.fixturenames and not _is_night(metafunc.config):
        metafunc.parametrize("evenkeel_planned_test", [])
