"""A client's log is read during the experiment and once more at the end. Whatever it lacks is unknown.

The client is simulated, or in real time the shipped prober as a local process. The fake API server serves its log.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.checks.in_cluster import mark_incomplete, worst_result
from evenkeel.chaos.clients.probes import placements, probe_pod, routes
from evenkeel.chaos.clients.probes.probe_pod import ProbePod
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, RequestResult
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import OWN_PODS, FakeApi
from tests.chaos.fake_kubelet import FakeKubelet

pytestmark = pytest.mark.integration(simulated=True)


@pytest.fixture
def client(api: FakeApi, kubelet: FakeKubelet, tmp_path: Path) -> Iterator[ProbePod]:
    """Yield a started client that probes DNS, once its first log line has been read."""
    rest = Rest.for_cluster(KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake"))
    dns_client = ProbePod(rest, "run-1", placements.find(rest, ())[0], [routes.DNS_PROBE])
    dns_client.create_pod(60)
    dns_client.start()
    deadline = clock.now() + 60
    while dns_client.last_line_at < 0 and clock.now() < deadline:
        clock.sleep(0.05)
    yield dns_client
    dns_client.stop()


Failure = Callable[[FakeKubelet, ProbePod, FakeApi], None]


def kill_pod(kubelet: FakeKubelet, client: ProbePod, api: FakeApi) -> None:
    kubelet.kill(client.pod)


def evict_pod(kubelet: FakeKubelet, client: ProbePod, api: FakeApi) -> None:
    kubelet.kill(client.pod)
    del api.objects[f"{OWN_PODS}/{client.pod}"]


def truncate_log(kubelet: FakeKubelet, client: ProbePod, api: FakeApi) -> None:
    status, text = kubelet.log(client.pod, 5)
    kubelet.log = lambda pod, lines: (status, text)  # type: ignore[method-assign]


def fail_log_requests(kubelet: FakeKubelet, client: ProbePod, api: FakeApi) -> None:
    kubelet.log = lambda pod, lines: (500, {"message": "the kubelet does not answer"})  # type: ignore[method-assign]


def replace_log(kubelet: FakeKubelet, client: ProbePod, api: FakeApi) -> None:
    kubelet.log = lambda pod, lines: (200, "evenkeel-inside/1 another\n0 99999999\n")  # type: ignore[method-assign]


@pytest.mark.parametrize(
    ("failure", "message"),
    [
        (kill_pod, "its pod ended: OOMKilled"),
        (evict_pod, "its pod was deleted"),
        (truncate_log, "its log ends too early"),
        (fail_log_requests, "the kubelet does not answer"),
        (replace_log, "don't carry the key that this run gave its prober"),
    ],
    ids=["killed", "evicted", "cut off", "silent", "replaced"],
)
def test_client_with_an_incomplete_log_reports_the_reason(
    api: FakeApi, kubelet: FakeKubelet, client: ProbePod, failure: Failure, message: str
) -> None:
    client.stop()
    failure(kubelet, client, api)
    client.read_back(clock.now() + 0.5)
    assert message in client.log_problem


def test_samples_written_while_the_log_was_unreadable_are_read_later(
    kubelet: FakeKubelet, client: ProbePod, tmp_path: Path
) -> None:
    read_log = kubelet.log
    fail_log_requests(kubelet, client, FakeApi.__new__(FakeApi))
    clock.sleep(1.5)
    kubelet.log = read_log  # type: ignore[method-assign]
    until = clock.now()
    client.read_back(until)
    assert client.log_problem == ""
    samples = client.recording().samples["dns"]
    assert [sample.seq for sample in samples] == list(range(len(samples)))
    assert samples[-1].scheduled >= until - 1.5


def test_a_log_request_that_is_held_up_skips_no_samples(kubelet, client):
    client.stop()
    read_log = kubelet.log

    def served_late(pod, lines):
        kubelet.log = read_log
        return read_log(pod, lines - 2 * probe_pod.LOG_OVERLAP_LINES)

    clock.sleep(15)
    kubelet.log = served_late
    client.read_log()
    samples = client.recording().samples["dns"]
    assert [sample.seq for sample in samples] == list(range(len(samples)))
    assert len(samples) > 100


@pytest.mark.rerun_if_cpu_starved(reason="compares the age of the last log line with 5 s")
@pytest.mark.timed
@pytest.mark.integration(waits=True)
def test_client_clock_is_mapped_to_the_local_clock_from_its_log(client: ProbePod, kubelet: FakeKubelet) -> None:
    before = clock.now()
    client.read_log()
    assert client.last_line_at <= clock.now()
    assert before - client.last_line_at < client.clock_error_s + 5  # a busy machine holds up the program


def target(verdict: str, longest_s: float = 0.0) -> RequestResult:
    return RequestResult(name="dns", verdict=verdict, longest_outage_s=longest_s)  # type: ignore[arg-type]


def test_worst_result_of_several_clients_counts() -> None:
    assert worst_result([target(PASS, 0.1), target(UNKNOWN, 9), target(PASS, 0.2)]) == target(PASS, 0.2)
    assert worst_result([target(PASS, 0.1), target(FAIL, 5), target(UNKNOWN)]) == target(FAIL, 5)
    assert worst_result([target(UNKNOWN)]) == target(UNKNOWN)


def test_a_client_that_died_never_passes_and_may_still_have_seen_an_outage() -> None:
    assert mark_incomplete(target(PASS), "worker-1", "").verdict == PASS
    assert mark_incomplete(target(PASS), "worker-1", "its pod was deleted").verdict == UNKNOWN
    assert mark_incomplete(target(FAIL), "worker-1", "its pod was deleted").verdict == FAIL
