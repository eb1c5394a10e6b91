"""The public pytest API: the fixture `chaos` runs a fault under your own traffic, in a test of your own.

Enable it with `pytest_plugins = ["evenkeel.testing"]` in the top conftest.py:

    def test_checkout_survives_a_zone_failure(chaos: Chaos) -> None:
        outcome = chaos.assert_survives("zone-outage", app="shop/checkout", locustfile="locustfile.py")
        assert outcome.request("POST /checkout").p99_s < 0.5

The tests are skipped unless pytest gets `--allow-disruption` and a cluster.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import Experiment, Verdict

if TYPE_CHECKING:
    from evenkeel.chaos.context.settings import Settings

__all__ = ["Chaos", "Outcome", "RequestStats", "chaos"]

pytest_plugins = ["evenkeel.guest"]

ZONE_FAULT = "F-09"
_HEADLINES = {
    Verdict.FAIL: "did not survive",
    Verdict.UNKNOWN: "is not known to survive",
    Verdict.NOT_APPLICABLE: "could not be tested on this cluster with",
}


@dataclass(frozen=True)
class RequestStats:
    """What one named request of the locustfile experienced. Durations are in seconds."""

    name: str
    requests: int
    """How many were sent between the injection and the end of the rollback, or the last failure if that is later."""
    failed: int
    max_outage_s: float
    """An upper bound of its longest outage. It includes times in which no such request was sent."""
    p50_s: float
    """The median latency of its successes between the injection and the end of the rollback."""
    p99_s: float


@dataclass(frozen=True)
class Outcome:
    """A fault that the application has survived. `experiment` is its entry of `experiments[]` in run.json."""

    experiment: Experiment = field(repr=False)

    def request(self, name: str) -> RequestStats:
        """Return the statistics of a request by its method and name, such as "POST /checkout".

        The test fails if no such request succeeded during the fault.
        """
        __tracebackhide__ = True
        from evenkeel.chaos.clients.traffic.outages import KIND

        targets = {target.name: target for target in self.experiment.targets if target.kind == KIND}
        if name not in targets:
            pytest.fail(f"no request {name!r} was sent; the locustfile sent: {', '.join(targets) or 'nothing'}")
        target = targets[name]
        latency = target.latency.during
        if latency.p50_s is None or latency.p99_s is None:
            pytest.fail(f"no {name} succeeded during the fault, so its latency is unknown")
        max_outage_s = round(max(target.affected_s, target.longest_outage_s + target.error_bar_s), 3)
        return RequestStats(name, target.requests, target.failed, max_outage_s, latency.p50_s, latency.p99_s)


class Chaos:
    """Runs faults for one test. Get it from the fixture `chaos`."""

    def __init__(
        self, settings: Settings, request: pytest.FixtureRequest, before_fault: Callable[[], None] = lambda: None
    ) -> None:
        self._settings = settings
        self._request = request
        self._before_fault = before_fault

    def assert_survives(
        self,
        fault: str,
        *,
        app: str | None = None,
        target: str = "",
        edges: Sequence[str] | None = None,
        locustfile: str | Path | None = None,
        host: str | None = None,
        users: int | None = None,
        spawn_rate: float | None = None,
        max_outage_s: float | None = None,
    ) -> Outcome:
        """Inject a fault, roll it back, and fail the test unless the verdict is `pass`.

        The fault is over when this returns or raises. `unknown`, a refusal, and a fault that the cluster does not
        support all fail the test. Omitted arguments come from pytest's options, and then from the policy.

        Args:
            fault: A name or id from `evenkeel explain faults`, or the path of a Chaos Toolkit file.
            app: The application, as [KIND/]NAMESPACE/NAME. Only that of `--app` gets the run's URL and traffic.
            target: One of the fault's targets. A zone outage hits the zone with most of the application's pods.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            locustfile: The traffic during the fault, relative to the test's file.
            host: The host for the locustfile.
            users: The number of its users.
            spawn_rate: The users that start each second.
            max_outage_s: The longest outage allowed for the application's probes and for each request of the
                locustfile. The default is the policy's limit, also where the tier need not survive this fault.

        Raises:
            ValueError: `max_outage_s` is negative or not finite.
        """
        __tracebackhide__ = True
        from evenkeel.cli.chaos_text import result_text

        if max_outage_s is not None and not 0 <= max_outage_s < math.inf:
            raise ValueError(f"max_outage_s={max_outage_s} is not a limit: give a finite number of seconds, at least 0")
        self._before_fault()
        arguments = {
            "app": app,
            "edges": edges,
            "locustfile": None if locustfile is None else str(self._request.path.parent / locustfile),
            "locust_host": host,
            "locust_users": users,
            "locust_spawn_rate": spawn_rate,
            "max_outage_s": max_outage_s,
        }
        given = {name: value for name, value in arguments.items() if value is not None}
        settings = self._settings
        if not _same_application(settings, replace(settings, **given)):
            settings = self._for_another_application(has_locustfile=bool(locustfile))
        if not (locustfile or _locustfile(settings)):
            # These options are for the tests that have a locustfile.
            settings = replace(settings, locust_host="", locust_users=0, locust_spawn_rate=0.0)
        settings = replace(settings, must_survive=True, **given)
        result = self._run(fault, target, settings)
        if result.verdict != Verdict.PASS:
            headline = f"{settings.app} {_HEADLINES[result.verdict]} {result.name}"
            pytest.fail(f"{headline}\n{result_text(result)}", pytrace=False)
        self._request.node.add_report_section("call", "evenkeel", result_text(result))
        return Outcome(result)

    def _for_another_application(self, *, has_locustfile: bool) -> Settings:
        """Return the run's settings without those that describe its `--app`. The test fails if that is unclear."""
        __tracebackhide__ = True
        from evenkeel.audit.options import OPTIONS
        from evenkeel.audit.pytest_options import is_set, usable_flag

        settings = self._settings
        if settings.app != OPTIONS["app"].default or is_set(self._request.config, "app"):
            settings = replace(settings, app_url="", app_header=[], app_ca="", app_expect="")
            return replace(settings, locustfile="", locust_host="", policy_traffic=False)
        if settings.app_url or (_locustfile(settings) and not has_locustfile):
            pytest.fail(
                f"the run's {'--app-url' if settings.app_url else 'locustfile'} may be for another application than "
                f"this test's: say which with {usable_flag(self._request.config, 'app')}=NAMESPACE/NAME",
                pytrace=False,
            )
        return settings

    def _run(self, fault: str, target: str, settings: Settings) -> Experiment:
        """Run the fault and record its result for the reports. A signal ends the session afterwards."""
        __tracebackhide__ = True
        from evenkeel.chaos.experiment import runner
        from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
        from evenkeel.chaos.safety import interrupt

        fault_id = runner.find_experiment(fault)[1].id
        if not target and fault_id == ZONE_FAULT:
            target = runner.busiest_target(fault, settings)
        with interrupt.track_signals() as was_interrupted:
            result = runner.run(fault, settings, target)
            self._request.node.user_properties.append((EXPERIMENT_REPORT_PROPERTY, msgspec.to_builtins(result)))
            if was_interrupted():
                pytest.exit(interrupt.MESSAGE)
        return result


