"""The pytest plugin that provides the fixture `chaos` and the marker `under_fault`.

The hooks import the engine only if pytest gets `--allow-disruption` or `--run-dir`. That is why many imports are inside
functions.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Generator, Iterator
from contextlib import ExitStack, suppress
from typing import TYPE_CHECKING

import pytest

from evenkeel import early_addresses
from evenkeel.audit import pytest_options
from evenkeel.base.timing import clock
from evenkeel.testing import marker
from evenkeel.testing.running_test import ITEM_KEY, RunningTest

if TYPE_CHECKING:
    from evenkeel.chaos.context.settings import Settings
    from evenkeel.testing.api import Chaos

_CHAOS_KEY: pytest.StashKey[Chaos] = pytest.StashKey()
_CANCELLATION_KEY: pytest.StashKey[ExitStack] = pytest.StashKey()
_NO_FAULT_PROPERTY = ("evenkeel.under_fault", "no fault was injected")


@pytest.fixture(scope="session")
def chaos(pytestconfig: pytest.Config) -> Iterator[Chaos]:
    """Provide a `Chaos` to tests and to fixtures of any scope. They are skipped without `--allow-disruption`."""
    if not pytestconfig.getoption("evenkeel_allow_disruption"):
        pytest.skip(f"it disrupts a cluster: {_how_to_permit(pytestconfig)}")
    _refuse_gevent()
    from evenkeel.chaos.experiment import runner
    from evenkeel.testing import cluster_setup

    try:
        settings = cluster_setup.connect(pytestconfig)
    except pytest.UsageError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None
    provided = chaos_of(pytestconfig, settings)
    # The relay for the policy's `addresses` fails to start if a fixture has yet to create their Services. It is tried
    # again before each test.
    with suppress(pytest.fail.Exception):
        _connect_addresses(pytestconfig)
    yield provided
    runner.clean_up(settings)


def chaos_of(config: pytest.Config, settings: Settings) -> Chaos:
    """Return the run's only `Chaos`, which tests and controls share. The first call registers its reporting hooks."""
    from evenkeel.audit.plugin import get_session
    from evenkeel.testing.api import Chaos
    from evenkeel.testing.reporting import Reporting

    def before_fault() -> None:
        _refuse_gevent()
        get_session(config).check_target()

    if _CHAOS_KEY not in config.stash:
        config.stash[_CHAOS_KEY] = Chaos(settings, RunningTest(config), before_fault)
        config.pluginmanager.register(Reporting(config.stash[_CHAOS_KEY], config))
    return config.stash[_CHAOS_KEY]


def _connect_addresses(config: pytest.Config) -> None:
    __tracebackhide__ = True
    if config.stash.get(early_addresses.EXPORTED_KEY, False) and _CHAOS_KEY in config.stash:
        config.stash[_CHAOS_KEY]._connect_policy()


def _how_to_permit(config: pytest.Config) -> str:
    permission, context = (pytest_options.usable_flag(config, name) for name in ("allow_disruption", "context"))
    return f"permit that with {permission} {context}=NAME"


def _refuse_gevent() -> None:
    """Fail the test if gevent has patched `threading`, as importing Locust does. Faults need real threads."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("threading"):
        pytest.fail(
            "gevent has replaced the threads that guard a fault: pass the locustfile's path instead of importing it",
            pytrace=False,
        )


def pytest_addoption(parser: pytest.Parser) -> None:
    pytest_options.add_options(parser)


def pytest_load_initial_conftests(early_config: pytest.Config, args: list[str]) -> None:
    """Set the policy's `addresses`. If a conftest.py loads this plugin, `evenkeel.plugin` has done that."""
    early_addresses.export_for_arguments(early_config, args)


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker. If disruption is allowed, end with a cancelled CI job, and set the policy's `addresses`."""
    watching = config.stash[_CANCELLATION_KEY] = ExitStack()
    config.add_cleanup(watching.close)
    if config.getoption("evenkeel_allow_disruption"):
        from evenkeel.chaos.safety.cancellation import ending_with_callers
        from evenkeel.chaos.safety.interrupt import surviving_sigterm

        until_exit = ExitStack()
        config.add_cleanup(until_exit.close)
        until_exit.enter_context(surviving_sigterm())  # or probe pods would outlive a pytest that is between two faults
        watching.enter_context(ending_with_callers())
        if early_addresses.EXPORTED_KEY not in config.stash:  # no plugin was loaded early enough for that
            early_addresses.export(config, config.getoption("evenkeel_policy"))
    config.addinivalue_line("markers", marker.HELP)
    if any(config.getoption(name, None) for name in ("evenkeel", "evenkeel_allow_disruption", "evenkeel_run_dir")):
        from evenkeel.report import private_parameters

        private_parameters.register(config)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> Generator[None, object, object]:
    """Upload the run once it is saved, unless the command line has started pytest, and does that at its own end."""
    config = session.config
    config.stash[_CANCELLATION_KEY].close()  # fixtures are torn down after Ctrl-C, which may have ended the shell too
    result = yield
    if config.getoption("evenkeel", False) or _is_asked_for(config, "run_dir"):
        from evenkeel.report import runs

        if runs.saved_directories and (store_url := os.environ.get(runs.STORE_ENV_VAR)):
            from evenkeel import upload

            session.exitstatus = upload.upload_at_exit(store_url, int(session.exitstatus))
    return result


