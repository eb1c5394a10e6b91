"""Collects what the faults of a run have shown, and what they have left untested."""

from __future__ import annotations

import dataclasses
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from math import inf

from msgspec.structs import replace

from evenkeel.base.result.dependency_outcomes import DependencyOutcome
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row
from evenkeel.base.result.measurement import at_least_as_measured, measured_cell, worst_measurement
from evenkeel.base.result.model import timestamp
from evenkeel.base.result.plan import (
    Invariant,
    Omission,
    PlannedTest,
    PlanResult,
    Stage,
    Tested,
    Untested,
    Weakness,
    WeaknessKind,
)
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.base.result.services import Evidence
from evenkeel.base.result.verdict import merge
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.checks.verdict import excused, has_failed_integrity
from evenkeel.chaos.history.record import SetAside
from evenkeel.chaos.prove.judge import (
    advice,
    attribution,
    comparison,
    control_group,
    coverage,
    evidence,
    limits,
    needs,
    services,
    strengths,
)
from evenkeel.chaos.prove.judge.comparison import CellOutcome
from evenkeel.chaos.prove.judge.confirmation import LASTING, Weaknesses, with_acceptance
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.judge.repetition import is_repeated_by_rollback
from evenkeel.chaos.prove.judge.scene import Scene
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan.model import Application, PlannedFault, ServiceCall
from evenkeel.chaos.prove.plan.scenarios import JUDGED_BY_BLACKHOLE
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Result, Verdict
from evenkeel.report.plan import describe_weakness

MAX_ATTEMPTS = 3  # the most faults that a test gets without sharing them with other victims
NEVER_RESPONDED = "its requests fail without any fault; check its targetPort, its NetworkPolicies and `probes`"
NEW_PODS_FAIL = "the estimate counts on new pods, which do not work"
OVERLOADED = "the cluster was overloaded"
UNCLEAR = "its fault was overloaded, shared or disturbed by others, and there was no time to repeat it"


