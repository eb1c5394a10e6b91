"""Divides the time of a saved run among the cluster, the faults, waits, repairs and Evenkeel's overhead.

The time of each fault and each repair is summed, also where they overlap. The time in which neither ran is added once.
A history does not say what the run did in such a gap, so the gap is named after what came before it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from math import inf, isfinite
from pathlib import Path
from typing import NamedTuple

from evenkeel.base.result.model import parse_timestamp
from evenkeel.chaos.faults.pods.rolling_update import RollingUpdate
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.pod_lives import PodLife
from evenkeel.chaos.prove.judge.fault_history import PlanSection
from evenkeel.chaos.replay import SECTIONS
from evenkeel.report import runs

SHARES = CLUSTER, HOLDING, WAITING, REPAIRING, OVERHEAD = (
    "the cluster's own work",
    "holding a fault",
    "waiting",
    "repairing",
    "Evenkeel's overhead",
)


class Step(Enum):
    """What a run spends time on, and the share to which that counts."""

    CREATION = CLUSTER, "a new cluster and its application, until the first fault"
    RECOVERY = CLUSTER, "from an injection to the last change of a pod or node"
    RETURN = CLUSTER, "from a rollback to the last change of a pod or node"
    HOLD = HOLDING, "faults that last for a set time"
    TRIAL = WAITING, "the start of a rollout, which waits until one new pod has stayed healthy"
    QUIET = WAITING, "after that last change, until the rollback"
    HEALTH = WAITING, "after the rollback, until the cluster counts as healthy"
    WATCH = WAITING, "watching for late damage"
    OBSERVATION = WAITING, "load tests and observations"
    WORK = WAITING, "between faults, with a check of the journeys' work"
    END = WAITING, "after the last fault: its checks, a last watch, clean-up"
    RESTART = REPAIRING, "restarts, until the new pods were Ready"
    CURE = REPAIRING, "around restarts: seeing whether they have helped"
    START = OVERHEAD, "before the first fault"
    PREFLIGHT = OVERHEAD, "preflight, and a block's own baseline"
    INJECTION = OVERHEAD, "injection"
    ROLLBACK = OVERHEAD, "rollback"
    BETWEEN = OVERHEAD, "between faults: Prometheus, judging, planning, baseline"


class Span(NamedTuple):
    """A period on the run's monotonic clock."""

    start: float
    end: float
    step: Step


@dataclass(frozen=True)
class Activity:
    """A fault or a repair. `then` is what a gap after it is spent on."""

    name: str
    spans: Sequence[Span]
    services: Collection[str] = ()
    then: Step = Step.BETWEEN

    @property
    def start(self) -> float:
        return self.spans[0].start

    @property
    def end(self) -> float:
        return self.spans[-1].end


@dataclass(frozen=True)
class Breakdown:
    faults: Sequence[Activity]
    spans: Sequence[Span]  # of the faults, the repairs and the gaps

    @property
    def elapsed_s(self) -> float:
        return max(span.end for span in self.spans) - min(span.start for span in self.spans)

    def lines(self, *, each_fault: bool = False) -> Iterator[str]:
        total_s = _seconds(self.spans)
        yield f"{len(self.faults)} faults in {self.elapsed_s:.0f} s. Summed per fault, with the gaps: {total_s:.0f} s."
        for share in SHARES:
            yield f"{(seconds := _seconds(self.spans, share)):6.0f} s {seconds / total_s:4.0%}  {share}"
            for step in (step for step in Step if step.value[0] == share):
                if (seconds := _seconds([span for span in self.spans if span.step is step])) >= 0.5:
                    yield f"{seconds:18.0f} s  {step.value[1]}"
        if each_fault:
            yield "\n start cluster holding waiting overhead"
            first = min(span.start for span in self.spans)
            for fault in self.faults:
                seconds_by_share = (_seconds(fault.spans, share) for share in SHARES if share != REPAIRING)
                figures = "".join(f"{seconds:8.1f}" for seconds in seconds_by_share)
                yield f"{fault.start - first:6.0f}{figures}   {fault.name}"


def _seconds(spans: Sequence[Span], share: str = "") -> float:
    return sum(span.end - span.start for span in spans if share in ("", span.step.value[0]))


