"""The rolling update fault: minimal patches for its revision, and the checks of maxSurge and maxUnavailable."""

from __future__ import annotations

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment.conclusion.observations import fault_checks
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault_checks import During
from evenkeel.chaos.faults.observers import has_recovered
from evenkeel.chaos.faults.pods import revisions, rollback_progress
from evenkeel.chaos.faults.pods.revisions import TAG_ANNOTATION, RolloutState
from evenkeel.chaos.faults.pods.rolling_update import RollingUpdate, check_rollout
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Change
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, RestError
from evenkeel.kube.snapshot.views.rollout import RolloutBounds, pods_counted_for_surge
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, observation_of, required_steps

BOUNDS = RolloutBounds(replicas=4, unavailable=0, surge=1)


def template(**annotations: str) -> dict[str, Any]:
    containers = [
        {"name": "web", "image": "web:1", "env": [{"name": "TOKEN", "value": "s3cr3t"}], "readinessProbe": {"a": 1}},
        {"name": "side", "image": "side:1"},
    ]
    metadata = {"labels": {"app": "web"}} | ({"annotations": annotations} if annotations else {})
    return {"metadata": metadata, "spec": {"containers": containers}}


@pytest.mark.parametrize("never_ready", [False, True])
@pytest.mark.parametrize("annotations", [{}, {"team": "shop"}])
def test_the_rollback_restores_the_pod_template(annotations: dict[str, str], never_ready: bool) -> None:
    before = template(**annotations)
    probes = revisions.readiness_probes(before) if never_ready else {}
    patched = revisions.with_test_revision(before, "good-1", probes)
    assert patched["metadata"]["annotations"] == {**annotations, TAG_ANNOTATION: "good-1"}
    ports = [c.get("readinessProbe", {}).get("tcpSocket", {}).get("port") for c in patched["spec"]["containers"]]
    assert ports == ([1, 1] if never_ready else [None, None])
    assert revisions.without_test_revision(patched, "good-1", probes) == before
    assert "s3cr3t" not in str(probes)


def test_the_rollback_keeps_a_release_that_arrived_meanwhile() -> None:
    def released(changed: dict[str, Any]) -> dict[str, Any]:
        web, side = changed["spec"]["containers"]
        changed["metadata"].setdefault("annotations", {})["release"] = "2"
        web["readinessProbe"]["periodSeconds"] = 7
        changed["spec"]["containers"] = [side | {"readinessProbe": {"b": 2}}, web | {"image": "web:2"}]
        return changed

    probes = revisions.readiness_probes(template())
    patched = revisions.with_test_revision(template(), "bad-1", probes)
    assert revisions.without_test_revision(released(patched), "bad-1", probes) == released(template())


def rollout_state(
    old_pods: int, old_ready: int, new_pods: str = "", new_ready: int = 0, *, wanted: bool = True
) -> RolloutState:
    """Return a rollout state in which no pod is about to be deleted."""
    return RolloutState(
        new_desired=wanted,
        old_pods=old_pods,
        old_ready=old_ready,
        new_pods=frozenset(new_pods.split()),
        new_ready=new_ready,
        total=old_pods + len(new_pods.split()),
    )


def rollout_changes(*states: RolloutState) -> list[Change]:
    """Return one change of the rollout state per second, from 1.0. The tests inject the fault at 0.5."""
    return [
        Change(at=float(n), key="revisions/web", old=old, new=new)
        for n, (old, new) in enumerate(zip([rollout_state(4, 4, wanted=False), *states], states, strict=False), 1)
    ]


def victim(target: str) -> Victim:
    return Victim(kind="Deployment", name="web", namespace="reference", variant=target, tag=f"{target}-1")


