"""The real Karpenter on the local control plane."""

from __future__ import annotations

import time
from collections.abc import Iterator

import psutil
import pytest

from evenkeel.audit.rehearsal import karpenter
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.kubelets import START_ANNOTATION
from evenkeel.audit.rehearsal.settling import wait_for
from evenkeel.kube.objects.pod import Pod
from tests.audit.rehearsal.objects import workload
from tests.programs import rehearsal_binaries

pytestmark = pytest.mark.nightly(part="standalone")  # Karpenter takes minutes to build

NODE_START_S = 3
POD_START_S = 4


def serving_node(plane: ControlPlane, other_than: str = "") -> str:
    def nodes() -> set[str]:
        return {pod.spec.node_name for pod in plane.state.list(Pod) if pod.ready} - {other_than}

    wait_for(plane.state, plane.check_programs, lambda: "" if nodes() else "a Ready pod")
    return nodes().pop()


@pytest.fixture(scope="module")
def plane() -> Iterator[ControlPlane]:
    """A cluster with one pod, on a node that Karpenter has launched for it."""
    with ControlPlane(rehearsal_binaries(karpenter=True)) as plane:
        plane.start_api()
        karpenter.start(plane, karpenter.definitions(plane), NODE_START_S)
        plane.start_controllers()
        on_demand = {"key": "karpenter.sh/capacity-type", "operator": "In", "values": ["on-demand"]}
        template = {"spec": {"nodeClassRef": karpenter.NODE_CLASS, "requirements": [on_demand]}}
        spec = {"template": template, "disruption": {"consolidateAfter": "Never"}}
        plane.api.create({"kind": "NodePool", "metadata": {"name": "default"}, "spec": spec})
        plane.api.create({"kind": "Namespace", "metadata": {"name": "shop"}})
        web = workload("web", 1)
        web["spec"]["template"]["metadata"]["annotations"] = {START_ANNOTATION: f"{POD_START_S}s"}
        plane.api.create(web)
        serving_node(plane)
        yield plane


def test_karpenter_listens_on_no_port_and_connects_only_to_loopback(plane: ControlPlane) -> None:
    sockets = psutil.Process(plane.processes.pids[karpenter.NAME]).net_connections("inet")
    assert {each.raddr and each.raddr.ip for each in sockets} == {"127.0.0.1"}


def test_a_drifted_node_is_replaced_no_faster_than_a_node_and_a_pod_start(plane: ControlPlane) -> None:
    old_node, started = serving_node(plane), time.monotonic()
    karpenter.drift(plane, "default")
    serving_node(plane, other_than=old_node)
    assert time.monotonic() - started > NODE_START_S + POD_START_S
