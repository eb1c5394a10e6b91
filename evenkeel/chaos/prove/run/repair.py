"""Restarts what a fault has left broken, so that the fault can be repeated and no later one is blamed.

Our own requests may be what keeps a service down, as in a retry storm, and no restart helps then. So they pause before
each restart, and before anything is given up. What recovers in a pause is *relieved*, and still has its weakness.

A journey is stalled if its calls succeed but its new work keeps being lost. It is given up if nothing has cured it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from math import ceil, inf

from evenkeel.base import progress
from evenkeel.base.result.plan import Invariant, Weakness
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.clients.functions.journeys import Settlement
from evenkeel.chaos.clients.probes.default_requests import WARM_UP_S
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.judge.confirmation import LASTING
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan import durations
from evenkeel.chaos.prove.plan.model import Application, PlannedFault, Service
from evenkeel.chaos.prove.plan.scenarios import Hits
from evenkeel.chaos.prove.run import health
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.kube.clusters.cluster import ClusterError

CURE_TIMEOUT_S = 20.0
PAUSE_S = 15.0  # for the requests in flight to time out, and for queues to drain
LAST_PAUSE_S = 45.0  # nothing else is tried after it
# A sample of new work is large enough to expect this many losses. It then has none by chance in under 1% of all cases.
EXPECTED_LOSSES = 5
LOST_BY_RESTART = "a healthy service had to be restarted, which may itself have lost the work"
KNOWN_LOSS = "the service is known to lose work, so late work was not awaited; fix that first"
STALLED = "none has been done since an earlier fault"


@dataclass
class Repairer:
    """Tracks the broken services and journeys, and restarts services to cure them.

    Pods are deleted gracefully, and one at a time for each workload. A healthy service is tried as a cure only if the
    plan includes a rollout of that service anyway. The repairers of all lanes share their collections.
    """

    settings: Settings
    traffic: PlanTraffic
    has_time: Callable[[], bool] = lambda: True  # whether the run has time left to search for a cure
    was_interrupted: Callable[[], bool] = lambda: False
    rolled_out: Collection[str] = ()  # the plan replaces their pods anyway, so they may be restarted while healthy
    broken: set[str] = field(default_factory=set)  # the services that nothing could cure, so that nobody waits for them
    broken_before: dict[str, bool] = field(default_factory=dict)  # whether each has failed since before any fault
    stalled: set[str] = field(default_factory=set)  # the journeys whose work is not done any more
    restarted: set[str] = field(default_factory=set)
    relieved: set[str] = field(default_factory=set)  # services and journeys
    just_relieved: set[str] = field(default_factory=set)  # those of the latest repair
    cures: dict[str, str] = field(default_factory=dict)  # by journey, the service whose restart has cured it before
    cured_after: set[tuple[str, frozenset[str]]] = field(default_factory=set)  # each journey, with what it had lost
    problems: list[str] = field(default_factory=list)
    _disturbed: dict[str, float] = field(default_factory=dict)  # by journey, until when
    _tried: set[str] = field(default_factory=set)  # the healthy services that were restarted after the latest fault
    _has_paused: bool = False  # in the latest repair, and since the latest restart
    _searched_in_vain: set[str] = field(default_factory=set)  # the journeys for which every restart was tried
    _no_correction: set[tuple[str, frozenset[str]]] = field(default_factory=set)  # restarts that fixed no work

    def of(self, view: PlanTraffic, causes: Sequence[str]) -> Repairer:
        """Return the repairer of one fault, which is also interrupted once there are `causes`."""
        return replace(self, traffic=view, was_interrupted=lambda: bool(causes) or self.was_interrupted(), _tried=set())

    @property
    def undisturbed_since(self) -> float:
        """The next fault is not to blame for earlier work."""
        return max((self._disturbed.get(name, -inf) for name in self.traffic.journeys), default=-inf)

    def _note_disturbance(self, until: float) -> None:
        self._disturbed |= dict.fromkeys(self.traffic.journeys, max(until, self.undisturbed_since))

    def note_baseline(self, services: Iterable[str], requests: Collection[Requests]) -> None:
        """Find out which of the `services` are broken before a fault."""
        self._note_journeys(requests)
        failing = {client.service for client in requests if client.is_failing and not client.journey}
        failing |= self.broken & self.traffic.unready()
        for name in services:
            (self.broken.add if name in failing else self.broken.discard)(name)
            self.broken_before[name] = name in failing and self.broken_before.get(name, True)

    def note_end(self) -> None:
        """Count as broken what keeps failing at the end of the run. A pod may just be starting."""
        self.traffic.wait_until_steady(self.traffic.failing() - self.broken, CURE_TIMEOUT_S)
        self._begin_repair()
        self._relieve(self.traffic.failing() | self._failing_journeys(), LAST_PAUSE_S)
        self.broken.clear()
        self.broken |= self.traffic.failing()
        self._note_journeys(self.traffic.requests())

    def unexplained_reliefs(self, application: Application, weaknesses: Iterable[Weakness]) -> list[str]:
        """Return what was relieved, but is connected to none of the confirmed `weaknesses`. The run can't pass then."""
        weak = {weakness.service for weakness in weaknesses if weakness.invariant in LASTING}
        return [
            name
            for name in sorted(self.relieved)
            if not application.may_need([name] if name in application.services else self.traffic.entries(name), weak)
        ]

    def _begin_repair(self) -> None:
        self.just_relieved, self._has_paused = set(), False

    def _failing_journeys(self) -> set[str]:
        return {client.name for client in self.traffic.requests() if client.journey and client.is_failing}

    def _relieve(self, broken: set[str], seconds: float = PAUSE_S) -> set[str]:
        """Pause our requests for the `broken` services or journeys, and return those that are still broken."""
        if broken and not (self._has_paused or self.was_interrupted()):
            recovered = self.traffic.relieve(seconds)
            for names in (self.relieved, self.just_relieved):
                names.update(recovered)
            self.broken.difference_update(recovered)
            self._has_paused = True
            return broken.difference(recovered)
        return broken

    def _note_journeys(self, requests: Iterable[Requests]) -> None:
        given_up = self.traffic.given_up
        for client in (client for client in requests if client.journey):
            (given_up.add if client.is_failing or client.name in self.stalled else given_up.discard)(client.name)

    def after(self, application: Application, trial: Trial, *, is_overloaded: bool) -> Trial:
        """Restart what a fault has left broken, and check the journeys' work."""
        progress.report("checking the work, and repairing any damage")
        traffic, affected = self.traffic, application.affected(trial.fault)
        self._tried.clear()
        suspects = _curable(application, trial.fault) & {*trial.failing} & traffic.unsteady()
        trial = replace(
            trial, restarted=self.restart(application, suspects, durations.broken_callers(application, trial.fault))
        )
        stuck = set() if is_overloaded else affected & {*trial.failing} & traffic.failing()
        restarts = self._restart_dependencies(application, stuck, trial.restarted)
        cured_by = {service: name for name, services in restarts.items() for service in services}
        # A failing service that the fault should not have affected is not marked as broken. `LateDamage` looks at it
        # later.
        self.broken.difference_update(cured_by)
        self._relieve(affected & {*trial.failing} & traffic.failing())
        self.broken |= traffic.failing() & affected
        incurable = sorted(
            name for name, has_helped in trial.restarted.items() if name in self.broken and not has_helped
        )
        trial = replace(trial, cured_by=cured_by, incurable=incurable)
        trial = self._after_services(application, trial, is_overloaded=is_overloaded)
        return replace(trial, relieved=sorted(self.just_relieved))

    def _after_services(self, application: Application, trial: Trial, *, is_overloaded: bool) -> Trial:
        """Repair the failing journeys, check the work of all journeys, and return the trial with the results.

        Lost work is not held against the fault if a healthy service that the journey needs was restarted meanwhile.
        """
        # An overload by the faults of other lanes passes, and a journey that stayed broken would end this lane's tests.
        revived, dead = (
            self._revive(application, trial) if trial.has_overlapped or not is_overloaded else ({}, set[str]())
        )
        restarted_healthy = set(self._tried)  # each may have lost work of the journeys that need it
        # A journey may have had nothing accepted during the fault. Only new work shows that its worker is stuck.
        until = self.traffic.await_new_work(max(trial.healthy, self.undisturbed_since))
        work, resumed = self._settle(application, trial, until)
        work |= {
            name: settlement._replace(lost=0, problem=LOST_BY_RESTART)
            for name, settlement in work.items()
            if settlement.lost and application.may_need(self.traffic.entries(name), restarted_healthy)
        }
        given_up = dead | self.stalled
        self.traffic.given_up |= given_up
        checks_integrity = Invariant.INTEGRITY in trial.fault.procedure.invariants and not is_overloaded
        unexplained = _losing(work).keys() - resumed.keys() - given_up
        return replace(
            trial,
            work=work,
            resumed=revived | resumed,
            stalled=sorted(resumed.keys() - revived.keys()),
            corrected_by=self._correct(application, trial, unexplained, until) if checks_integrity else {},
            incurable=[*trial.incurable, *sorted(given_up & self._searched_in_vain)],
        )

    def restart(
        self, application: Application, failing: Collection[str], known: Collection[str] = ()
    ) -> dict[str, bool]:
        """Restart the failing services, dependencies before their callers. Return whether each restart has helped.

        What is relieved, or recovers together with its dependency, is not restarted, and is not in the result. `known`
        has services that are known not to recover, which are treated as failing from the start.
        """
        traffic = self.traffic
        helped: dict[str, bool] = {}
        left, tried = {*failing, *known}, set[str]()
        self._begin_repair()

        def next_roots() -> list[str]:
            return [name for name in sorted(left - tried) if application.is_root(name, left)]

        while next_roots():
            left = self._relieve(left)
            if not (roots := next_roots()):
                break
            tried.update(roots)
            progress.record(f"restarting what does not recover by itself: {', '.join(roots)}")
            restarted = run_concurrently(partial(self._restart, application), roots)
            done = [name for name in roots if restarted[name]]
            now = clock.now()
            traffic.wait_until_steady(done, WARM_UP_S, since=now)
            # Give the callers time to recover only if all restarted services work again.
            traffic.wait_until_steady(left, CURE_TIMEOUT_S if traffic.failing().isdisjoint(done) else 0, since=now)
            left &= traffic.failing()
            helped |= {name: name not in left for name in done}
        self.broken |= left
        return helped

    def _restart_dependencies(
        self, application: Application, stuck: set[str], restarted: Collection[str]
    ) -> dict[str, set[str]]:
        """Restart the `stuck` services and their dependencies one by one, until none is stuck any more.

        The services in `restarted` are skipped. Return, for each service that was tried, the services that its restart
        has cured.
        """
        cured: dict[str, set[str]] = {}
        roots = [name for name in stuck if application.is_root(name, stuck)]
        for name in self._candidates(application.nearest_first(roots), {*restarted, *application.failing}):
            if not (left := self._relieve(stuck.difference(self.just_relieved, *cured.values()))):
                break
            if not self._try_restart(application, name):
                return cured | {name: set()}
            self.traffic.wait_until_steady(left, CURE_TIMEOUT_S, since=clock.now())
            cured[name] = left - self.traffic.failing()
        return cured

    def _settle(
        self, application: Application, trial: Trial, until: float
    ) -> tuple[dict[str, Settlement], dict[str, str]]:
        """Check the work that was accepted up to the time `until`, and try to cure the journeys that keep losing work.

        Return two mappings by the name of a journey: the result of the check, and the service whose restart made the
        journey's work succeed again.
        """
        # A stalled journey with known services needs no result, because those services get no more faults. If its
        # services are unknown, this fault may have hit them, so its work is reported as impossible to judge.
        traffic, skipped = self.traffic, {*self.stalled, *self.traffic.given_up}
        work = {name: Settlement(0, 0, STALLED) for name in tuple(self.stalled) if not traffic.entries(name)}
        # Damage that is confirmed already does not get the whole `redelivery_s` again.
        loses_work = _is_known_to_lose_work(application, trial.fault)
        known_cures, lost = _known_cures(application, trial.fault), _taken_away(trial.fault)
        as_before = (name for name in traffic.journeys if (name, lost) in self.cured_after)
        has_known_cure = {name for name in as_before if self.cures.get(name) in known_cures}
        hurried = (set(traffic.journeys) if loses_work else has_known_cure) - skipped
        checked_from = clock.now()
        work |= traffic.settle(until, skipped | hurried)
        work |= traffic.settle_again(hurried, until) if hurried else {}
        losing = _losing(work)
        # Work from before this time is not checked after the next fault. The work of the new calls is checked, so that
        # the next fault has something stored that it can lose.
        self._note_disturbance(clock.now() if losing else trial.healthy)
        # A known stall needs no large sample, if it shows in the calls that were accepted during that check.
        relapsed = _losing(traffic.settle_again(has_known_cure & losing.keys(), clock.now(), checked_from))
        # To tell whether a journey still loses work, wait for so many new calls that `EXPECTED_LOSSES` would be lost.
        samples = {
            name: ceil(EXPECTED_LOSSES * each.accepted / each.lost) for name, each in (losing | relapsed).items()
        }

        def stalled(journeys: Collection[str]) -> set[str]:
            return traffic.stalled({name: samples[name] for name in journeys}, clock.now())

        # The calls that were accepted while the earlier ones were checked are the first sample.
        unknown = {name: size for name, size in samples.items() if name not in relapsed}
        first_sample = {*relapsed, *traffic.stalled(unknown, checked_from, has_known_cure)}
        if first_sample:  # a worker that only can't keep up with our calls catches up in a pause
            self._relieve(first_sample)
            done = {name: each for name, each in traffic.settle_again(first_sample, until).items() if _is_done(each)}
            for names in (self.relieved, self.just_relieved):
                names.update(done)
            work, first_sample = work | done, first_sample - done.keys()
        resumed, incurable = self._search_cure(application, trial, first_sample, stalled)
        self.stalled |= incurable
        # Work that seemed lost may only have been waiting for the restarted service, so check it again.
        if resumed:
            # Only a service that is known to lose work may be blamed for work that has not had all its time.
            to_await = {
                name for name in hurried & resumed.keys() if not _loses_work(application.services[resumed[name]])
            }
            again = traffic.settle_again(resumed.keys() - to_await, until)
            again |= traffic.settle(until, set(traffic.journeys) - to_await) if to_await else {}
            work |= {name: again[name] for name in resumed if again[name].lost < work[name].lost}
        if undecided := (hurried & losing.keys()) - resumed.keys():
            if loses_work:
                work |= {name: work[name]._replace(lost=0, problem=KNOWN_LOSS) for name in undecided}
            else:  # this is not the known damage
                work |= traffic.settle(until, set(traffic.journeys) - undecided)
        return work, resumed

    def _correct(self, application: Application, trial: Trial, losing: set[str], until: float) -> dict[str, str]:
        """Restart callers of the fault's victims, to see whether the failed checks of the `losing` journeys then pass.

        `losing` names the journeys whose accepted work seems to be lost. If their checks pass after a restart, the work
        was not lost, and the caller only had stale state such as a cache. Return, for each such journey, the caller
        whose restart has helped. A restart that helps no journey is not tried again after a fault on the same
        dependencies.
        """
        corrected: dict[str, str] = {}
        hit = {name for victim in trial.fault.victims for name in application.origins(trial.fault, victim)}
        callers = sorted(_curable(application, trial.fault) - hit)
        for name in self._candidates(callers, {*trial.restarted, *application.failing}):
            hit_dependencies = frozenset(hit & application.needs(name, with_soft=True))
            attempt = name, hit_dependencies
            still_losing = losing - corrected.keys()
            journeys = {
                journey for journey in still_losing if application.may_need(self.traffic.entries(journey), [name])
            }
            if journeys and attempt not in self._no_correction and self._try_restart(application, name):
                rechecked = self.traffic.settle_again(journeys, until)
                corrected |= {journey: name for journey, work in rechecked.items() if _is_done(work)}
                if name not in corrected.values():
                    self._no_correction.add(attempt)
        return corrected

    def _revive(self, application: Application, trial: Trial) -> tuple[dict[str, str], set[str]]:
        """Cure the journeys that keep failing although their services look healthy.

        Return whose restart has cured each journey, and those that nothing has cured.
        """
        broken = self.broken.intersection(trial.failing)
        journeys = (requests for requests in trial.requests if requests.journey and requests.is_failing)
        failed = {journey.name for journey in journeys if not application.may_need(journey.entries, broken)}
        if not failed:
            return {}, set()
        failing = partial(self.traffic.failing_journeys, timeout_s=CURE_TIMEOUT_S)
        # If services were just restarted, give the journeys time to recover. One that does is credited to the service
        # that cured it after an earlier fault, if that service was among the restarted ones.
        left = failing(failed, timeout_s=CURE_TIMEOUT_S if trial.restarted else 0)
        as_before = {name: self.cures[name] for name in failed - left if self.cures.get(name) in trial.restarted}
        cured, left = self._search_cure(application, trial, left, failing)
        return as_before | cured, self._relieve(failing(left))

    def _search_cure(
        self, application: Application, trial: Trial, broken: set[str], still_broken: Callable[[set[str]], set[str]]
    ) -> tuple[dict[str, str], set[str]]:
        """Restart one service after another until the `broken` journeys work again.

        Return the service that has cured each journey, and the journeys that remain broken.
        """
        cured: dict[str, str] = {}
        entries = [self.traffic.entries(journey) for journey in broken]
        earlier = {self.cures[journey] for journey in broken if journey in self.cures}
        likeliest_first = _possible_cures(application, trial.fault, entries, earlier)
        spared = {*trial.restarted, *application.failing}
        untried = set(likeliest_first) - spared
        # If a broken journey connects to only one service, that service counts as unhealthy. It may then be restarted
        # even if the plan has no rollout of it.
        unhealthy = {name for known in entries if len(known) == 1 for name in known}
        for name in self._candidates(likeliest_first, spared, unhealthy):
            broken -= (failing := broken & self._failing_journeys()) - self._relieve(failing)
            if not broken or not self._try_restart(application, name):
                break
            untried.remove(name)
            cured |= dict.fromkeys(broken - still_broken(broken), name)
            broken = broken - cured.keys()
        self.cures |= cured
        self.cured_after.update((journey, _taken_away(trial.fault)) for journey in cured)
        if not untried:
            self._searched_in_vain |= broken
        return cured, broken

    def _candidates(
        self, names: Iterable[str], spared: Collection[str], unhealthy: Collection[str] = ()
    ) -> Iterator[str]:
        for name in names:
            if (name in self.rolled_out or name in unhealthy) and name not in spared and self.has_time():
                yield name

    def _try_restart(self, application: Application, name: str) -> bool:
        progress.record(f"restarting {name}, to see whether that helps")
        self._tried.add(name)
        callers = [call.caller for call in application.calls if call.breaks_caller and call.dependency == name]
        testable = [caller for caller in callers if not application.services[caller].unsupported_reason]
        return all(self._restart(application, service) for service in (name, *testable))

    def _restart(self, application: Application, name: str) -> bool:
        self.restarted.add(name)
        self._has_paused = False
        try:
            for app in application.services[name].apps:
                health.restart(self.settings, app, self.was_interrupted)
        except ClusterError as error:
            self.problems.append(str(error))
            return False
        finally:
            self._note_disturbance(clock.now())
        return not self.was_interrupted()


