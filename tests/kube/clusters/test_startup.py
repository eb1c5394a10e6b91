"""What can't start is named soon after that is certain, and what is only slow is awaited."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from evenkeel.kube.clusters.kind.startup import CERTAIN_S, TIMEOUT_S, Cause, Obstacle, Pending, State, Watch
from evenkeel.kube.objects.event import Event
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment

WEB, DB = "Deployment shop/web", "Deployment shop/db"
METADATA = {"namespace": "shop", "name": "web", "labels": {"app": "web"}}
NO_IMAGE = Obstacle(DB, Cause.IMAGE, "")


def deployment(available: int) -> Deployment:
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}}
    return msgspec.convert({"metadata": METADATA, "spec": spec, "status": {"availableReplicas": available}}, Deployment)


def cause_of(status: dict[str, Any], node: str = "a", warning: str = "") -> Cause | None:
    metadata = METADATA | {"ownerReferences": [{"kind": "ReplicaSet", "name": "web-1", "controller": True}]}
    pod = msgspec.convert({"metadata": metadata, "spec": {"nodeName": node}, "status": status}, Pod)
    event = {"involvedObject": {"kind": "Pod", **METADATA}, "reason": warning and "FailedMount", "message": warning}
    [(name, pending)] = State([deployment(0)], [pod], [msgspec.convert(event, Event)]).pending().items()
    assert name == WEB
    return pending.obstacle.cause if pending.obstacle else None


@pytest.mark.parametrize(
    ("reason", "message", "cause"),
    [
        ("ImagePullBackOff", "", Cause.IMAGE),
        ("ErrImageNeverPull", "", Cause.IMAGE),
        ("CreateContainerConfigError", 'secret "db" not found', Cause.CONFIGURATION),
        ("CreateContainerConfigError", "container has runAsNonRoot and image will run as root", Cause.REJECTED),
        ("ContainerCreating", "", None),
    ],
)
@pytest.mark.parametrize("field", ["containerStatuses", "initContainerStatuses"])
def test_a_waiting_container_has_its_cause(field: str, reason: str, message: str, cause: Cause | None) -> None:
    assert cause_of({field: [{"state": {"waiting": {"reason": reason, "message": message}}}]}) is cause


def test_a_failed_mount_counts_only_until_the_volumes_are_mounted() -> None:
    mounted = {"conditions": [{"type": "PodReadyToStartContainers", "status": "True"}]}
    assert cause_of({}, warning='secret "tls" not found') is Cause.CONFIGURATION
    assert cause_of(mounted, warning='secret "tls" not found') is None


def test_a_workload_has_started_only_with_the_minimum_of_its_autoscaler() -> None:
    spec = {"minReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}
    scaler = msgspec.convert({"metadata": METADATA, "spec": spec}, HorizontalPodAutoscaler)
    assert [bool(State([deployment(n)], autoscalers=[scaler]).pending()) for n in (1, 2)] == [True, False]


def test_an_obstacle_is_announced_once_within_a_minute_while_another_workload_is_awaited() -> None:
    announced: list[Obstacle] = []
    watch = Watch(announced.append)
    for now in range(60):
        watch.update({DB: Pending(NO_IMAGE), WEB: Pending()}, now)
    assert (announced, watch.is_over) == ([NO_IMAGE], False)
    watch.update({DB: Pending(NO_IMAGE)}, 60)
    assert (watch.is_over, watch.obstacles()) == (True, [NO_IMAGE])


def test_an_obstacle_that_passes_is_never_announced() -> None:
    watch = Watch(lambda obstacle: pytest.fail(str(obstacle)))
    watch.update({DB: Pending(NO_IMAGE)}, 0)
    watch.update({DB: Pending()}, CERTAIN_S)
    assert not watch.is_over


def test_a_crashing_container_gets_another_attempt_after_its_database_has_started() -> None:
    crash = Obstacle(WEB, Cause.CRASH, "")
    watch = Watch(lambda _: None)
    watch.update({WEB: Pending(crash, restarts=3), DB: Pending()}, 0)
    watch.update({WEB: Pending(crash, restarts=4)}, 100)
    was_over = watch.is_over
    watch.update({WEB: Pending(crash, restarts=5)}, 180)
    assert (was_over, watch.is_over) == (False, True)


def test_a_workload_that_never_becomes_ready_is_an_obstacle_in_the_end() -> None:
    watch = Watch(lambda _: None)
    watch.update({WEB: Pending()}, 0)
    watch.update({WEB: Pending()}, TIMEOUT_S)
    assert (watch.is_over, [obstacle.cause for obstacle in watch.obstacles()]) == (True, [Cause.NOT_READY])