GOOD = rollout_changes(
    rollout_state(4, 4),
    rollout_state(4, 4, "n1"),
    rollout_state(4, 4, "n1", 1),
    rollout_state(3, 3, "n1 n2", 2),
    rollout_state(0, 0, "n1 n2 n3 n4", 4),
)
BAD = rollout_changes(rollout_state(4, 4), rollout_state(4, 4, "b1"))
ROLLBACK = [
    *BAD,
    *rollout_changes(
        rollout_state(4, 4),
        rollout_state(4, 4, "b1"),
        rollout_state(4, 4, "b1", wanted=False),
        rollout_state(4, 4, wanted=False),
    )[2:],
]


@pytest.mark.parametrize(
    ("target", "changes", "seconds"), [("good", GOOD, 4.5), ("bad", BAD, 1.5), ("rollback", ROLLBACK, 1.0)]
)
def test_rollout_ends_when_its_target_state_is_reached(target: str, changes: list[Change], seconds: float) -> None:
    assert required_steps(RollingUpdate(), observation_of(changes, 0.5, victim(target))) == {
        f"{target}-revision": seconds
    }
    assert has_recovered(RollingUpdate().observers, observation_of(changes, 0.5, victim(target)))
    assert required_steps(RollingUpdate(), observation_of(changes[:1], 0.5, victim(target))) == {
        f"{target}-revision": None
    }


def test_a_rollout_is_not_over_while_its_last_pod_is_yet_to_be_created() -> None:
    changes = rollout_changes(msgspec.structs.replace(rollout_state(0, 0, "n1 n2 n3", 3), missing=1))
    assert not has_recovered(RollingUpdate().observers, observation_of(changes, 0.5, victim("good")))


def verdict_of_bounds(*states: RolloutState) -> str:
    return revisions.check_within_bounds(
        revisions.rollout_states(observation_of(rollout_changes(*states), 0.5)), BOUNDS
    ).verdict


@pytest.mark.parametrize(("ready", "verdict"), [(4, "pass"), (3, "fail")])
def test_the_bounds_allow_for_pods_that_an_autoscaler_adds(ready: int, verdict: str) -> None:
    scaled = RolloutBounds(replicas=6, unavailable=0, surge=1)
    changes = rollout_changes(
        msgspec.structs.replace(rollout_state(4, 4, "n1"), bounds=BOUNDS),
        msgspec.structs.replace(rollout_state(6, ready, "n1"), bounds=scaled),
    )
    assert [check.verdict for check in check_rollout(observation_of(changes, 0.5, victim("good")))] == [verdict]


def test_rollout_bounds_must_hold_at_every_poll() -> None:
    assert verdict_of_bounds(rollout_state(4, 4, "n1"), rollout_state(3, 3, "n1", 1)) == "pass"
    assert verdict_of_bounds(rollout_state(4, 4), rollout_state(4, 3, "n1")) == "fail"  # one too few for a moment
    assert verdict_of_bounds(rollout_state(4, 4), rollout_state(4, 4, "n1 n2")) == "fail"  # one too many
    assert verdict_of_bounds() == "unknown"


@pytest.mark.parametrize(
    ("desired", "total"),
    [({"old": 3, "new": 2}, 5), ({"old": 4, "new": 2}, 6), ({"new": 2}, 6)],
    ids=["one is about to go", "one too many was asked for", "one set is unknown"],
)
def test_pod_about_to_be_deleted_does_not_count_towards_max_surge(desired: dict[str, int], total: int) -> None:
    assert pods_counted_for_surge({"old": 4, "new": 2}, desired) == total


@pytest.mark.parametrize(("new_pods", "verdict"), [("b1", "pass"), ("b1 b2", "fail"), ("", "unknown")])
def test_bad_revision_must_stall_within_max_surge(new_pods: str, verdict: str) -> None:
    assert (
        revisions.check_rollout_stalls(
            revisions.rollout_states(observation_of(rollout_changes(rollout_state(4, 4, new_pods)), 0.5)), BOUNDS
        ).verdict
        == verdict
    )


@pytest.mark.parametrize(("served", "verdict"), [({"a", "b"}, "pass"), ({"a", "b1"}, "fail")])
def test_a_bad_pod_among_the_endpoints_is_found(served: set[str], verdict: str) -> None:
    changes = [*BAD, Change(at=3.0, key="endpoints/web", old=frozenset("a"), new=frozenset(served))]
    assert revisions.check_no_traffic(observation_of(changes, 0.5)).verdict == verdict


