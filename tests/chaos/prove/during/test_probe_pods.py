"""Probe pods are replaced when they are lost, and leave nothing behind."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.checks.series import OutageSeries
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.probes import probe_pods
from evenkeel.chaos.clients.probes.merged_samples import OPTIONS, MergedSamples
from evenkeel.chaos.clients.probes.probes import Probes
from evenkeel.chaos.clients.probes.user_probes import ProbeError
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment.observation import pod_placements
from evenkeel.chaos.history import sample
from evenkeel.chaos.history.cluster_history import NodeState
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.safety import safety_session
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import OWN_PODS, FakeApi
from tests.chaos.fake_kubelet import FakeKubelet

pytestmark = pytest.mark.integration(simulated=True)


@dataclass
class Rig:
    api: FakeApi
    context: ExperimentContext
    path: Path
    stack: ExitStack
    target: Probe
    nodes: dict[str, NodeState]

    def running(self) -> dict[str, str]:
        with self.api.lock:
            return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in self.api.list_objects(OWN_PODS)}

    def start(self) -> OutageSeries:
        probes = Probes(
            self.context, [self.target], [], pod_placements(self.context, [self.target], self.nodes), OPTIONS
        )
        self.pods = MergedSamples(self.stack.enter_context(running(probes)), self.path, lambda: dict(self.nodes))
        self.stack.callback(self.pods.stop)
        self.pods.start()
        return OutageSeries(self.target, clock.now())

    def finish(self, series: OutageSeries) -> None:
        until = clock.now()
        self.pods.finish(until)
        assert not self.pods.ended_early
        for probe_sample in sample.stream(self.pods.path):
            series.add(probe_sample)
        series.finish(until)


@pytest.fixture
def rig(api: FakeApi, kubelet: FakeKubelet, state: Path, tmp_path: Path) -> Iterator[Rig]:
    nodes = {node["metadata"]["name"]: NodeState(False, True) for node in api.list_objects("/api/v1/nodes")}
    cluster = KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake")
    # A connect succeeds also while the fake API responds with errors.
    probe = Probe(name="web", url=api.url.replace("http", "tcp"), interval_s=0.1, from_profile=True)
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), ())
    with ExitStack() as stack:
        stack.callback(safety_session.end, cluster)
        yield Rig(api, context, tmp_path / "samples", stack, probe, nodes)
        api.down = False
    assert not [path for path in api.objects if "/namespaces/evenkeel" in path]


@pytest.mark.integration(waits=True)
def test_pods_leave_a_cordoned_node_without_a_gap(rig: Rig) -> None:
    series = rig.start()
    drained = next(iter(rig.running().values()))
    rig.nodes[drained] = NodeState(cordoned=True, ready=True)
    assert wait_until(lambda: drained not in rig.running().values(), 30)
    assert len(set(rig.running().values())) == OPTIONS.pods
    rig.finish(series)
    assert (series.windows, series.holes) == ([], [])


def test_the_loss_of_all_pods_is_a_gap_until_new_ones_run(rig: Rig, kubelet: FakeKubelet) -> None:
    series = rig.start()
    for name in rig.running():
        kubelet.kill(name)
    assert wait_until(lambda: len(rig.pods.pods()) > OPTIONS.pods, 30)
    rig.finish(series)
    [gap] = series.holes
    assert series.windows == []
    assert gap.length > 2


def test_what_pods_see_while_the_api_is_down_is_read_afterwards(rig: Rig) -> None:
    series = rig.start()
    rig.api.down = True
    clock.sleep(7)
    rig.api.down = False
    rig.finish(series)
    assert series.holes == []
    assert series.requests > 60


def test_a_missing_permission_is_refused_before_anything_is_created(rig: Rig) -> None:
    rig.api.forbidden.add("create secrets")
    with pytest.raises(ProbeError, match="may not create secrets in namespace evenkeel"):
        rig.start()
    assert rig.api.changed == []


def test_old_pods_are_renewed_and_their_samples_freed(rig: Rig, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe_pods, "RENEW_AFTER_S", 30.0)
    series = rig.start()
    first = rig.running()
    clock.sleep(29)
    assert max(len(client.recording().samples["web"]) for client in rig.pods.pods()) < 220
    assert wait_until(lambda: not first.keys() & rig.running().keys(), 30)
    rig.finish(series)
    assert series.holes == []
    assert sum("/secrets/" in path for path in rig.api.objects) == OPTIONS.pods + 1  # and the run's record
