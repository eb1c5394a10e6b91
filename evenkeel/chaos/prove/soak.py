"""Runs experiments in random order for a given time. The same seed gives the same order.

Only faults that declare it (`Disruption.soak_safe`) are chosen: etcd keeps its quorum and one replica keeps serving.
"""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import Callable, Collection, Sequence

import msgspec

from evenkeel.chaos.faults import experiment
from evenkeel.chaos.faults.catalogue import fault as find
from evenkeel.chaos.result import Result
from evenkeel.kube.clusters.cluster import Capability

TIME_IS_UP = "time is up"
INTERRUPTED = "interrupted"
NO_CANDIDATES = "no experiment can run on this cluster"


class Candidate(msgspec.Struct, frozen=True, order=True):
    """An experiment with one of its targets, from which a soak run draws."""

    fault: str
    experiment: str
    target: str

    def __str__(self) -> str:
        return f"{self.fault} {self.experiment} --target {self.target}"


class LongestOutage(msgspec.Struct, frozen=True, kw_only=True):
    """The longest outage of one kind of target across all experiments."""

    seconds: float
    experiment: str
    cut_short: bool = False  # `seconds` is a lower bound


class Summary(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a soak."""

    seed: int
    candidate_count: int = msgspec.field(name="drawn_from")
    experiment_count: int = msgspec.field(name="ran")
    verdicts: dict[str, int]
    # By kind of target, for those with a recovery objective.
    longest_outages: dict[str, LongestOutage] = msgspec.field(name="worst")
    not_passed: list[str]
    end_reason: str = msgspec.field(name="ended")


def candidates(capabilities: Collection[Capability]) -> list[Candidate]:
    """Return the faults that are suitable for a soak run, with each target that `capabilities` support.

    The list is sorted, so that a seed gives the same sequence on all clusters with the same candidates.
    """
    faults = [(find(definition.fault), name) for name, definition in experiment.load_all().items()]
    return sorted(
        Candidate(fault.id, name, target)
        for fault, name in faults
        if fault.disruption.soak_safe and not fault.disruption.total_loss
        for target in fault.targets
        if target not in fault.retried_targets and fault.requirements.capabilities_for(target) <= set(capabilities)
    )


def pick_experiment(seed: int, number: int, pool: Sequence[Candidate]) -> Candidate:
    """Return the candidate for round `number`. It depends only on the arguments."""
    digest = hashlib.sha256(f"{seed}/{number}".encode()).digest()
    return pool[int.from_bytes(digest, "big") % len(pool)]


def soak(
    pool: Sequence[Candidate], seed: int, run: Callable[[Candidate], Result], enough: Callable[[], str]
) -> tuple[list[Result], str]:
    """Run candidates until `enough` returns a reason to stop, or the cluster does not recover.

    Return the results and the reason why the soak run ended.
    """
    results: list[Result] = []
    while pool:
        if reason := enough():
            return results, reason
        candidate = pick_experiment(seed, len(results), pool)
        results.append(run(candidate))
        if results[-1].injected is not None and results[-1].healthy is None:
            return results, f"the cluster did not recover after {candidate}"
    return results, NO_CANDIDATES


def stop_reason(interrupted: bool, late: bool) -> str:
    """Return why no further experiment may start, or an empty string if one may."""
    return INTERRUPTED if interrupted else TIME_IS_UP if late else ""


def summary(seed: int, pool: Sequence[Candidate], results: Sequence[Result], ended: str) -> Summary:
    """Count the verdicts of a soak run, and find its longest outages."""
    worst: dict[str, LongestOutage] = {}
    for result in results:
        for target in result.targets:
            longest = worst.get(target.kind)
            if target.budget_s is not None and (longest is None or target.affected_s > longest.seconds):
                worst[target.kind] = LongestOutage(
                    seconds=target.affected_s,
                    experiment=f"{result.fault} {result.name}",
                    cut_short=target.cut_short,
                )
    return Summary(
        seed=seed,
        candidate_count=len(pool),
        experiment_count=len(results),
        verdicts=dict(Counter(outcome.verdict for outcome in results)),
        longest_outages=dict(sorted(worst.items())),
        not_passed=[
            f"{outcome.fault} {outcome.name}: {outcome.verdict}: {outcome.reason}"
            for outcome in results
            if outcome.verdict != "pass"
        ],
        end_reason=ended,
    )


def format_summary(result: Summary) -> str:
    """Return the summary as text for the terminal."""
    counted = ", ".join(f"{count} {verdict}" for verdict, count in sorted(result.verdicts.items())) or "none"
    totals = f"{result.experiment_count} experiments, chosen from {result.candidate_count}"
    lines = [f"soak with seed {result.seed}: {totals}: {counted}"]
    for kind, worst in result.longest_outages.items():
        bound = "at least " if worst.cut_short else ""
        lines.append(f"  longest outage of {kind}: {bound}{worst.seconds:.2f} s, in {worst.experiment}")
    lines += [f"  {line}" for line in result.not_passed]
    return "\n".join([*lines, f"  ended: {result.end_reason}"])