def _locustfile(settings: Settings) -> str:
    return settings.locustfile or (settings.load_profile().traffic.locustfile if settings.policy_traffic else "")


def _same_application(run: Settings, test: Settings) -> bool:
    """Return whether both target the same workload, and not through two different Services."""
    from evenkeel.audit.options import OPTIONS
    from evenkeel.chaos.context.application import resolve
    from evenkeel.kube.rest import Rest

    targets_caller = test.edges and test.app == OPTIONS["app"].default
    named = {run.applications[0], test.named_edges[0].caller if targets_caller else test.applications[0]}
    if len(named) == 1:
        return True
    rest = Rest.for_cluster(run.open_cluster())
    first, second = (resolve(rest, app) for app in named)
    return str(first) == str(second) and not (first.service and second.service)


@pytest.fixture
def chaos(request: pytest.FixtureRequest) -> Iterator[Chaos]:
    """Provide a `Chaos` for the selected cluster. The test is skipped without `--allow-disruption`."""
    from evenkeel.audit.pytest_options import usable_flag

    config = request.config
    if not config.getoption("evenkeel_allow_disruption", default=False):
        permission, context = usable_flag(config, "allow_disruption"), usable_flag(config, "context")
        pytest.skip(f"it disrupts a cluster: permit that with {permission} {context}=NAME")
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("threading"):
        pytest.fail(
            "gevent has replaced the threads that guard a fault: pass the locustfile's path instead of importing it",
            pytrace=False,
        )
    from evenkeel.audit.plugin import get_session
    from evenkeel.chaos import plugin
    from evenkeel.chaos.experiment import runner

    settings = plugin.prepare(config)
    yield Chaos(settings, request, before_fault=get_session(config).check_target)
    runner.clean_up(settings)
