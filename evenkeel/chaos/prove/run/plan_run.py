"""Runs the faults of a plan, and plans the rest again with what each has shown.

The main thread chooses each fault. It runs one without a lane itself, and the others in the background.
"""

from __future__ import annotations

import dataclasses
import logging
import threading
from collections.abc import Callable, Collection, Sequence
from functools import partial
from math import inf
from pathlib import Path
from textwrap import shorten

from msgspec.structs import replace

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base import progress
from evenkeel.base.profile.acceptance import accepts_untested
from evenkeel.base.result.dependencies import Observations
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission, PlannedTest, Stage, Untested, Weakness
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import meanwhile
from evenkeel.chaos.clients.functions.journeys import JourneyError
from evenkeel.chaos.clients.prober.prober import ProberError
from evenkeel.chaos.clients.probes import user_probes
from evenkeel.chaos.clients.traffic.locustfile import LocustfileError
from evenkeel.chaos.context import application as workloads
from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.conclusion import grafana
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.experiment.steps import policy_match, preparation
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.sample import SamplesError
from evenkeel.chaos.new_pods.obstacle import Obstacle
from evenkeel.chaos.prove.judge import fault_history, reproducers
from evenkeel.chaos.prove.judge.confirmation import Weaknesses
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.judge.services import results as service_results
from evenkeel.chaos.prove.judge.trial import Occurrence
from evenkeel.chaos.prove.plan import durations, estimation, lanes
from evenkeel.chaos.prove.plan.dependency_observation import (
    observe_cluster,
    shows_all_calls,
    single_process_services,
    unknown_calls,
)
from evenkeel.chaos.prove.plan.model import Application, Lane, Plan, PlannedFault
from evenkeel.chaos.prove.plan.next_step import STOPPED, End, Watch, next_step, reason_to_abort
from evenkeel.chaos.prove.plan.replanning import Replanner
from evenkeel.chaos.prove.plan.scope import Scope, rights_advice, unrequested
from evenkeel.chaos.prove.plan.urgency import current_results
from evenkeel.chaos.prove.run import health, lookups, new_pods, outcome, peak_load, recording
from evenkeel.chaos.prove.run.background import Background, Job
from evenkeel.chaos.prove.run.execution import Executor, UnmeasuredError
from evenkeel.chaos.prove.run.late_damage import LAST_WATCH_S, LateDamage
from evenkeel.chaos.prove.run.output import OutputReader
from evenkeel.chaos.prove.run.repair import Repairer
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.chaos.result import FAIL, PASS, Result
from evenkeel.chaos.safety import interrupt, safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import RecordedUsage
from evenkeel.prometheus import cpu_usage
from evenkeel.report.plan import describe_fault

logger = logging.getLogger("evenkeel.experiments")

ACCEPTED = "`accept_untested` in the policy leaves it out"
HEALTH_TIMEOUT_S = 60.0
REASON_WIDTH = 130  # two lines of progress; the report has all of it

ENDING_ERRORS = (
    *(ClusterError, UsageError, RefusedError, GuardError, JournalError, StateError, LeaseBusyError),
    *(ArtifactError, ProberError, SamplesError, user_probes.ProbeError, JourneyError, LocustfileError),
    history_file.HistoryError,
)
"""What ends a run early. Its results until then are kept."""

FaultCallback = Callable[[PlannedFault], None]