def test_a_new_revision_is_verified_by_its_replica_set() -> None:
    key = "ReplicaSet of the new revision"
    assert RollingUpdate().verify(CONTROL_PLANE_NODE, {key: "none"}, {key: "web-7f, 1 pod(s), 0 Ready"})
    assert not RollingUpdate().verify(CONTROL_PLANE_NODE, {key: "none"}, {key: "none"})


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"paused": True}, "is paused"),
        ({"strategy": {"type": "Recreate"}}, ""),  # an outage, which needs consent
        ({"strategy": {"rollingUpdate": {"maxSurge": "x"}}}, "'x' is neither"),
        ({}, ""),
    ],
)
def test_an_update_that_would_never_begin_is_refused(spec: dict[str, Any], message: str) -> None:
    deployment = msgspec.convert({"spec": {"replicas": 4, **spec}}, Deployment)
    [app] = applications = parse("reference/web")
    fields = SimpleNamespace(app=str(app), applications=applications, rest=None, on=None, workload=lambda: deployment)
    context = cast(ExperimentContext, fields)
    refusals = RollingUpdate().disruption.refusals(context, victim("good"))
    assert [message in str(r) for r in refusals] == ([True] if message else [])


class FakeRest:
    """A fake REST client with the fault's ReplicaSet, whose replica count at each poll comes from `pods`."""

    def __init__(self, pods: Sequence[int]) -> None:
        self.pods = list(pods)
        self.deleted: list[str] = []

    def find(self, path: str, kind: type[Any]) -> None:
        """The Deployment is gone, which is no error."""

    def items(self, path: str, kind: type[Any], *, timeout_s: float) -> Any:
        count = self.pods.pop(0) if len(self.pods) > 1 else self.pods[0]
        marked = {"metadata": {"annotations": {TAG_ANNOTATION: "bad-1"}}}
        injected = {"metadata": {"name": "web-bad"}, "spec": {"replicas": count, "template": marked}}
        injected["status"] = {"replicas": count}
        original = {"metadata": {"name": "web-own"}, "spec": {"replicas": 4}}
        return [msgspec.convert(manifest, kind) for manifest in ([original] if self.deleted else [original, injected])]

    def delete_by_uid(self, path: str, uid: str) -> None:
        self.deleted.append(path)


def roll_back(api: FakeRest, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Rest, "for_cluster", lambda cluster: api)
    revisions.restore_deployment(cast(Cluster, object()), "reference", "web", "bad-1", {})


def test_injected_replica_set_is_deleted_when_its_last_pod_is_gone(monkeypatch: pytest.MonkeyPatch) -> None:
    api = FakeRest([1, 0])
    roll_back(api, monkeypatch)
    assert api.deleted == ["/apis/apps/v1/namespaces/reference/replicasets/web-bad"]
    assert api.pods == [0]


def test_rollback_names_a_deployment_that_replaces_no_pod(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rollback_progress, "POD_TIMEOUT_S", 0.0)
    with pytest.raises(RollbackError, match="reference/web"):
        roll_back(FakeRest([1]), monkeypatch)


@pytest.mark.usefixtures("manual_clock")
def test_rollback_waits_for_as_long_as_pods_are_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rollback_progress, "POD_TIMEOUT_S", 2 * revisions.POLL_S)
    api = FakeRest([4, 3, 2, 1, 0])
    roll_back(api, monkeypatch)
    assert api.deleted


def test_check_whose_request_fails_is_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: Any) -> Any:
        raise RestError("GET …: no answer")

    monkeypatch.setattr(RollingUpdate, "checks", [During(fail)])
    [check] = fault_checks(cast(ExperimentRun, SimpleNamespace(fault=RollingUpdate(), observed=None)))
    assert (check.verdict, "F-26" in check.message) == ("unknown", True)
