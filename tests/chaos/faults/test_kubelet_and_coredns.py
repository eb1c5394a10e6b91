"""The faults that stop a kubelet or container runtime, or kill CoreDNS pods. The responses are synthetic."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import selection
from evenkeel.chaos.faults import pod_deletion, pod_dns
from evenkeel.chaos.faults.network.coredns_kill import SELECTOR, CorednsKill
from evenkeel.chaos.faults.nodes import kubelet_stop
from evenkeel.chaos.faults.nodes.kubelet_stop import KubeletStop
from evenkeel.chaos.faults.observers import further_probes
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import AppPod
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, change, observation_of, observed_steps, required_steps

KUBELET = Victim(kind="Service", name="kubelet", nodes=("worker-1",))
RUNTIME = Victim(kind="Service", name="containerd", nodes=("worker-1",))


def context(**parts: Any) -> ExperimentContext:
    return cast(ExperimentContext, SimpleNamespace(app="Deployment shop/web", internal_routes=(), on=None, **parts))


def fake_rest(respond: Callable[[str], bytes]) -> SimpleNamespace:
    return SimpleNamespace(request=lambda method, path, query=None, timeout_s=0.0: respond(path))


def error_response(text: str, status: int) -> Callable[[str], bytes]:
    def respond(path: str) -> bytes:
        raise RestError(f"GET {path}: {status} {text}", status)

    return respond


def pod(name: str, uid: str, ready: bool = True, deleted: str | None = None) -> Pod:
    body = {
        "metadata": {"name": name, "namespace": "kube-system", "uid": uid, "deletionTimestamp": deleted},
        "spec": {"nodeName": "worker-1"},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}]},
    }
    return msgspec.convert(body, Pod)


@pytest.mark.parametrize(
    ("readings", "expected"),
    [(("1", "2"), "is renewed"), (("1", "1"), "is not renewed"), ((None, None), "is not renewed")],
)
def test_kubelet_evidence_says_whether_the_node_lease_is_renewed(
    manual_clock, readings: tuple[str, str], expected: str
) -> None:
    remaining = list(readings)

    def lease(node: str, namespace: str) -> SimpleNamespace:
        assert (node, namespace) == ("worker-1", "kube-node-lease")
        return SimpleNamespace(spec=SimpleNamespace(renew_time=remaining.pop(0), lease_duration_seconds=4))

    assert KubeletStop().evidence(context(lease=lease), KUBELET) == {"Lease kube-node-lease/worker-1": expected}
    assert manual_clock.time == 2.0  # two renewals fit in


@pytest.mark.parametrize(("on", "expected"), [(None, True), (NamedNode("worker-1"), False)])
def test_stopping_the_kubelet_of_the_applications_node_needs_a_request_that_measures_it(
    on: NamedNode | None, expected: bool
) -> None:
    run = SimpleNamespace(
        fault=KubeletStop(),
        experiment=SimpleNamespace(variant="kubelet"),
        context=SimpleNamespace(on=on, app_namespace="shop"),
    )
    assert selection.hits_application(cast(ExperimentRun, run), KUBELET) is expected


def test_runtime_evidence_says_whether_the_kubelet_can_list_running_pods() -> None:
    key = "running pods of worker-1"
    assert KubeletStop().evidence(context(rest=fake_rest(lambda path: b"{}")), RUNTIME) == {key: "known"}
    gone = context(rest=fake_rest(error_response("rpc error: connection refused", 500)))
    assert KubeletStop().evidence(gone, RUNTIME) == {key: "unknown to its kubelet"}


def test_unreachable_kubelet_is_not_evidence_about_the_runtime() -> None:
    with pytest.raises(RestError):
        KubeletStop().evidence(context(rest=fake_rest(error_response("bad gateway", 502))), RUNTIME)


def test_rollback_starts_the_node_service() -> None:
    calls: list[str] = []
    cluster = SimpleNamespace(start_service=lambda node, service: calls.append(f"{node} {service}"))
    kubelet_stop.start_service(cast(Cluster, cluster), "worker-1", "kubelet")
    assert calls == ["worker-1 kubelet"]


def test_kill_is_verified_only_when_the_uid_of_every_victim_is_gone() -> None:
    victim = Victim.from_pods(pod("dns-1", "u1"), pod("dns-2", "u2"))
    pods = {"dns-1": pod("dns-1", "other"), "dns-2": pod("dns-2", "u2")}
    evidence = CorednsKill().evidence(context(pod=lambda namespace, name: pods.get(name)), victim)
    assert evidence == {"UID of dns-1": "gone", "UID of dns-2": "u2"}
    assert not CorednsKill().verify(CONTROL_PLANE_NODE, {"UID of dns-1": "u1", "UID of dns-2": "u2"}, evidence)


def test_only_the_pods_chosen_are_killed_each_by_its_uid() -> None:
    deleted: list[tuple[str, str]] = []
    rest = SimpleNamespace(delete_by_uid=lambda path, uid, **options: deleted.append((path, uid)))
    CorednsKill().inject(context(rest=rest, pod=lambda _, name: pod(name, "u1")), Victim.from_pods(pod("dns-1", "u1")))
    assert deleted == [("/api/v1/namespaces/kube-system/pods/dns-1", "u1")]


def test_killed_pods_are_replaced_when_as_many_are_ready_as_before() -> None:
    one, two = AppPod("u1", "one", "n", True), AppPod("u2", "two", "n", True)
    three, four = AppPod("u3", "three", "n", True), AppPod("u4", "four", "n", True)
    states = [frozenset({one, two}), frozenset(), frozenset({three}), frozenset({three, four})]
    changes = [change(float(at), f"pods/{SELECTOR}", old, new) for at, (old, new) in enumerate(pairwise(states), 1)]
    victim = Victim(kind="Pods", name="one,two", uids=("u1", "u2"))
    assert required_steps(CorednsKill(), observation_of(changes, 0.5, victim)) == {"replacement-ready": 2.5}
    assert required_steps(CorednsKill(), observation_of(changes[:2], 0.5, victim)) == {"replacement-ready": None}
    assert observed_steps(CorednsKill(), observation_of(changes, 0.5, victim)) == [
        ("detected", 1.0),
        ("acted", 2.0),
        ("recovered", 3.0),
    ]


def dns_context(respond: Callable[[str], bytes]) -> ExperimentContext:
    return context(app_pods=lambda: [pod("web-1", "u9")], rest=fake_rest(respond))


def test_failed_dns_lookup_is_distinguished_from_a_missing_lookup_endpoint() -> None:
    assert pod_dns.resolves(dns_context(lambda path: b"{}"))
    assert not pod_dns.resolves(dns_context(error_response("lookup kubernetes.default.svc: server misbehaving", 400)))
    with pytest.raises(RestError):
        pod_dns.resolves(dns_context(error_response("404 page not found", 404)))


def test_coredns_kill_has_no_victim_when_dns_cannot_be_probed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_deletion, "system_pods", lambda context, selector: [pod("dns-1", "u1")])
    with pytest.raises(NoVictimError, match=r"inside the cluster: Deployment shop/web does not serve the /dial"):
        CorednsKill().select(dns_context(error_response("404 page not found", 404)), "all")
    assert further_probes(CorednsKill().observers, dns_context(error_response("404 page not found", 404))) == []


def test_target_all_takes_every_dns_pod_and_target_one_only_the_first(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_deletion, "system_pods", lambda context, selector: [pod("dns-1", "u1"), pod("dns-2", "u2")])
    healthy = dns_context(lambda path: b"{}")
    assert CorednsKill().select(healthy, "one").name == "dns-1"
    assert CorednsKill().select(healthy, "all").name == "dns-1,dns-2"


@pytest.mark.parametrize(("deleted", "refusals"), [("2026-12-22T23:40:00Z", 0), (None, 1)])
def test_terminating_dns_pod_does_not_count_as_degraded_dns(
    monkeypatch: pytest.MonkeyPatch, deleted: str | None, refusals: int
) -> None:
    pods = [pod("dns-1", "u1"), pod("dns-2", "u2"), pod("dns-0", "u0", ready=False, deleted=deleted)]
    monkeypatch.setattr(pod_deletion, "system_pods", lambda context, selector: pods)
    assert len(CorednsKill().disruption.refusals(context(), CONTROL_PLANE_NODE)) == refusals
