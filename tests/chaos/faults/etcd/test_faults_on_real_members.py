"""The etcd faults are injected, verified and rolled back on real etcd members."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_files
from evenkeel.chaos.faults.etcd import member_replacement, members
from evenkeel.chaos.faults.etcd.etcd_full import EtcdFull, free_space
from evenkeel.chaos.faults.etcd.etcd_member_kill import EtcdMemberKill
from evenkeel.chaos.faults.etcd.etcd_member_loss import EtcdMemberLoss
from evenkeel.chaos.faults.etcd.etcd_quorum_loss import EtcdQuorumLoss, start_members
from evenkeel.chaos.faults.etcd.etcd_restore import EtcdRestore, restore
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.static_pods import ETCD_MANIFEST
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.preflight import ClusterState
from evenkeel.chaos.safety.rollback import Rollback, apply_rollback
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.base import Condition, Metadata
from evenkeel.kube.objects.pod import Pod, PodSpec, PodStatus
from tests.chaos.faults.etcd.local_etcd import NAMES, LocalEtcd

pytestmark = pytest.mark.integration


class FakeContext:
    """The part of `ExperimentContext` that etcd faults use."""

    def __init__(self, local_etcd: LocalEtcd) -> None:
        self.cluster = local_etcd

    def cluster_state(self) -> ClusterState:
        pods = [
            Pod(
                metadata=Metadata(name=f"etcd-{name}", namespace="kube-system", labels={"component": "etcd"}),
                spec=PodSpec(node_name=name),
                status=PodStatus(phase="Running", conditions=[Condition(type="Ready", status="True")]),
            )
            for name in NAMES
        ]
        return ClusterState(nodes=[], control_plane=pods)


def context_for(local_etcd: LocalEtcd) -> ExperimentContext:
    return cast(ExperimentContext, FakeContext(local_etcd))


class Injection(msgspec.Struct):
    """A fault that was injected and proven."""

    victim: Victim
    undo: Rollback | None
    before: dict[str, Any]


def inject(local_etcd: LocalEtcd, fault: Fault, target: str = "") -> Injection:
    """Inject, as the runner does, and wait for the proof."""
    context = context_for(local_etcd)
    victim = fault.select(context, target or next(iter(fault.variants)))
    undo = fault.rollback(context, victim)
    before = dict(fault.evidence(context, victim))
    fault.inject(context, victim)
    eventually(lambda: fault.verify(victim, before, dict(fault.evidence(context, victim))), f"{fault.id} is proven")
    return Injection(victim=victim, undo=undo, before=before)


def eventually(what: Callable[[], bool], text: str, within_s: float = 30.0) -> None:
    deadline = time.monotonic() + within_s
    while time.monotonic() < deadline:
        try:
            if what():
                return
        except ClusterError:
            pass
        time.sleep(0.1)
    raise AssertionError(f"not within {within_s:.0f} s: {text}")


def undo(local_etcd: LocalEtcd, rollback: Rollback | None) -> None:
    """Apply the rollback from its serialized form, twice, because rollbacks must be idempotent."""
    assert rollback is not None
    read = msgspec.json.decode(msgspec.json.encode(rollback), type=Rollback)
    apply_rollback(read, lambda reference: local_etcd)
    apply_rollback(read, lambda reference: local_etcd)


def test_another_member_leads_when_the_leaders_process_is_killed(local_etcd: LocalEtcd) -> None:
    injection = inject(local_etcd, EtcdMemberKill(), "leader")
    assert injection.victim.leader_of == ("etcd",)
    assert local_etcd.put("after", node=next(n for n in NAMES if n != injection.victim.node))
    local_etcd.wait_for_leader()  # the one that was killed takes part again


def test_quorum_loss_blocks_writes_and_loses_no_data(local_etcd: LocalEtcd) -> None:
    assert local_etcd.put("before")
    injection = inject(local_etcd, EtcdQuorumLoss(), "leader")
    survivor = next(n for n in NAMES if n not in injection.victim.node.split(","))
    assert not local_etcd.put("during", node=survivor)
    undo(local_etcd, injection.undo)
    local_etcd.wait_for_leader()
    assert local_etcd.put("after")
    assert {"before", "after"} <= local_etcd.keys("")


def test_lost_member_is_replaced_by_a_new_voting_member(local_etcd: LocalEtcd) -> None:
    injection = inject(local_etcd, EtcdMemberLoss(), "follower")
    others = [n for n in NAMES if n != injection.victim.node]
    assert local_etcd.put("without", node=others[0])
    undo(local_etcd, injection.undo)
    assert replaced(local_etcd, injection.victim)
    assert "without" in local_etcd.keys("", node=injection.victim.node)


def replaced(local_etcd: LocalEtcd, victim: Victim) -> bool:
    """Assert three voting members and no leftover files, and return whether the victim's member is new."""
    local_etcd.wait_for_leader()
    new = next(m for m in members.member_list(local_etcd, NAMES[0]) if m.name == victim.node)
    assert len(members.member_list(local_etcd, NAMES[0])) == 3
    assert not list(local_etcd.path(victim.node, "/var/lib/etcd").glob("*evenkeel*"))
    assert not node_files.has_backup(local_etcd, victim.node, ETCD_MANIFEST)
    return new.hex_id != victim.uid


