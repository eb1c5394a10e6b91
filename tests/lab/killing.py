"""Kills or pauses `evenkeel prove --fault` at a chosen time, and measures how long the cluster takes to be restored."""

from __future__ import annotations

import os
import random
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.safety import guard, run_namespace
from evenkeel.chaos.safety.journal import Journal
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest, RestError
from tests.lab import condition
from tests.lab.condition import Condition

ROOT = Path(__file__).resolve().parents[2]
STARTS_WITHIN_S = 120.0
LONGEST_S = 120.0  # after which nothing more is waited for
EARLY = 0.2  # of the kills, before the fault itself is in the journal
EARLY_WITHIN_S = 8.0
LATE_WITHIN_S = 12.0
HEARTBEAT_TIMEOUT_S = 6.0  # after which a paused run's watchdog undoes its fault here; 30 s otherwise
PAUSED_WITHIN_S = 2 * HEARTBEAT_TIMEOUT_S  # half of the paused runs find their fault undone
AWAKE_WITHIN_S = 4.0  # after a pause, before Ctrl-C
IN_ORDER = 0.5  # of the paused runs
ENDS_WITHIN_S = 300.0  # in order, after Ctrl-C


@dataclass(frozen=True)
class Plan:
    """Which experiment is killed or paused, and when.

    With `in_place`, `after_s` counts from the fault's journal entry. A paused run resumes for `awake_s` and is then
    interrupted with Ctrl-C or killed.
    """

    experiment: str
    target: str
    in_place: bool
    after_s: float
    paused_s: float = 0.0  # 0: killed
    awake_s: float = 0.0
    in_order: bool = False  # ended with Ctrl-C after the pause
    command: tuple[str, ...] = ()  # instead of `evenkeel prove --fault`

    def __str__(self) -> str:
        what = f"{self.experiment}:{self.target}" if self.target else self.experiment
        end = "ended" if self.in_order else "killed"
        how = f"paused for {self.paused_s:.1f} s and {end}" if self.paused_s else "killed"
        return (
            f"{what}, {how} {self.after_s:.1f} s after {'the fault was journalled' if self.in_place else 'its start'}"
        )


@dataclass
class Kill:
    """The outcome of one plan. Times are seconds since the kill."""

    plan: Plan
    healthy_s: float | None = None  # everything as it was: health, and every mark that faults leave in what stays
    undone_s: float | None = None  # nothing is pending in the journal
    gone_s: float | None = None  # namespaces that were being deleted are gone as well
    undone: list[str] = field(default_factory=list)
    left: list[str] = field(default_factory=list)
    last: list[str] = field(default_factory=list)  # what was amiss when it was last looked at before it was healthy
    ended: bool = False  # it had ended by itself before

    def good(self, within_s: float) -> bool:
        """Return whether the cluster was healthy in time and nothing was left behind."""
        return self.healthy_s is not None and self.healthy_s <= within_s and self.gone_s is not None


def plans(count: int, seed: int, experiments: Sequence[tuple[str, str]], paused: float = 0.0) -> Iterator[Plan]:
    """Yield reproducible random plans that cycle through the experiments. `paused` is the share of paused runs."""
    chance = random.Random(seed)
    order: list[tuple[str, str]] = []
    for _ in range(count):
        if not order:
            order = chance.sample(list(experiments), len(experiments))
        name, target = order.pop()
        early = chance.random() < EARLY
        plan = Plan(name, target, not early, chance.uniform(0, EARLY_WITHIN_S if early else LATE_WITHIN_S))
        if chance.random() < paused:
            plan = replace(
                plan,
                paused_s=chance.uniform(0, PAUSED_WITHIN_S),
                awake_s=chance.uniform(0, AWAKE_WITHIN_S),
                in_order=chance.random() < IN_ORDER,
            )
        yield plan


