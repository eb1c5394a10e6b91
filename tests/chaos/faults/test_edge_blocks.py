"""A fault on edges is proven for its whole block. The API server is a fake; the pod's packets and filters are real."""

from __future__ import annotations

import copy
import shlex
import sys
import time
from collections.abc import Callable
from dataclasses import replace

import pytest
from msgspec import structs

from evenkeel.chaos.context import edges
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import sustaining
from evenkeel.chaos.faults.network.dependency_block import DependencyBlock
from evenkeel.kube.clusters.nodes import pod_filter
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.faults.test_unresponsive_pods import SERVER, pod, soon  # noqa: F401 fixture
from tests.kube.clusters.nodes.conftest import machines, node_one, packet_filter  # noqa: F401 fixtures

pytestmark = pytest.mark.integration(waits=True)

Failed = pytest.fail.Exception
Reaches = Callable[[str], bool]
CLUSTER_IP, ENDPOINT, NEW_ENDPOINT, EXTERNAL, NEW_EXTERNAL = ADDRESSES = [f"198.18.251.{n}" for n in range(10, 15)]
SLICE = "/apis/discovery.k8s.io/v1/namespaces/reference/endpointslices/db"
TO_SERVICE, TO_NAME, TO_ADDRESS = (f"reference/web={end}" for end in ("db", "db.example:80", f"{EXTERNAL}:80"))


@pytest.fixture
def reaches(api: FakeApi, request: pytest.FixtureRequest) -> Reaches:
    """Return a function that sends a request from the caller's pod. Its node responds at all addresses."""
    node = request.getfixturevalue("pod").node
    node.check_output(
        f"for address in {' '.join(ADDRESSES)}; do ip address add $address/24 dev veth; done\n"
        f"echo {EXTERNAL} db.example > /run/hosts; mount --bind /run/hosts /etc/hosts\n"
        f"{sys.executable} -Sc {shlex.quote(SERVER)} > /dev/null 2>&1 &"
    )
    metadata = {"name": "db", "namespace": "reference", "labels": {"kubernetes.io/service-name": "db"}}
    spec = {"clusterIP": CLUSTER_IP, "ports": [{"port": 80}]}
    api.objects["/api/v1/namespaces/reference/services/db"] = {"metadata": metadata, "spec": spec}
    api.objects[SLICE] = {"metadata": metadata, "ports": [{"port": 80}], "endpoints": [{"addresses": [ENDPOINT]}]}

    def send(address: str) -> bool:
        script = f"exec 3<> /dev/tcp/{address}/80 && echo >&3 && read <&3"
        return not node.run(f"nsenter --net=/run/netns/pod timeout 1 bash -c '{script}'").returncode

    assert soon(lambda: send(CLUSTER_IP))
    return send


