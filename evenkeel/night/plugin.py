"""The pytest plugin behind a night. In any other run of `pytest --evenkeel`, it only uploads the run."""

from __future__ import annotations

import os
from collections.abc import Generator

import pytest

lazy from evenkeel.audit.plugin import INTERRUPTION_KEY
lazy from evenkeel.chaos.context.night import NIGHT_KEY
lazy from evenkeel.cli import upload
lazy from evenkeel.night import night_run
lazy from evenkeel.report import runs


def _is_night(config: pytest.Config) -> bool:
    is_permitted = bool(config.getoption("evenkeel_allow_disruption"))
    return is_permitted and NIGHT_KEY in config.stash and INTERRUPTION_KEY not in config.stash


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    if _is_night(config):
        config.pluginmanager.register(night_run.NightRun(config, config.stash[NIGHT_KEY]))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> Generator[None, object, object]:
    """Upload the run, once it is saved. The command line starts pytest without `--evenkeel`, and uploads later."""
    result = yield
    store_url = os.environ.get(runs.STORE_ENV_VAR)
    if store_url and session.config.getoption("evenkeel", False) and runs.saved_directories:
        session.exitstatus = upload.upload_at_exit(store_url, int(session.exitstatus))
    return result


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Without a night, there is no plan."""
    if "evenkeel_planned_test" in metafunc.fixturenames and not _is_night(metafunc.config):
        metafunc.parametrize("evenkeel_planned_test", [])
