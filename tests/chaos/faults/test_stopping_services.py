"""Faults that hit one service of a node or of the cluster. Answers are made up; no cluster."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import inside, killed_pods
from evenkeel.chaos.faults.fault import NoVictimError, Victim
from evenkeel.chaos.faults.network.coredns_kill import CorednsKill
from evenkeel.chaos.faults.nodes import kubelet_stop
from evenkeel.chaos.faults.nodes.kubelet_stop import KubeletStop
from evenkeel.chaos.observing.observer import AppPod
from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from tests.chaos.faults.victims import MASTER, change, due, seen, told

KUBELET = Victim(kind="Service", name="kubelet", node="worker-1")
RUNTIME = Victim(kind="Service", name="containerd", node="worker-1")


def context(**parts: Any) -> ExperimentContext:
    return cast(ExperimentContext, SimpleNamespace(app="Deployment shop/web", inside=(), **parts))


def asks(answer: Callable[[str], bytes]) -> SimpleNamespace:
    return SimpleNamespace(request=lambda method, path, query=None, timeout_s=0.0: answer(path))


def refuse(text: str, status: int) -> Callable[[str], bytes]:
    def answer(path: str) -> bytes:
        raise RestError(f"GET {path}: {status} {text}", status)

    return answer


def pod(name: str, uid: str, ready: bool = True, deleted: str | None = None) -> Pod:
    body = {
        "metadata": {"name": name, "namespace": "kube-system", "uid": uid, "deletionTimestamp": deleted},
        "spec": {"nodeName": "worker-1"},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}]},
    }
    return msgspec.convert(body, Pod)


@pytest.mark.parametrize(
    ("readings", "said"), [(("1", "2"), "is renewed"), (("1", "1"), "stands still"), ((None, None), "stands still")]
)
def test_a_kubelet_that_stopped_renews_its_lease_no_more(
    monkeypatch: pytest.MonkeyPatch, readings: tuple[str, str], said: str
) -> None:
    slept: list[float] = []
    monkeypatch.setattr("evenkeel.chaos.faults.nodes.kubelet_stop.time.sleep", slept.append)
    left = list(readings)

    def lease(node: str, namespace: str) -> SimpleNamespace:
        assert (node, namespace) == ("worker-1", "kube-node-lease")
        return SimpleNamespace(spec=SimpleNamespace(renew_time=left.pop(0), lease_duration_seconds=4))

    assert KubeletStop().evidence(context(lease=lease), KUBELET) == {"Lease kube-node-lease/worker-1": said}
    assert slept == [2.0]  # two renewals fit in


def test_a_runtime_that_stopped_is_what_its_kubelet_can_not_ask() -> None:
    key = "running pods of worker-1"
    assert KubeletStop().evidence(context(rest=asks(lambda path: b"{}")), RUNTIME) == {key: "known"}
    gone = context(rest=asks(refuse("rpc error: connection refused", 500)))
    assert KubeletStop().evidence(gone, RUNTIME) == {key: "unknown to its kubelet"}


def test_a_kubelet_that_does_not_answer_proves_nothing_about_its_runtime() -> None:
    with pytest.raises(RestError):
        KubeletStop().evidence(context(rest=asks(refuse("bad gateway", 502))), RUNTIME)


def test_a_service_is_started_again() -> None:
    """On a node that is off a cluster does nothing: tests/clusters/nodes/test_who_is_off.py."""
    done: list[str] = []
    cluster = SimpleNamespace(start_service=lambda node, service: done.append(f"{node} {service}"))
    kubelet_stop.start_service(cast(Cluster, cluster), "worker-1", "kubelet")
    assert done == ["worker-1 kubelet"]


def test_each_killed_pod_must_be_gone_a_new_one_of_the_same_name_is_not_the_old_one() -> None:
    victim = Victim.of(pod("dns-1", "u1"), pod("dns-2", "u2"))
    there = {"dns-1": pod("dns-1", "other"), "dns-2": pod("dns-2", "u2")}
    found = CorednsKill().evidence(context(pod=lambda namespace, name: there.get(name)), victim)
    assert found == {"UID of dns-1": "gone", "UID of dns-2": "u2"}
    assert not CorednsKill().proven(MASTER, {"UID of dns-1": "u1", "UID of dns-2": "u2"}, found)


def test_only_the_pods_chosen_are_killed_each_by_its_uid() -> None:
    deleted: list[tuple[str, str]] = []
    rest = SimpleNamespace(delete_this=lambda path, uid, **how: deleted.append((path, uid)))
    CorednsKill().inject(context(rest=rest), Victim.of(pod("dns-1", "u1")))
    assert deleted == [("/api/v1/namespaces/kube-system/pods/dns-1", "u1")]


def test_killed_pods_are_replaced_when_as_many_are_ready_as_before() -> None:
    one, two = AppPod("u1", "one", "n", True), AppPod("u2", "two", "n", True)
    three, four = AppPod("u3", "three", "n", True), AppPod("u4", "four", "n", True)
    looks = [frozenset({one, two}), frozenset(), frozenset({three}), frozenset({three, four})]
    changes = [
        change(float(at), f"pods/{CorednsKill.selector}", old, new) for at, (old, new) in enumerate(pairwise(looks), 1)
    ]
    victim = Victim(kind="Pods", name="one,two", uid="u1,u2")
    assert due(CorednsKill(), seen(changes, 0.5, victim)) == {"replacement-ready": 2.5}
    assert due(CorednsKill(), seen(changes[:2], 0.5, victim)) == {"replacement-ready": None}
    assert told(CorednsKill(), seen(changes, 0.5, victim)) == [("detected", 1.0), ("acted", 2.0), ("recovered", 3.0)]


def names(answer: Callable[[str], bytes]) -> ExperimentContext:
    return context(app_pods=lambda: [pod("web-1", "u9")], rest=asks(answer))


def test_a_lookup_that_fails_is_told_from_an_application_that_can_not_be_asked() -> None:
    assert inside.answered(names(lambda path: b"{}"))
    assert not inside.answered(names(refuse("lookup kubernetes.default.svc: server misbehaving", 400)))
    with pytest.raises(RestError):
        inside.answered(names(refuse("404 page not found", 404)))


def test_without_a_way_to_ask_for_names_dns_is_not_broken(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(killed_pods, "of_service", lambda context, selector: [pod("dns-1", "u1")])
    with pytest.raises(NoVictimError, match=r"can't be measured: Deployment shop/web does not answer /dial"):
        CorednsKill().choose(names(refuse("404 page not found", 404)), "all")
    assert CorednsKill().probes(names(refuse("404 page not found", 404))) == []


def test_target_all_takes_every_dns_pod_and_target_one_only_the_first(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(killed_pods, "of_service", lambda context, selector: [pod("dns-1", "u1"), pod("dns-2", "u2")])
    well = names(lambda path: b"{}")
    assert CorednsKill().choose(well, "one").name == "dns-1"
    assert CorednsKill().choose(well, "all").name == "dns-1,dns-2"


@pytest.mark.parametrize(("deleted", "refusals"), [("2026-12-22T23:40:00Z", 0), (None, 1)])
def test_a_dns_pod_that_is_being_deleted_does_not_make_dns_reduced(
    monkeypatch: pytest.MonkeyPatch, deleted: str | None, refusals: int
) -> None:
    pods = [pod("dns-1", "u1"), pod("dns-2", "u2"), pod("dns-0", "u0", ready=False, deleted=deleted)]
    monkeypatch.setattr(killed_pods, "of_service", lambda context, selector: pods)
    assert len(CorednsKill().blast(context(), MASTER)) == refusals
