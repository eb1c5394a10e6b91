"""A run waits for a live run, and a dead one is in its way only for as long as its fault can last."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import Nodes
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.probes.placements import RUN_ID_LABEL
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.safety import earlier_runs, lease, lever, portable, records, run_namespace, safety_session, turn
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.lease import LeaseBusyError, RunLease
from evenkeel.chaos.safety.leftovers import State
from evenkeel.chaos.safety.mirror import Mirror
from evenkeel.chaos.safety.records import Step
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.clusters.nodes import timer
from evenkeel.kube.clusters.nodes.operations import NodeOperations
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import LEASES, OWN_PODS, RUN_LEASE, FakeApi, pod
from tests.clocks import later

pytestmark = pytest.mark.integration(simulated=True)

OTHER = "run-1 on ci"
PROBE_POD = f"{OWN_PODS}/client-1"
PROBES = Rollback(text="remove the probes", action="delete-probe-pods", args={"run": "p-1", "namespace": "evenkeel"})
FILTER = Rollback(text="unblock web", action="remove-edge-filters", args={"pods": {"worker-1": ["u-1"]}, "tag": "0a"})
CUT = Rollback(text="reconnect web", action="reconnect-pod", args={"node": "worker-1", "uid": "u-1"})
FREEZE = Rollback(text="thaw web", action="thaw-pod", args={"node": "worker-1", "uid": "u-1"})
PARTITION = Rollback(text="end the partition", action="remove-network-partition")
POWER_CUT = Rollback(text="switch worker-1 on again", action="power-on-nodes", args={"nodes": ["worker-1"]})


class SharedApi(FakeApi):
    """A fake API server that also lists the Leases of all namespaces."""

    def _respond(self, method: str, path: str, query: dict[str, list[str]], body: Any) -> tuple[int, Any]:
        if path == "/apis/coordination.k8s.io/v1/leases":
            return 200, {"items": [item for key, item in self.objects.items() if key.startswith(LEASES)]}
        return super()._respond(method, path, query, body)


@pytest.fixture
def api(monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeApi]:
    monkeypatch.setattr(lease, "_seen_expiring", set())
    with SharedApi() as running:
        running.objects["/api/v1/nodes/master-1"]["status"]["images"] = [{"names": ["registry.k8s.io/pause:3.10"]}]
        running.objects["/api/v1/namespaces/reference"] = {"metadata": {"name": "reference"}}
        yield running


@pytest.fixture
def cluster(settings: Settings) -> Cluster:
    opened = settings.open_cluster()
    opened.configure_node_access(Nodes(shell="pod"))
    return opened


@pytest.fixture
def confined(settings: Settings) -> Iterator[Cluster]:
    opened = replace(settings, namespace="reference").open_cluster()
    yield opened
    safety_session.end(opened)


@pytest.fixture
def restored(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The nodes on which a rollback script would have run. tests/staging/test_dead_runs.py has real ones."""
    nodes: list[str] = []
    monkeypatch.setattr(NodeOperations, "restore_node", lambda _, node, *__: nodes.append(node))
    return nodes


class Other:
    """A run on another machine, with a probe pod."""

    def __init__(self, api: FakeApi, rest: Rest, journal: Journal) -> None:
        self._api, self._rest, self._journal = api, rest, journal
        self.lease = RunLease(rest, OTHER)

    def start(self, *faults: Rollback) -> RunLease:
        run_namespace.create(self._rest)
        self.lease.take()
        for change in (PROBES, *faults):
            self._journal.record("", change)
        Mirror(self._rest, self._journal, self.lease).add()
        self._api.objects[PROBE_POD] = pod("evenkeel", "client-1", "worker-2")
        self._api.objects[PROBE_POD]["metadata"]["labels"] = {RUN_ID_LABEL: "p-1"}
        return self.lease

    def end(self) -> None:
        records.write(self._rest, "evenkeel", "run-1", None)
        self.lease.release()