def of_run(directory: Path) -> Breakdown | None:
    """Return None if the run has no history. Raises `NoRunError` and `HistoryError`."""
    file = runs.find_run_file(directory)
    run = runs.read_run(file)
    names = (name for name in runs.sample_files(run, file.parent) if name.endswith(history_file.SUFFIX))
    histories = [history_file.load(file.parent / name, SECTIONS) for name in names]
    if not histories:
        return None
    histories.sort(key=lambda history: history.times.started)
    start = parse_timestamp(run.started).timestamp() - histories[0].clock.offset_s
    end = parse_timestamp(run.finished).timestamp() - histories[-1].clock.offset_s if run.finished else -inf
    faults = list(map(_fault, histories))
    trials = (history.section.trial for history in histories if isinstance(history.section, PlanSection))
    by_end = sorted(filter(None, trials), key=lambda trial: trial.ended)
    pods = {pod.uid: pod for trial in by_end for pod in trial.pods}
    return divide(faults, pods.values(), Span(start, end, Step.CREATION if run.cluster.declared else Step.START))


def divide(faults: Sequence[Activity], pods: Collection[PodLife], run: Span) -> Breakdown:
    """Add the repairs and the gaps to the faults. The step of `run` is that of the time before the first fault."""
    activities = sorted([*faults, *_repairs(faults, pods)], key=lambda activity: activity.start)
    spans: list[Span] = []
    covered, then = run.start, run.step
    for activity in activities:
        spans += [Span(covered, max(covered, activity.start), then), *activity.spans]
        if activity.end > covered:
            covered, then = activity.end, activity.then
    spans.append(Span(covered, run.end, then if then is Step.CURE else Step.END))
    return Breakdown(faults, [span for span in spans if span.end > span.start])


def _fault(history: History) -> Activity:
    times, section = history.times, history.section
    name, services, then, pods = history.experiment.name, set[str](), Step.BETWEEN, list[PodLife]()
    if times.injected == inf:
        end = times.ended if isfinite(times.ended) else times.started
        return Activity(name, [Span(times.started, end, Step.OBSERVATION)])
    blocks, in_place, ended = [history], times.injection_finished, history.probes.until
    is_held = isfinite(times.lifted) and not history.cluster.steps
    if isinstance(section, PlanSection):
        fault, application, trial = section.fault, section.application, section.trial
        name = f"{fault.kind} {', '.join(victim.rpartition('/')[2] for victim in fault.victims)}"
        services = set(application.services) if fault.hits_nodes else application.affected(fault)
        services |= {test.dependency for test in fault.tests}
        blocks, is_held = [history, *section.inner], fault.procedure.is_held
        if trial:
            in_place, ended = trial.in_place, trial.ended
            pods = [pod for pod in trial.pods if not services.isdisjoint(pod.services)]
            has_repair = trial.restarted or trial.cured_by or trial.resumed or trial.corrected_by or trial.incurable
            then = Step.CURE if has_repair else Step.WORK if trial.work else then
    changes = [step.at for block in blocks for step in block.cluster.steps if step.at is not None]
    changes += [at for pod in pods for at in (*pod.ready, *pod.restarts, pod.exited)]

    def last_change(start: float, end: float) -> float:
        return max((at for at in changes if start < at <= end and isfinite(at)), default=start)

    healthy = min(times.healthy, ended)
    ends = [
        (times.injected, Step.PREFLIGHT),
        (in_place, Step.TRIAL if history.experiment.fault == RollingUpdate.id else Step.INJECTION),
        (times.rollback_started, Step.HOLD)
        if is_held
        else (last_change(in_place, times.rollback_started), Step.RECOVERY),
        (times.rollback_started, Step.QUIET),
        (last_change(times.rollback_started, healthy), Step.RETURN),
        (times.rollback_finished, Step.ROLLBACK),
        (healthy, Step.HEALTH),
        (ended, Step.WATCH),
    ]
    spans, start = [], times.started
    for end, step in ends:
        if start <= end < inf:
            spans.append(Span(start, end, step))
            start = end
    return Activity(name, spans, services, then)


def _repairs(faults: Sequence[Activity], pods: Collection[PodLife]) -> Iterator[Activity]:
    """Yield the restarts of each service: the deletions of its pods while no fault was disturbing it."""
    deletions: defaultdict[tuple[tuple[str, ...], float], list[float]] = defaultdict(list)
    for pod in (pod for pod in pods if isfinite(pod.deleted)):
        own = [fault for fault in faults if not {*pod.services}.isdisjoint(fault.services)]
        if not any(fault.start <= pod.deleted <= fault.end for fault in own):
            next_fault = min((fault.start for fault in own if fault.start > pod.deleted), default=inf)
            deletions[pod.services, next_fault].append(pod.deleted)
    for (services, next_fault), deleted in deletions.items():
        # Each deletion lasts until a pod of the service is Ready next, so that two restarts have a gap between them.
        ready = [at for pod in pods if pod.services == services for at in pod.ready[:1] if at < next_fault]
        covered = -inf
        for start in sorted(deleted):
            end = min((at for at in ready if at > start), default=start)
            if end > covered:
                yield Activity("restart", [Span(max(start, covered), end, Step.RESTART)], services, Step.CURE)
                covered = end