class Runner:
    """`evenkeel prove --fault` as a user starts it, with a state directory of its own."""

    def __init__(self, cluster: Cluster, plan: Plan, state: Path) -> None:
        self.state = state
        state.mkdir(parents=True, exist_ok=True)
        self.log = (state / "runner.log").open("wb")
        self.process = subprocess.Popen(
            plan.command
            or [
                *(sys.executable, "-m", "evenkeel", "prove", "--fault", plan.experiment, "--allow-disruption"),
                *(["--target", plan.target] if plan.target else []),
                *_named(cluster),
            ],
            cwd=ROOT,
            env={**os.environ, "EVENKEEL_STATE": str(state), guard.TIMEOUT_VARIABLE: str(HEARTBEAT_TIMEOUT_S)},
            stdin=subprocess.DEVNULL,
            stdout=self.log,
            stderr=self.log,
            start_new_session=True,
        )

    @property
    def journals(self) -> list[Journal]:
        return [Journal(path) for path in (self.state / "undo").glob("*.jsonl")]

    @property
    def broke(self) -> bool:
        """Whether the journal contains a fault, which is then injected or about to be."""
        return any(entry.fault for journal in self.journals for entry in journal.entries())

    def wait(self, plan: Plan) -> bool:
        """Wait until the planned time. Return False if the run ended earlier."""
        deadline = time.monotonic() + STARTS_WITHIN_S
        while plan.in_place and not self.broke and self.process.poll() is None and time.monotonic() < deadline:
            time.sleep(0.02)
        until = time.monotonic() + plan.after_s
        while time.monotonic() < until and self.process.poll() is None:
            time.sleep(0.02)
        return self.process.poll() is None

    def signal(self, number: int) -> None:
        os.kill(self.process.pid, number)

    def pause(self, plan: Plan) -> None:
        """As Ctrl-Z and `fg` do; then it is ended with Ctrl-C, or killed."""
        self.signal(signal.SIGSTOP)
        time.sleep(plan.paused_s)
        self.signal(signal.SIGCONT)
        time.sleep(plan.awake_s)
        self.signal(signal.SIGINT if plan.in_order else signal.SIGKILL)

    def close(self) -> None:
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.log.close()


def _named(cluster: Cluster) -> list[str]:
    """Return the command-line options that select the cluster. The lab needs none."""
    if cluster.context is None:
        return []
    return [f"--cluster={cluster.provider}", f"--kubeconfig={cluster.kubeconfig}", f"--context={cluster.context}"]


def steady(cluster: Cluster, within_s: float = 180.0) -> Condition:
    """Wait until the cluster is healthy and has no leftover namespaces, and return its state. Raises `TimeoutError`."""
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), parse("reference/web"))
    troubles: list[str] = []
    for _ in attempts(within_s, every_s=0.2):
        troubles = context.health_problems()
        if run_namespace.is_temporary(context.rest):  # its watchdog is about to remove it
            troubles.append(f"namespace {run_namespace.NAMESPACE} of an earlier run is there")
        troubles += [f"namespace {name} is still being deleted" for name in _leaving(context.rest)]
        if not troubles:
            return condition.capture(cluster)
    raise TimeoutError(f"the cluster is not steady within {within_s:.0f} s: {'; '.join(troubles)}")


def kill(cluster: Cluster, plan: Plan, state: Path, before: Condition, number: int = signal.SIGKILL) -> Kill:
    """Start a run, kill it as planned, and wait until nothing of it is left."""
    runner = Runner(cluster, plan, state)
    try:
        result = Kill(plan, ended=not runner.wait(plan))
        if not result.ended and plan.paused_s:
            runner.pause(plan)
        elif not result.ended:
            runner.signal(number)
        if number == signal.SIGKILL:
            try:
                runner.process.wait(ENDS_WITHIN_S)
            except subprocess.TimeoutExpired:
                runner.process.kill()  # whatever held it up: its watchdog does the rest
        return watched(cluster, runner, result, before)
    finally:
        runner.close()


def watched(cluster: Cluster, runner: Runner, result: Kill, before: Condition) -> Kill:
    """Wait up to `LONGEST_S` for the cluster to be restored, and record the times and leftovers in `result`."""
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), parse("reference/web"))
    began = time.monotonic()
    while time.monotonic() - began < LONGEST_S:
        if result.undone_s is None and not any(journal.pending() for journal in runner.journals):
            result.undone_s = time.monotonic() - began
        result.left = context.health_problems() or condition.left(cluster, before) or condition.survivors(runner.state)
        if not result.left and result.undone_s is not None:
            result.healthy_s = result.healthy_s or time.monotonic() - began
            result.left = [f"namespace {name} is still being deleted" for name in _leaving(context.rest)]
            if not result.left:
                result.gone_s = time.monotonic() - began
                break
        if result.healthy_s is None:
            result.last = result.left or ["something in the undo journal"]
        time.sleep(0.1)
    result.undone = [
        f"{entry.rollback.text} (by the {journal.undone_by(entry.id)})"
        for journal in runner.journals
        for entry in journal.entries()
        if entry.fault and journal.undone_by(entry.id)
    ]
    return result


def _leaving(rest: Rest) -> list[str]:
    try:
        return condition.terminating_namespaces(rest)
    except RestError as error:
        return [f"unknown ({error})"]