@pytest.fixture
def other(api: FakeApi, cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Other]:
    run = Other(api, Rest.for_cluster(cluster), Journal(tmp_path_factory.mktemp("ci") / "run-1.jsonl"))
    yield run
    run.lease.stop_renewing()


def holder(cluster: Cluster) -> str:
    return lease.current_holder(Rest.for_cluster(cluster), run_namespace.namespace(cluster))


def is_turn_of(cluster: Cluster) -> bool:
    return holder(cluster) in safety_session.holders()


@pytest.mark.parametrize("fault", [FILTER, CUT, FREEZE], ids=lambda fault: fault.action)
def test_heal_ends_a_dead_runs_fault_on_a_pod_and_its_probes_before_the_timer_would(
    api: FakeApi, cluster: Cluster, other: Other, restored: list[str], fault: Rollback
) -> None:
    other.start(fault).stop_renewing()
    died = clock.now()
    [healed] = earlier_runs.heal_records(cluster, [], 60.0)
    assert (healed.state, healed.undone, healed.failed) == (State.DEAD, [fault.text, PROBES.text], [])
    assert (restored, PROBE_POD in api.objects, holder(cluster)) == (["worker-1"], False, "")
    assert clock.now() - died < timer.ROLLBACK_TIMEOUT_S / 2
    assert "/api/v1/namespaces/evenkeel-nodes" not in api.objects


@pytest.mark.parametrize("obstacle", ["privileged pods are forbidden", "the script fails"])
def test_a_healer_that_cannot_reach_the_node_removes_the_probes_and_waits_for_the_timer(
    api: FakeApi, cluster: Cluster, other: Other, obstacle: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*_: object) -> None:
        raise ClusterError(obstacle)

    monkeypatch.setattr(NodeOperations, "restore_node", fail)
    if "forbidden" in obstacle:
        api.admit = lambda method, path, body: obstacle if "evenkeel-nodes" in path else ""
    other.start(FILTER).stop_renewing()
    died, meanwhile = clock.now(), []
    later(timer.ROLLBACK_TIMEOUT_S - 10, lambda: meanwhile.append((PROBE_POD in api.objects, holder(cluster)[:5])))
    [healed] = earlier_runs.heal_records(cluster, [], 60.0)
    assert (healed.undone, healed.failed, meanwhile) == ([PROBES.text], [], [(False, "heal-")])
    assert FILTER.text in healed.advice
    assert clock.now() - died >= timer.ROLLBACK_TIMEOUT_S
    assert not records.exist(Rest.for_cluster(cluster), "evenkeel")


@pytest.mark.parametrize("fault", [FILTER, PARTITION, POWER_CUT], ids=lambda fault: fault.action)
def test_a_live_run_is_neither_healed_nor_overtaken(
    api: FakeApi, cluster: Cluster, other: Other, restored: list[str], fault: Rollback
) -> None:
    other.start(fault)
    [outcome] = earlier_runs.heal_records(cluster, [], 60.0)
    lines: list[str] = []
    began = clock.now()
    with pytest.raises(LeaseBusyError) as refused, progress.as_status(lines.append):
        turn.wait(cluster)
    assert clock.now() - began >= turn.WAIT_S
    assert (outcome.state, refused.value.holder, holder(cluster)) == (State.RUNNING, OTHER, OTHER)
    assert (restored, PROBE_POD in api.objects) == ([], True)
    assert sum(OTHER in line for line in lines) == 1


@pytest.mark.parametrize(("fault", "within_s"), [(FILTER, timer.ROLLBACK_TIMEOUT_S), (PARTITION, turn.WAIT_S)])
def test_the_next_run_outwaits_a_dead_one_and_heals_it(
    api: FakeApi, cluster: Cluster, other: Other, restored: list[str], fault: Rollback, within_s: float
) -> None:
    other.start(fault).stop_renewing()
    died = clock.now()
    turn.wait(cluster)
    assert (is_turn_of(cluster), PROBE_POD in api.objects) == (True, False)
    assert clock.now() - died < within_s
    assert restored or clock.now() - died >= timer.ROLLBACK_TIMEOUT_S, "the fault is over"


