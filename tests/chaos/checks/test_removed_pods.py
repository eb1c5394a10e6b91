"""Prometheus counts a removed pod until it has missed several probes, so it must not be asked before that."""

from __future__ import annotations

import time
from unittest.mock import Mock

import pytest

from evenkeel.chaos.load import scaling_confirmation
from evenkeel.chaos.load.sampler import PodSample, SampledDeployment, WorkloadSample
from evenkeel.chaos.load.scaling_objectives import ScalingSettings


@pytest.mark.parametrize(("period_s", "waits"), [(1, False), (10, True)])
def test_the_wait_grows_with_the_period_of_the_probes(
    monkeypatch: pytest.MonkeyPatch, period_s: int, waits: bool
) -> None:
    pod, now = PodSample(name="web", ready=True, terminating=False), time.monotonic()
    samples = [
        WorkloadSample(at=at, desired_replicas=count, pods=(pod,) * count) for at, count in ((now - 20, 3), (now, 2))
    ]
    context = Mock(samplers={"web": Mock(samples=samples)}, scaling=ScalingSettings(readiness_period_s=period_s))
    answers = []
    monkeypatch.setattr(scaling_confirmation, "wait_until", lambda is_done, _: answers.append(is_done()))
    scaling_confirmation.wait_for_removed_pods(context, SampledDeployment(namespace="shop", deployment="web"))
    assert answers == [not waits]
