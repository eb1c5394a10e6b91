"""Each system of the reference architecture serves, loses its leader and recovers."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.checks import acknowledged_writes
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.kube import pod_stream
from evenkeel.kube.clusters.systems import LABEL
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.catalogue import find, leader_based_systems
from evenkeel.lab.systems.system import System
from evenkeel.lab.systems.volumes import HOST_PATH_ROOT
from tests.chaos.clients.data.checking import check, wait_for_writes
from tests.chaos.recovery.seen_failing import reasons, seen_failing
from tests.lab.example import kubectl
from tests.lab.recovery_controls import evaluate_recovery
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="stateful")]


def broken(lab: Lab, name: str, folder: Path, control: str = "REC-27") -> tuple[ControlOutcome, list[Result]]:
    """The control's verdict on a system that it breaks, and what was measured."""
    run_settings = runner.settings_for(lab, allow_disruption=True, accept_outage=True, run_directory=str(folder))
    there = SimpleNamespace(pod_labels={LABEL: name})
    try:
        return evaluate_recovery(control, run_settings, workloads=[there])
    finally:
        runner.clean_up(run_settings)


@pytest.mark.parametrize("name", leader_based_systems())
def test_system_elects_a_new_leader_in_time_when_its_leader_is_killed(lab: Lab, tmp_path: Path, name: str) -> None:
    with installed_system(lab, name):
        outcome, [result] = broken(lab, name, tmp_path)
    assert outcome.verdict == "pass", outcome.reason or reasons(outcome)
    assert result.proof.before != result.proof.after
    probed = {name} if leader_based_systems()[name].probe else set()
    assert {*probed, "app", "api-write"} <= {request.name for request in result.targets if request.requests}
    followed = [check for check in result.checks if check.name == acknowledged_writes.DATA_CHECK_NAME]
    assert bool(followed) == (leader_based_systems()[name].write_check_suffix is not None)


def test_redis_survives_lost_nodes_and_the_death_of_all_members(lab: Lab, tmp_path: Path) -> None:
    """`make reference` does the same to the other systems."""
    with installed_system(lab, "redis"):
        outcome, results = broken(lab, "redis", tmp_path, "REC-47")
    assert outcome.verdict == "pass", outcome.reason or reasons(outcome)
    assert [result.fault for result in results] == ["F-46", "F-47", "F-48"]


def test_deleted_database_is_restored_from_its_backup(lab: Lab) -> None:
    there = "--namespace=reference"
    with installed_system(lab, "postgresql") as access:

        def sql(text: str) -> str:
            leads = leader_based_systems()["postgresql"].leader(access)
            return kubectl(lab, "exec", "-i", leads, there, "--", "psql", "-h/tmp", "-Upostgres", "-At", manifest=text)

        sql("create database orders;\n\\c orders\ncreate table orders as select generate_series(1, 1000) as number;")
        kubectl(lab, "create", "job", "--from=cronjob/postgresql-backup", "backup", there)
        kubectl(lab, "wait", "--for=condition=complete", "--timeout=90s", "job/backup", there)
        saved = lab.exec("worker-1", ["sh", "-c", f"cat {HOST_PATH_ROOT}/reference-postgresql-backup/*.sql"]).stdout
        sql("drop database orders;")
        sql(saved)
        assert sql("\\c orders\nselect sum(number) from orders;").splitlines()[-1] == "500500"


def test_no_acknowledged_object_is_lost_when_a_member_of_the_object_store_dies(lab: Lab) -> None:
    store = find("seaweedfs")
    assert isinstance(store, System)
    with installed_system(lab, "etcd"), installed_system(lab, store.name) as access:

        def meanwhile(workload: DataWorkload) -> None:
            pod = access.pods(store.name)[1]
            path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}"
            access.rest.delete(path, body={"gracePeriodSeconds": 0})
            wait_for_writes(workload, 50)

        account = check(store.client_url(access), meanwhile, rate=10)
    assert account.verdict is Verdict.PASS, account.message


@seen_failing("REC-27", "REC-47")
@pytest.mark.parametrize(
    ("control", "found"),
    [("REC-27", r"leads redis after \d"), ("REC-47", r"redis: longest outage \d")],
)
def test_slow_redis_sentinel_failover_is_detected(lab: Lab, tmp_path: Path, control: str, found: str) -> None:
    """It waits for 20 s until it takes a silent leader for dead; 12 s are allowed, and an outage of 15 s. Members take
    longer to start, or a killed one would be back before that and lead again."""
    patient = ["redis-cli", "-p", "26379", "sentinel", "set", "main", "down-after-milliseconds", "20000"]
    # The kubelet starts the preStop hook even without a grace period, and a handover would hide the slow failover.
    no_handover = ["redis-cli", "-p", "26379", "acl", "setuser", "default", "-sentinel|failover"]
    with installed_system(lab, "redis") as access:
        scripts = f"/api/v1/namespaces/{access.namespace}/configmaps/redis"
        start = access.rest.get(scripts, dict)["data"]["start-member"]
        access.rest.merge(scripts, {"data": {"start-member": start.replace("set -eu", "sleep 30")}})
        for pod in access.pods("redis"):
            for command in (patient, no_handover):
                pod_stream.run(access.rest.client, pod.namespace, pod.name, "sentinel", command, 5.0)
        outcome, _ = broken(lab, "redis", tmp_path, control)
    assert outcome.verdict == "fail"
    assert re.search(found, reasons(outcome))