@dataclass
class Findings:
    weaknesses: Weaknesses = field(default_factory=Weaknesses)
    cells: list[CellOutcome] = field(default_factory=list)
    calls: dict[PlannedTest, DependencyOutcome] = field(default_factory=dict)
    tested: dict[PlannedTest, Tested] = field(default_factory=dict)
    unmeasured: dict[PlannedTest, Untested] = field(default_factory=dict)
    caveats: set[tuple[coverage.Caveat, str]] = field(default_factory=set)  # each with the service that it is about
    tested_by: dict[str, str] = field(default_factory=dict)  # by service, the real request that a fault has measured
    unsteady: set[str] = field(default_factory=set)  # services that have failed before a fault
    overloads: int = 0
    lane_overloads: int = 0  # those while several lanes had faults
    _overloaded_until: float = -inf
    _conclusions: list[Conclusion] = field(default_factory=list)
    _results: list[Result] = field(default_factory=list)  # of `_conclusions`, without the checks for weaknesses
    _blackholed: dict[tuple[str, str], ServiceCall] = field(default_factory=dict)  # the calls that have had a blackhole
    _steady: set[str] = field(default_factory=set)  # services that have responded
    _unclear: set[PlannedTest] = field(default_factory=set)  # their fault was overloaded, starved or disturbed
    _attempts: Counter[PlannedTest] = field(default_factory=Counter)
    _disturbed: Counter[PlannedTest] = field(default_factory=Counter)  # faults during which others changed the victim
    _faults: dict[PlannedTest, tuple[int, ...]] = field(default_factory=dict)  # their indexes in `experiments`
    _measured_cells: dict[PlannedTest, Cell] = field(default_factory=dict)

    @property
    def experiments(self) -> list[Result]:
        """The result of each fault, with a check for each weakness that it has shown."""
        judged = [(weakness, _verdict_of(weakness)) for weakness in self.weaknesses.merged()]
        judged += [(weakness, UNKNOWN) for weakness in self.weaknesses.unconfirmed()]
        return [
            conclusion.with_facts(
                weaknesses=tuple(
                    _check(weakness, verdict) for weakness, verdict in judged if index in weakness.experiments
                )
            ).result()
            for index, conclusion in enumerate(self._conclusions)
        ]

    def plan_result(self, untested: list[Untested], notes: Sequence[str] = ()) -> PlanResult:
        """A test that got no time counts as not measured if it did have a fault whose result was set aside."""
        untested = [
            Untested(omitted.test, Omission.NOT_MEASURED, UNCLEAR)
            if omitted.omission is Omission.NO_TIME and omitted.test in self._unclear
            else omitted
            for omitted in untested
        ]
        return PlanResult(
            tested=[replace(each, experiments=self._faults.get(test, ())) for test, each in self.tested.items()],
            untested=[replace(each, experiments=self._faults.get(each.test, ())) for each in untested],
            weaknesses=self.weaknesses.merged(),
            unconfirmed=self.weaknesses.unconfirmed(untested),
            notes=list(notes),
        )

    def pending(self, tests: Iterable[PlannedTest]) -> list[PlannedTest]:
        new = (test for test in tests if test not in self.tested and test not in self.unmeasured)
        return list(dict.fromkeys([*self.weaknesses.suspected, *new]))

    @property
    def exclusive(self) -> set[PlannedTest]:
        """The tests whose next fault must be the only one in the cluster.

        The faults of other lanes take CPU time, which can fail requests. That does not explain damage that lasts until
        a restart, lost work or a killed pod, so those may be confirmed beside other faults.
        """
        lasting = {
            test
            for test, occurrences in self.weaknesses.suspected.items()
            if all(seen.weakness.invariant in LASTING or seen.weakness.was_killed for seen in occurrences)
        }
        return (self.weaknesses.alone - lasting) | self._unclear

    def with_lessons(self, application: Application) -> Application:
        """Return the application with what the faults so far have shown about its services and calls."""
        breaking = {
            (weakness.service, weakness.dependency)
            for weakness in self.weaknesses.confirmed
            if (weakness.invariant, weakness.kind) == (Invariant.RECOVERY, WeaknessKind.NO_RECOVERY)
        }
        calls = [
            dataclasses.replace(
                call,
                serves=self._blackholed.get(call.ends, call).serves,
                not_needed_by=self._blackholed.get(call.ends, call).not_needed_by,
                breaks_caller=call.ends in breaking,
            )
            for call in application.calls
        ]
        services = dict(application.services)
        for weakness in self.weaknesses.merged():
            if weakness.invariant and not weakness.accepted_by and (service := services.get(weakness.service)):
                violates = service.violates | {weakness.invariant}
                services[weakness.service] = dataclasses.replace(service, violates=violates)
        max_starts = max(1, application.max_starts >> self.overloads)
        return dataclasses.replace(application, services=services, calls=calls, max_starts=max_starts)

    def with_measurements(self, estimates: Matrix) -> Matrix:
        """Return the failure matrix in which each tested cell shows the worst measurement instead of the estimate.

        No other cell is left better than what a fault has measured for it.
        """
        rows = [replace(row, cells=[self._final_cell(row, cell) for cell in row.cells]) for row in estimates.rows]
        return replace(estimates, rows=rows, evaluated=False)  # only the tested cells decide the verdict

    def _final_cell(self, row: Row, estimate: Cell) -> Cell:
        """Return the cell to report: the measured one if there is one, and never better than any measurement."""
        if estimate.effect in (Effect.OK, Effect.PART) and row.name in self.unsteady - self._steady:
            return Cell(scenario=estimate.scenario, effect=Effect.UNKNOWN, reason=NEVER_RESPONDED)
        defect = WeaknessKind.NEW_PODS_FAIL, row.name, ""
        if estimate.effect in (Effect.OK, Effect.PART) and any(
            each.key == defect for each in self.weaknesses.confirmed
        ):
            return Cell(scenario=estimate.scenario, effect=Effect.UNKNOWN, reason=NEW_PODS_FAIL)
        cell = self._measured_cells.get(PlannedTest(row.name, estimate.scenario), estimate)
        return at_least_as_measured(row, cell, self._results)

    def add(self, application: Application, fault: PlannedFault, shown: Conclusion, trial: Trial | None) -> None:
        """Diagnose one fault, and update the weaknesses and the results of its tests.

        `application` is the state before the fault, and `trial` is None if the fault did not run to its end. If
        somebody else interfered or the cluster was overloaded, a bad result blames no service, and its tests usually
        get another fault.
        """
        if len(fault.victims) == 1:
            self._attempts.update(fault.tests)
        self._faults |= {test: (*self._faults.get(test, ()), len(self._results)) for test in fault.tests}
        tested_by_own_probes = {
            service.name: service.detail for service in shown.measured.services if service.evidence is Evidence.TESTED
        }
        shown = replace(shown, measured=replace(shown.measured, services=[]))  # only the plan knows whom users call
        result = shown.result()
        if result.interference and result.verdict is not PASS:
            self._repeat_undisturbed(fault, shown, result.reason)
            return
        if trial is None:
            self._add_unfinished(fault, shown)
            return

        self.unsteady.update(trial.unsteady)
        self._steady.update(requests.service for requests in trial.requests)
        rows = [service.row for service in application.services.values()]
        outcomes = comparison.compare(rows, fault.tests, result) if fault.scenario else []
        occurrences = diagnose(trial, application)
        occurrences += limits.exceeded(application, trial, outcomes, occurrences)
        occurrences = [with_acceptance(application, occurrence) for occurrence in occurrences]
        occurrences = _with_one_culprit([_with_support(application, trial, seen) for seen in occurrences])

        # Set the result aside if something other than the application may have caused it.
        if result.interference and occurrences:
            self._repeat_undisturbed(fault, shown, excused(result.interference).reason)
            return
        shown = attribution.with_explanations(shown, trial, occurrences)
        has_new_weakness = any(self.weaknesses.known(occurrence.weakness) is None for occurrence in occurrences)
        is_news = shown.result().verdict is FAIL or has_new_weakness
        if is_news and (overload := control_group.overload(trial, application)):
            self.overloads += not trial.has_overlapped
            self.lane_overloads += trial.has_overlapped and trial.injected > self._overloaded_until  # once for all
            self._overloaded_until = trial.ended
            self._discard(trial, shown, f"{OVERLOADED}: {overload}")
            return

        self._keep(replace(shown, notes=(*shown.notes, *(outcome.check for outcome in outcomes))))
        self._add_cells(rows, outcomes)
        self.weaknesses.losses.add(occurrences)
        for test in dict.fromkeys([*fault.tests, *(occurrence.test for occurrence in occurrences)]):
            seen = [occurrence for occurrence in occurrences if occurrence.test == test]
            if test in fault.tests:
                self._conclude(
                    application, trial, test, seen, [outcome for outcome in outcomes if outcome.test == test]
                )
            else:
                self.suspect(application, seen)
        self._conclude_known(application)
        concluded = {test.service for test in fault.tests if test in self.tested}
        self.tested_by |= {name: tested_by_own_probes[name] for name in concluded & tested_by_own_probes.keys()}
        # A fault must not pass if it measured none of its tests, because their requests failed already before it.
        in_vain = (test for test in fault.tests if test.service in trial.unsteady)
        omissions = [self.unmeasured[test] for test in in_vain if test in self.unmeasured]
        if self._results[-1].verdict is PASS and 0 < len(omissions) == len(fault.tests):
            self._results.pop()
            self._keep(self._conclusions.pop().with_facts(refusals=(omissions[0].reason,)))

    def _add_unfinished(self, fault: PlannedFault, shown: Conclusion) -> None:
        """Give up the tests of a fault that ended early. In an overload, even a new pod's crash blames no service."""
        result = shown.result()
        reason, overload = bare_reason(result), control_group.cpu_overload(result.cpu_wait)
        if overload and result.verdict is FAIL and not has_failed_integrity(shown.record):
            reason = f"{OVERLOADED}: {overload}; {reason}"
            shown = shown.with_facts(set_aside=SetAside(reason, is_repeated=False, is_overload=True))
        self._keep(shown)
        for test in fault.tests:
            self.give_up(test, reason)

    def add_without_fault(self, application: Application, occurrence: Occurrence, tests: Iterable[PlannedTest]) -> None:
        """Conclude `tests` with a weakness that has shown before their faults, which therefore must not run."""
        occurrence = with_acceptance(application, occurrence)
        weakness = replace(self.weaknesses.complete(application, occurrence), fault="")
        self.weaknesses.confirmed.append(weakness)
        for test in tests:
            self.unmeasured.pop(test, None)
            revision = application.revision(test)
            self.tested[test] = Tested(test=test, at=timestamp(), verdict=_verdict_of(weakness), revision=revision)

    def _conclude_known(self, application: Application) -> None:
        """Spare a test its repetition, if another fault has confirmed all that it has shown.

        Mere advice does not conclude a test, because its fault may have left something unmeasured.
        """
        weaknesses = self.weaknesses
        for test, occurrences in list(weaknesses.suspected.items()):
            known = [None if seen.rivals else weaknesses.known(seen.weakness) for seen in occurrences]
            if all(known) and not all(seen.weakness.is_advice for seen in occurrences):
                self.suspect(application, weaknesses.suspected.pop(test))  # which adds them to what is known
                verdict = merge([_verdict_of(weakness) for weakness in known if weakness])
                finished = self._results[occurrences[0].weakness.experiments[0]].finished or ""
                self.tested[test] = Tested(test=test, at=finished, verdict=verdict, revision=application.revision(test))
                self.unmeasured.pop(test, None)

    def _keep(self, conclusion: Conclusion) -> None:
        self._conclusions.append(conclusion)
        self._results.append(conclusion.result())

    def suspect(self, application: Application, occurrences: Iterable[Occurrence]) -> None:
        for occurrence in occurrences:
            may_repeat = self._attempts[occurrence.test] < MAX_ATTEMPTS
            self.weaknesses.add(application, occurrence, latest=len(self._results) - 1, may_repeat=may_repeat)

    def _conclude(
        self,
        application: Application,
        trial: Trial,
        test: PlannedTest,
        seen: list[Occurrence],
        cells: Sequence[CellOutcome],
    ) -> None:
        """Record the result of the latest fault for one test: tested, not measured, or in need of another fault.

        `seen` has the weaknesses that this fault showed for it, and `cells` has its measured cells of the failure
        matrix. The test stays pending, and gets another fault, if other lanes or other victims of the same fault may
        have hidden its result, or if a weakness must be repeated.
        """
        alone = self.weaknesses.alone  # the tests whose next fault must hit no other victim
        if not seen and coverage.was_starved_by_lanes(application, trial, test):
            alone.add(test)
            self._unclear.add(test)
            return
        if not seen and test not in alone and coverage.may_show_more_alone(application, trial, test):
            alone.add(test)
            return
        is_harmless = all(occurrence.weakness.is_advice for occurrence in seen)
        if is_harmless and coverage.was_masked(application, trial, test):
            return
        is_waived = any(limits.is_accepted_doubt(application, cell) for cell in cells)
        doubts = [] if is_waived else [cell.doubt for cell in cells]
        omission = coverage.omission(application, trial, test, self._results[-1], doubts)
        is_unmeasured = omission is not None and omission.omission is Omission.NOT_MEASURED
        if test.stage is Stage.AWAY_AT_START and not is_unmeasured:
            omission = self._doubt_about_start(application, trial, test) or omission
        if test.stage in JUDGED_BY_BLACKHOLE:
            omission = omission or self._doubt_about_isolation(application, trial, test)
        verdicts = [self._results[-1].verdict]
        if is_waived:
            verdicts.append(Verdict.WAIVED)
        verdicts += self.weaknesses.compare_repetition(application, test, seen, omission)
        self.suspect(application, seen)
        if test.stage is Stage.BLACKHOLE:
            self._add_call(application, trial, test, is_measured=omission is None)
        if test in self.weaknesses.suspected:
            return  # the repetition will decide
        known = [self.weaknesses.known(occurrence.weakness) for occurrence in seen]
        verdicts += [UNKNOWN if weakness is None else _verdict_of(weakness) for weakness in known]
        self.tested.pop(test, None)
        self.unmeasured.pop(test, None)
        if omission and is_harmless:
            self.unmeasured[test] = omission
        else:
            self.caveats |= {(caveat, test.service) for caveat in coverage.caveats(application, trial, test)}
            for name, request in services.tested_by(application, trial, test):
                self.tested_by.setdefault(name, request)
            revision = application.revision(test)
            self.tested[test] = Tested(
                test=test, at=self._results[-1].finished or "", verdict=merge(verdicts), revision=revision
            )
        self._skip_pointless(application, trial, test)

    def _doubt_about_start(self, application: Application, trial: Trial, test: PlannedTest) -> Untested | None:
        """Return why the fault has not shown whether the caller can start without its dependency, or None if it has."""
        call = application.call(test)
        if any(pod.ready and pod.ready[0] <= trial.lifted for pod in trial.new_pods(call.caller)):
            return None
        if not advice.started_without(trial, application, call):
            return Untested(test, Omission.NOT_MEASURED, "the dependency came back before a new pod had time to start")
        if call.ends in self._blackholed:
            return None
        if reason := application.unavailable.get(Stage.BLACKHOLE):
            return Untested(test, Omission.NOT_APPLICABLE, reason)
        reason = "a new pod did not start, and no silence has shown whether it can serve alone"
        return Untested(test, Omission.NOT_MEASURED, reason)

    def _doubt_about_isolation(self, application: Application, trial: Trial, test: PlannedTest) -> Untested | None:
        scene = Scene.of_call(trial, application, test)
        has_failures = any(map(trial.failures, (*trial.of([scene.service]), *scene.own_clients)))
        if not has_failures or application.call(test).ends in self._blackholed:
            return None
        reason = "requests failed, and no silence has shown whether they need the dependency"
        return Untested(test, Omission.NOT_MEASURED, reason)

    def _skip_pointless(self, application: Application, trial: Trial, test: PlannedTest) -> None:
        """Mark the pending tests whose faults can't show anything new as unsupported, so that they get no fault.

        Those are the other faults on a call that no request makes, and further abrupt losses of a dependency from which
        the caller is already known not to recover. Nor is a process killed in a container that can't restart.
        """
        if test.stage is Stage.BLACKHOLE and trial.fault.victim_of(test) in trial.unused:
            unused = application.call(test)
            # Another workload of the caller may still need the dependency.
            is_needed = unused.to_pods or test.workload
            losses = [] if is_needed else application.by_workload(unused.test(application.loss_stage(unused)))
            for other in (*(replace(test, stage=stage) for stage in JUDGED_BY_BLACKHOLE), *losses):
                self.unmeasured[other] = Untested(other, Omission.UNSUPPORTED, coverage.UNUSED)
        process = replace(test, stage=Stage.PROCESS)
        if test.stage is Stage.CRASH and self._stays_broken(test) and process in self._untried(application):
            reason = "it already stays broken after a crash; fix that first"
            self.unmeasured[process] = Untested(process, Omission.UNSUPPORTED, reason)
        for call in self.with_lessons(application).calls:
            stages = map(call.test, (application.loss_stage(call), Stage.LOST_RESPONSES))
            for abrupt in (of_workload for stage in stages for of_workload in application.by_workload(stage)):
                is_broken = call.breaks_caller or call.ends in self.weaknesses.stalling
                if is_broken and self.pending([abrupt]) and abrupt not in self.weaknesses.suspected:
                    reason = "it already stays broken after another fault on that dependency; fix that first"
                    self.unmeasured[abrupt] = Untested(abrupt, Omission.UNSUPPORTED, reason)

    def _untried(self, application: Application) -> set[PlannedTest]:
        return set(self.pending(application.tests())) - self.weaknesses.suspected.keys()

    def _stays_broken(self, test: PlannedTest) -> bool:
        """Return whether the latest fault has confirmed that the test's service does not recover by itself."""
        own = WeaknessKind.NO_RECOVERY, test.service, ""
        return any(
            (weakness.kind, weakness.service, weakness.dependency) == own and not weakness.accepted_by
            for weakness in self.weaknesses.confirmed
            if len(self._results) - 1 in weakness.experiments
        )

    def give_up(self, test: PlannedTest, reason: str, omission: Omission = Omission.NOT_MEASURED) -> None:
        if test in self.weaknesses.suspected:
            reason = f"its fault could not be repeated: {reason}"
            self.weaknesses.give_up(test, reason)
        self.tested.pop(test, None)
        self.unmeasured[test] = Untested(test, omission, reason)

    def _discard(self, trial: Trial, shown: Conclusion, reason: str) -> None:
        """Keep the result of a fault that overloaded the cluster, but blame no service for it.

        Its tests get another fault with fewer victims, unless they have had too many attempts. Other lanes never
        cost a test its last attempt.
        """
        fault = trial.fault
        self._unclear.update(fault.tests)
        # An overload halves the number of workloads that may start pods at once. That does not shrink a packet filter,
        # which starts no pods, so each of its tests gets a fault of its own.
        if fault.procedure.is_held:
            self.weaknesses.alone.update(fault.tests)
        given_up = [
            test for test in fault.tests if self._attempts[test] >= MAX_ATTEMPTS - 1 and not trial.has_overlapped
        ]
        for test in given_up:
            self.give_up(test, reason)
        self._keep(shown.with_facts(set_aside=SetAside(reason, is_repeated=not given_up, is_overload=True)))

    def _repeat_undisturbed(self, fault: PlannedFault, shown: Conclusion, reason: str) -> None:
        """Keep the result of a fault with which somebody else has interfered, but blame no service for it.

        Each test gets another fault, unless it has been disturbed `MAX_ATTEMPTS` times, the fault was stopped, or
        the cluster has not healed.
        """
        if len(fault.victims) == 1:
            # `add` has counted this fault as an attempt, but a disturbed one must not use up the repetitions.
            self._attempts.subtract(fault.tests)
        self._disturbed.update(fault.tests)
        self._unclear.update(fault.tests)
        if not fault.hits_nodes:
            self.weaknesses.alone.update(fault.tests)
        result = shown.result()
        is_final = bool(result.stop_reason or (result.injected and not result.healed))
        given_up = [test for test in fault.tests if is_final or self._disturbed[test] >= MAX_ATTEMPTS]
        for test in given_up:
            self.give_up(test, reason)
        reason = reason if given_up else f"to be repeated, because {result.interference}"
        self._keep(shown.with_facts(set_aside=SetAside(reason, is_repeated=not given_up)))

    def _add_cells(self, rows: Sequence[Row], outcomes: Sequence[CellOutcome]) -> None:
        self.cells += outcomes
        for row in rows:
            for cell in row.cells:
                worst = worst_measurement(row, cell, self._results)
                if worst is not None and worst.experiment_number == len(self._results):
                    measured = measured_cell(row, cell, self._results, current=True)
                    self._measured_cells[PlannedTest(row.name, cell.scenario)] = measured

    def _add_call(self, application: Application, trial: Trial, test: PlannedTest, *, is_measured: bool) -> None:
        call, scene = application.call(test), Scene.of_call(trial, application, test)
        served = needs.served(trial, call.caller)
        self._blackholed[call.ends] = dataclasses.replace(
            call,
            serves=served.label if served else "",
            not_needed_by=frozenset(requests.name for requests in needs.independent(scene)),
        )
        if is_measured and (outcome := strengths.measure(scene)):
            self.calls[test] = outcome
            self._conclusions[-1].measured.dependencies.append(outcome)