@pytest.mark.parametrize(
    "before",
    [
        "stop kubelet",  # nothing was done yet
        "mv {data}/member",  # ended, its data still there
        "member remove",  # its data gone, the others know it still
    ],
)
def test_interrupted_member_loss_is_rolled_back(local_etcd: LocalEtcd, before: str) -> None:
    context, fault = context_for(local_etcd), EtcdMemberLoss()
    victim = fault.select(context, "follower")
    rollback = fault.rollback(context, victim)
    data = local_etcd.path(victim.node, "/var/lib/etcd/data")
    local_etcd.interrupt_before = before.format(data=data)
    with pytest.raises(InterruptedError):
        fault.inject(context, victim)
    local_etcd.interrupt_before = ""
    undo(local_etcd, rollback)
    lost = before == "member remove"
    assert replaced(local_etcd, victim) is lost


@pytest.mark.parametrize(
    "before", ["member add", "initial-cluster-state=existing", "start kubelet", "member promote", "rm -rf"]
)
def test_interrupted_member_replacement_is_resumed(local_etcd: LocalEtcd, before: str) -> None:
    injection = inject(local_etcd, EtcdMemberLoss(), "follower")
    assert injection.undo is not None
    local_etcd.interrupt_before = before
    with pytest.raises(InterruptedError):
        apply_rollback(injection.undo, lambda reference: local_etcd)
    local_etcd.interrupt_before = ""
    undo(local_etcd, injection.undo)
    assert replaced(local_etcd, injection.victim)


def test_full_member_blocks_writes_until_rollback_frees_space(local_etcd: LocalEtcd) -> None:
    injection = inject(local_etcd, EtcdFull(), "follower")
    other = next(n for n in NAMES if n != injection.victim.node)
    assert not local_etcd.put("during", node=other)
    assert local_etcd.keys("", node=other)  # reads go on
    undo(local_etcd, injection.undo)
    local_etcd.wait_for_leader()
    assert local_etcd.put("after", node=other)
    assert not [key for key in local_etcd.keys("") if "filler" in key]
    assert "quota" not in node_files.read_original(local_etcd, injection.victim.node, ETCD_MANIFEST)


def test_quota_is_rolled_back_when_injection_stops_before_filling(local_etcd: LocalEtcd) -> None:
    context, fault = context_for(local_etcd), EtcdFull()
    victim = fault.select(context, "follower")
    local_etcd.interrupt_before = " put "
    with pytest.raises(InterruptedError):
        fault.inject(context, victim)
    local_etcd.interrupt_before = ""
    free_space(local_etcd, victim.node)
    assert "quota" not in node_files.read_original(local_etcd, victim.node, ETCD_MANIFEST)
    assert local_etcd.put("after")


def test_a_restore_has_what_was_written_before_the_snapshot_and_higher_revisions(
    local_etcd: LocalEtcd, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.faults.etcd.etcd_restore.DATA_LOSS_WINDOW_S", 0.1)
    assert local_etcd.put("before")
    revision = members.member_status(local_etcd, NAMES[0]).header.revision
    injection = inject(local_etcd, EtcdRestore())
    undo(local_etcd, injection.undo)
    local_etcd.wait_for_leader()
    assert "before" in local_etcd.keys("")
    seen = members.member_status(local_etcd, NAMES[0]).header
    assert seen.revision > revision + 1000
    assert f"{seen.cluster_id:x}" != injection.victim.uid
    assert not list(local_etcd.path(NAMES[1], "/var/lib/etcd").glob("*evenkeel*"))


@pytest.mark.parametrize(
    ("before", "restored"),
    [("snapshot save", False), ("mv {data}/member", False)],
    ids=["before the snapshot", "after one member's data"],
)
def test_interrupted_data_loss_is_rolled_back_without_a_restore(
    local_etcd: LocalEtcd, monkeypatch: pytest.MonkeyPatch, before: str, restored: bool
) -> None:
    monkeypatch.setattr("evenkeel.chaos.faults.etcd.etcd_restore.DATA_LOSS_WINDOW_S", 0.1)
    context, fault = context_for(local_etcd), EtcdRestore()
    victim = fault.select(context, "all")
    rollback = fault.rollback(context, victim)
    local_etcd.interrupt_before = before.format(data=local_etcd.path(NAMES[1], "/var/lib/etcd/data"))
    with pytest.raises(InterruptedError):
        fault.inject(context, victim)
    local_etcd.interrupt_before = ""
    undo(local_etcd, rollback)
    local_etcd.wait_for_leader()
    assert (f"{members.member_status(local_etcd, NAMES[0]).header.cluster_id:x}" != victim.uid) is restored


@pytest.mark.parametrize("before", ["base64 -d", "etcdutl snapshot restore", "start containerd"])
def test_interrupted_restore_is_resumed(local_etcd: LocalEtcd, monkeypatch: pytest.MonkeyPatch, before: str) -> None:
    monkeypatch.setattr("evenkeel.chaos.faults.etcd.etcd_restore.DATA_LOSS_WINDOW_S", 0.1)
    assert local_etcd.put("before")
    injection = inject(local_etcd, EtcdRestore())
    assert injection.undo is not None
    local_etcd.interrupt_before = before
    with pytest.raises(InterruptedError):
        restore(local_etcd, **injection.undo.args)
    local_etcd.interrupt_before = ""
    undo(local_etcd, injection.undo)
    local_etcd.wait_for_leader()
    assert "before" in local_etcd.keys("")
    assert f"{members.member_status(local_etcd, NAMES[0]).header.cluster_id:x}" != injection.victim.uid


def test_starting_running_members_changes_nothing(local_etcd: LocalEtcd) -> None:
    pids = [members.pid(local_etcd, name) for name in NAMES]
    start_members(local_etcd, NAMES)
    member_replacement.wait_until_voting(local_etcd, NAMES[0])
    assert [members.pid(local_etcd, name) for name in NAMES] == pids
