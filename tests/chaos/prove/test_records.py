"""What the requests and the pods of a run experienced is recorded so that a gap differs from a success."""

from __future__ import annotations

from collections.abc import Iterable
from math import inf
from typing import Any

import msgspec
import pytest

from evenkeel.chaos.clients.probes.probes import _history
from evenkeel.chaos.history.cluster_history import Seen
from evenkeel.chaos.history.pod_lives import PodLives
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.kube.objects.pod import Pod

EACH_SECOND = Probe(name="web", url="http://10.0.0.1/", interval_s=1, timeout_s=2)


def samples(numbers: Iterable[int], outcome: ProbeOutcome = ProbeOutcome.OK, duration_s: float = 0.1) -> list[Sample]:
    return [Sample.of("web", seq, seq, seq, seq + duration_s, outcome) for seq in numbers]


def test_a_missing_sample_is_in_flight_until_it_would_have_timed_out_and_then_a_gap() -> None:
    history = _history(EACH_SECOND, samples(n for n in range(31) if n not in (3, 4, 25)), 30.5, 0)
    assert (history.in_flight, history.stalls) == ([25], [(3, 5)])
    assert (history.is_complete(25), history.is_complete(26)) == (True, False)


def test_a_request_without_any_sample_was_not_measured() -> None:
    history = _history(EACH_SECOND, [], 30.5, 0)
    assert (history.calls, history.stalls, history.is_complete(25)) == ([], [(0, 20)], False)


def test_a_probe_that_was_not_sent_is_a_gap_and_no_failure() -> None:
    history = _history(EACH_SECOND, [*samples([0]), *samples([1], ProbeOutcome.SKIPPED), *samples([2])], 2.5, 0)
    assert ([call.ok for call in history.calls], history.stalls) == ([True, True], [(1, 2)])


def test_forgotten_samples_are_no_gap() -> None:
    assert not _history(EACH_SECOND, samples(range(20, 61)), 60.5, 30).stalls


def test_a_late_success_is_a_failure_and_no_hang() -> None:
    [call] = _history(EACH_SECOND, samples([0], duration_s=3), 0.5, 0).calls
    assert isinstance(call, Sample)
    assert (call.ok, call.outcome) == (False, ProbeOutcome.OK)


def pod(uid: str, *, ready: bool = True, deleted: bool = False, app: str = "web", **container: Any) -> Pod:
    metadata = {"name": uid, "namespace": "shop", "uid": uid, "labels": {"app": app}}
    manifest = {
        "metadata": metadata | ({"deletionTimestamp": "2026-01-31T09:30:00Z"} if deleted else {}),
        "spec": {"nodeName": "a", "containers": [{"name": "web"}]},
        "status": {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": str(ready)}],
            "containerStatuses": [{"name": "web", **container}],
        },
    }
    return msgspec.convert(manifest, Pod)


def lives(first: Pod, *later: Pod) -> PodLives:
    """Return the history in which `first` was there before, and one of the others was seen each second."""
    history = PodLives({"shop/web": lambda seen: seen.labels["app"] == "web"})
    history.update_pod(first, Seen(0, 0), initial=True)
    for at, later_pod in enumerate(later, 1):
        history.update_pod(later_pod, Seen(at, at))
    return history


def test_a_life_has_each_change_of_readiness_and_each_restart() -> None:
    crashed: dict[str, Any] = {"restartCount": 1, "lastState": {"terminated": {"exitCode": 3}}}
    changes = pod("a", ready=False), pod("a"), pod("a", ready=False, **crashed), pod("a", **crashed)
    [life] = lives(pod("other", app="db"), *changes).lives.values()
    assert (life.created, life.ready, life.unready, life.restarts, life.exit_code) == (1, [2, 4], [3], [3], 3)
    assert life.is_ready


def test_what_happened_before_the_observation_is_before_every_fault() -> None:
    life = lives(pod("a", restartCount=2), pod("a", restartCount=2)).lives["a"]
    assert (life.created, life.ready, life.restarts) == (-inf, [-inf], [-inf])


def test_a_pod_that_stops_is_deleted_and_then_exits_without_turning_unready() -> None:
    stopping = pod("a", deleted=True, ready=False)
    history = lives(pod("a"), stopping, stopping, pod("a", deleted=True, state={"terminated": {"exitCode": 0}}))
    history.remove_pod("a", Seen(9, 9))
    life = history.lives["a"]
    assert (life.deleted, life.exited, life.unready, life.is_ready) == (1, 3, [], False)


@pytest.mark.parametrize(
    ("stops_s", "code", "reason", "killed"),
    [
        pytest.param(30, 137, "Error", 31, id="killed"),
        pytest.param(30, 0, "Completed", inf, id="just in time"),
        pytest.param(30, 137, "OOMKilled", inf, id="out of memory"),
        pytest.param(30, 137, "ContainerStatusUnknown", inf, id="lost by the kubelet"),
        pytest.param(2, 137, "Error", inf, id="deleted with a shorter grace period"),
    ],
)
def test_a_pod_was_killed_only_if_sigkill_ended_it_after_its_grace_period(
    stops_s: int, code: int, reason: str, killed: float
) -> None:
    ended = pod("a", deleted=True, state={"terminated": {"exitCode": code, "reason": reason}})
    history = lives(pod("a"), *[pod("a", deleted=True)] * stops_s, *[ended] * 40)
    assert history.lives["a"].killed == killed


def test_a_pod_that_is_deleted_by_force_stops_at_once() -> None:
    history = lives(pod("a"))
    history.remove_pod("a", Seen(9, 9))
    assert (history.lives["a"].deleted, history.lives["a"].exited) == (9, 9)
