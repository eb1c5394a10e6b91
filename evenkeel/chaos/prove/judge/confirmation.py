"""Decides when an occurrence counts as a weakness: usually once its fault has been repeated, and has shown it again."""

from __future__ import annotations

import dataclasses
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import ADVICE, Invariant, PlannedTest, Untested, Weakness, WeaknessKind
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.prove.judge.lost_work import Losses
from evenkeel.chaos.prove.judge.trial import Occurrence
from evenkeel.chaos.prove.plan.model import Application, own_victim
from evenkeel.chaos.prove.plan.scenarios import DNS, NODE
from evenkeel.chaos.result import PASS, UNKNOWN, Verdict

NOT_REPEATED = "it did not repeat"
LASTING = (Invariant.RECOVERY, Invariant.INTEGRITY)
_CAUSES_WITH_SYMPTOMS = {
    (WeaknessKind.READY_TOO_EARLY, WeaknessKind.FAILED_REQUESTS),
    (WeaknessKind.CUT_AT_SHUTDOWN, WeaknessKind.FAILED_REQUESTS),
    (WeaknessKind.COUPLED_LIVENESS, WeaknessKind.RESTARTS),
    (WeaknessKind.COUPLED_READINESS, WeaknessKind.NOT_ISOLATED),
    (WeaknessKind.SLOW_FALLBACK, WeaknessKind.NOT_ISOLATED),
    (WeaknessKind.MISSING_TIMEOUT, WeaknessKind.NOT_ISOLATED),
    (WeaknessKind.MISSING_TIMEOUT, WeaknessKind.NO_RECOVERY),
}


