"""Summarizes a simulated upgrade: how long it takes, how many nodes can be replaced at once, and what to fix first."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from functools import cache

from evenkeel.base.result.matrix import Cause
from evenkeel.base.result.prediction import Blocker, PoolUpgrade, ServiceImpact, UpgradeSummary
from evenkeel.model.simulation.scenarios.upgrade import Upgrade
from evenkeel.model.simulation.timeline import Timeline

MAX_CHANGES = 3


def summarize(
    upgrade: Upgrade,
    timelines: Sequence[Timeline],
    blockers: Sequence[Blocker],
    services: Sequence[ServiceImpact],
    failing_services: Callable[[Upgrade], Collection[str]],
) -> UpgradeSummary:
    """Return the summary of an upgrade, given the `timelines` of its simulated variants.

    `failing_services` simulates an upgrade and returns the names of the services that fail in it. It is called with
    different numbers of nodes replaced at once, to find the largest number at which no additional service fails.
    """

    @cache
    def failing_at(parallel: int) -> frozenset[str]:
        """Return the services that fail if each pool replaces `parallel` nodes at once."""
        strategies = tuple(strategy.with_parallelism(parallel) for strategy in upgrade.strategies)
        return frozenset(failing_services(replace(upgrade, strategies=strategies)))

    finished = [timeline.finished_s for timeline in timelines if not timeline.blocked and not timeline.nodes_left]
    largest_pool = max(len(strategy.nodes) for strategy in upgrade.strategies)

    def causes_no_more_failures(parallel: int) -> bool:
        """Return whether every service that fails at this parallelism also fails with one node at a time."""
        return failing_at(parallel) <= failing_at(1)

    return UpgradeSummary(
        pools=[
            PoolUpgrade(
                name=strategy.pool, replaced_by=strategy.name, nodes=len(strategy.nodes), parallel=strategy.parallel
            )
            for strategy in upgrade.strategies
        ],
        shortest_s=min(finished, default=None),
        longest_s=max(finished, default=None),
        nodes_left=dict(sorted(pair for timeline in timelines for pair in timeline.nodes_left.items())),
        safe_parallelism=_largest(largest_pool, causes_no_more_failures),
        failing_anyway=len(failing_at(1)),
        change_first=_changes(blockers, services),
    )


def _largest(limit: int, is_safe: Callable[[int], bool]) -> int:
    """Return the largest number from 1 to `limit` for which `is_safe` is true.

    The search assumes that 1 is safe, and that every number below a safe number is safe too. It doubles the candidate
    until one is unsafe, and then bisects.
    """
    safe, unsafe = 1, limit + 1
    while unsafe - safe > 1:
        candidate = min(2 * safe, (safe + unsafe) // 2)  # the answer is often small, and each try is a simulation
        if is_safe(candidate):
            safe = candidate
        else:
            unsafe = candidate
    return safe


def _changes(blockers: Sequence[Blocker], services: Sequence[ServiceImpact]) -> list[Cause]:
    """Return up to `MAX_CHANGES` causes to fix first, each with a remedy.

    The causes that block the upgrade come first. The others are ordered by the number of services that they make fail.
    """
    failures = [service.cell.causes[0] for service in services if service.exceeds_limit and service.cell.causes]
    counts = Counter((cause.object, cause.remedy) for cause in failures)
    failures.sort(key=lambda cause: -counts[cause.object, cause.remedy])
    causes = (*(blocker.causes[0] for blocker in blockers), *failures)
    distinct = {(cause.object, cause.remedy): cause for cause in causes if cause.remedy}
    return list(distinct.values())[:MAX_CHANGES]