def _is_done(work: Settlement) -> bool:
    return not (work.lost or work.problem)


def _losing(work: Mapping[str, Settlement]) -> dict[str, Settlement]:
    return {name: settlement for name, settlement in work.items() if settlement.lost and not settlement.problem}


def _is_known_to_lose_work(application: Application, fault: PlannedFault) -> bool:
    """Return whether any work that the fault loses would be blamed on services that are confirmed to lose work."""
    origins = [application.services[name] for victim in fault.victims for name in application.origins(fault, victim)]
    return not fault.hits_nodes and all(map(_loses_work, origins))


def _loses_work(service: Service) -> bool:
    return Invariant.INTEGRITY in service.violates


def _taken_away(fault: PlannedFault) -> frozenset[str]:
    return frozenset(test.dependency or test.service for test in fault.tests)


def _known_cures(application: Application, fault: PlannedFault) -> set[str]:
    return {name for name in _curable(application, fault) if application.services[name].violates.intersection(LASTING)}


def _possible_cures(
    application: Application, fault: PlannedFault, entries: Sequence[Collection[str]], earlier: Collection[str]
) -> list[str]:
    """Return the services whose restart may cure some broken journeys, the likeliest first.

    The services in `earlier` have cured these journeys before. Last come the callers that the fault should not have
    disturbed, such as a worker that got stuck late after an earlier fault.
    """
    curable = _curable(application, fault)
    disturbed = {name for name in curable if any(application.may_need(known, [name]) for known in entries)}
    connected = application.connected_to({entry for known in entries for entry in known})
    undisturbed = (connected & _callers(application)) - application.affected(fault)
    likeliest_first = sorted(
        disturbed or curable,
        key=lambda name: (name not in earlier, bool(application.services[name].app.service), name),
    )
    return [*likeliest_first, *sorted(undisturbed)]


def _curable(application: Application, fault: PlannedFault) -> set[str]:
    """Return the services that a restart may cure after this fault."""
    replaced = fault.victims if fault.procedure.replaces_pods else ()
    victims = fault.victims if fault.procedure.hits is Hits.ITSELF else ()
    return (application.affected(fault) & _callers(application)).union(victims).difference(replaced)


def _callers(application: Application) -> set[str]:
    return {call.caller for call in application.calls if not application.services[call.caller].unsupported_reason}