@dataclass
class Weaknesses:
    """The confirmed and the suspected weaknesses of a run so far.

    `complete` is called when an occurrence is confirmed. It returns the weakness to record, usually with a generated
    test.
    """

    complete: Callable[[Application, Occurrence], Weakness] = lambda _, occurrence: occurrence.weakness
    confirmed: list[Weakness] = field(default_factory=list)
    suspected: dict[PlannedTest, list[Occurrence]] = field(default_factory=dict)  # their faults are to be repeated
    alone: set[PlannedTest] = field(default_factory=set)  # tests that must not share a fault with other victims
    losses: Losses = field(default_factory=Losses)
    stalling: set[tuple[str, str]] = field(default_factory=set)  # each caller whose work stops, with what it had lost
    _unconfirmed: list[Weakness] = field(default_factory=list)
    # By the index of a shared fault, those of its victims that showed nothing when they were hit alone.
    _cleared: dict[int, set[str]] = field(default_factory=lambda: defaultdict(set))

    @property
    def confirming(self) -> set[PlannedTest]:
        """The pod kills that may spare a rollout its repetition, because they can do the same lasting damage."""
        return {
            replace(test, scenario=Scenario.POD)
            for test, occurrences in self.suspected.items()
            if test.kind is Scenario.ROLLOUT and all(map(_is_clear_damage, occurrences))
        }

    def merged(self) -> list[Weakness]:
        return self.losses.merged(self.confirmed)

    def unconfirmed(self, untested: Iterable[Untested] = ()) -> list[Weakness]:
        """Return the weaknesses that were seen but not confirmed, each with the reason as its `doubt`."""
        reasons = {omitted.test: omitted.reason for omitted in untested}
        waiting = [
            replace(occurrence.weakness, doubt=f"it was not repeated: {reasons.get(test, 'the run ended')}")
            for test, occurrences in self.suspected.items()
            for occurrence in occurrences
        ]
        return [
            weakness
            for weakness in (*self._unconfirmed, *waiting)
            if self.known(weakness) is None
            if not self.is_explained(weakness, by=self.confirmed)
        ]

    def is_explained(self, weakness: Weakness, *, by: Iterable[Weakness]) -> bool:
        return any(self.losses.explains(other, weakness) for other in by)

    def known(self, weakness: Weakness) -> Weakness | None:
        return next((confirmed for confirmed in self.confirmed if _is_same(confirmed, weakness)), None)

    def add(self, application: Application, occurrence: Occurrence, *, latest: int, may_repeat: bool) -> None:
        """Record an occurrence: merge it into a known weakness, confirm it, or ask for its fault to be repeated alone.

        It is confirmed at once if no restart has cured its damage,
        if it needs no repetition and no other victim of the same fault (its `rivals`) may be to blame, if the user has
        accepted it, or if an earlier fault did the same lasting damage.

        `latest` is the index of the latest fault. If the occurrence needs a repetition and `may_repeat` is false, the
        occurrence stays unconfirmed.
        """
        occurrence = with_acceptance(
            application, _with_experiments(occurrence, occurrence.weakness.experiments or [latest])
        )
        weakness = occurrence.weakness
        if known := self.known(weakness):
            known.experiments[:] = sorted({*known.experiments, *weakness.experiments})
            for scenario, seconds in weakness.outages.items():
                if weakness.outage_s(scenario) >= known.outage_s(scenario):
                    known.outages[scenario] = seconds
        elif weakness.is_incurable:
            self._confirm_incurable(application, occurrence)
        elif _needs_no_repetition(occurrence) and not occurrence.rivals:
            self._confirm(application, occurrence)
        elif weakness.is_excused:
            # The user already knows this weakness. A repetition that missed it would only make the result uncertain.
            self._confirm(application, occurrence)
        elif suspicion := self._suspected_damage(occurrence):
            self._confirm(
                application, _with_experiments(suspicion, [*suspicion.weakness.experiments, *weakness.experiments])
            )
        elif earlier := self._earlier_damage(occurrence):
            self._confirm(application, _as_intermittent(occurrence, earlier))
        elif may_repeat:
            self.suspected.setdefault(occurrence.test, []).append(occurrence)
            self.alone.add(occurrence.test)
        else:
            self._unconfirmed.append(replace(weakness, doubt="only the last repetition showed it"))

    def compare_repetition(
        self, application: Application, test: PlannedTest, seen: Sequence[Occurrence], omission: Untested | None
    ) -> list[Verdict]:
        """Confirm the suspected weaknesses of a test that its repeated fault has shown again (`seen`), and drop the
        rest.

        `omission` says why the repetition has not covered the test, if that is so. Return a verdict for each dropped
        suspicion, unless a rival may have caused it: PASS if another fault has already confirmed the weakness, and
        otherwise UNKNOWN.
        """
        verdicts = []
        for earlier in self.suspected.pop(test, []):
            again = next((occurrence for occurrence in seen if _is_same(occurrence.weakness, earlier.weakness)), None)
            if again is None and omission is None and self._rival_may_explain(earlier, is_clear=not seen):
                continue
            if again is None:
                doubt = f"its repetition showed nothing, because {omission.reason}" if omission else NOT_REPEATED
                self._unconfirmed.append(replace(earlier.weakness, doubt=doubt))
                verdicts.append(UNKNOWN if self.known(earlier.weakness) is None else PASS)
            elif self.known(earlier.weakness) is None:
                is_symptom = (earlier.weakness.kind, again.weakness.kind) in _CAUSES_WITH_SYMPTOMS
                # Keep the earlier occurrence if it named the cause, and the repetition showed only the symptom.
                best = earlier if is_symptom and not earlier.rivals else again
                best = dataclasses.replace(best, watch_s=earlier.watch_s, hold_s=max(earlier.hold_s, again.hold_s))
                self._confirm(application, _with_experiments(best, earlier.weakness.experiments))
        return verdicts

    def give_up(self, test: PlannedTest, doubt: str) -> None:
        self._unconfirmed += [replace(occurrence.weakness, doubt=doubt) for occurrence in self.suspected.pop(test, [])]

    def _suspected_damage(self, occurrence: Occurrence) -> Occurrence | None:
        """Return the same lasting damage from another fault, which still awaits its repetition."""
        faults = set(occurrence.weakness.experiments)
        suspicions = (seen for occurrences in self.suspected.values() for seen in occurrences)
        others = (seen for seen in suspicions if faults.isdisjoint(seen.weakness.experiments))
        same = (seen for seen in others if _is_clear_damage(seen) and _is_same(seen.weakness, occurrence.weakness))
        return next(same, None) if _is_clear_damage(occurrence) else None

    def _earlier_damage(self, occurrence: Occurrence) -> Weakness | None:
        """Return the same lasting damage from an earlier fault, whose own repetition did not confirm it.

        Failed requests are not confirmed in this way, because two shared faults may each have slowed the cluster down.
        """
        if occurrence.rivals or occurrence.weakness.invariant not in LASTING:
            return None
        return next((earlier for earlier in self._unconfirmed if _is_same(earlier, occurrence.weakness)), None)

    def _confirm(self, application: Application, occurrence: Occurrence) -> None:
        self.confirmed.append(self.complete(application, occurrence))
        if occurrence.is_stalled and not occurrence.weakness.accepted_by:
            self.stalling.add((occurrence.weakness.service, occurrence.test.dependency or occurrence.test.service))
        if occurrence.requests is not None and occurrence.requests.is_users and not occurrence.requests.entries:
            # The client is the user's own code, and it is unknown which services it calls. Its failures would put all
            # victims of a shared fault under suspicion. So later faults on the weak service, and on the victim that
            # showed the weakness, are not shared. A victim is a service or `caller=dependency`.
            hit = occurrence.weakness.service, own_victim(occurrence.test)
            self.alone |= {test for test in application.tests() if own_victim(test).partition("=")[0] in hit}

    def _confirm_incurable(self, application: Application, occurrence: Occurrence) -> None:
        """Confirm damage that no restart has cured.

        Its fault can't be repeated on a service that is still broken, so the evidence names every victim of that fault
        that may be the cause.
        """
        if occurrence.rivals:
            rivals = join_truncated(sorted(rival.replace("=", " -> ") for rival in occurrence.rivals))
            text = f"{occurrence.weakness.evidence}; the same fault also hit {rivals}, which may be the cause instead"
            occurrence = dataclasses.replace(occurrence, weakness=replace(occurrence.weakness, evidence=text))
        self._confirm(application, occurrence)

    def _rival_may_explain(self, earlier: Occurrence, *, is_clear: bool) -> bool:
        """Return whether another victim of a shared fault may have caused an occurrence that did not repeat.

        `is_clear` says that the occurrence's own victim showed nothing when it was hit alone, which is remembered. Once
        that is true of all victims of the fault, none of them explains the occurrence.
        """
        cleared = self._cleared[earlier.weakness.experiments[0]]
        if is_clear:
            cleared.add(own_victim(earlier.test))
        return bool(earlier.rivals) and not (is_clear and earlier.rivals <= cleared)