@pytest.fixture
def chaos(reaches: Reaches, settings: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(structs.replace(settings, accept_outage=True), request)


def test_responses_that_pass_after_the_loss_are_no_escape(
    chaos: Chaos, reaches: Reaches, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pod_filter, "LOSS_S", 6)
    with chaos.fault("dependency-response-loss", edges=[TO_SERVICE, TO_NAME]):
        assert not reaches(CLUSTER_IP)
        assert not reaches(EXTERNAL)
        assert soon(lambda: reaches(CLUSTER_IP) and reaches(ENDPOINT) and reaches(EXTERNAL))


def test_nested_faults_begin_without_traffic_and_end_separately(chaos: Chaos, reaches: Reaches) -> None:
    with chaos.fault("dependency-block", edges=[TO_SERVICE]):
        with chaos.fault("dependency-block", edges=[TO_NAME]):
            assert (reaches(CLUSTER_IP), reaches(EXTERNAL)) == (False, False)
        assert (reaches(CLUSTER_IP), reaches(EXTERNAL)) == (False, True)
    assert reaches(CLUSTER_IP)


def test_a_fault_that_misses_one_of_its_dependencies_is_not_proven(
    chaos: Chaos, reaches: Reaches, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(DependencyBlock, "timing", replace(DependencyBlock.timing, verify_timeout_s=0.5))
    with pytest.raises(Failed, match="not proven"), chaos.fault("dependency-block", edges=[TO_SERVICE, TO_NAME]):
        assert not reaches(CLUSTER_IP)


def test_a_caller_that_starts_and_ends_within_the_block_is_noticed(api: FakeApi, chaos: Chaos) -> None:
    def add_a_pod_briefly() -> None:
        surge = copy.deepcopy(api.objects[f"{PODS}/web-0"])
        surge["metadata"] |= {"name": "web-surge", "uid": "surge"}
        api.objects[f"{PODS}/web-surge"] = surge
        time.sleep(2.5 * sustaining.ESCAPE_POLL_S)
        del api.objects[f"{PODS}/web-surge"]

    with pytest.raises(Failed, match="web-surge"), chaos.fault("dependency-delay", edges=[TO_SERVICE]):
        add_a_pod_briefly()


def test_a_new_endpoint_stays_blocked_behind_its_cluster_ip(api: FakeApi, chaos: Chaos, reaches: Reaches) -> None:
    with chaos.fault("dependency-block", edges=[TO_SERVICE]):
        api.objects[SLICE]["endpoints"] = [{"addresses": [NEW_ENDPOINT]}]
        assert not reaches(CLUSTER_IP)


def test_a_new_endpoint_escapes_if_the_socket_balances_the_load(api: FakeApi, chaos: Chaos, reaches: Reaches) -> None:
    """With Cilium, as with a headless Service, no packet has the cluster IP."""

    def follow_the_endpoint() -> None:
        assert not reaches(ENDPOINT)
        api.objects[SLICE]["endpoints"] = [{"addresses": [NEW_ENDPOINT]}]
        assert reaches(NEW_ENDPOINT)

    with pytest.raises(Failed, match=NEW_ENDPOINT), chaos.fault("dependency-block", edges=[TO_SERVICE]):
        follow_the_endpoint()


def test_one_dropped_packet_proves_nothing_if_a_name_gets_another_address(chaos: Chaos, reaches: Reaches) -> None:
    with pytest.raises(Failed, match=NEW_EXTERNAL), chaos.fault("dependency-block", edges=[TO_NAME]):
        assert (reaches(EXTERNAL), reaches(NEW_EXTERNAL)) == (False, True)


def test_observed_addresses_are_blocked_together_and_may_have_changed_too(
    settings: Settings, reaches: Reaches, request: pytest.FixtureRequest
) -> None:
    [edge] = edges.parse([TO_ADDRESS])
    edge = structs.replace(edge, observed_with=(edges.Address(EXTERNAL, 80), edges.Address(ENDPOINT, 80)))
    chaos = Chaos(structs.replace(settings, accept_outage=True, edges=[edge]), request)
    with pytest.raises(Failed, match=NEW_EXTERNAL), chaos.fault("dependency-block"):
        assert (reaches(EXTERNAL), reaches(ENDPOINT), reaches(NEW_EXTERNAL)) == (False, False, True)


@pytest.mark.parametrize(("edge", "other"), [(TO_NAME, CLUSTER_IP), (TO_ADDRESS, NEW_EXTERNAL)])
def test_another_server_on_the_same_port_is_no_escape(chaos: Chaos, reaches: Reaches, edge: str, other: str) -> None:
    with chaos.fault("dependency-block", edges=[edge]):
        assert (reaches(EXTERNAL), reaches(other)) == (False, True)


def test_an_inner_fault_has_effects_for_as_long_as_its_pods_are_unready(
    api: FakeApi, chaos: Chaos, reaches: Reaches
) -> None:
    [ready] = api.objects[f"{PODS}/web-0"]["status"]["conditions"]
    with chaos.fault("dependency-delay", edges=[TO_SERVICE]) as outer:
        reaches(CLUSTER_IP)
        with chaos.fault("dependency-block", edges=[TO_ADDRESS]) as inner:
            assert not reaches(EXTERNAL)
            ready["status"] = "False"
        recovered = time.monotonic()
        ready["status"] = "True"
    assert recovered < inner.times.effects_ended < outer.times.rollback_started
