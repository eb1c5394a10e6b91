"""The hooks and fixtures of a run with `--conformance`."""

from __future__ import annotations

import inspect
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

from evenkeel.audit.expect import NotMeasuredError
from evenkeel.audit.plugin import CONTROL_KEY, EXPECT_KEY, get_session
from evenkeel.base.result import ha_core
from evenkeel.base.result.ha_core import Group
from evenkeel.base.result.model import Verdict
from evenkeel.base.wording import relative_path
from evenkeel.chaos.checks import starvation
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.conformance import assessment, fixtures, limits, preview
from evenkeel.conformance.neighbours import WithoutNeighbours
from evenkeel.kube.clusters.pressure import CpuUsage
from evenkeel.report import runs
from evenkeel.report.stash import CONFORMANCE_KEY, PREVIEW_KEY
from evenkeel.report.terminal import conformance


@pytest.fixture(scope="session")
def evenkeel_only_the_application(application: Any, pytestconfig: pytest.Config) -> None:
    """Make the invariants of applications ignore all but the one under test."""
    audit = get_session(pytestconfig)
    audit.input.profile = audit.input.profile.for_namespace(application.namespace)
    audit.narrowing = WithoutNeighbours.of(audit.snapshot(), audit.input.profile, f"Deployment {application.name}")


class CoreRun:
    """Raises `pytest.UsageError` if `--app` or the policy's limits are invalid, or the reports can't be written."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._audit = audit = get_session(config)
        cluster = audit.input.cluster
        self._obstacles = {} if cluster is None else preview.obstacles(audit, cluster)
        self._fixture_names = fixtures.names()
        profile = audit.input.profile
        try:
            self._observed = assessment.Observed(
                limits=limits.in_force(profile),
                is_control_plane_hidden=profile.control_plane == "hidden",
                application=audit.option("app") if audit.names_application else "",
                deviations=list(limits.looser_settings(profile)),
            )
            if cluster is not None and not audit.option("run_dir"):
                config.option.evenkeel_run_dir = str(runs.new_run_directory())
        except ValueError as error:
            raise pytest.UsageError(str(error)) from error
        except OSError as error:
            raise pytest.UsageError(f"{error}; name another place for the reports with --run-dir") from error
        config.stash[CONFORMANCE_KEY] = lambda run: assessment.assess(self._observed, run)

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> Generator[None]:
        """Order the tests as the core does, so that the application is installed before the cluster is read."""
        yield
        items.sort(key=lambda item: list(ha_core.BY_ID).index(_id_of(item)))
        self._observed.names = {_id_of(item): item.nodeid for item in items}

    def pytest_report_collectionfinish(self) -> list[str]:
        return conformance.wrap(self._config.stash.get(PREVIEW_KEY, ()), self._config.get_terminal_writer().fullwidth)

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_finish(self) -> None:
        audit, cluster = self._audit, self._audit.input.cluster
        if cluster is not None:
            url = audit.option("prometheus_url") or audit.input.profile.prometheus.url
            has_prometheus = bool(url or cluster.external_urls().prometheus)
            paragraphs = preview.describe(audit, self._observed.names, self._obstacles, has_prometheus)
            self._config.stash[PREVIEW_KEY] = paragraphs

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Function) -> None:
        if obstacle := self._obstacles.get(_id_of(item)):
            pytest.skip(obstacle)
        if ha_core.BY_ID[_id_of(item)].group is Group.APPLICATION:
            item.fixturenames = ["evenkeel_only_the_application", *item.fixturenames]

    @pytest.fixture
    def limit(self, request: pytest.FixtureRequest) -> limits.Limits:
        """The limits of the running test: those of the core, or stricter ones from the policy."""
        return self._observed.limits[_id_of(request.node)]

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef[object]) -> Generator[None, object, object]:
        """Note a fixture of the user's project that takes the place of one of the core's."""
        __tracebackhide__ = True
        file = inspect.getfile(fixturedef.func)
        if fixturedef.argname in (*self._fixture_names, "limit") and Path(file) not in (
            *fixtures.FILES,
            Path(__file__),
        ):
            self._observed.deviations.append(f"{relative_path(file)} replaces the fixture {fixturedef.argname}")
        return (yield)

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> Generator[None, object, object]:
        """Only a failed assertion or a fault that did not heal counts against the cluster.

        A test is incomplete if its fault was refused, a figure was not measured, or the machine was overloaded.
        """
        __tracebackhide__ = True
        if collector := pyfuncitem.stash.get(EXPECT_KEY, None):
            self._observed.collectors[_id_of(pyfuncitem)] = collector
        cpu_before = self._cpu_usage() if ha_core.BY_ID[_id_of(pyfuncitem)].disrupts else None
        try:
            return (yield)
        except AssertionError:
            contention = starvation.contention([cpu_before, cpu_before and self._cpu_usage()])
            if contention and (contention.starved or contention.cpu_wait_fraction > starvation.MAX_CPU_WAIT):
                raise NotMeasuredError(f"it missed a limit on an overloaded machine: {contention}") from None
            raise
        except pytest.fail.Exception as error:
            properties = pyfuncitem.user_properties
            faults: list[Any] = [fault for name, fault in properties if name == EXPERIMENT_REPORT_PROPERTY]
            if any(fault["verdict"] == Verdict.FAIL for fault in faults):
                raise
            raise NotMeasuredError(str(error)) from None

    def _cpu_usage(self) -> CpuUsage | None:
        cluster = self._audit.input.cluster
        return None if cluster is None else cluster.cpu_usage()


def _id_of(item: pytest.Item) -> str:
    return item.stash[CONTROL_KEY].id
