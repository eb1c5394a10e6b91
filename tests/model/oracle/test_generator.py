"""The random clusters of benchmarks/oracle."""

from __future__ import annotations

from itertools import combinations

import pytest

from benchmarks.oracle.generator import generate, rollout_batches


def test_a_seed_always_gives_the_same_cluster() -> None:
    assert generate(1) == generate(1)
    assert generate(1) != generate(2)


@pytest.mark.parametrize("seed", range(1, 6))
def test_each_workload_is_rolled_out_once_and_never_with_one_that_can_disturb_it(seed: int) -> None:
    workloads = {workload.key: workload for workload in generate(seed).workloads}
    batches = rollout_batches(workloads.values())
    assert sorted(key for batch in batches for key in batch) == sorted(workloads)
    for batch in batches:
        for first, second in combinations([workloads[key] for key in batch], 2):
            assert not first.shared & second.shared
            assert first.pool is not second.pool or not first.pool.scarce_resource