def _with_support(application: Application, trial: Trial, occurrence: Occurrence) -> Occurrence:
    weakness = replace(
        occurrence.weakness,
        is_incurable=control_group.is_incurable(trial, application, occurrence),
        shares_service=occurrence.weakness.workload in application.services[occurrence.weakness.service].members,
    )
    is_repeated = is_repeated_by_rollback(application, trial, occurrence)
    supported = dataclasses.replace(
        occurrence, weakness=weakness, is_repeated=is_repeated, was_stopped=trial.was_stopped
    )
    return evidence.with_evidence(trial, supported)


def _with_one_culprit(occurrences: Sequence[Occurrence]) -> list[Occurrence]:
    """Return the occurrences so that all incurable ones of the same client share one weakness.

    A shared fault yields an occurrence for each victim that may have broken the client. The fault can't be repeated to
    tell the victims apart, so the first occurrence's weakness stands for all of them.
    """
    first: dict[str, Weakness] = {}
    merged = []
    for occurrence in occurrences:
        weakness = occurrence.weakness
        if weakness.is_incurable and occurrence.rivals and occurrence.requests:
            weakness = first.setdefault(occurrence.requests.name, weakness)
        merged.append(dataclasses.replace(occurrence, weakness=weakness))
    return merged


def _verdict_of(weakness: Weakness) -> Verdict:
    return Verdict.WAIVED if weakness.accepted_by else FAIL


def _check(weakness: Weakness, verdict: Verdict) -> Check:
    doubt = f". Not confirmed: {weakness.doubt}" if weakness.doubt else ""
    message = describe_weakness(weakness).removesuffix(".") + doubt
    return Check(name=weakness.kind, subject=weakness.service, verdict=verdict, message=message)