def test_a_run_that_may_be_cut_off_by_a_fault_without_a_timer_keeps_its_turn(
    api: FakeApi, cluster: Cluster, other: Other
) -> None:
    other.start(POWER_CUT).stop_renewing()
    with pytest.raises(LeaseBusyError):
        turn.wait(cluster)
    assert (holder(cluster), PROBE_POD in api.objects) == (OTHER, True)


def test_a_run_that_is_cut_off_lets_its_timers_run_out_before_its_lease(api: FakeApi, other: Other) -> None:
    own = other.start(PARTITION)
    clock.sleep(lease.DURATION_WITH_TIMER_S)
    assert own.outlasts_timers
    api.down = True
    clock.sleep(lease.OVERDUE_S + 1)
    assert not own.outlasts_timers


def test_a_run_in_one_namespace_waits_for_a_cluster_wide_run_without_getting_in_its_way(
    api: FakeApi, confined: Cluster, other: Other
) -> None:
    other.start()
    meanwhile: list[str] = []
    later(100, lambda: meanwhile.append(holder(confined)))
    later(110, other.end)
    turn.wait(confined, reserve=True)
    assert (meanwhile, is_turn_of(confined)) == ([""], True)
    assert f"{RUN_LEASE}/{lease.LEASE_NAME}" not in api.objects


def test_a_dead_runs_filter_does_not_keep_another_namespace_waiting(confined: Cluster, other: Other) -> None:
    other.start(FILTER).stop_renewing()
    died = clock.now()
    turn.wait(confined)
    assert is_turn_of(confined)
    assert clock.now() - died < timer.ROLLBACK_TIMEOUT_S / 2


def test_the_wait_goes_on_while_the_other_runs_fault_takes_the_api_away(
    api: FakeApi, cluster: Cluster, other: Other
) -> None:
    other.start(POWER_CUT)
    later(20, setattr, api, "down", True)
    later(80, setattr, api, "down", False)
    with pytest.raises(LeaseBusyError):
        turn.wait(cluster)


def test_the_safety_lever_ends_the_wait(cluster: Cluster, other: Other) -> None:
    other.start()
    later(20, lever.pull, Rest.for_cluster(cluster), "", "incident")
    with pytest.raises(lever.StoppedError):
        turn.wait(cluster)


def test_a_run_that_need_not_wait_changes_nothing_unless_it_reserves(api: FakeApi, cluster: Cluster) -> None:
    turn.wait(cluster)
    assert api.changed == []
    turn.wait(cluster, reserve=True)
    assert is_turn_of(cluster)


def test_a_night_may_hold_the_clusters_lease_and_that_of_its_namespace(cluster: Cluster, confined: Cluster) -> None:
    for handle in (cluster, confined, cluster):
        safety_session.for_cluster(handle).acquire_lease(Rest.for_cluster(handle))
    assert is_turn_of(cluster)
    assert is_turn_of(confined)


@pytest.mark.parametrize(
    ("change", "namespace"),
    [
        (FILTER, "shop"),
        (replace(FILTER, args=FILTER.args | {"tag": "a b"}), "evenkeel"),
        (replace(FILTER, args=FILTER.args | {"pods": {"worker-1": ["a/b"]}}), "evenkeel"),
        (replace(FREEZE, args=FREEZE.args | {"uid": ""}), "evenkeel"),
    ],
)
def test_only_evenkeels_own_namespace_may_ask_for_a_script_and_only_with_plain_names(
    change: Rollback, namespace: str
) -> None:
    assert not portable.is_allowed(Step(1, change.text, change.action, change.args), namespace)
