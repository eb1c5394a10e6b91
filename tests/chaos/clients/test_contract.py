"""Every kind of client follows one protocol, and records the same calls. All programs and servers are real."""

import urllib.request
from contextlib import ExitStack
from functools import partial
from typing import NamedTuple

import pytest

from evenkeel.base.profile.fields import Traffic
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.client import Client, running
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.clients.functions.journeys import Journey
from evenkeel.chaos.clients.functions.schedule import Schedule
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.probes import probes
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.safety import safety_session
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests.chaos.clients.data import servers
from tests.chaos.clients.traffic.shop import serving, write_locustfile

pytestmark = pytest.mark.integration(waits=True)

TIMEOUT_S = 60


class Rig(NamedTuple):
    client: Client
    break_server: object


@pytest.fixture(params=["function", "journey", "locust", "writes", "outside probes", "probe pod"])
def rig(request, tmp_path):
    with ExitStack() as stack:
        if request.param == "writes":
            redis = servers.redis(stack.enter_context(servers.folder()))
            stack.callback(redis.kill)
            yield Rig(DataWorkload(f"redis://127.0.0.1:{redis.port}", 30), redis.kill)
            return
        shop = stack.enter_context(serving())

        def get(*_):
            urllib.request.urlopen(shop.url, timeout=5).close()

        if request.param == "function":
            client = Schedule("get", get, 20, 5)
        elif request.param == "journey":
            client = Journey(get, rate=20)
        elif request.param == "locust":
            client = UserTraffic(Traffic(locustfile=write_locustfile(tmp_path), host=shop.url, users=2), "")
        else:
            api, *_ = map(request.getfixturevalue, ("api", "kubelet", "state"))
            cluster = KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake")
            stack.callback(safety_session.end, cluster)
            probe = Probe(name="get", url=shop.url, interval_s=0.1, outside=request.param == "outside probes")
            client = probes.patient(ExperimentContext(cluster, Rest.for_cluster(cluster), ()), [probe])
        yield Rig(client, partial(setattr, shop, "failing", "/"))


def calls_since(client, since):
    return [call for call in client.history(since).calls if call.start >= since]


def test_a_client_records_its_successes_and_failures_and_keeps_them_when_it_is_stopped(rig):
    client, began = rig.client, clock.now()
    with running(client):
        assert wait_until(lambda: len(calls_since(client, began)) >= 10, TIMEOUT_S)
        healthy = client.history(began)
        assert (healthy.start, healthy.problem) == (began, "")
        assert compute_outage(healthy.calls).failed == 0
        rig.break_server()
        broken = clock.now()
        assert wait_until(lambda: len(calls_since(client, broken + 0.5)) >= 3, TIMEOUT_S)
        assert wait_until(lambda: client.history(began).is_complete(broken), TIMEOUT_S)
    stopped = clock.now()
    history = client.history(began)
    starts = [call.start for call in history.calls]
    assert all(isinstance(call, Call) and call.name and call.duration_s >= 0 for call in history.calls)
    assert starts == sorted(starts)
    assert began <= starts[0] <= starts[-1] <= stopped
    assert broken <= history.end <= stopped
    assert not any(call.ok for call in calls_since(client, broken + 0.5))
    assert compute_outage(history.calls).failed >= 3
    assert history.problem == ""

    clock.sleep(0.5)
    client.stop()
    later = client.history(began)
    assert (later.end, later.problem) == (history.end, "")
    assert all(call.start <= stopped for call in later.calls)


def test_a_client_that_never_started_can_be_stopped_and_has_no_calls(rig):
    rig.client.stop()
    assert not rig.client.history(clock.now()).calls
