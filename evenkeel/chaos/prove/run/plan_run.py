"""Runs the faults of a plan one after the other, and plans the rest again with what each has shown.

Late damage is a failure that shows only after a service seemed to have
recovered.
"""

from __future__ import annotations

import dataclasses
import logging
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from math import inf
from pathlib import Path
from textwrap import shorten

from msgspec.structs import replace

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base import progress
from evenkeel.base.result.dependencies import Observations
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.plan import Omission, PlannedTest, Stage, Untested, Weakness
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.base.timing import clock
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
from evenkeel.chaos.prove.judge import fault_history, reproducers
from evenkeel.chaos.prove.judge.confirmation import Weaknesses
from evenkeel.chaos.prove.judge.fault_history import CALLER_KIND
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.judge.services import results as service_results
from evenkeel.chaos.prove.judge.trial import Occurrence
from evenkeel.chaos.prove.plan import durations, estimation
from evenkeel.chaos.prove.plan.dependency_observation import observe_cluster, single_process_services, unknown_calls
from evenkeel.chaos.prove.plan.model import Application, Plan, PlannedFault
from evenkeel.chaos.prove.plan.next_step import End, Watch, next_step, reason_to_abort
from evenkeel.chaos.prove.plan.replanning import Replanner
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES
from evenkeel.chaos.prove.plan.scope import Scope, rights_advice, unrequested
from evenkeel.chaos.prove.plan.urgency import current_results
from evenkeel.chaos.prove.run import health, peak_load, recording
from evenkeel.chaos.prove.run.execution import Executor, UnmeasuredError
from evenkeel.chaos.prove.run.late_damage import LAST_WATCH_S, LateDamage
from evenkeel.chaos.prove.run.output import OutputReader
from evenkeel.chaos.prove.run.repair import Repairer
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.chaos.result import FAIL, PASS, Result
from evenkeel.chaos.safety import interrupt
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
        self.scope = scope
        self.settings = settings
        self.findings = Findings(Weaknesses(self._complete))
        self.observations: Observations | None = None
        self.plan = Plan([], [])
        self._start_s: dict[str, float] = {}  # a pod that a fault has made unready seems to have started only then
        self._stop_s: dict[str, float] = {}  # no manifest shows that a program ignores SIGTERM
        self._single_process: set[str] = set()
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
        output = OutputReader(self._traffic.context)
        self._executor = Executor(self._traffic, self._repairer, output)
        self._late_damage = LateDamage(self._repairer)

    @property
    def application(self) -> Application:
        application = self.findings.with_lessons(self.estimates.application)
        services = {
            name: dataclasses.replace(
                service,
                start_s=self._start_s.setdefault(name, service.start_s),
                stop_s=self._stop_s.get(name, service.stop_s),
                is_single_process=name in self._single_process,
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
        unrelated = {*self._degraded, *(self._repairer.broken_before or ())}
        broken = sorted(filter(None, (self._repairer.broken - unrelated) | self._traffic.given_up))
        errors = dict.fromkeys(self._repairer.problems)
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
        else:
            preparation.require_permission(self.settings)
            with interrupt.graceful_shutdown():
                self._traffic.start()
                responses = self._traffic.responses.values()
                self.findings.unsteady |= {
                    result.name for result in responses if result.evidence is Evidence.NOT_REACHED
                }
                with self._traffic.with_locust():
                    self._observe(self.settings)
                self._traffic.require_done_work()
                kinds = {test.kind for test in self._pending()}
                if Stage.PROCESS in kinds:
                    self._single_process = single_process_services(self.settings, self.estimates.application)
                if any(PROCEDURES[kind].has_burst for kind in kinds):
                    self._traffic.try_bursts()
        self.plan = self._replanner.plan(self.application, self._pending())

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
        unhealthy: list[str] = []
        has_watched = False
        while not was_interrupted():
            step = next_step(self.plan, self.findings.experiments, unhealthy, has_watched=has_watched)
            has_watched = isinstance(step, Watch)
            if isinstance(step, End):
                if self.findings.experiments:
                    self._repairer.note_end()
                return step.reason
            if isinstance(step, Watch):
                self._watch_last_fault()
            elif self._try_fault(step, on_start, on_result) and not was_interrupted():
                if reason := reason_to_abort(self.findings.experiments, is_namespace=bool(self.scope.namespaces)):
                    return reason
                self._suspect_late_damage()
                if not (unhealthy := self._health_problems(step)):
                    self._plan_again(step)
        return ""

    def _try_fault(self, fault: PlannedFault, on_start: FaultCallback, on_result: FaultCallback) -> bool:
        on_start(fault)
        try:
            self._run_fault(fault)
        except UnmeasuredError as error:
            progress.record(f"this fault is planned again without some of its targets: {error}")
            for test in self._pending():
                if test in error.tests:
                    self.findings.give_up(test, str(error))
            self._plan_again(fault)
            return False
        on_result(fault)
        return True

    def _watch_last_fault(self) -> None:
        progress.report(f"watching for late damage, for {LAST_WATCH_S:.0f} s")
        clock.sleep(max(0.0, min(LAST_WATCH_S, self._replanner.remaining_s)))
        if self._suspect_late_damage() and self._latest:
            self._plan_again(self._latest.section.fault)

    def _suspect_late_damage(self) -> bool:
        """Restart and suspect each service that recovered from a fault and broke later. Return True if any did.

        Services that somebody else has broken are excluded first. The occurrences are also added to the saved history
        of the latest fault, so that a replay finds them.
        """
        self._set_aside_degraded(self._changed_by_others())
        self._traffic.ignored.update(self._degraded)
        late = list(self._late_damage.occurrences(self.application))
        self.findings.suspect(self.application, late)
        if late and self._latest and (file := self.findings.experiments[-1].history):
            without_calls = [dataclasses.replace(occurrence, requests=None) for occurrence in late]
            section = self._latest.section
            self._latest = replace(self._latest, section=replace(section, late=[*section.late, *without_calls]))
            history_file.save(self._latest, Path(self.settings.run_directory, file))
        return bool(late)

    def _changed_by_others(self) -> set[str]:
        """Return the services whose unready pods have all appeared while no fault was disturbing them."""
        maybe_damaged = set(self._repairer.restarted)
        for pod in self._traffic.pods():
            if pod.is_ready or pod.deleted < inf:
                continue
            for name in pod.services:
                was_hit = name in self._disturbed_until and pod.created <= self._disturbed_until[name]
                has_broken_down = pod.created == -inf and bool(pod.ready)  # perhaps through an unknown dependency
                if was_hit or has_broken_down:
                    maybe_damaged.add(name)
        return self._traffic.unready() - maybe_damaged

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
        apps = self._apps(self._blast_radius(fault) - self._repairer.broken)
        timeout_s = HEALTH_TIMEOUT_S + durations.slowest_start_s(self.application, apps)
        awaited = [app for own in apps.values() for app in own]
        return health.problems(self.settings, awaited, timeout_s, only_pods=not fault.hits_nodes)

    def _blast_radius(self, fault: PlannedFault) -> set[str]:
        application = self.application
        return set(application.services) if fault.hits_nodes else application.affected(fault)

    def _plan_again(self, latest: PlannedFault) -> None:
        """Make a new plan for the pending tests after the fault `latest`.

        The cluster is estimated again only after a blackhole or a fault on nodes, and before a fault on nodes. Other
        faults change little except the placement of pods, which matters only to faults on nodes.
        """
        self._replanner.separate(self.findings.weaknesses.alone)
        is_stale = latest.kind is Stage.BLACKHOLE or latest.hits_nodes
        if not is_stale:
            self.plan = self._replanner.plan(self.application, self._pending(), 1, self.findings.weaknesses.suspected)
        if is_stale or (self.plan.faults and self.plan.faults[0].hits_nodes):
            self.estimates = self._estimate()
            self.plan = self._replanner.plan(self.application, self._pending(), 1, self.findings.weaknesses.suspected)

    def untested(self, stop_reason: str) -> list[Untested]:
        """Return the tests that have no result, each with the reason.

        `stop_reason` applies to those that the plan still has. A test that failed in an earlier run and got no time
        in this one is reported as not measured, and not merely as left out for lack of time.
        """
        left_out = {omitted.test: omitted for omitted in self.plan.untested}
        pending = [left_out.get(test) or Untested(test, Omission.NOT_MEASURED, stop_reason) for test in self._pending()]
        if self.observations and (not self.scope.columns or "dependency" in self.scope.columns):
            declared = self.settings.load_profile().dependencies
            pending += unknown_calls(self.estimates.application, self.observations, declared)
        earlier = current_results(self.estimates.application, self._earlier)
        failed_before = {test for test, result in earlier.items() if result.verdict is FAIL}
        unmeasured = [omission for test, omission in self.findings.unmeasured.items() if self.scope.selects(test)]
        return [
            Untested(omitted.test, Omission.NOT_MEASURED, f"it failed in an earlier run, and {omitted.reason}")
            if omitted.test in failed_before and omitted.omission is Omission.NO_TIME
            else omitted
            for omitted in (*unmeasured, *pending)
        ]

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
        return self.findings.pending(self.scope.tests(self.application))

    def _run_fault(self, fault: PlannedFault) -> None:
        """Run one fault, judge it, save its history, and update the findings and the timing estimates.

        If the fault is a repetition that should confirm suspected weaknesses, it is held and watched for as long as
        those need to show again. Only the duration of a passing fault that is no repetition corrects the estimates of
        the plan.
        """
        application = self.application.about(fault.workload)
        offered = peak_load.offer(self.estimates, fault, self.settings)
        suspected = [
            occurrence for test in fault.tests for occurrence in self.findings.weaknesses.suspected.get(test, ())
        ]
        hold_s = min(max((occurrence.hold_s for occurrence in suspected), default=0.0), self._replanner.remaining_s)
        fault = dataclasses.replace(fault, recovery_s=max(fault.recovery_s, hold_s))
        started = clock.now()
        blocks, trial = self._executor.run(
            application,
            fault,
            offered.settings,
            remaining_s=inf if fault.is_required else self._replanner.remaining_s,
            long_baseline=any(occurrence.is_faint for occurrence in suspected),
            watch_s=max((occurrence.watch_s for occurrence in suspected), default=0.0),
        )
        notes = list(peak_load.checks(offered, blocks[0].history.experiment))
        history = fault_history.of_fault(application, fault, [block.history for block in blocks], trial, notes)
        history = self._latest = history_file.keep(history, self.settings.run_directory, blocks[0].run.id)
        shown, trial = fault_history.judged(history, history.policy)
        if shown.record.injected:
            self._disturbed_until |= dict.fromkeys(self._blast_radius(fault), clock.now())
        confirmed_before = len(self.findings.weaknesses.confirmed)
        self.findings.add(application, fault, shown, trial)
        results = self.findings.experiments
        if trial is not None:
            self._start_s |= trial.start_times()
            self._stop_s |= trial.stop_times()
            self._late_damage.note(application, trial, len(results) - 1)
        is_typical = results[-1].verdict == PASS and not suspected
        self._replanner.learn_from(fault, clock.now() - started if is_typical else None)
        if fault.is_required:
            self._replanner.credit(fault, clock.now() - started)
        if trial is not None:
            logger.info("fault %d: processes waited for a CPU %.0f%% of the time", len(results), 100 * trial.cpu_wait)
        outcome = shorten(self._outcome(fault, results, confirmed_before), REASON_WIDTH, placeholder=" …")
        progress.record(f"fault {len(results)}: {outcome}")
        grafana.annotate_and_report(self.settings, results[-1])

    def _outcome(self, fault: PlannedFault, results: Sequence[Result], known: int) -> str:
        """Describe the result of the latest fault for the progress output.

        `known` is the number of weaknesses that were confirmed before this fault.
        """
        confirmed = self.findings.weaknesses.confirmed

        def name(weakness: Weakness) -> str:
            return f"{weakness.kind} in {weakness.service.removeprefix(self.scope.prefix)}"

        def shown_now(weaknesses: Iterable[Weakness]) -> str:
            shown = (weakness for weakness in weaknesses if len(results) - 1 in weakness.experiments)
            own = (weakness for weakness in shown if not self.findings.weaknesses.is_explained(weakness, by=confirmed))
            return ", ".join(dict.fromkeys(map(name, own)))  # a shared fault has a suspicion for each victim

        suspected = (
            occurrence.weakness
            for occurrences in self.findings.weaknesses.suspected.values()
            for occurrence in occurrences
        )
        new, earlier = confirmed[known:], confirmed[:known]
        shown = {
            "confirmed": shown_now(weakness for weakness in new if not weakness.is_advice),
            "withdrawn": ", ".join(name(old) for old in earlier if self.findings.weaknesses.is_explained(old, by=new)),
            "advice": shown_now(weakness for weakness in new if weakness.is_advice),
            "to be repeated": shown_now(suspected),
            "seen again": shown_now(earlier),
        }
        if any(shown.values()):
            return "; ".join(f"{state}: {names}" for state, names in shown.items() if names)
        if results[-1].verdict is not PASS:
            return f"{results[-1].verdict}: {bare_reason(results[-1])}"
        omitted = [self.findings.unmeasured[test] for test in fault.tests if test in self.findings.unmeasured]
        if omitted:
            return f"not tested: {omitted[0].test}: {omitted[0].reason}"
        own = (request for request in results[-1].targets if request.kind in ("app", CALLER_KIND, TRAFFIC_KIND))
        outage_s = max((request.affected_s for request in own), default=0.0)
        return f"no weakness, but requests failed for {outage_s:.1f} s" if outage_s else PASS

    def _complete(self, application: Application, occurrence: Occurrence) -> Weakness:
        weakness, application = occurrence.weakness, application.about(occurrence.test.workload)
        return replace(
            weakness,
            fault=describe_fault(occurrence.test),
            test_file=reproducers.file_name(application, weakness),
            test=reproducers.source(application, occurrence, self.settings),
        )
