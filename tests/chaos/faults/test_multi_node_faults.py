"""The faults that take down several nodes or the whole cluster. The changes are synthetic."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.cluster import several_at_once
from evenkeel.chaos.faults.cluster.several_at_once import SeveralAtOnce, one_at_a_time
from evenkeel.chaos.faults.cluster.whole_cluster_power_cut import DNS_POLLER_NAME, WholeClusterPowerCut
from evenkeel.chaos.faults.elections import ELECTED_COMPONENTS
from evenkeel.chaos.faults.observers import has_recovered, pollers, recovery_steps
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import AppPod, Change
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, change, observation_of, required_steps

ROLLING = Victim(kind="Nodes", name="w1, w2", nodes=("w1", "w2"), variant="rolling")
CLUSTER = Victim(kind="Cluster", name="lab", nodes=("master-1", "worker-1"), leader_of=ELECTED_COMPONENTS, replicas=1)


def node_change(at: float, name: str, new: str) -> Change:
    return change(at, f"node/{name}", "", new)


def test_nodes_that_were_down_in_turn_pass_the_one_at_a_time_check() -> None:
    turns = [
        node_change(1, "w1", "not Ready"),
        node_change(2, "w1", "Ready"),
        node_change(3, "w2", "not Ready"),
        node_change(4, "w2", "Ready"),
    ]
    assert one_at_a_time(observation_of(turns, 0.0, ROLLING)).verdict == "pass"


def test_nodes_that_were_down_at_the_same_time_are_named() -> None:
    both = [node_change(1, "w1", "not Ready"), node_change(2, "w2", "not Ready"), node_change(3, "w1", "Ready")]
    check = one_at_a_time(observation_of(both, 0.0, ROLLING))
    assert (check.verdict, check.message) == ("fail", "w1, w2 were not Ready at the same time")
    alone = Victim(kind="Nodes", name="w1", nodes=("w1",))
    assert one_at_a_time(observation_of(both, 0.0, alone)).verdict == "pass"  # w2 is not a victim


class FakeCluster(Cluster):
    """A fake cluster that records reboots."""

    name = "lab"

    def __init__(self) -> None:
        self.rebooted: list[str] = []

    capabilities = property(lambda self: frozenset())  # type: ignore[assignment]

    def unsupported_reason(self, capability: Any) -> str:
        return ""

    def nodes(self) -> list[Any]:
        return []

    def reboot(self, node_change: str) -> None:
        self.rebooted.append(node_change)


def rolling_context(
    cluster: FakeCluster, problems: list[str], *, reports: bool = True, deletes: bool = False
) -> ExperimentContext:
    """Return a context with one pod per worker. Its container id changes on a reboot, if the kubelet `reports`."""

    def items(path: str, kind: type[Pod], query: dict[str, str]) -> list[Pod]:
        boots = cluster.rebooted.count(query["fieldSelector"].rpartition("=")[2]) if reports else 0
        status = {"phase": "Running", "containerStatuses": [{"name": "main", "containerID": f"containerd://{boots}"}]}
        return [msgspec.convert({"metadata": {"name": "web"}, "status": status}, kind)]

    def nodes() -> list[Node]:
        names = [name for name in ROLLING.nodes if not (deletes and name in cluster.rebooted)]
        return [msgspec.convert({"metadata": {"name": name}}, Node) for name in names]

    rest = SimpleNamespace(items=items)
    return cast(
        ExperimentContext,
        SimpleNamespace(
            cluster=cluster, health_problems=lambda: problems, nodes=nodes, rest=rest, is_control_plane_hidden=False
        ),
    )


def test_next_node_is_rebooted_once_the_cluster_is_healthy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(several_at_once, "FAILURE_DETECTION_DELAY_S", 0.1)
    cluster = FakeCluster()
    SeveralAtOnce().inject(rolling_context(cluster, []), ROLLING)
    assert cluster.rebooted == ["w1", "w2"]


def test_rolling_reboot_stops_at_a_node_that_does_not_recover(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(several_at_once, "REBOOT_TIMEOUT_S", 0.3)
    cluster = FakeCluster()
    with pytest.raises(ClusterError, match="after the reboot of w1: Node w1 not Ready"):
        SeveralAtOnce().inject(rolling_context(cluster, ["Node w1 not Ready"]), ROLLING)
    assert cluster.rebooted == ["w1"]


def test_rolling_reboot_waits_for_the_node_to_report_after_its_reboot(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(several_at_once, "REBOOT_TIMEOUT_S", 0.3)
    cluster = FakeCluster()
    with pytest.raises(ClusterError, match="w1 has not reported since its reboot"):
        SeveralAtOnce().inject(rolling_context(cluster, [], reports=False), ROLLING)
    assert cluster.rebooted == ["w1"]


def test_rolling_reboot_stops_at_a_deleted_node_without_a_replacement(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(several_at_once, "REBOOT_TIMEOUT_S", 0.3)
    cluster = FakeCluster()
    with pytest.raises(ClusterError, match="node w1 is gone"):
        SeveralAtOnce().inject(rolling_context(cluster, [], deletes=True), ROLLING)
    assert cluster.rebooted == ["w1"]


def test_rolling_reboot_needs_more_than_one_worker() -> None:
    nodes = [SimpleNamespace(name="w1", is_worker=True, is_virtual=False)]
    context = cast(ExperimentContext, SimpleNamespace(nodes=lambda: nodes, cluster=SimpleNamespace(name="lab")))
    context.variant, context.on = "rolling", None
    assert "has 1 worker(s)" in SeveralAtOnce().requirements.why_missing(context)


def test_target_pair_requires_takeovers_and_replacements() -> None:
    pair = Victim(
        kind="Nodes", name="m, w", nodes=("m", "w"), leader_of=("kube-scheduler",), replicas=2, variant="pair"
    )
    assert required_steps(SeveralAtOnce(), observation_of([], 0.5, pair)) == {
        "takeover kube-scheduler": None,
        "replacement-ready": None,
    }
    assert required_steps(SeveralAtOnce(), observation_of([], 0.5, ROLLING)) == {}


def test_only_the_whole_cluster_power_cut_declares_a_total_loss() -> None:
    assert "every node loses power" in WholeClusterPowerCut.disruption.total_loss
    assert SeveralAtOnce.disruption.total_loss == ""


@pytest.mark.parametrize(("after", "proven"), [(("2", "9"), True), (("off", "9"), False), (("1", "9"), False)])
def test_whole_cluster_power_cut_is_verified_by_new_boot_ids_of_all_nodes(after: tuple[str, str], proven: bool) -> None:
    keys = ("boot id of master-1", "boot id of worker-1")
    before = dict(zip(keys, ("1", "8"), strict=True))
    assert WholeClusterPowerCut().verify(CONTROL_PLANE_NODE, before, dict(zip(keys, after, strict=True))) is proven


def test_cluster_has_recovered_when_leaders_replicas_and_dns_have() -> None:
    up, down = AppPod("u", "web-1", "worker-1", True), AppPod("u", "web-1", "worker-1", False)
    changes = [
        change(1.0, DNS_POLLER_NAME, "answered", "silent"),
        change(10.0, "lease/kube-controller-manager", ("m_1", 1), ("m_2", 2)),
        change(11.0, "lease/kube-scheduler", ("m_1", 1), ("m_2", 2)),
        change(12.0, "pods/web", frozenset({up}), frozenset({down})),
        change(14.0, "pods/web", frozenset({down}), frozenset({up})),
        change(16.0, DNS_POLLER_NAME, "silent", "answered"),
    ]
    observation = observation_of(changes, 0.5, CLUSTER)
    assert list(required_steps(WholeClusterPowerCut(), observation).values()) == [9.5, 10.5, 13.5, 15.5]
    assert all(step.timed for step in recovery_steps(WholeClusterPowerCut().observers, observation))
    assert has_recovered(WholeClusterPowerCut().observers, observation)
    assert not has_recovered(WholeClusterPowerCut().observers, observation_of(changes[:-1], 0.5, CLUSTER))


def test_failed_dns_poll_is_recorded_as_silent(monkeypatch: pytest.MonkeyPatch) -> None:
    """A failed poll records no change, so the recovery of DNS could not be observed afterwards."""

    def fail() -> list[Any]:
        raise RestError("no answer")

    [poller] = pollers(
        WholeClusterPowerCut().observers, cast(ExperimentContext, SimpleNamespace(app_pods=fail, rest=Rest))
    )
    assert poller.poll() == {DNS_POLLER_NAME: "silent"}
