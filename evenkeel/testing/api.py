"""The object behind the fixture `chaos`."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.audit.options import OPTIONS
from evenkeel.audit.pytest_options import is_set, usable_flag
from evenkeel.base.result.model import Experiment, Verdict
from evenkeel.chaos.context.application import resolve
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.measured_block import MeasuredBlock
from evenkeel.chaos.experiment.steps import preparation, stop_conditions
from evenkeel.chaos.faults.experiment import Experiment as Definition
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.safety import interrupt
from evenkeel.cli.chaos_text import result_text
from evenkeel.kube.rest import Rest
from evenkeel.testing import aiming
from evenkeel.testing.fault_block import FaultBlock, entered
from evenkeel.testing.outcome import Outcome

_HEADLINES = {
    Verdict.FAIL: "did not survive",
    Verdict.UNKNOWN: "is not known to survive",
    Verdict.NOT_APPLICABLE: "could not be tested on this cluster with",
}


class Chaos:
    """Runs faults for one test. Get it from the fixture `chaos`."""

    def __init__(
        self, settings: Settings, request: pytest.FixtureRequest, before_fault: Callable[[], None] = lambda: None
    ) -> None:
        self._settings = settings
        self._request = request
        self._before_fault = before_fault

    def fault(
        self,
        name: str,
        *,
        app: str | None = None,
        on: str | None = None,
        target: str = "",
        edges: Sequence[str] | None = None,
        start: bool = True,
    ) -> AbstractContextManager[FaultBlock]:
        """Keep a fault in place during a `with` statement.

        The block begins when the fault is proven. Leaving it, in any way, rolls the fault back and waits for a healthy
        cluster. The test fails if the fault is refused or not proven, if a stop condition triggers, or if the cluster
        does not become healthy. An outage does not fail it: measure that with a client, and assert on it.

        Blocks nest. Their blast radii are combined, and the outer one waits for the health of what both have hit.

        Args:
            name: A name or id from `evenkeel explain faults`, or the path of a Chaos Toolkit file, relative to the
                test's file. Its hypothesis and method run before the block, and its hypothesis and rollbacks after it.
            app: The application, as [KIND/]NAMESPACE/NAME. The default is the owner of the pod that `on` names, or else
                that of `--app`. A fault on a named node or zone, or on the control plane, needs none.
            on: The victim: "pod/NAME", "pod/NAMESPACE/NAME", "node/NAME" or "zone/NAME". A pod's namespace defaults to
                that of `app`, of `--app`, of `--namespace` or of the context. The test fails if it does not exist.
            target: One of the fault's targets, which are its variants.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            start: If False, the fault is only checked and prepared, and `FaultBlock.start` injects it.

        Raises:
            ValueError: `on` is malformed, or the fault or its target can't be aimed at it.
        """
        __tracebackhide__ = True
        name = self._located(name)
        settings = self._settings_with(edges=edges, **self._aim(name, on, app, target))
        if app is None and not self._run_names_app():
            settings = aiming.without_unneeded_application(name, target, settings)
        target = target or aiming.default_target(name, settings)
        return self._block(*runner.find_experiment(name, target), settings, start=start)

    def _block(
        self, experiment: Definition, fault: Fault, settings: Settings, *, start: bool = True
    ) -> AbstractContextManager[FaultBlock]:
        __tracebackhide__ = True
        self._before_fault()
        run = preparation.open_run(experiment, settings, fault)
        # A limit on outages protects the application whether or not the test has a client for it.
        block_type = MeasuredBlock if stop_conditions.outage_limit_s(run) else Block
        return entered(block_type(run, [stop_conditions.on_watchdog(run)]), start=start, record=self._record)

    def _record(self, block: Block) -> None:
        result = collection.of_block(block.run).result()
        self._request.node.user_properties.append((EXPERIMENT_REPORT_PROPERTY, msgspec.to_builtins(result)))

    def assert_survives(
        self,
        fault: str,
        *,
        app: str | None = None,
        on: str | None = None,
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
            fault: A name or id from `evenkeel explain faults`, or a Chaos Toolkit file, relative to the test's file.
            app: The application, as [KIND/]NAMESPACE/NAME. Only that of `--app` gets the run's URL and traffic.
            on: The victim, as for `fault`. A worker or zone must run a pod of the application.
            target: One of the fault's targets. A zone outage hits the zone with most of the application's pods.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            locustfile: The traffic during the fault, relative to the test's file.
            host: The host for the locustfile.
            users: The number of its users.
            spawn_rate: The users that start each second.
            max_outage_s: The longest outage allowed for the application's probes and for each request of the
                locustfile. The default is the policy's limit, also where the tier need not survive this fault.

        Raises:
            ValueError: `max_outage_s` is negative or not finite, or `on` does not suit the fault.
        """
        __tracebackhide__ = True
        if max_outage_s is not None and not 0 <= max_outage_s < math.inf:
            raise ValueError(f"max_outage_s={max_outage_s} is not a limit: give a finite number of seconds, at least 0")
        self._before_fault()
        fault = self._located(fault)
        arguments = {
            **self._aim(fault, on, app, target),
            "edges": edges,
            "locustfile": None if locustfile is None else str(self._request.path.parent / locustfile),
            "locust_host": host,
            "locust_users": users,
            "locust_spawn_rate": spawn_rate,
            "max_outage_s": max_outage_s,
        }
        settings = self._settings_with(must_survive=True, **arguments)
        result = self._run(fault, target, settings)
        if result.verdict != Verdict.PASS:
            subject = settings.app if isinstance(settings.app, str) else settings.app[0]
            headline = f"{subject} {_HEADLINES[result.verdict]} {result.name}"
            pytest.fail(f"{headline}\n{result_text(result)}", pytrace=False)
        self._request.node.add_report_section("call", "evenkeel", result_text(result))
        return Outcome(result)

    def _located(self, fault: str) -> str:
        return str(self._request.path.parent / fault) if runner.names_file(fault) else fault

    def _aim(self, name: str, on: str | None, app: str | None, target: str) -> dict[str, Any]:
        __tracebackhide__ = True
        return aiming.arguments(
            name, self._settings, on=on, app=app, target=target, run_names_app=self._run_names_app()
        )

    def _run_names_app(self) -> bool:
        return self._settings.app != OPTIONS["app"].default or is_set(self._request.config, "app")

    def _settings_with(self, **arguments: Any) -> Settings:
        """Return the run's settings with those arguments of a test that are not None."""
        __tracebackhide__ = True
        given = {name: value for name, value in arguments.items() if value is not None}
        settings = self._settings
        if not _same_application(settings, replace(settings, **given)):
            settings = self._for_another_application(has_locustfile="locustfile" in given)
        if not ("locustfile" in given or _locustfile(settings)):
            # These options are for the tests that have a locustfile.
            settings = replace(settings, locust_host="", locust_users=0, locust_spawn_rate=0.0)
        return replace(settings, **given)

    def _for_another_application(self, *, has_locustfile: bool) -> Settings:
        """Return the run's settings without those that describe its `--app`. The test fails if that is unclear."""
        __tracebackhide__ = True
        settings = self._settings
        if self._run_names_app():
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
        target = target or aiming.default_target(fault, settings)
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
    targets_caller = test.edges and test.app == OPTIONS["app"].default
    named = {run.applications[0], test.named_edges[0].caller if targets_caller else test.applications[0]}
    if len(named) == 1:
        return True
    rest = Rest.for_cluster(run.open_cluster())
    first, second = (resolve(rest, app) for app in named)
    return str(first) == str(second) and not (first.service and second.service)
