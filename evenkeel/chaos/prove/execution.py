"""Runs one planned fault: its baseline, its blocks, and a watch for late damage."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Collection, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from functools import partial
from math import inf
from typing import NamedTuple

from msgspec import structs

from evenkeel.base import progress
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.result.plan import Stage, Subject
from evenkeel.base.result.verdict import merge
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import ongoing_outages, starvation
from evenkeel.chaos.checks.corroboration.corroborate import corroborate
from evenkeel.chaos.checks.verdict import with_checks
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.probes.service_requests import WARM_UP_S, until_timeout
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import run
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import metrics
from evenkeel.chaos.experiment.steps import preparation, stop_conditions
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.history import pod_lives
from evenkeel.chaos.history.fault_times import Clock, FaultTimes
from evenkeel.chaos.prove import control_group, durations, experiments, services
from evenkeel.chaos.prove.durations import RESPOND_WITHIN_S, WATCH_S
from evenkeel.chaos.prove.experiments import Prepared
from evenkeel.chaos.prove.model import Application, Clients, PlannedFault
from evenkeel.chaos.prove.repair import Repairer
from evenkeel.chaos.prove.traffic import Traffic
from evenkeel.chaos.prove.trial import STEADY_S, Trial
from evenkeel.chaos.result import PASS, Result, Target, checked, parse_timestamp
from evenkeel.kube.clusters.cluster import ClusterError

BASELINE_TIMEOUT_S = 20.0
LONG_BASELINE_S = 20.0
POLL_S = 0.2
PAUSE_POLL_S = 0.5
UNFINISHED = "the rollout did not finish in time; see why its new pods are not Ready"


class UnmeasuredError(Exception):
    """A fault was not injected, because the clients of these subjects have stopped working."""

    def __init__(self, subjects: Sequence[Subject]) -> None:
        super().__init__("its requests failed before the fault, so nothing would have measured it")
        self.subjects = subjects


class Injected(NamedTuple):
    """What the blocks of a fault have shown."""

    result: Result
    times: FaultTimes | None = None  # None: the fault ended early
    unused: Sequence[str] = ()  # the targets whose calls were never made
    outermost: ExperimentRun | None = None  # the run whose recovery Prometheus has yet to verify


@dataclass
class Executor:
    """Runs faults under `traffic`. Errors of a fault are in its result's verdict and reason."""

    traffic: Traffic
    repairer: Repairer

    def run(
        self,
        application: Application,
        fault: PlannedFault,
        settings: Settings,
        *,
        remaining_s: float = inf,
        long_baseline: bool = False,
        watch_s: float = 0.0,
    ) -> tuple[Result, Trial | None]:
        """Return the fault's result, and its trial unless it did not run to its end.

        Raises:
            ClusterError: The cluster can't be read, or the clients can't be started.
            UnmeasuredError: Nothing would measure some of its subjects.
        """
        traffic = self.traffic
        with ExitStack() as stack:
            traffic.keep_sending(application.nodes_of(fault))
            if fault.scenario is None:
                stack.enter_context(traffic.with_locust())
            steady = self._baseline(application, long=long_baseline)
            if application.clients and not experiments.needs_own_probes(fault, settings):
                self._require_clients(application, application.clients, fault, steady)
            application = replace(application, failing=frozenset(self.repairer.broken))
            kills = self._liveness_kills(application)
            result, times, unused, outermost = self._inject(application, fault, settings, remaining_s)
            if times is None or self.repairer.was_interrupted():
                return result, None
            healthy = min(times.healthy, time.monotonic())
            self._watch(application, fault, times.injected, healthy, max(WATCH_S, watch_s))
            requests = traffic.requests()
            trial = Trial(
                fault=fault,
                injected=times.injected,
                in_place=times.injection_finished,
                lifted=times.rollback_started,
                healthy=healthy,
                ended=time.monotonic(),
                requests=[each for each in requests if each.name in steady],
                unsteady={each.service for each in requests if each.name not in steady},
                pods=traffic.pods(),
                noise=traffic.noise,
                failing=traffic.failing() - self.repairer.broken,
                liveness_kills=self._liveness_kills(application) - kills,
                unused=unused,
                cpu_wait=result.cpu_wait,
            )
        if not experiments.needs_own_probes(fault, settings):
            result = structs.replace(result, targets=_targets(application, trial))
        if outermost is not None:
            result = _verified(outermost, result, trial)
        overload = control_group.overload(trial, application)
        if overload:  # what is only slow needs time, and a restart adds load
            traffic.wait_until_steady(trial.failing, WARM_UP_S)
        else:
            for each in control_group.members(trial, application):
                if not each.is_failing and len(trial.failures(each)) < control_group.MIN_BYSTANDER_FAILURES:
                    traffic.add_undisturbed(each, trial.injected, trial.ended)
        return result, self.repairer.after(application, trial, is_overloaded=bool(overload))

    def _require_clients(
        self, application: Application, clients: Clients, fault: PlannedFault, steady: set[str]
    ) -> None:
        working = [requests for requests in self.traffic.requests() if requests.name in steady]
        names = {requests.service for requests in working}
        has_own = any(requests.is_users for requests in working)
        clients = replace(clients, measured=clients.measured & names, serving=clients.serving & names, has_own=has_own)
        if subjects := [subject for subject in fault.subjects if services.unmeasurable(application, clients, subject)]:
            raise UnmeasuredError(subjects)

    def _liveness_kills(self, application: Application) -> Counter[str]:
        namespaces = {name.partition("/")[0] for name in application.services}
        return sum((pod_lives.liveness_kills(self.traffic.context.rest, each) for each in namespaces), Counter())

    def _baseline(self, application: Application, *, long: bool) -> set[str]:
        """Wait for an undisturbed application, and return the names of the clients whose calls succeed."""
        traffic = self.traffic
        traffic.wait_until_steady({"", *application.services} - self.repairer.broken, BASELINE_TIMEOUT_S)
        requests = traffic.requests()
        self.repairer.note_baseline(requests)
        names = {each.name for each in requests if each.is_steady}
        if long:
            progress.report(f"measuring the undisturbed application for {LONG_BASELINE_S:.0f} s")
            start = time.monotonic()
            time.sleep(LONG_BASELINE_S)
            for each in traffic.requests():
                traffic.add_undisturbed(each, start, inf)
        traffic.forget(time.monotonic() - 2 * STEADY_S)
        traffic.forget_work(self.repairer.undisturbed_since)
        return names

    def _inject(
        self, application: Application, fault: PlannedFault, settings: Settings, remaining_s: float
    ) -> Injected:
        prepared = experiments.prepare(application, fault, settings, remaining_s)
        if experiments.needs_own_probes(fault, settings):
            result = run.run(*prepared[0], may_repeat=False)
            return Injected(result, _times_of(result))
        blocks = [self._block(each, is_inner=index > 0) for index, each in enumerate(prepared)]
        unused: list[str] = []
        cluster = self.traffic.context.cluster
        usage_before = cluster.cpu_usage()
        with ExitStack() as stack:
            if fault.kind is Stage.SLOW:
                stack.enter_context(self.traffic.doubled([subject.service for subject in fault.subjects]))
            for block in blocks:
                stack.enter_context(block.opened())
                block.prepare()
                if fault.kind is Stage.AWAY_AT_START and block is blocks[-1]:
                    self._wait_until_unreachable(block, application, application.called_services(fault))
                block.start()
            if fault.kind in (Stage.SILENT, Stage.SLOW):
                _hold(block, block.run.times.injection_finished + fault.recovery_s)
                unused = _unused(block, fault)
            else:
                block.wait_for_recovery()
                if fault.kind is Scenario.ROLLOUT and not block.run.recovered:
                    block.run.checks.append(checked("rollout-finished", None, UNFINISHED))
                if fault.kind is Scenario.ROLLOUT:
                    self._pause_before_rollback(block, self._expected_to_recover(application, fault))
        result = _merged([collection.of_block(block.run).result() for block in blocks])
        runs = [block.run for block in blocks]
        if any(each.times.injected == inf or each.cut_short for each in runs):
            return Injected(result)
        times = structs.replace(runs[0].times, rollback_started=min(each.times.rollback_started for each in runs))
        result.cpu_wait = starvation.cpu_wait_since([usage_before, cluster.cpu_usage()], times.injected)
        return Injected(result, times, unused, runs[0])

    def _wait_until_unreachable(self, block: Block, application: Application, services: Sequence[str]) -> None:
        """Wait until no proxy or resolver can lead a starting pod to these Services."""
        for _ in attempts(durations.withdrawal_s(application, services), POLL_S):
            block.run.monitor.check()
            if all(map(self.traffic.is_unreachable, services)):
                return

    def _pause_before_rollback(self, block: Block, services: Collection[str]) -> None:
        """Keep the outages of a rollout and of its rollback apart, or they would count as one long outage."""
        for _ in attempts(RESPOND_WITHIN_S + EPISODE_GAP_S, PAUSE_POLL_S):
            block.run.monitor.check()
            awaited = (each for each in self.traffic.requests() if each.service in services)
            if not any(outages.may_relapse(each.history.between(block.run.times.injected, inf)) for each in awaited):
                return

    def _expected_to_recover(self, application: Application, fault: PlannedFault) -> set[str]:
        """Return the affected services that are not known to stay broken. An empty name stands for the user's code."""
        stuck = {
            each for caller in durations.broken_callers(application, fault) for each in application.callers_of(caller)
        }
        return (application.affected(fault) | (set() if stuck else {""})) - self.repairer.broken - stuck

    def _block(self, prepared: Prepared, *, is_inner: bool) -> Block:
        experiment, settings, fault = prepared
        if is_inner:  # the outermost block waits for all, once nothing is in place any more
            experiment = structs.replace(experiment, healthy_within_s=0)
        block_run = preparation.open_run(experiment, settings, fault)
        on_outage = stop_conditions.on_outage(block_run, partial(self._outage_over, block_run.times))
        return Block(block_run, [stop_conditions.on_watchdog(block_run), *on_outage])

    def _outage_over(self, times: FaultTimes, limit_s: float) -> str:
        for each in self.traffic.requests():
            if each.journey and each.history.problem:
                return f"{each.name} is no longer measured: {each.history.problem}"
            outage = compute_outage(each.history.between(times.injected, inf))
            if description := ongoing_outages.describe(each.name, outage, limit_s):
                return description
        return ""

    def _watch(
        self, application: Application, fault: PlannedFault, injected: float, healthy: float, watch_s: float
    ) -> None:
        """Keep watching after the cluster is healthy, and then until the requests succeed or are given up."""
        progress.report("watching for late damage")
        time.sleep(max(0.0, healthy + watch_s - time.monotonic()))
        awaited = self._expected_to_recover(application, fault)
        self.traffic.wait_until_steady(awaited, healthy + RESPOND_WITHIN_S - time.monotonic(), since=healthy)
        started = (pod.services for pod in self.traffic.pods() if max([pod.created, *pod.restarts]) >= injected)
        if starting := awaited & self.traffic.failing() & set[str]().union(*started):
            start_s = max(WARM_UP_S, *(durations.start_timeout_s(application.services[name]) for name in starting))
            self.traffic.wait_until_steady(starting, healthy + start_s - time.monotonic(), since=healthy)
            if starting.isdisjoint(self.traffic.failing()):  # the time of their callers begins only now
                self.traffic.wait_until_steady(awaited, RESPOND_WITHIN_S, since=healthy)