def with_acceptance(application: Application, occurrence: Occurrence) -> Occurrence:
    weakness, labels = occurrence.weakness, application.services[occurrence.weakness.service].labels
    accepted_by = weakness.accepted_by or application.acceptance.of_weakness(weakness, labels)
    if occurrence.is_advice and application.acceptance.accepts_advice:
        accepted_by = accepted_by or ADVICE
    return dataclasses.replace(occurrence, weakness=replace(weakness, accepted_by=accepted_by))


def _as_intermittent(occurrence: Occurrence, earlier: Weakness) -> Occurrence:
    weakness = replace(
        occurrence.weakness,
        experiments=sorted({*earlier.experiments, *occurrence.weakness.experiments}),
        evidence=f"{occurrence.weakness.evidence}; it does not happen in every such fault",
    )
    return dataclasses.replace(occurrence, weakness=weakness, is_intermittent=True)


def _is_clear_damage(occurrence: Occurrence) -> bool:
    """Return whether something stayed broken, right after a fault with only one possible cause.

    Work that was lost during a fault does not count, because each kind of fault loses another share of it.
    """
    return (occurrence.lasts or occurrence.is_stalled) and not (occurrence.rivals or occurrence.watch_s)


def _needs_no_repetition(occurrence: Occurrence) -> bool:
    """Return whether one fault is enough: the estimate or the rollback agrees with it, or it is clear advice.

    A fault that had to be stopped is not repeated either.
    """
    is_clear_advice = occurrence.weakness.is_advice and not occurrence.is_faint
    return occurrence.is_predicted or occurrence.is_repeated or occurrence.was_stopped or is_clear_advice


def _with_experiments(occurrence: Occurrence, indexes: Sequence[int]) -> Occurrence:
    return dataclasses.replace(occurrence, weakness=replace(occurrence.weakness, experiments=sorted(set(indexes))))


def _is_same(first: Weakness, second: Weakness) -> bool:
    """Return whether `second` is another occurrence of the weakness `first`.

    They are the same if they break the same invariant in the same service, after the loss of the same dependency. Their
    kinds may differ: one fault may show a cause, such as `ready-too-early`, and another only its symptom.
    """
    kinds = {first.kind, second.kind}
    if kinds == {WeaknessKind.LIMIT_EXCEEDED} and bool(first.accepted_by) != bool(second.accepted_by):
        return False  # an accepted outage does not excuse a longer one, or that of another scenario
    if first.is_advice and not second.is_advice:
        return False  # advice on a long timeout does not excuse a call that never ends
    if first.shares_service and second.shares_service and first.workload != second.workload:
        return False  # each workload behind a Service has its own defects
    if first.key == second.key:
        return True
    is_symptom = any(kinds == set(pair) for pair in _CAUSES_WITH_SYMPTOMS)
    # A DNS failure takes away every dependency that is called by name, so it matches any named dependency. A node
    # failure may also take one of the service's own pods, so it even matches a weakness without a dependency.
    dependencies = {first.dependency, second.dependency}
    includes_other = NODE in dependencies or (DNS in dependencies and "" not in dependencies)
    is_same_loss = len(dependencies) == 1 or (includes_other and first.accepted_by == second.accepted_by)
    is_same_place = first.service == second.service and is_same_loss
    return is_same_place and first.invariant is second.invariant and (len(kinds) == 1 or is_symptom)
