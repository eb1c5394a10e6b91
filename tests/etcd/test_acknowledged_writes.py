"""Real members lose their leader, or start from old copies of their disks; the clients know what was acknowledged."""

from __future__ import annotations

import os
import shutil
import signal
from pathlib import Path

from evenkeel.data import judging
from evenkeel.data.judging import LOST
from evenkeel.result.kinds import Verdict
from evenkeel.timing.waiting import attempts
from tests.data.checking import check, more
from tests.etcd.stand import NAMES, Stand

DISK = "/var/lib/etcd/data"


def url(stand: Stand) -> str:
    pki = stand.path(NAMES[0], "/etc/kubernetes/pki/etcd")
    members = ",".join(f"127.0.0.1:{port}" for port in stand.ports.values())
    return f"etcds://{members}?ca={pki}/ca.crt&cert={pki}/server.crt&key={pki}/server.key"


def stop(stand: Stand) -> None:
    """Kill every member, and start none again."""
    for name, kubelet in stand.kubelets.items():
        kubelet.stopped.set()
        while stand.kill(name, "etcd"):
            for _ in attempts(10.0, 0.02):
                if kubelet.pid is None:
                    break


def test_no_acknowledged_write_is_lost_when_the_leader_dies(stand: Stand, tmp_path: Path) -> None:
    def meanwhile(history: Path) -> None:
        stand.kill(stand.wait_for_leader(), "etcd")
        more(history, 200)

    account, _ = check(url(stand), tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.PASS, judging.told(account)
    assert account.in_doubt, "no write was on its way when the leader died: nothing was tested"


def test_writes_are_lost_and_named_when_members_start_from_old_copies_of_their_disks(
    stand: Stand, tmp_path: Path
) -> None:
    def meanwhile(history: Path) -> None:
        processes = [kubelet.pid or 0 for kubelet in stand.kubelets.values()]
        for process in processes:
            os.kill(process, signal.SIGSTOP)
        for name in NAMES:
            shutil.copytree(stand.path(name, DISK), tmp_path / "copies" / name)
        for process in processes:
            os.kill(process, signal.SIGCONT)
        more(history, 50)
        stop(stand)
        for name, kubelet in stand.kubelets.items():
            shutil.rmtree(stand.path(name, DISK))
            shutil.copytree(tmp_path / "copies" / name, stand.path(name, DISK))
            kubelet.stopped.clear()
        more(history, 20)

    account, _ = check(url(stand), tmp_path, meanwhile)
    assert judging.verdict(account) is Verdict.FAIL
    assert account.troubles[LOST] >= 50