def _is_asked_for(config: pytest.Config, option: str) -> bool:
    if config.pluginmanager.has_plugin("evenkeel.audit.plugin") or config.getoption("collectonly"):
        return False
    return bool(config.getoption(f"evenkeel_{option}"))


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Choose the cluster, and start the report if one is wanted. Raises `pytest.UsageError` for invalid options."""
    config = session.config
    if _is_asked_for(config, "allow_disruption"):
        from evenkeel.testing import cluster_setup

        if cluster_setup.choose(config) and _is_asked_for(config, "run_dir"):
            cluster_setup.connect(config)  # the report describes the cluster
    if _is_asked_for(config, "run_dir"):
        from evenkeel.report import recorder

        recorder.start(config)


def pytest_report_header(config: pytest.Config) -> list[str]:
    if not _is_asked_for(config, "allow_disruption"):
        return []
    from evenkeel.audit import plugin

    name = config.getoption("evenkeel_context") or config.getoption("evenkeel_cluster")
    return plugin.pytest_report_header(config) or [f"evenkeel: cluster {name} does not exist yet (disruption allowed)"]


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    """Connect if a selected test injects faults, so that a mistake is a `pytest.UsageError` before any test runs."""
    config = session.config
    pytest_options.check_short_flags(config)
    has_faults = any(
        "chaos" in getattr(item, "fixturenames", ()) or item.get_closest_marker(marker.NAME) for item in session.items
    )
    if not (has_faults and _is_asked_for(config, "allow_disruption")):
        return
    from evenkeel.testing import cluster_setup

    if not cluster_setup.awaits_fixture(config):
        cluster_setup.connect(config)
    if config.getoption("allure_report_dir", default=None) and not _is_asked_for(config, "run_dir"):
        _add_faults_to_allure(config)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    item.config.stash[ITEM_KEY] = item
    return (yield)


def _may_use_addresses(item: pytest.Item) -> bool:
    is_ours = item.get_closest_marker("control") or "evenkeel_planned_test" in getattr(item, "fixturenames", ())
    return item.config.stash.get(early_addresses.EXPORTED_KEY, False) and not is_ours


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Add the fixture `chaos` to a test that has the marker `under_fault` or may use the policy's `addresses`.

    pytest's own implementation of this hook runs afterwards, and sets the fixtures up.
    """
    if _may_use_addresses(item) and isinstance(item, pytest.Function):
        from evenkeel.testing import cluster_setup

        # `chaos` starts the relay behind the addresses. It comes first, so that the other fixtures can use them from
        # their set-up to their teardown, unless one of those fixtures must first create the cluster.
        others = item.fixturenames
        item.fixturenames = [*others, "chaos"] if cluster_setup.awaits_fixture(item.config) else ["chaos", *others]
    if not marker.marks_of(item):
        return
    if item.config.getoption("evenkeel_allow_disruption"):
        test = marker.require_repeatable(item)
        test.fixturenames = [*test.fixturenames, "chaos"]  # a new list: the cases of a parametrized test share theirs
    else:
        item.user_properties.append(_NO_FAULT_PROPERTY)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, object, object]:
    __tracebackhide__ = True
    if _may_use_addresses(item):
        _connect_addresses(item.config)
    if not (item.config.getoption("evenkeel_allow_disruption") and (marks := marker.marks_of(item))):
        return (yield)
    from evenkeel.testing import under_fault

    # Repeat `runtest` instead of the test function, because plugins for async tests take part in that call.
    test = item.runtest

    def run_under_faults() -> None:
        __tracebackhide__ = True
        if _CHAOS_KEY not in item.config.stash:
            pytest.fail(f"{marker.NAME} needs Evenkeel's fixture `chaos`: rename the project's own", pytrace=False)
        for mark in marks:
            under_fault.run(item.name, test, mark, item.config.stash[_CHAOS_KEY])

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(item, "runtest", run_under_faults)
        return (yield)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """Add a note to a failure if the relay to the Services was slow or interrupted during the test.

    Evenkeel can disregard a client's calls during such a gap, but not the requests that the test sends itself.
    """
    if call.excinfo is None or _CHAOS_KEY not in item.config.stash:
        return
    from evenkeel.chaos.clients.addresses.process import forwarder
    from evenkeel.chaos.history.calls import Call

    if forwarder.gaps().hides(Call(item.name, clock.now() - call.duration, call.duration, "failed")):
        call.excinfo.value.add_note("The relay to the Services was slow or interrupted during this test.")


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if config.getoption("evenkeel_allow_disruption", default=False):
        from evenkeel.chaos.safety import safety_session

        for stop in safety_session.stops_seen:  # pytest shows no log of an interrupted test
            terminalreporter.write_line(str(stop), red=True)
    reports = [*terminalreporter.stats.get("passed", ()), *terminalreporter.stats.get("failed", ())]
    if without_fault := sum(_NO_FAULT_PROPERTY in getattr(report, "user_properties", ()) for report in reports):
        tests = f"{without_fault} {'test' if without_fault == 1 else 'tests'} with {marker.NAME}"
        terminalreporter.write_line(f"No fault was injected for {tests}: {_how_to_permit(config)}", yellow=True)


def _add_faults_to_allure(config: pytest.Config) -> None:
    """Make the faults appear in Allure's results, in a run that writes no report of its own."""
    from evenkeel.report import origin
    from evenkeel.report.allure_plugin import AllureResults
    from evenkeel.report.recorder import Recorder
    from evenkeel.report.writer import RunWriter

    # This recorder is not registered as a plugin, so the exit code remains pytest's.
    AllureResults(config, Recorder(config, RunWriter(None, origin.collect((), "")))).register()
