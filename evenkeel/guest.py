"""The hooks behind `evenkeel.testing`. Without `--allow-disruption` or `--run-dir`, they only add the options."""

from __future__ import annotations

import pytest

from evenkeel.audit import pytest_options


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register Evenkeel's command-line options."""
    pytest_options.add_options(parser)


def _is_asked_for(config: pytest.Config, option: str) -> bool:
    """Return whether the option is set, and is not handled by the plugins that `--evenkeel` loads."""
    if config.pluginmanager.has_plugin("evenkeel.audit.plugin") or config.getoption("collectonly"):
        return False
    return bool(config.getoption(f"evenkeel_{option}"))


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Choose the cluster, and start the report if one is wanted. Raises `pytest.UsageError` for invalid options."""
    config = session.config
    if _is_asked_for(config, "allow_disruption"):
        from evenkeel.audit.plugin import get_session
        from evenkeel.chaos import plugin

        plugin.refuse_xdist(config)
        get_session(config).choose_cluster()
        if _is_asked_for(config, "run_dir"):
            plugin.prepare(config)  # the report describes the cluster
    if _is_asked_for(config, "run_dir"):
        from evenkeel.report import recorder

        recorder.start(config)


def pytest_report_header(config: pytest.Config) -> list[str]:
    """Name the cluster that faults would hit."""
    if not _is_asked_for(config, "allow_disruption"):
        return []
    from evenkeel.audit import plugin

    return plugin.pytest_report_header(config)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    """Connect if a selected test injects faults, so that a mistake is a `pytest.UsageError` before any test runs."""
    config = session.config
    pytest_options.check_short_flags(config)
    has_faults = any("chaos" in getattr(item, "fixturenames", ()) for item in session.items)
    if not (has_faults and _is_asked_for(config, "allow_disruption")):
        return
    from evenkeel.chaos import plugin

    plugin.prepare(config)
    if config.getoption("allure_report_dir", default=None) and not _is_asked_for(config, "run_dir"):
        _add_faults_to_allure(config)


def _add_faults_to_allure(config: pytest.Config) -> None:
    from evenkeel.report import origin
    from evenkeel.report.allure_plugin import AllureResults
    from evenkeel.report.recorder import Recorder
    from evenkeel.report.writer import RunWriter

    # This recorder is not registered as a plugin, so the exit code remains pytest's.
    AllureResults(config, Recorder(config, RunWriter(None, origin.collect((), "")))).register()