class PlanRun:
    """The state of one `evenkeel prove` that ends within `seconds`. Creating it only reads from the cluster.

    If the user has not set that time (`is_default_time`), a test that does not fit into it keeps the run from passing.

    Raises:
        ClusterError: The cluster can't be read.
        UsageError: It has no service in the scope.
        ProbeError: The policy has probes for a Service that the namespace does not have.
    """

    def __init__(self, scope: Scope, settings: Settings, seconds: float, *, is_default_time: bool = False) -> None:
        deadline = clock.now() + seconds
        self.seconds = seconds
        self.scope = scope
        self.settings = settings
        self.findings = Findings(Weaknesses(self._complete))
        self.observations: Observations | None = None
        self.plan = Plan([], [])
        self._start_s: dict[str, float] = {}  # a pod that a fault has made unready seems to have started only then
        self._stop_s: dict[str, float] = {}  # no manifest shows that a program ignores SIGTERM
        self._single_process: set[str] = set()
        self._are_tried = settings.open_cluster().disposable  # the new pods of the services
        self._peaks: RecordedUsage | None = None
        self._latest: History | None = None
        self._degraded: dict[str, str] = {}
        self._disturbed_until: dict[str, float] = {}
        self.estimates = self._estimate()
        scope.check(self.estimates.application)
        services = self.estimates.application.services
        # What is down now gets no requests, so it stays untested even if it is Ready between two crashes.
        self._degraded = {
            name: service.row.down_reason for name, service in services.items() if service.row.down_reason
        }
        self._set_aside_degraded(services)
        self._check_probed_services()
        policy_match.require_all(settings, settings.load_profile(), self.estimates.snapshot)
        self._earlier = recording.earlier_results(self.estimates.snapshot, settings)
        advice = rights_advice(settings, scope, self.estimates.application)
        self._replanner = Replanner(
            settings, deadline, self._earlier, scope.required, advice, is_default_time=is_default_time
        )
        self._replanner.unavailable.update([*scope.untestable.items(), *unrequested(settings, scope).items()])
        self._traffic = PlanTraffic(settings, self.estimates.application)
        self._repairer = Repairer(settings, self._traffic, lambda: self._replanner.remaining_s > 0)
        self._usual_shapes: dict[str, set[str]] = {}
        self._late_damage = LateDamage()
        self._lookups = lookups.Lookups(self._traffic.context)
        self._lanes: Sequence[Lane] = ()
        self._background = Background()
        self._lock = threading.RLock()  # of the findings, the estimates and the plan
        self._on_result: FaultCallback = lambda _: None
        self.started = 0  # how many faults have been announced
        self._is_stale = False
        self._unhealthy: list[str] = []
        self._abort_reason = ""

    @property
    def application(self) -> Application:
        application = self.findings.with_lessons(self.estimates.application)
        services = {
            name: dataclasses.replace(
                service,
                start_s=self._start_s.setdefault(name, service.start_s),
                stop_s=self._stop_s.get(name, service.stop_s),
                is_single_process=name in self._single_process,
                is_untried=not self._are_tried,
            )
            for name, service in application.services.items()
        }
        return dataclasses.replace(
            application,
            services=services,
            unavailable=self._replanner.unavailable,
            clients=self._traffic.clients,
        )

    def services(self, *, expected: bool = False) -> list[ServiceResult]:
        """Return for each service whether it has been tested so far.

        With `expected`, return instead the forecast from the services' responses before the first fault.
        """
        application, responses = self.application, self._traffic.responses
        names = {test.service for test in self.scope.tests(application)}
        serving = {name: result.detail for name, result in responses.items() if result.evidence is Evidence.TESTED}
        if expected:
            return service_results(application, names & responses.keys(), responses, serving)
        return service_results(application, names, responses, self.findings.tested_by)

    @property
    def problems(self) -> list[str]:
        """What the run has left broken."""
        unrelated = {*self._degraded, *(name for name, was in dict(self._repairer.broken_before).items() if was)}
        broken = sorted(filter(None, (self._repairer.broken - unrelated) | self._traffic.given_up))
        errors = [*dict.fromkeys(self._repairer.problems)]
        relieved = self._repairer.unexplained_reliefs(self.estimates.application, self.findings.weaknesses.confirmed)
        errors += [f"{name} recovered only after a pause of all requests; test it alone" for name in relieved]
        if broken and any(result.starvation for result in self.findings.experiments[-1:]):
            return [*errors, f"Still failing in the overloaded cluster: {', '.join(broken)}."]
        return [*errors, *(f"{name} still fails, and needs your attention" for name in broken)]

    def make_plan(self, *, read_only: bool = False) -> None:
        """Observe the dependencies and make the first plan. Unless `read_only`, this starts the clients too.

        With the clients running, it also checks that the journeys work without a fault. If the pending faults need it,
        it finds the services that run only one process, and the journeys whose calls may overlap.

        Raises:
            RefusedError: Disruption of this cluster is not permitted.
        """
        if read_only or not self._apps(self.estimates.application.services):
            self._observe(replace(self.settings, allow_disruption=False))
            self.plan = self._replanner.plan(self.application, self._pending())
            return
        preparation.require_permission(self.settings)
        with interrupt.graceful_shutdown():
            self._traffic.start()
            responses = self._traffic.responses.values()
            self.findings.unsteady |= {result.name for result in responses if result.evidence is Evidence.NOT_REACHED}
            with meanwhile(self._try_journeys):
                with self._traffic.with_locust():
                    self._observe(self.settings)
                if any(test.kind is Stage.PROCESS for test in self._pending()):
                    self._single_process = single_process_services(self.settings, self.estimates.application)
                self._lanes = self._replanner.lanes = self._find_lanes()
                self.plan = self._replanner.plan(self.application, self._pending())

    def _try_journeys(self) -> None:
        self._traffic.require_done_work()
        if self.scope.may_have_bursts:
            self._traffic.try_bursts()

    def check_probe_pods(self) -> str:
        """Return a warning about what may block the probe pods, if anything. Raises `KeptOutError` or `RestError`."""
        return self._traffic.dry_run()

    def isolation_advice(self) -> str:
        """Return how to admit the probe pods to the services that no client may reach. Raises `RestError`."""
        return self._traffic.isolation_advice(self.estimates.application)

    def close(self) -> None:
        self._traffic.close()

    def dry_runs(self) -> list[runner.DryRun]:
        return [self._replanner.dry_run(self.application, fault) for fault in self.plan.faults]

    def run_faults(self, was_interrupted: Callable[[], bool], on_start: FaultCallback, on_result: FaultCallback) -> str:
        """Run the planned faults until the run ends. Return the reason if it ends early, or else an empty string."""
        self._repairer.was_interrupted = was_interrupted
        rollouts = (fault for fault in self.plan.faults if fault.kind is Scenario.ROLLOUT)
        self._repairer.rolled_out = {victim for fault in rollouts for victim in fault.victims}
        self._on_result = on_result
        cause = "the end of the run"
        try:
            return self._run_steps(was_interrupted, on_start)
        except KeyboardInterrupt as error:
            cause = str(error) or cause
            raise
        finally:
            self._background.close(cause)

    def _run_steps(self, was_interrupted: Callable[[], bool], on_start: FaultCallback) -> str:
        has_watched = False
        self._try_planned_workloads()
        while not was_interrupted():
            with self._lock:
                step = self._next_step(has_watched=has_watched)
                if isinstance(step, PlannedFault):
                    self.started += 1
                    on_start(step)
            has_watched = isinstance(step, Watch)
            match step:
                case PlannedFault() if step.lane:
                    self._background.start(step, partial(self._test, number=self.started))
                case PlannedFault():
                    self._test(Job(step), self.started)
                case Watch():
                    self._watch_last_fault()
                case End():
                    # A stop has cut short the repairs of the other lanes.
                    if self.findings.experiments and (self._background.is_stopped or not self._abort_reason):
                        self._repairer.note_end()
                    return step.reason
                case None:
                    self._background.wait()
        return ""

    def _try_planned_workloads(self) -> None:
        """Try a new pod of all services in the plan at the same time. Of the others, only known defects count."""
        application = self.application
        planned = new_pods.disturbed(application, self.plan.faults)
        others = {test.service for test in self._pending()} - planned
        has_defects = self._leave_out(new_pods.known_defects(self._traffic.context, self._apps(others)))
        has_obstacles = self._try_new_pods(planned)
        self._are_tried = True
        if has_defects or has_obstacles:
            self._plan_again(())

    def _try_new_pods(self, names: Collection[str]) -> bool:
        """Return whether the plan has lost tests, because the pods of some of these services must not be replaced."""
        found = new_pods.obstacles(self._traffic.context, self.settings, self.application, self._apps(names))
        return self._leave_out(found)

    def _leave_out(self, obstacles: Sequence[Obstacle]) -> bool:
        with self._lock:
            pending = self._pending() if obstacles else ()
            for obstacle in obstacles:
                progress.record(shorten(f"no fault on {obstacle}", REASON_WIDTH, placeholder=" …"))
                new_pods.record(self.findings, self.application, obstacle, pending)
                self._replanner.forget_dry_runs()
            return bool(obstacles) and len(self._pending()) < len(pending)

    def _next_step(self, *, has_watched: bool) -> PlannedFault | Watch | End | None:
        """Return None if a fault of some lane must end first."""
        running = self._background.running
        if reason := STOPPED if self._background.is_stopped else self._abort_reason:
            self._abort_reason = reason
            return None if running else End(reason)
        if self._background.is_crowded:
            return None
        if self.started and not self._unhealthy:
            self._plan_again(running)
            faults = [*self.plan.faults, *(each.fault for each in running)]
            watched = {name for fault in faults for name in fault.lane}
            if watched and self._late_damage.is_unnoticed(self._repairer, watched):
                return None if running else Watch()
        if not running:
            return next_step(self.plan, self.findings.experiments, self._unhealthy, has_watched=has_watched)
        upcoming = lanes.next_fault(self.application, self.plan.faults, running, self._replanner.max_faults)
        return None if self._unhealthy else upcoming

    def _test(self, job: Job, number: int) -> None:
        """Run a fault unless it has become pointless, and then look for late damage and wait for health."""
        with self._traffic.view(job.fault.lane, job.overlapping) as traffic:
            repairer = self._repairer.of(traffic, job.causes)
            try:
                if self._suspect_late_damage(repairer) or self._skip_without_lookups(job.fault, traffic):
                    return
                if self._try_new_pods(new_pods.disturbed(self.application, [job.fault])):  # after a change meanwhile
                    return
                self._run_fault(job, repairer, number)
            except UnmeasuredError as error:
                progress.record(f"fault {number} is planned again without some of its targets: {error}")
                with self._lock:
                    for test in self._pending():
                        if test in error.tests:
                            self.findings.give_up(test, str(error), error.omission)
                return
            # No later fault of a lane would retry them.
            self._unhealthy += (
                f"not undone: {text}" for text in safety_session.left_by_worker(traffic.context.cluster)
            )
            if not (self._abort_reason or self._background.is_stopped or repairer.was_interrupted()):
                self._suspect_late_damage(repairer)
                self._unhealthy += self._health_problems(job.fault)

    def _skip_without_lookups(self, fault: PlannedFault, traffic: PlanTraffic) -> bool:
        """Return whether some victims of a DNS failure need none, as counted since an earlier fault."""
        with self._lock:
            application = self.application
            awaiting = {test.service for test in self._pending() if test.kind is Stage.DNS}
            if any(test in self.findings.weaknesses.suspected for test in fault.tests):
                return False
        if fault.kind is Stage.SLOW:
            self._lookups.read(application, list(filter(traffic.owns, awaiting)))
        if fault.kind is not Stage.DNS or not (unaffected := self._lookups.without_any(application, fault.victims)):
            return False
        names = ", ".join(sorted(name.removeprefix(self.scope.prefix) for name in unaffected))
        progress.record(f"no DNS failure for {names}: {lookups.NO_LOOKUP}")
        with self._lock:
            for test in (test for test in fault.tests if test.service in unaffected):
                self.findings.unmeasured[test] = Untested(test, Omission.UNSUPPORTED, lookups.NO_LOOKUP)
        return True

    def _watch_last_fault(self) -> None:
        progress.report(f"watching for late damage, for {LAST_WATCH_S:.0f} s")
        clock.sleep(max(0.0, min(LAST_WATCH_S, self._replanner.remaining_s)))
        self._suspect_late_damage(self._repairer)

    def _suspect_late_damage(self, repairer: Repairer) -> bool:
        """Restart and suspect each service that recovered from a fault and broke later. Return True if any did.

        Services that somebody else has broken are excluded first. The occurrences are also added to the saved history
        of the latest fault, so that a replay finds them.
        """
        with self._lock:
            if self._latest is None:
                return False
            self._set_aside_degraded(self._changed_by_others(repairer.traffic))
            self._traffic.ignored.update(self._degraded)
            application = self.application
        if not (late := list(self._late_damage.occurrences(application, repairer))):
            return False
        with self._lock:
            self.findings.suspect(application, late)
            if file := self.findings.experiments[-1].history:
                without_calls = [dataclasses.replace(occurrence, requests=None) for occurrence in late]
                section = self._latest.section
                self._latest = replace(self._latest, section=replace(section, late=[*section.late, *without_calls]))
                history_file.save(self._latest, Path(self.settings.run_directory, file))
        return True

    def _changed_by_others(self, traffic: PlanTraffic) -> set[str]:
        """Return the services whose unready pods have all appeared while no fault was disturbing them."""
        maybe_damaged = set(self._repairer.restarted)
        for pod in traffic.pods():
            if pod.is_ready or pod.deleted < inf:
                continue
            for name in pod.services:
                was_hit = name in self._disturbed_until and pod.created <= self._disturbed_until[name]
                has_broken_down = pod.created == -inf and bool(pod.ready)  # perhaps through an unknown dependency
                if was_hit or has_broken_down:
                    maybe_damaged.add(name)
        return set(filter(traffic.owns, traffic.unready())) - maybe_damaged

    def _set_aside_degraded(self, names: Collection[str]) -> None:
        if apps := self._apps(names):
            by_workload = health.degraded(self.settings, {str(app): app for own in apps.values() for app in own})
            self._degraded |= {
                name: by_workload[str(app)] for name, own in apps.items() for app in own if str(app) in by_workload
            }
            self.estimates = self.estimates.with_degraded(self._degraded)

    def _apps(self, names: Collection[str]) -> dict[str, list[workloads.Application]]:
        services = self.estimates.application.services.items()
        return {name: service.apps for name, service in services if name in names and not service.unsupported_reason}

    def _health_problems(self, fault: PlannedFault) -> list[str]:
        with self._lock:
            apps = self._apps(self._blast_radius(fault) - self._repairer.broken)
            timeout_s = HEALTH_TIMEOUT_S + durations.slowest_start_s(self.application, apps)
        awaited = [app for own in apps.values() for app in own]
        return health.problems(self.settings, awaited, timeout_s, only_pods=not fault.hits_nodes)

    def _blast_radius(self, fault: PlannedFault) -> set[str]:
        application = self.application
        return set(application.services) if fault.hits_nodes else application.affected(fault)

    def _plan_again(self, running: Sequence[lanes.Running]) -> None:
        """Make a new plan for the pending tests.

        The cluster is estimated again only while no fault runs: after a blackhole or a fault on nodes, and before a
        fault on nodes. Other faults change little except the placement of pods, which matters only to faults on nodes.
        """
        replanner, findings = self._replanner, self.findings
        replanner.separate(findings.weaknesses.alone)
        replanner.exclusive, replanner.confirming = findings.exclusive, findings.weaknesses.confirming
        replanner.max_faults = max(1, (lanes.MAX_LANES >> findings.overloads) - findings.lane_overloads)
        replanner.lanes = self._lanes if replanner.max_faults > 1 and self._traffic.allows(self._lanes) else ()
        is_stale = self._is_stale and not running
        if not is_stale:
            self.plan = replanner.plan(self.application, self._pending(), findings.weaknesses.suspected, running)
        if is_stale or (not running and self.plan.faults and self.plan.faults[0].hits_nodes):
            self.estimates, self._is_stale = self._estimate(), False
            self.plan = replanner.plan(self.application, self._pending(), findings.weaknesses.suspected, running)

    def _find_lanes(self) -> list[Lane]:
        """Return no lanes unless every call between the services is known."""
        declared = self.settings.load_profile().dependencies
        if self.observations is None or not shows_all_calls(self.estimates.application, self.observations, declared):
            return []
        found = lanes.divide(self.application, self._pending(), self.estimates.snapshot)
        return found if self._traffic.allows(found) else []

    def untested(self, stop_reason: str) -> list[Untested]:
        """Return the tests that have no result, each with the reason.

        `stop_reason` applies to those that the plan still has. A test that failed in an earlier run and got no time
        in this one is reported as not measured, and not merely as left out for lack of time.
        """
        left_out = {omitted.test: omitted for omitted in self.plan.untested}
        pending = [left_out.get(test) or Untested(test, Omission.NOT_MEASURED, stop_reason) for test in self._pending()]
        if self.observations and (not self.scope.columns or "dependency" in self.scope.columns):
            declared = self.settings.load_profile().dependencies
            unknown = unknown_calls(self.estimates.application, self.observations, declared)
            pending += (omitted for omitted in unknown if self.scope.is_chosen(omitted.test))
        earlier = current_results(self.estimates.application, self._earlier)
        failed_before = {test for test, result in earlier.items() if result.verdict is FAIL}
        unmeasured = [omission for test, omission in self.findings.unmeasured.items() if self.scope.selects(test)]
        return self.scope.counted(
            Untested(omitted.test, Omission.NOT_MEASURED, f"it failed in an earlier run, and {omitted.reason}")
            if omitted.test in failed_before and omitted.omission is Omission.NO_TIME
            else omitted
            for omitted in (*unmeasured, *pending)
        )

    def _check_probed_services(self) -> None:
        """Raise `ProbeError` if the profile probes a Service that does not exist. Every fault would be refused."""
        for key in self.settings.load_profile().probes:
            if (namespace := key.partition("/")[0]) in self.scope.home_namespaces:
                services = self.estimates.snapshot.list_in_namespace(Service, namespace)
                user_probes.require_service(key, [service.name for service in services])

    def _estimate(self) -> estimation.Estimates:
        outcomes = list(self.findings.calls.values())
        estimates = estimation.estimate(self.settings, self.scope, self.observations, outcomes, self._read_peaks)
        return estimates.with_degraded(self._degraded)

    def _read_peaks(self, snapshot: Snapshot) -> RecordedUsage:
        """Return last week's peaks. They are read once, so that the run's own traffic does not raise them."""
        if self._peaks is None:
            settings = self.settings
            arguments = settings, settings.load_profile(), settings.open_cluster(), cpu_usage.PEAK_TIMEOUT_S
            self._peaks = cpu_usage.weekly_peaks(snapshot, partial(prometheus_for, *arguments))
        return self._peaks

    def _observe(self, settings: Settings) -> None:
        """Add the dependencies that traffic shows. They also decide which services may share a fault."""
        if not self.scope.service:
            progress.report("observing which services call which")
            self.observations = observe_cluster(settings, *self.scope.namespaces)
            self.estimates = self._estimate()

    def _pending(self) -> Collection[PlannedTest]:
        tests, profile = self.scope.tests(self.application), self.settings.load_profile()
        for test in (test for test in tests if accepts_untested(profile, test) and test not in self.findings.tested):
            self.findings.unmeasured[test] = Untested(test, Omission.UNSUPPORTED, ACCEPTED)
        return self.findings.pending(tests)

    def _run_fault(self, job: Job, repairer: Repairer, number: int) -> None:
        """Run one fault, judge it, and save its history.

        If the fault is a repetition that should confirm suspected weaknesses, it is held and watched for as long as
        those need to show again. In a fault that may confirm one, no wait is cut short for damage that is known.
        """
        fault = job.fault
        with self._lock:
            application = self.application.about(fault.workload)
            suspicions = self.findings.weaknesses.suspected
            suspected = [occurrence for test in fault.tests for occurrence in suspicions.get(test, ())]
            may_confirm = bool(suspected) or not self.findings.weaknesses.confirming.isdisjoint(fault.tests)
        offered = peak_load.offer(self.estimates, fault, self.settings)
        hold_s = min(max((occurrence.hold_s for occurrence in suspected), default=0.0), self._replanner.remaining_s)
        fault = dataclasses.replace(fault, recovery_s=max(fault.recovery_s, hold_s))
        started = clock.now()
        output = OutputReader(self._traffic.context, self._usual_shapes)
        blocks, trial = Executor(repairer.traffic, repairer, output, job.note_rollback).run(
            application.without_violations() if may_confirm else application,
            fault,
            offered.settings,
            remaining_s=inf if fault.is_required else self._replanner.remaining_s,
            long_baseline=any(occurrence.is_faint for occurrence in suspected),
            watch_s=max((occurrence.watch_s for occurrence in suspected), default=0.0),
        )
        notes = list(peak_load.checks(offered, blocks[0].history.experiment))
        history = fault_history.of_fault(application, fault, [block.history for block in blocks], trial, notes)
        history = history_file.keep(history, self.settings.run_directory, blocks[0].run.id)
        with self._lock:
            result = self._add(history, number)
            is_typical = result.verdict == PASS and not suspected and not (trial and trial.repaired)
            self._replanner.learn_from(application, fault, clock.now() - started if is_typical else None)
            if fault.is_required:
                self._replanner.credit(fault, clock.now() - started)
            self._on_result(fault)
        grafana.annotate_and_report(self.settings, result)

    def _add(self, history: History, number: int) -> Result:
        """Add what a fault has shown to the findings and to the timing of the services, and return its result."""
        self._latest = history
        application, fault = history.section.application, history.section.fault
        shown, trial = fault_history.judged(history, history.policy)
        if shown.record.injected:
            self._disturbed_until |= dict.fromkeys(self._blast_radius(fault), clock.now())
        self._is_stale |= fault.kind is Stage.BLACKHOLE or fault.hits_nodes
        confirmed_before = len(self.findings.weaknesses.confirmed)
        self.findings.add(application, fault, shown, trial)
        results = self.findings.experiments
        if trial is not None:
            self._start_s |= trial.start_times()
            self._stop_s |= trial.stop_times()
            self._late_damage.note(application, trial, len(results) - 1)
            logger.info("fault %d: processes waited for a CPU %.0f%% of the time", number, 100 * trial.cpu_wait)
        text = outcome.describe(self.findings, fault, results, confirmed_before, self.scope.prefix)
        progress.record(f"fault {number}: {shorten(text, REASON_WIDTH, placeholder=' …')}")
        if not (self._abort_reason or self._repairer.was_interrupted()):
            self._abort_reason = reason_to_abort(results, is_namespace=bool(self.scope.namespaces))
        return results[-1]

    def _complete(self, application: Application, occurrence: Occurrence) -> Weakness:
        weakness, application = occurrence.weakness, application.about(occurrence.test.workload)
        return replace(
            weakness,
            fault=describe_fault(occurrence.test),
            test_file=reproducers.file_name(application, weakness),
            test=reproducers.source(application, occurrence, self.settings),
        )
