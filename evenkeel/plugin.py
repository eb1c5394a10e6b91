"""Evenkeel's pytest plugin (entry point `pytest11`).

With `--evenkeel` it runs the built-in controls and those in the given directories:

    pytest --evenkeel --manifests deploy/ my_controls/

In every other run it adds one option and imports nothing.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, cast

import pytest

if TYPE_CHECKING:
    from evenkeel.report.recorder import Recorder

PARTS = (
    "evenkeel.audit.plugin",
    "evenkeel.audit.matrix_plugin",
    "evenkeel.chaos.plugin",
    "evenkeel.testing",
    "evenkeel.control_plugin",
    "evenkeel.report.recorder",
    "evenkeel.conformance.plugin",
    "evenkeel.night.plugin",
)
"""The modules of the pytest plugins that `--evenkeel` loads."""


def pytest_plugin_registered(manager: pytest.PytestPluginManager) -> None:
    """Keep pytest from rewriting the assertions of the whole engine, as it does for the package of any plugin.

    That takes seconds in a new environment, and in each run if the result can't be cached. pytest has no public way to
    opt out. The plugins' own modules stay marked, because pytest warns if it finds one that it has not rewritten.
    """
    marked: set[str] = getattr(getattr(manager, "rewrite_hook", None), "_must_rewrite", set())
    marked.update(PARTS)
    marked -= {"evenkeel", "evenkeel.testing"}


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option `--evenkeel`."""
    parser.getgroup("evenkeel", "conformance and chaos tests for highly available Kubernetes").addoption(
        "--evenkeel",
        action="store_true",
        help="check manifests or a cluster with Evenkeel's controls and those in the given directories; "
        "`pytest --evenkeel --help` lists its options",
    )


def pytest_load_initial_conftests(early_config: pytest.Config, args: list[str]) -> None:
    """With `--evenkeel`, load Evenkeel's plugins. With `--allow-disruption`, set the policy's `addresses`."""
    if any(str(argument).endswith("-allow-disruption") for argument in args):
        from evenkeel import early_addresses

        early_addresses.export_for_arguments(early_config, args)
    if early_config.known_args_namespace.evenkeel:
        for part in PARTS:
            early_config.pluginmanager.import_plugin(part)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Add the built-in suites to the collected paths. If no path was given, collect only those."""
    if allure_directory := config.getoption("allure_report_dir", default=None):  # allure-pytest creates it next
        config.option.evenkeel_new_alluredir = (
            config.getoption("clean_alluredir") or not Path(allure_directory).exists()
        )
    if not config.getoption("evenkeel"):
        return
    from evenkeel.audit import suites

    requested_paths = config.args if config.args_source != pytest.Config.ArgsSource.INVOCATION_DIR else []
    layers: tuple[str, ...] = suites.READ_ONLY_SUITES
    if config.getoption("evenkeel_allow_disruption"):
        tests = _choose_night(config)
        if tests is not None and config.args_source == pytest.Config.ArgsSource.ARGS:
            return
        layers += suites.DISRUPTIVE_SUITES if tests is None else suites.NIGHT_SUITES
        requested_paths = list(dict.fromkeys([*requested_paths, *(tests or ())]))
    # Files, not directories: the project's `python_files` must not decide which built-in controls run.
    files = [str(file) for layer in layers for file in sorted((suites.SUITES_DIR / layer).glob("test_*.py"))]
    config.args = [*requested_paths, *files]


def _choose_night(config: pytest.Config) -> list[str] | None:
    """Make the run a night if it asks for one, and return the paths of its own tests. Raises `pytest.UsageError`.

    Paths on the command line replace all of its tests.
    """
    from evenkeel.audit.plugin import get_session
    from evenkeel.base.profile import ProfileError
    from evenkeel.chaos.context import night

    audit = get_session(config)
    try:
        chosen = night.choose(audit.option, names_application=audit.names_application)
    except ProfileError as error:
        raise pytest.UsageError(str(error)) from error
    if chosen is None:
        return None
    config.stash[night.NIGHT_KEY] = chosen
    config.option.evenkeel_policy = chosen.policy
    return list(map(str, chosen.tests))


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> None:
    """With `--alluredir`, add controls, fault steps and timelines to the results of allure-pytest."""
    config = session.config
    if not config.getoption("allure_report_dir", default=None):
        return
    recorder = config.pluginmanager.get_plugin("evenkeel-recorder")
    if recorder is not None:
        from evenkeel.report.allure_plugin import AllureResults

        AllureResults(config, cast("Recorder", recorder)).register()