def _verified(outermost: ExperimentRun, result: Result, trial: Trial) -> Result:
    """Return the result with what Prometheus shows of the recovery.

    A service that still fails is a weakness, which is confirmed and can be waived. Prometheus then only illustrates
    it, and is not waited for, so that a late recovery is not taken for the effect of the repair.
    """
    recorded = metrics.read(outermost, max_wait_s=0 if trial.failing else metrics.MAX_SCRAPE_WAIT_S)
    corroboration, checks = corroborate(recorded, outermost.profile.corroboration.errors, result.targets)
    if trial.failing:
        checks = [structs.replace(check, affects_verdict=False) for check in checks]
    return with_checks(structs.replace(result, corroboration=corroboration), checks)


def _hold(block: Block, until: float) -> None:
    for _ in attempts(until - time.monotonic(), POLL_S):
        block.run.monitor.check()


def _unused(block: Block, fault: PlannedFault) -> list[str]:
    with suppress(ClusterError):
        states = edge_filters.read_states(block.run.context, block.run.victim)
        return [target for number, target in enumerate(fault.targets) if not edge_filters.hit_packets(states, number)]
    return []


def _merged(results: Sequence[Result]) -> Result:
    """Return the result of nested blocks: that of the outermost, with what the others hit and why they did not pass."""
    started = [each for each in results if each.injected or each.verdict != PASS]
    reasons = dict.fromkeys(each.reason for each in started if each.verdict != PASS)
    return structs.replace(
        results[0],
        target="; ".join(each.target for each in results),
        verdict=merge(each.verdict for each in started),
        reason="; ".join(reasons) or results[0].reason,
        interference="; ".join(dict.fromkeys(result.interference for result in results if result.interference)),
        stop_reason=next(filter(None, (each.stop_reason for each in results)), ""),
        blast_radius=list(dict.fromkeys(service for each in results for service in each.blast_radius)),
    )


