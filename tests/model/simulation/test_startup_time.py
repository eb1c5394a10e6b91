"""The startup time of a pod is not taken from a readiness probe that failed long after its start."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.model.simulation.builders.lifecycles import build_lifecycle
from evenkeel.model.simulation.builders.load_balancers import Registration

CREATED = "2026-01-01T00:00:00Z"
STARTED = "2026-01-01T00:00:20Z"


def startup_s(*ready_since: str) -> float:
    pods = [
        {
            "metadata": {"name": "web", "creationTimestamp": CREATED},
            "status": {
                "phase": "Running",
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": at}],
            },
        }
        for at in ready_since
    ]
    return build_lifecycle(PodSpec(), msgspec.convert(pods, list[Pod]), Registration.NONE).startup_s


@pytest.mark.parametrize("ready_again", ["2026-01-01T00:05:00Z", "2026-01-08T00:00:00Z"])
def test_one_of_two_pods_that_was_unready_does_not_lengthen_the_startup(ready_again: str) -> None:
    assert startup_s(STARTED, ready_again) == startup_s(STARTED) > startup_s()


def test_a_single_pod_that_was_unready_after_a_week_has_the_assumed_startup() -> None:
    assert startup_s("2026-01-08T00:00:00Z") == startup_s()
