"""A lab whose etcd runs on machines of its own. It replaces the running lab, which is started again afterwards."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator

import pytest

from evenkeel.base.result import model
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab import external_etcd, start, state, stop
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import Topology
from evenkeel.lab.machines import power

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults")]

TOPOLOGY = Topology(control_planes=2, workers=2, external_etcd=True)
RECOVERY_TIMEOUT_S = 60.0


@pytest.fixture(scope="module")
def external(lab: Lab) -> Iterator[Lab]:
    stop.down(state.home())
    try:
        start.up(state.home(), TOPOLOGY, lab.spec.artifacts, lambda _: None)
        yield Lab.open()
    finally:
        stop.down(state.home())
        start.up(state.home(), lab.spec.topology, lab.spec.artifacts, lambda _: None)


def accepts_writes(lab: Lab, within_s: float) -> bool:
    rest = Rest.for_cluster(lab)
    for _ in attempts(within_s, 0.2):
        try:
            body = {"metadata": {"generateName": "write-"}}
            rest.request("POST", "/api/v1/namespaces/default/configmaps", body=body, timeout_s=2.0)
        except RestError:
            continue
        return True
    return False


def test_the_audit_does_not_take_the_api_servers_for_the_members_of_etcd(external: Lab) -> None:
    command = [sys.executable, "-m", "evenkeel", "audit", "--cluster=lab", "--output=json"]
    audit = subprocess.run(command, capture_output=True, check=False)
    matrix = model.decode(audit.stdout).matrix
    assert matrix is not None
    [api] = [row for row in matrix.rows if row.name == "API"]
    effects = {cell.scenario: cell.effect for cell in api.cells}
    assert effects[Scenario.CONTROL_PLANE] is Effect.OUT
    assert effects[Scenario.ZONE] is Effect.UNKNOWN


def test_the_api_survives_one_of_two_control_plane_nodes(external: Lab) -> None:
    external.power_off("master-1")
    try:
        assert accepts_writes(external, RECOVERY_TIMEOUT_S)
    finally:
        external.power_on("master-1")


def test_the_api_survives_one_member_of_etcd_but_not_two(external: Lab) -> None:
    first, second, _ = external.spec.external_etcd
    power.switch_off(first.root)
    assert accepts_writes(external, RECOVERY_TIMEOUT_S)
    power.switch_off(second.root)
    assert not accepts_writes(external, 10.0)
    external_etcd.power_on(external.spec, first)
    assert accepts_writes(external, RECOVERY_TIMEOUT_S)
