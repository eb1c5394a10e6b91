"""The blocks of a load test: an outer block around the whole scenario, and an inner block for each fault.

A `Block` runs the safety checks and the watchdog around a `with` statement, and rolls back its changes at the end.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.base import progress
from evenkeel.chaos.experiment.block import Block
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
    """Run a scenario in `block`, and afterwards roll back the changes whose rollbacks the scenario has recorded.

    Raises:
        LoadTestError: The block was refused or not rolled back.
        Interrupted: A signal has arrived.
    """
    block.clean_up_timeout_s = CLEAN_UP_TIMEOUT_S
    with block.opened():
        block.guard()
        block.begin()
        progress.report(f"{block.run.experiment.name}: running the load test")
        yield
    _require_pass(block)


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
    run.has_test_code, run.awaits_health = True, False
    block = Block(run, [stop_conditions.on_watchdog(run)])
    with block.opened():
        block.prepare()
        block.start()
        # After a problem, the body of the `with` statement is skipped, and `_require_pass` raises the error.
        if not run.problems:
            yield
    _require_pass(block)


def _require_pass(block: Block) -> None:
    if block.run.interrupted:
        raise Interrupted("a signal")
    if (result := block.conclusion().result()).verdict != PASS:
        raise LoadTestError(f"{result.fault}: {result.reason}")
