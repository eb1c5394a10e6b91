"""What clients of Memcached, gRPC and Dubbo experience during a fault, beside what the failure matrix estimates."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Effect, Matrix, Scenario
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.kube.objects.pod import Pod
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import dubbo, grpc, memcached
from evenkeel.model.impact.matrix import estimate_matrix
from tests.lab.reference_systems import installed_system
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies")]

CHANNELS = ("/default", "/keepalive")
STOP_AFTER_S = 20.0  # a channel without keepalive would fail for minutes


def estimate(lab: Lab, policy: Path) -> Matrix:
    settings = runner.settings_for(lab, policy=str(policy))
    return estimate_matrix(settings.read_snapshot(), settings.load_profile())


def effect(matrix: Matrix, service: str, scenario: Scenario) -> Effect:
    [row] = [row for row in matrix.rows if row.name == f"reference/{service}"]
    return next(cell.effect for cell in row.cells if cell.scenario is scenario)


def run_fault(lab: Lab, policy: Path, fault: str, *workloads: str) -> Result:
    """Run a fault on the first of the workloads, and probe all of them."""
    app = ",".join(f"reference/{name}" for name in workloads)
    settings = runner.settings_for(
        lab, policy=str(policy), app=app, allow_disruption=True, accept_outage=True, stop_after_outage=STOP_AFTER_S
    )
    try:
        return runner.run(fault, settings)
    finally:
        runner.clean_up(settings)


def outage_s(result: Result, request: str = "") -> float:
    """Return the longest time for which the policy's probe with this request had failures."""
    request_results = [
        request_result
        for request_result in result.targets
        if request_result.functional and request in request_result.probe and request_result.requests
    ]
    assert request_results, result.reason
    return max(request.affected_s for request in request_results)


def test_memcached_keeps_storing_keys_when_a_pod_is_killed(lab: Lab) -> None:
    with installed_system(lab, "memcached"):
        matrix = estimate(lab, memcached.POLICY)
        result = run_fault(lab, memcached.POLICY, "pod-kill", "memcached")
    assert effect(matrix, "memcached", Scenario.POD) is Effect.OK
    assert result.proof.before != result.proof.after
    assert outage_s(result) < 2


def connected_server(lab: Lab, client: Pod, channel: str) -> str:
    """Return the name of the server pod that responds on a channel of the client, or "" if none does."""
    response = lab.exec(lab.control_planes()[0], ["curl", "-sf", f"http://{client.status.pod_ip}:8080{channel}"])
    return str(json.loads(response.stdout or "{}").get("server", ""))


def connect_all_channels_to_next_victim(lab: Lab, access: SystemAccess) -> None:
    """Kill the other server until all channels use the one whose node a fault selects: the first by name."""

    def all_connected() -> bool:
        servers = sorted((pod for pod in access.pods("grpc-server") if pod.ready), key=lambda pod: pod.spec.node_name)
        names = {connected_server(lab, client, channel) for client in clients for channel in CHANNELS}
        if len(servers) == 2 and servers[1].name in names:
            access.rest.delete(f"{access.path('pods')}/{servers[1].name}", body={"gracePeriodSeconds": 0})
        return len(servers) == 2 and names == {servers[0].name}

    clients = access.pods("grpc-client")
    wait("all channels are connected to one server", all_connected, 120)


def test_grpc_channel_leaves_a_killed_pod_at_once_but_a_silent_node_only_with_keepalive(lab: Lab) -> None:
    with installed_system(lab, "grpc") as access:
        matrix = estimate(lab, grpc.POLICY)
        killed = run_fault(lab, grpc.POLICY, "pod-kill", "grpc-server", "grpc-client")
        connect_all_channels_to_next_victim(lab, access)
        cut_off = run_fault(lab, grpc.POLICY, "partition", "grpc-server", "grpc-client")
    assert effect(matrix, "grpc-client", Scenario.POD) is Effect.PART, "it may reconnect to the dead pod"
    assert outage_s(killed) < 3
    [client] = [row for row in matrix.rows if row.name == "reference/grpc-client"]
    [node] = [cell for cell in client.cells if cell.scenario is Scenario.NODE]
    assert (node.possible, node.causes[0].code) == (True, CauseCode.CONNECTION_STAYS_OPEN)
    assert outage_s(cut_off, "/keepalive") < 15 < outage_s(cut_off, "/default")


def test_dubbo_consumer_keeps_serving_when_a_provider_is_killed(lab: Lab) -> None:
    with installed_system(lab, "zookeeper"), installed_system(lab, "dubbo"):
        matrix = estimate(lab, dubbo.POLICY)
        result = run_fault(lab, dubbo.POLICY, "pod-kill", "dubbo-provider", "dubbo-consumer")
    assert effect(matrix, "dubbo-consumer", Scenario.POD) is Effect.OK
    assert any("service registry" in line and "dubbo-consumer" in line for line in matrix.assumed_defaults)
    assert result.proof.before != result.proof.after
    assert outage_s(result) == 0
