"""The write check tracks acknowledged writes while real etcd members lose their leader or start from stale data."""

from __future__ import annotations

import os
import shutil
import signal
from pathlib import Path

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data.checking import check, wait_for_writes
from tests.chaos.faults.etcd.local_etcd import NAMES, LocalEtcd

pytestmark = pytest.mark.integration


DISK = "/var/lib/etcd/data"


def url(local_etcd: LocalEtcd) -> str:
    pki = local_etcd.path(NAMES[0], "/etc/kubernetes/pki/etcd")
    members = ",".join(f"127.0.0.1:{port}" for port in local_etcd.ports.values())
    return f"etcds://{members}?ca={pki}/ca.crt&cert={pki}/server.crt&key={pki}/server.key"


def stop(local_etcd: LocalEtcd) -> None:
    """Kill every member, and start none again."""
    for name, kubelet in local_etcd.kubelets.items():
        kubelet.stopped.set()
        while local_etcd.kill(name, "etcd"):
            for _ in attempts(10.0, 0.02):
                if kubelet.pid is None:
                    break


def test_no_acknowledged_write_is_lost_when_the_leader_dies(local_etcd: LocalEtcd) -> None:
    def meanwhile(workload: DataWorkload) -> None:
        local_etcd.kill(local_etcd.wait_for_leader(), "etcd")
        wait_for_writes(workload, 200)

    account = check(url(local_etcd), meanwhile)
    assert account.verdict is Verdict.PASS, account.message
    assert account.in_doubt, "no write was on its way when the leader died: nothing was tested"


def test_lost_writes_are_reported_when_members_start_from_stale_data(local_etcd: LocalEtcd, tmp_path: Path) -> None:
    def meanwhile(workload: DataWorkload) -> None:
        processes = [kubelet.pid or 0 for kubelet in local_etcd.kubelets.values()]
        for process in processes:
            os.kill(process, signal.SIGSTOP)
        for name in NAMES:
            shutil.copytree(local_etcd.path(name, DISK), tmp_path / "copies" / name)
        for process in processes:
            os.kill(process, signal.SIGCONT)
        wait_for_writes(workload, 50)
        stop(local_etcd)
        for name, kubelet in local_etcd.kubelets.items():
            shutil.rmtree(local_etcd.path(name, DISK))
            shutil.copytree(tmp_path / "copies" / name, local_etcd.path(name, DISK))
            kubelet.stopped.clear()
        wait_for_writes(workload, 20)

    account = check(url(local_etcd), meanwhile)
    assert account.verdict is Verdict.FAIL
    assert account.anomaly_counts[LOST] >= 50
