"""The safety checks and the clean-up around a load scenario, and a block for each of its faults."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import stop_conditions
from evenkeel.chaos.result import PASS
from evenkeel.chaos.safety.interrupt import Interrupted
from evenkeel.kube.clusters.cluster import ClusterError

CLEAN_UP_TIMEOUT_S = 90.0  # for a whole namespace


class LoadTestError(ClusterError):
    """A step of the load test timed out or was refused."""


@contextmanager
def around_scenario(block: Block) -> Iterator[None]:
    """Guard a scenario with `block`, which injects nothing, and afterwards run the rollbacks that it has recorded.

    Raises:
        LoadTestError: The block was refused or not rolled back.
        Interrupted: A signal has arrived.
    """
    block.clean_up_timeout_s = CLEAN_UP_TIMEOUT_S
    with block.guarded():
        block.check()
        block.guard()
        progress.report(f"{block.run.experiment.name}: running the load test")
        yield
    run = block.run
    if run.interrupted:
        raise Interrupted("a signal")
    if problems := [*run.refusals, *run.problems, *([run.trigger.message] if run.trigger else [])]:
        raise LoadTestError(f"{run.fault.id}: {'; '.join(problems)}")


@contextmanager
def around_fault(run: ExperimentRun) -> Iterator[None]:
    """Keep a fault in place during a `with` statement of a scenario.

    The block does not wait for a healthy cluster after its rollback. The traffic follows a schedule, so the scenario
    itself waits only for what its next step needs.

    Raises:
        LoadTestError: The fault was refused, stopped, not proven or not rolled back.
        Interrupted: A signal has arrived.
    """
    if stop_conditions.outage_limit_s(run):
        raise LoadTestError(
            f"{run.fault.id}: a load test has no probes with which to stop after an outage; "
            "remove --stop-after-outage, and `stop.outage_s` from the policy"
        )
    run.experiment = replace(run.experiment, healthy_within_s=0)
    run.profile = replace(run.profile, alerts={})  # they are about the user's applications
    block = Block(run, [stop_conditions.on_watchdog(run)])
    block.expect_changes()
    with block.opened():
        block.prepare()
        block.start()
        if not run.problems:
            yield
        block.roll_back()
    if block.run.interrupted:
        raise Interrupted("a signal")
    if (result := collection.conclude(block.history).with_facts(awaited_health=False).result()).verdict != PASS:
        raise LoadTestError(f"{result.fault}: {result.reason}")
