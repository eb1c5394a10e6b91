"""pytest fixtures for the recovery suite: `run` runs an experiment and returns its measurement.

Every result is attached to the test as `("evenkeel.experiment", {...})`, an entry of `experiments[]` in run.json.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec
import pytest

from evenkeel.audit.plugin import session_of
from evenkeel.clusters.cluster import Cluster

if TYPE_CHECKING:
    from evenkeel.chaos.checks.audits import Audits
    from evenkeel.chaos.result import Result
    from evenkeel.chaos.settings import Settings

PROPERTY = "evenkeel.experiment"
NOT_ALLOWED = "experiments change the cluster: permit them with --allow-disruption"

Run = Callable[..., "Result"]


def _settings(cluster: Cluster, config: pytest.Config) -> Settings:
    from evenkeel.chaos import runner

    given = session_of(config).option
    same = ("profile", "app", "app_url", "app_expect", "app_rate", "prometheus_url", "grafana_url", "data")
    safety = ("accept_outage", "stop_after_outage", "stop_on_query", "stop_on_alert")
    return runner.settings_for(
        cluster,
        confirmed=bool(given("context")),
        allow_disruption=True,
        run_directory=str(Path(given("run_dir")).absolute()) if given("run_dir") else "",
        app_header=given("app_header"),
        app_ca=given("app_ca"),
        **{name: given(name) for name in (*same, *safety)},
    )


def pytest_collection_finish(session: pytest.Session) -> None:
    """Ends the run before it judges anything if every experiment would be refused."""
    config = session.config
    if not config.getoption("evenkeel_allow_disruption", default=False) or config.getoption("collectonly"):
        return
    cluster = session_of(config).cluster
    if cluster is None or not any("disruption" in getattr(item, "fixturenames", ()) for item in session.items):
        return
    from evenkeel.chaos.procedure import preparation
    from evenkeel.safety.preflight import RefusedError

    try:
        preparation.refuse_all(_settings(cluster, config))
    except RefusedError as error:
        raise pytest.UsageError(f"--allow-disruption {error}") from error


@pytest.fixture(scope="session")
def disruption(cluster: Cluster, pytestconfig: pytest.Config) -> Iterator[Settings]:
    """The settings of every experiment of this run; skips without --allow-disruption. Cleans up behind the last one."""
    if not pytestconfig.getoption("evenkeel_allow_disruption"):
        pytest.skip(NOT_ALLOWED)
    from evenkeel.chaos import runner

    settings = _settings(cluster, pytestconfig)
    yield settings
    runner.leave(settings)


@pytest.fixture(scope="session")
def audits(disruption: Settings) -> Audits:
    """The audits around every fault of this run."""
    from evenkeel.chaos import runner

    return runner.audits_for(disruption)


@pytest.fixture(scope="session")
def experiments(disruption: Settings) -> list[Result]:
    """Every experiment of this run in which something was broken, in order; for controls that are judged last."""
    return []


@pytest.fixture
def run(
    disruption: Settings,
    audits: Audits,
    experiments: list[Result],
    record_property: Callable[[str, object], None],
    request: pytest.FixtureRequest,
) -> Run:
    """`run("master-power-cut", target="leader")`: its result, also where it could not be judged. Raises
    `NotApplicable`, and `Unknown` once the run was asked to end."""
    from evenkeel.audit.expect import NotApplicable, Unknown
    from evenkeel.chaos import interrupt, runner
    from evenkeel.chaos.result import NOT_APPLICABLE

    def one(name: str, target: str = "") -> Result:
        if request.session.shouldstop == interrupt.SAID:
            raise Unknown(f"{name}: {interrupt.SAID}")
        with interrupt.asked_to_end() as asked:
            result = runner.run(name, disruption, target, audits)
            if asked():
                request.session.shouldstop = interrupt.SAID
        record_property(PROPERTY, msgspec.to_builtins(result))
        if result.injected is not None:
            experiments.append(result)
        if result.verdict == NOT_APPLICABLE:
            raise NotApplicable(result.reason)
        return result

    return one
