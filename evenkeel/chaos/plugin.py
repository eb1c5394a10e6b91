"""The pytest hooks and fixtures that set up and clean up what all experiments of a run share.

Every result is attached to its test as `("evenkeel.experiment", {...})`, an entry of `experiments[]` in run.json.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import nullcontext, suppress
from functools import partial
from typing import TYPE_CHECKING

import pytest

from evenkeel.audit.fixture_names import control_fixture, full_name
from evenkeel.audit.options import OPTIONS
from evenkeel.audit.plugin import get_session
from evenkeel.base import progress
from evenkeel.base.wording import one_line
from evenkeel.kube.clusters.cluster import Cluster, ClusterError

if TYPE_CHECKING:
    from evenkeel.chaos.context.settings import Settings
    from evenkeel.chaos.experiment.audits import Audits
    from evenkeel.chaos.result import Result

EXPERIMENT_REPORT_PROPERTY = "evenkeel.experiment"
RESERVATION_KEY: pytest.StashKey[Settings] = pytest.StashKey()
"""The settings whose Lease a night takes at its start, so that no other run begins while its controls are evaluated."""
DISRUPTION_NOT_ALLOWED = "experiments change the cluster: permit them with --allow-disruption"
NO_NIGHT = (
    ". To test your services, name their namespace with --namespace, or under `night.namespaces` in evenkeel.yaml; "
    "--conformance brings its own application"
)


def settings_from_options(cluster: Cluster, config: pytest.Config) -> Settings:
    from evenkeel.chaos.context.settings import from_options, option_names

    option = get_session(config).option
    options = {name: option(name) for name in option_names() & OPTIONS.keys()}
    options["environment"] = next(iter(option("environment")), "")
    return from_options(options | {"start_directory": config.invocation_params.dir}).for_cluster(cluster)


def prepare(config: pytest.Config) -> Settings:
    """Return the settings for faults in a run that allows disruption. This connects to the cluster if nothing has yet.

    Raises:
        pytest.UsageError: An option is invalid, or the cluster is ambiguous, unreachable or busy with another run.
    """
    session = get_session(config)
    if session.input.cluster is None:
        session.open()
        _check_start(config)
    session.check_target()
    assert session.input.cluster is not None
    return settings_from_options(session.input.cluster, config)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    refuse_xdist(config)


def refuse_xdist(config: pytest.Config) -> None:
    distributed = config.getoption("dist", default="no") != "no" and config.getoption("tx", default=None)
    if (distributed or hasattr(config, "workerinput")) and config.getoption("evenkeel_allow_disruption", default=False):
        raise pytest.UsageError("--allow-disruption: faults must not run in parallel with other tests; add -n 0")


def pytest_sessionstart(session: pytest.Session) -> None:
    """Check `--data`, and wait until no other run is in the way. This comes before the recorder writes any file.

    Raises:
        pytest.UsageError: `--data` names no supported system, or another run is in progress.
    """
    if not session.config.getoption("collectonly"):
        _check_start(session.config)


def _check_start(config: pytest.Config) -> None:
    if config.getoption("evenkeel_allow_disruption", default=False):
        cluster = get_session(config).input.cluster
        if cluster is not None:  # None after an interrupt while connecting
            _prepare_start(cluster, config)
    if url := config.getoption("evenkeel_data", default=""):
        _check_data_url(url)


def _prepare_start(cluster: Cluster, config: pytest.Config) -> None:
    from evenkeel.chaos.experiment import runner
    from evenkeel.chaos.experiment.steps import preparation
    from evenkeel.chaos.safety.lease import LeaseBusyError

    reserved = config.stash.get(RESERVATION_KEY, None)
    try:
        with (
            suppress(ValueError),  # an invalid option is reported once the tests are collected
            nullcontext() if progress.is_shown() else progress.reporting_to(partial(print, file=sys.stderr)),
        ):
            settings = reserved or settings_from_options(cluster, config)
            config.add_cleanup(partial(runner.clean_up, settings))
            preparation.wait_for_turn(settings, reserve=reserved is not None)
    except (LeaseBusyError, ClusterError) as error:
        raise pytest.UsageError(
            f"{error}. A read-only run, without --allow-disruption, is possible at any time"
        ) from error


def _check_data_url(url: str) -> None:
    from evenkeel.chaos.clients.data.catalogue import find
    from evenkeel.chaos.clients.data.system import DataError

    try:
        find(url)
    except DataError as error:
        raise pytest.UsageError(one_line(str(error))) from error


def pytest_collection_finish(session: pytest.Session) -> None:
    """End the session before any test runs if every experiment would be refused. Raises `pytest.UsageError` then."""
    config = session.config
    if not config.getoption("evenkeel_allow_disruption", default=False) or config.getoption("collectonly"):
        return
    cluster = get_session(config).input.cluster
    if cluster is None or not any(
        full_name("disruption") in getattr(item, "fixturenames", ()) for item in session.items
    ):
        return
    from evenkeel.chaos.clients.traffic import preflight as traffic_preflight
    from evenkeel.chaos.context.night import NIGHT_KEY
    from evenkeel.chaos.experiment.steps import preparation
    from evenkeel.chaos.safety.preflight import RefusedError

    settings = settings_from_options(cluster, config)
    installs_application = config.getoption("evenkeel_conformance") and not get_session(config).names_application
    needs_application = not installs_application and NIGHT_KEY not in config.stash
    try:
        (preparation.check_settings if needs_application else preparation.require_permission)(settings)
        traffic_preflight.check(settings)
    except RefusedError as error:
        hint = NO_NIGHT if needs_application and not get_session(config).names_application else ""
        raise pytest.UsageError(f"--allow-disruption {error}{hint}") from error
    except ValueError as error:
        raise pytest.UsageError(str(error)) from error


@control_fixture("session")
def disruption(evenkeel_cluster: Cluster, pytestconfig: pytest.Config) -> Iterator[Settings]:
    """Provide the settings for all experiments, and clean up after the last one. Skips without --allow-disruption."""
    if not pytestconfig.getoption("evenkeel_allow_disruption"):
        pytest.skip(DISRUPTION_NOT_ALLOWED)
    from evenkeel.chaos.experiment import runner

    settings = settings_from_options(evenkeel_cluster, pytestconfig)
    yield settings
    runner.clean_up(settings)


@control_fixture("session")
def audits(disruption: Settings) -> Audits:
    from evenkeel.chaos.experiment import runner

    return runner.audits_for(disruption)


@control_fixture("session")
def experiments(disruption: Settings) -> list[Result]:
    """Return the results of the experiments that injected a fault, in order, for controls that run last."""
    return []
