"""Runs one planned fault: its baseline, the steps of its scenario, and a watch for late damage.

In a set of services, the empty name stands for the clients without a service.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from math import inf
from typing import assert_never

from msgspec import structs

from evenkeel.base import progress
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.result.plan import Omission, PlannedTest, Stage
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import ongoing_outages, starvation
from evenkeel.chaos.checks.ongoing_outages import LimitedCalls
from evenkeel.chaos.clients.functions.burst import Burst
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.probes.default_requests import WARM_UP_S
from evenkeel.chaos.clients.probes.probes import until_timeout
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.measured_block import MeasuredBlock
from evenkeel.chaos.experiment.measuring import metrics, own_traffic, probe_plan, probe_status
from evenkeel.chaos.experiment.steps import preparation, stop_conditions, unaccepted_outage
from evenkeel.chaos.faults.network import dns_failure, edge_filters
from evenkeel.chaos.history import pod_lives
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.prove.judge import control_group, coverage, limits
from evenkeel.chaos.prove.judge.fault_history import has_lasting_damage
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan import durations, experiments, measurable
from evenkeel.chaos.prove.plan.durations import (
    CLIENT_STEADY_S,
    FINAL_REFUSAL_S,
    LONG_BASELINE_S,
    RESPOND_WITHIN_S,
    WATCH_S,
)
from evenkeel.chaos.prove.plan.experiments import Prepared
from evenkeel.chaos.prove.plan.model import Application, Clients, PlannedFault
from evenkeel.chaos.prove.plan.scenarios import PAUSE_S, ScenarioStep
from evenkeel.chaos.prove.run import callers, starts
from evenkeel.chaos.prove.run.eviction_wait import EvictionWait
from evenkeel.chaos.prove.run.output import OutputReader
from evenkeel.chaos.prove.run.repair import Repairer
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.chaos.result import checked
from evenkeel.kube.clusters.cluster import ClusterError

BASELINE_TIMEOUT_S = 20.0
CRASH_LOOP_RESTARTS = 2
POLL_S = 0.2
PAUSE_POLL_S = 0.5
NOT_BACK = "the prerequisite was not Ready again after its restart; run with --keep, and read its logs"
STILL_FAILING = "its requests were still failing, so nothing would have measured a fault"
UNFINISHED = "the rollout did not finish in time; see why its new pods are not Ready"


class UnmeasuredError(Exception):
    """A fault was not injected, because these tests have no client that works."""

    def __init__(
        self, tests: Sequence[PlannedTest], reason: str = STILL_FAILING, omission: Omission = Omission.NOT_MEASURED
    ) -> None:
        super().__init__(reason)
        self.tests, self.omission = tests, omission


@dataclass
class _Performance:
    application: Application
    fault: PlannedFault
    blocks: Sequence[Block]  # the outermost first
    measured: MeasuredBlock | None  # the outermost, if it needs probes beside those of the plan
    stack: ExitStack = field(default_factory=ExitStack)
    bursts: dict[str, Burst] = field(default_factory=dict)  # by journey
    unused: list[str] = field(default_factory=list)  # the victims whose calls were never made
    in_place: float = inf  # when the injection had ended
    held: float = inf  # when the last step had ended

    @property
    def block(self) -> Block:
        return self.blocks[-1]

    def steps_of(self, block: Block) -> Block | MeasuredBlock:
        """Return what takes the steps of one of the blocks."""
        return self.measured if self.measured and block is self.blocks[0] else block


@dataclass
class Executor:
    traffic: PlanTraffic
    repairer: Repairer
    output: OutputReader | None = None
    on_rollback: Callable[[], None] = lambda: None

    def run(
        self,
        application: Application,
        fault: PlannedFault,
        settings: Settings,
        *,
        remaining_s: float = inf,
        long_baseline: bool = False,
        watch_s: float = 0.0,
    ) -> tuple[list[Block | MeasuredBlock], Trial | None]:
        """Wait for a steady baseline, inject the fault, roll it back, watch the recovery, and repair any damage.

        Return the fault's closed blocks, the outermost first, and its trial, which is None if the fault did not run to
        its end. `long_baseline` first measures how often requests fail without a fault. `watch_s` prolongs the watch
        after the recovery.

        Raises `UnmeasuredError` if nothing would measure some of its tests, and `ClusterError`.
        """
        traffic = self.traffic
        asked = clock.now()
        if reason := starts.await_liveness_probes(traffic.context, application, fault, remaining_s):
            raise UnmeasuredError(fault.tests, reason)
        remaining_s -= clock.now() - asked
        with ExitStack() as stack:
            traffic.keep_sending(application.nodes_of(fault))
            if fault.scenario is None:
                stack.enter_context(traffic.with_locust())
            if fault.procedure.is_planned:
                tested = {test.service for test in fault.tests}
                stack.enter_context(traffic.in_flight(tested, application.nodes_of(fault)))
            steady = self._baseline(application, long=long_baseline)
            self._require_no_throttling(application, fault)
            self._require_journeys(application, fault, steady)
            if application.clients and not experiments.needs_own_probes(fault, settings):
                self._require_clients(application, application.clients, fault, steady)
            application = replace(application, failing=frozenset(self.repairer.broken))
            kills_before = self._liveness_kills(application)
            if self.output:
                self.output.note_baseline(application, fault)
            performed = self._perform(application, fault, settings, remaining_s)
            self.on_rollback()
            blocks = list(map(performed.steps_of, performed.blocks))
            if self.repairer.was_interrupted():
                return blocks, None
            if any(map(_has_ended_early, blocks)):
                metrics.verify_recovery(blocks[0].run)
                return blocks, None
            times = blocks[0].run.times
            healthy = min(times.healthy, clock.now())
            lifted = min(block.run.times.rollback_started for block in blocks)
            self.watch(application, fault, times.injected, healthy, max(WATCH_S, watch_s), lifted)
            requests = traffic.requests()
            trial = Trial(
                fault=fault,
                injected=times.injected,
                in_place=min(performed.in_place, lifted),
                held=min(performed.held, lifted),
                lifted=lifted,
                healthy=healthy,
                ended=clock.now(),
                requests=[client for client in requests if client.name in steady],
                unsteady={client.service for client in requests if client.name not in steady and not client.entries},
                pods=traffic.pods(),
                noise=traffic.noise,
                failing=traffic.failing() - self.repairer.broken,
                liveness_kills=self._liveness_kills(application) - kills_before,
                unused=performed.unused,
                bursts=sorted(performed.bursts),
                was_stopped=unaccepted_outage.has_stopped(blocks[0].run),
                has_overlapped=traffic.has_overlapped,
                cpu_wait=starvation.cpu_wait_since(blocks[0].run.cpu_usage, times.injected),
            )
        # Don't wait for Prometheus if a service still fails. If it recovered meanwhile, the repair would seem the cure.
        max_wait_s = 0 if has_lasting_damage(application, trial) else metrics.MAX_SCRAPE_WAIT_S
        metrics.verify_recovery(blocks[0].run, max_wait_s=max_wait_s)
        output = self.output.read(application, trial) if self.output else {}
        return blocks, self.repair(application, replace(trial, output=output))

    def repair(self, application: Application, trial: Trial) -> Trial | None:
        """Update the clients' background failure rates from a trial, and restart what the fault has left broken.

        Return the trial with the results of the restarts, or None if the run was interrupted.
        """
        if self.repairer.was_interrupted():
            return None
        traffic = self.traffic
        overload = control_group.overload(trial, application)
        if overload:  # a service that is only slow needs time, and a restart would add load
            traffic.wait_until_steady(trial.failing, WARM_UP_S)
        else:
            # The fault should not have touched these probes, so their rare failures show how often calls fail anyway.
            for requests in control_group.members(trial, application):
                if not requests.is_failing and not trial.has_failed_often(requests):
                    traffic.add_undisturbed(requests, trial.injected, trial.ended)
        repaired = self.repairer.after(application, trial, is_overloaded=bool(overload))
        return replace(repaired, failed_in_repair=self._failed_since(application, trial))

    def _failed_since(self, application: Application, trial: Trial) -> list[str]:
        """Return the names of the control group's clients that have failed since the trial ended.

        Their failures show that something else, such as an overload, may have kept the repair from working.
        """
        steady = {requests.name for requests in trial.requests}
        requests = [each for each in (*self.traffic.before_pauses, *self.traffic.requests()) if each.name in steady]
        since = replace(trial, injected=trial.ended, ended=clock.now(), requests=requests, pods=self.traffic.pods())
        return [failed.name for failed in control_group.failed_members(since, application)]

    def _require_no_throttling(self, application: Application, fault: PlannedFault) -> None:
        for requests in (requests for requests in self.traffic.requests() if requests.is_throttled):
            reached = [test for test in fault.tests if _may_reach(application, requests, test.service)]
            if reached:
                raise UnmeasuredError(reached, coverage.describe_throttling(requests))

    def _require_journeys(self, application: Application, fault: PlannedFault, steady: set[str]) -> None:
        """Raise `UnmeasuredError` if a journey that may need one of the fault's services is not working.

        `steady` has the names of the working clients. If a journey has been given up, the error also lists all other
        tests of the services that the journey may need, so that they get no later fault either.
        """

        def needed_by(journeys: Iterable[str]) -> set[str]:
            return application.connected_to({entry for name in journeys for entry in self.traffic.entries(name)})

        given_up = needed_by(self.traffic.given_up)
        unmeasured = given_up | needed_by({client.name for client in self.traffic.requests()} - steady)
        if tests := [test for test in fault.tests if test.service in unmeasured]:
            raise UnmeasuredError([*tests, *(later for later in application.tests() if later.service in given_up)])

    def _require_clients(
        self, application: Application, clients: Clients, fault: PlannedFault, steady: set[str]
    ) -> None:
        """Raise `UnmeasuredError` if the clients named in `steady` can't measure some of the fault's tests.

        The plan counts on every journey, but those of other lanes don't reach these tests.
        """
        clients = replace(clients, has_own=any(requests.is_users for requests in self.traffic.requests()))
        for omitted in filter(None, (measurable.unmeasurable(application, clients, test) for test in fault.tests)):
            raise UnmeasuredError([omitted.test], omitted.reason, omitted.omission)
        working = [requests for requests in self.traffic.requests() if requests.name in steady]
        names = {requests.service for requests in working}
        has_own = any(requests.is_users for requests in working)
        clients = replace(clients, measured=clients.measured & names, serving=clients.serving & names, has_own=has_own)
        if tests := [test for test in fault.tests if measurable.unmeasurable(application, clients, test)]:
            raise UnmeasuredError(tests)

    def _liveness_kills(self, application: Application) -> Counter[str]:
        rest = self.traffic.context.rest
        return sum((pod_lives.liveness_kills(rest, namespace) for namespace in application.namespaces), Counter())

    def _baseline(self, application: Application, *, long: bool) -> set[str]:
        """Wait for an undisturbed application, and return the names of the clients whose calls succeed.

        With `long`, this also learns how often calls fail without a fault. Old calls and old work of the journeys are
        dropped, so that the next fault is not judged by them.
        """
        traffic = self.traffic
        own = {"", *filter(traffic.owns, application.services)}
        traffic.wait_until_steady(own - self.repairer.broken, BASELINE_TIMEOUT_S)
        requests = traffic.requests()
        self.repairer.note_baseline(own, requests)
        names = {client.name for client in requests if client.is_steady}
        if long:
            progress.report(f"measuring the undisturbed application for {LONG_BASELINE_S:.0f} s")
            start = clock.now()
            clock.sleep(LONG_BASELINE_S)
            for client in traffic.requests():
                if not client.is_failing:  # late damage is no noise
                    traffic.add_undisturbed(client, start, inf)
        traffic.forget(clock.now() - 2 * CLIENT_STEADY_S)
        traffic.forget_work(self.repairer.undisturbed_since)
        return names

    def _perform(
        self, application: Application, fault: PlannedFault, settings: Settings, remaining_s: float
    ) -> _Performance:
        outermost, *inner = experiments.prepare(application, fault, settings, remaining_s)
        blocks = [self._block(outermost, partial(self._limited_calls, application, fault))]
        blocks += [self._block(prepared, None) for prepared in inner]
        run = blocks[0].run
        run.callers = list(callers.of_fault(run.context.rest, run.profile, application, fault))
        measured = None
        if experiments.needs_own_probes(fault, settings):
            measured = MeasuredBlock(blocks[0], lambda run: probe_plan.at_half_rate(probe_plan.of_applications(run)))
        elif fault.hits_nodes:
            measured = MeasuredBlock(blocks[0], probe_plan.of_cluster)
        performance = _Performance(application, fault, blocks, measured)
        with performance.stack:
            for step in fault.procedure.steps:
                self._take(step, performance)
            performance.held = clock.now()
            # The fault is a packet filter. Before the rollback removes it, read for which victims it has hit no packet.
            if fault.procedure.is_held:
                performance.unused = _unused(performance.block, fault, self.traffic.pods())
            if measured and not inner:
                measured.stop()
        return performance

    def _take(self, step: ScenarioStep, performance: _Performance) -> None:
        application, fault, block = performance.application, performance.fault, performance.block
        match step:
            case ScenarioStep.DOUBLE_REQUESTS:
                performance.stack.enter_context(self.traffic.doubled([test.service for test in fault.tests]))
            case ScenarioStep.INJECT:
                self._inject(performance, lambda: None)
            case ScenarioStep.INJECT_IN_BURST:
                self._inject(performance, partial(self._burst, performance))
            case ScenarioStep.INJECT_WITHOUT_DEPENDENCY:
                called = application.called_services(fault)
                self._inject(performance, partial(self._wait_until_unreachable, block, application, called))
            case ScenarioStep.BURST:
                self._burst(performance)
            case ScenarioStep.PAUSE:
                _hold(block, block.run.times.injected + PAUSE_S)
            case ScenarioStep.HOLD:
                _hold(block, performance.in_place + fault.recovery_s)
            case ScenarioStep.REFUSE:
                block.run_to_end()
                _hold(block, clock.now() + FINAL_REFUSAL_S)
            case ScenarioStep.AWAIT_RECOVERY:
                self._await_recovery(performance)
            case ScenarioStep.AWAIT_RESPONSES:
                self._await_responses(performance)
            case ScenarioStep.AWAIT_QUIET:
                self.pause_before_rollback(block, application, fault)
            case _:
                assert_never(step)

    def _inject(self, performance: _Performance, before_last: Callable[[], None]) -> None:
        for block in performance.blocks:
            stack, steps = performance.stack, performance.steps_of(block)
            stack.enter_context(block.guarded())
            if isinstance(steps, MeasuredBlock):
                stack.enter_context(steps.clients_running())
                calls = partial(probe_status.limited_calls, steps.clients)
                block.conditions += unaccepted_outage.conditions(block.run, calls)
            elif block is performance.blocks[0]:
                stack.enter_context(_taking_readings(block))
            stack.enter_context(block.opened())
            steps.prepare()
            if block is performance.block:
                before_last()
            steps.start()
        performance.in_place = performance.blocks[0].run.times.injection_finished

    def _burst(self, performance: _Performance) -> None:
        application = performance.application
        affected = application.affected(performance.fault)
        performance.bursts = self.traffic.start_bursts(lambda entries: application.may_need(entries, affected))
        for burst in performance.bursts.values():
            performance.stack.callback(burst.stop)

    def _await_recovery(self, performance: _Performance) -> None:
        fault, block = performance.fault, performance.block
        if fault.kind is Stage.AWAY_AT_START and not starts.await_new_pods(block.run):
            return
        steps = performance.steps_of(block)
        if performance.application.may_evict_early(fault):
            steps.wait_for_recovery(meanwhile=self._eviction_wait(steps).poll)
        else:
            steps.wait_for_recovery()
        # A block with probes of its own is judged by the policy's limits instead.
        if fault.kind is Scenario.ROLLOUT and not (block.run.recovered or isinstance(steps, MeasuredBlock)):
            block.run.checks.append(checked("rollout-finished", None, UNFINISHED))
        if fault.kind is Stage.RESTARTED and not block.run.recovered:
            block.run.problems.append(NOT_BACK)
            # Discard the trial, because the callers are not to blame for a prerequisite that stays down.
            block.run.cut_short = True

    def _await_responses(self, performance: _Performance) -> None:
        since = clock.now()
        awaited = self._expected_to_recover(performance.application, performance.fault)
        for _ in attempts(RESPOND_WITHIN_S + PAUSE_POLL_S, PAUSE_POLL_S):
            performance.block.run.monitor.check()
            if self.traffic.is_steady(awaited, since=since):
                return

    def _eviction_wait(self, block: Block | MeasuredBlock) -> EvictionWait:
        injected = block.run.times.injected
        before = {requests.name for requests in self.traffic.requests() if requests.until(injected).is_steady}

        def is_steady() -> bool:
            steady = {requests.name for requests in self.traffic.requests() if requests.is_steady}
            return before <= steady and (isinstance(block, Block) or probe_status.have_recovered(block.clients))

        return EvictionWait(block.run, is_steady)

    def _wait_until_unreachable(self, block: Block, application: Application, services: Sequence[str]) -> None:
        for _ in attempts(durations.withdrawal_s(application, services), POLL_S):
            block.run.monitor.check()
            if all(map(self.traffic.is_unreachable, services)):
                return

    def pause_before_rollback(self, block: Block, application: Application, fault: PlannedFault) -> None:
        """Wait until any outage has clearly ended, so that the rollback neither ends it nor prolongs it."""
        services = self._expected_to_recover(application, fault)
        if fault.hits_nodes:  # a replacement has just become Ready, and its first responses may be late
            _hold(block, clock.now() + 2 * CLIENT_STEADY_S)
        for _ in attempts(RESPOND_WITHIN_S + EPISODE_GAP_S, PAUSE_POLL_S):
            block.run.monitor.check()
            awaited = (requests for requests in self.traffic.requests() if requests.service in services)
            if not any(
                outages.may_relapse(requests.history.between(block.run.times.injected, inf)) for requests in awaited
            ):
                return

    def _expected_to_recover(self, application: Application, fault: PlannedFault) -> set[str]:
        """Return the affected services that are not known to stay broken."""
        stuck = {
            name for caller in durations.broken_callers(application, fault) for name in application.callers_of(caller)
        }
        return (application.affected(fault) | (set() if stuck else {""})) - self.repairer.broken - stuck

    def _block(self, prepared: Prepared, calls: Callable[[], Iterable[LimitedCalls]] | None) -> Block:
        """Return a block that stops at a total outage of `calls`. An inner block has no `calls`."""
        experiment, settings, fault = prepared
        # An inner block does not wait for a healthy cluster, because the outer faults are still in place when it ends.
        # The outermost block waits after the last rollback.
        if calls is None:
            experiment = structs.replace(experiment, healthy_within_s=0)
        block_run = preparation.open_run(experiment, settings, fault)
        on_outage = stop_conditions.on_outage(block_run, partial(self._outage_over, block_run.times))
        on_outage += unaccepted_outage.conditions(block_run, calls) if calls else []
        return Block(block_run, [stop_conditions.on_watchdog(block_run), *on_outage])

    def _limited_calls(self, application: Application, fault: PlannedFault) -> Iterator[LimitedCalls]:
        if fault.scenario is None:  # its outages have no limit
            return
        affected = set(application.services) if fault.hits_nodes else application.affected(fault)
        for requests in self.traffic.requests():
            calls = until_timeout(requests.history.calls, requests.probe)
            if requests.journey and application.may_need(requests.entries, affected):
                limit_s = max(limits.journey_limit_s(application, fault, victim) for victim in fault.victims)
                yield LimitedCalls(requests.name, calls, limit_s)
            elif requests.probe is not None and requests.is_stateless and requests.service in affected:
                aliases = application.services[requests.service].aliases
                cell_limit_s = application.limit_s(requests.service, fault.kind)
                yield LimitedCalls(requests.name, calls, cell_limit_s, aliases, requests.probe.interval_s)

    def _outage_over(self, times: FaultTimes, limit_s: float) -> str:
        """Describe a reason to stop the fault: an outage longer than `limit_s`, or a journey that is not measured."""
        for requests in self.traffic.of_all_lanes():
            if requests.journey and requests.history.problem:
                return f"{requests.name} is no longer measured: {requests.history.problem}"
            outage = compute_outage(requests.history.between(times.injected, inf))
            if description := ongoing_outages.describe(requests.name, outage, limit_s):
                return description
        return ""

    def watch(
        self,
        application: Application,
        fault: PlannedFault,
        injected: float,
        healthy: float,
        watch_s: float,
        lifted: float = inf,
    ) -> None:
        """Watch for `watch_s` seconds after the cluster became healthy, and then until requests succeed or time out.

        The waits end once the clients of the services that should recover are steady, or have clearly kept failing. A
        failing service with a new or restarted pod gets extra time to start.
        """
        progress.report("watching for late damage")
        clock.sleep(max(0.0, healthy + watch_s - clock.now()))
        # The wait for health has given a pod in a crash loop its time.
        looping = {name for pod in self.traffic.pods() if _is_in_crash_loop(pod, lifted) for name in pod.services}
        awaited = self._expected_to_recover(application, fault).difference(*map(application.callers_of, looping))
        self.traffic.wait_until_steady(awaited, healthy + RESPOND_WITHIN_S - clock.now(), since=healthy)
        self.traffic.wait_until_certain(awaited, RESPOND_WITHIN_S)
        services_of_started_pods = (
            pod.services for pod in self.traffic.pods() if max([pod.created, *pod.restarts]) >= injected
        )
        if starting := awaited & self.traffic.failing() & set[str]().union(*services_of_started_pods):
            start_s = max(WARM_UP_S, *(durations.start_timeout_s(application.services[name]) for name in starting))
            self.traffic.wait_until_steady(starting, healthy + start_s - clock.now(), since=healthy)
            if starting.isdisjoint(self.traffic.failing()):  # their callers can recover only from now on
                self.traffic.wait_until_steady(awaited, RESPOND_WITHIN_S, since=healthy)


@contextmanager
def _taking_readings(block: Block) -> Iterator[None]:
    run = block.run
    block.check()
    with block.step():
        objectives = own_traffic.await_objectives(run)
        run.read_cpu_usage()
    yield
    if run.times.injected < inf and not (block.is_aborted or run.is_ending_early):
        with block.step():
            run.objectives = own_traffic.read_objectives(objectives, run.times.injected, clock.now())
    block.attempt(run.read_cpu_usage)


def _is_in_crash_loop(pod: pod_lives.PodLife, lifted: float) -> bool:
    """Return whether the pod has not been Ready since the rollback, although it has been restarted several times."""
    restarts = sum(at > lifted for at in pod.restarts)
    return restarts >= CRASH_LOOP_RESTARTS and pod.deleted == inf and not any(at > lifted for at in pod.ready)


def _may_reach(application: Application, requests: Requests, service: str) -> bool:
    if requests.is_users:
        return application.may_need(requests.entries, [service])
    return requests.service in application.callers_of(service)


def _has_ended_early(block: Block | MeasuredBlock) -> bool:
    """Return whether a block was cut short, or never reached a point that its result needs."""
    times = block.run.times
    # A time is `inf` if it was never reached. A block whose own probes are judged by limits must have been proven and
    # rolled back. Any other only needs to be injected: a fault on calls has no proof if no call is made, and the trial
    # records that case.
    awaited = (times.proven, times.rollback_finished) if isinstance(block, MeasuredBlock) else (times.injected,)
    if unaccepted_outage.has_stopped(block.run):  # the trial has what it needs to name the weakness
        return inf in (times.proven, times.rollback_finished) or block.run.interrupted
    return inf in awaited or block.run.cut_short or block.history.cut_short


def _hold(block: Block, until: float) -> None:
    for _ in attempts(until - clock.now(), POLL_S):
        block.run.monitor.check()


def _unused(block: Block, fault: PlannedFault, pods: Sequence[pod_lives.PodLife]) -> list[str]:
    """Return the victims for which the fault's filter has hit no packet. The list is empty if that can't be read."""
    with suppress(ClusterError):
        if fault.kind is Stage.DNS:
            dropped = dns_failure.dropped_responses(block.run.context, block.run.victim)
            return sorted(set(fault.victims).difference(*(pod.services for pod in pods if dropped.get(pod.uid))))
        states = edge_filters.read_states(block.run.context, block.run.victim)
        return [victim for number, victim in enumerate(fault.victims) if not edge_filters.hit_packets(states, number)]
    return []