def _times_of(result: Result) -> FaultTimes | None:
    if not (result.injected and result.proven and result.healed) or result.stop_reason:
        return None
    offset = time.monotonic() - time.time()
    injected, proven, healed, healthy = (
        inf if text is None else parse_timestamp(text) + offset
        for text in (result.injected, result.proven, result.healed, result.healthy)
    )
    return FaultTimes(injected=injected, injection_finished=proven, rollback_started=healed, healthy=healthy)


def _targets(application: Application, trial: Trial) -> list[Target]:
    """Return the entries of run.json for the requests that the fault may have affected."""
    period = outages.Period(start=trial.injected, end=trial.ended, format_timestamp=Clock().format_timestamp)
    targets = []
    for each in trial.requests:
        is_shown = each.is_stateless or each.is_users or trial.failures(each)
        if not is_shown or not (each.is_users or each.service in application.affected(trial.fault)):
            continue
        limit_s = application.limit_s(each.service, trial.fault.kind)
        sent = each.history.between(trial.injected - 2 * STEADY_S, inf)
        calls = until_timeout([call for call in sent if call.end >= trial.injected or call.ok], each.target)
        until = min(each.history.end, *each.history.in_flight, inf)
        target = outages.measure(
            each.name, calls, period, until, limit_s=inf if limit_s is None else limit_s, timeout_s=inf
        )
        target = structs.replace(target, budget_s=limit_s)
        if each.target is not None:
            fields = {field: getattr(each.target, field) for field in ("application", "probe")}
            fields |= {"functional": each.is_real, "by_default": not each.target.functional}
            target = structs.replace(target, kind="app", service=each.service, **fields)
        targets.append(target)
    return targets
