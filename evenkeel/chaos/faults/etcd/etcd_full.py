"""F-16: etcd's database reaches its quota: it raises the NOSPACE alarm and refuses every write of the cluster.

One follower is restarted with a quota just above what its database holds, and is filled beyond it with keys of our own
outside the API server's prefix. That is the real thing in seconds (the alarm of one member counts for all), while
filling the usual 2 GiB would take minutes of the disk that every other measurement shares. Deleting, compacting,
defragmenting, and disarming are the way back, as they are for anybody to whom it happens.
"""

from __future__ import annotations

from contextlib import suppress

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import aside, static_pods
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.etcd.etcd import EtcdSilentError
from evenkeel.chaos.faults.fault import Evidence, Victim
from evenkeel.chaos.faults.static_pods import ETCD
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.safety.undo import Undo, UndoError, rollback, undoes

PREFIX = "/evenkeel-filler/"
MEBIBYTE = 1 << 20
ROOM = 8 * MEBIBYTE  # above what the database holds: its own growth must not raise the alarm before we are ready
FILLED = 24 * MEBIBYTE  # at the most
CHUNK = 1000 * 1024  # one key; a request may be 1.5 MiB at most
PUT_S = 15.0  # every member writes it to its disk, and they may share one


class EtcdFull(members.MemberHit):
    """etcd's database reaches its quota.

    A member gets a quota just above what its database holds, and is filled beyond it: the NOSPACE alarm refuses every
    write of the cluster. Reads and what runs must go on, and writes return when there is room again.
    """

    id = "F-16"
    title = "fill etcd up to its quota"
    targets = {"follower": "through a member that does not lead", "leader": "through the one that leads"}
    observe_s = (3, 15)
    healthy_within_s = 240
    needs = static_pods.NEEDS
    exceeds = "every write of the cluster: until there is room in etcd again nothing can be changed"
    stops = {"api-write"}
    seen_by = ("SYS-11",)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        text = f"empty etcd again, give {victim.node} its quota back and disarm the alarm"
        return rollback(make_room, text, context.cluster, {"node": victim.node})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {"etcd alarms": ", ".join(alarms(context.cluster)) or members.NOBODY}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return "NOSPACE" not in before["etcd alarms"] and "NOSPACE" in after["etcd alarms"]

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        cluster, node = context.cluster, victim.node
        quota = members.view(cluster, node).database + ROOM
        old, manifest = members.process(cluster, node), aside.original(cluster, node, ETCD)
        text = static_pods.with_flag(manifest, "quota-backend-bytes", str(quota))
        static_pods.restart(cluster, node, lambda: aside.replace(cluster, node, ETCD, text))
        members.await_restart(cluster, node, old)
        for number in range(FILLED // CHUNK):
            if not _fill(cluster, node, number):
                return
        raise ClusterError(f"etcd on {node} took {FILLED >> 20} MiB with a quota of {quota >> 20} MiB and no alarm")

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """No write acknowledged while the alarm is on, refused at once, back when it is off, and no alarm left."""
        left = ", ".join(alarms(context.cluster))
        return [
            aftermath.refused("api-write"),
            aftermath.hanging(("api-write",)),
            aftermath.returned("api-write"),
            checked("alarms-off", not left, f"alarms left: {left or 'none'}"),
        ]


def alarms(cluster: Cluster) -> list[str]:
    """Alarms as "NOSPACE of master-2". Raises `EtcdSilentError`."""

    def ask(node: str) -> list[str]:
        raised = members.ctl(cluster, node, "alarm", "list").get("alarms") or []
        names = {m.id: m.name for m in members.listed(cluster, node)} if raised else {}
        kinds = {1: "NOSPACE", 2: "CORRUPT"}
        return [f"{kinds.get(a.get('alarm'), a.get('alarm'))} of {names.get(a.get('memberID'), '?')}" for a in raised]

    return members.ask_any(cluster, ask)


def _fill(cluster: Cluster, node: str, number: int) -> bool:
    """Put one key; False when there was no room for it any more."""
    put = f"head -c {CHUNK} /dev/zero | tr '\\0' x | etcdctl \"$@\" put {PREFIX}{number}"
    done = cluster.exec(node, ["sh", "-c", put, "-", *members.FLAGS, f"--command-timeout={PUT_S:.0f}s"])
    if done.returncode and "database space exceeded" not in done.stdout + done.stderr:
        raise ClusterError(f"etcd on {node} can't be filled: {done.stderr.strip()[-200:]}")
    return done.returncode == 0


@undoes
def make_room(cluster: Cluster, node: str) -> None:
    """Delete what was filled in, compact, defragment, disarm, the old quota; in this order, all of it repeatable. The
    member is restarted last: writes need not wait for it."""
    cluster.start_service(node, static_pods.KUBELET)
    if aside.is_replaced(cluster, node, ETCD):  # the member has the lower quota until then
        members.ask_any(cluster, lambda one: _empty(cluster, one))
        old = members.process(cluster, node)
        static_pods.restart(cluster, node, lambda: aside.put_back(cluster, node, ETCD))
        members.await_restart(cluster, node, old)
    if left := alarms(cluster):
        raise UndoError(f"etcd still raises {', '.join(left)}; `etcdctl alarm list` on {node} shows it")


def _empty(cluster: Cluster, node: str) -> None:
    """Through the member of a node. Only what carries our prefix is deleted."""
    revision = members.ctl(cluster, node, "del", PREFIX, "--prefix")["header"]["revision"]
    # An earlier attempt may have compacted this revision, and a member may be off. If there is still no room, the alarm
    # comes back, and is reported.
    with suppress(EtcdSilentError):
        members.tell(cluster, node, "compaction", str(revision), "--physical")
    with suppress(EtcdSilentError):
        members.tell(cluster, node, "defrag", "--cluster", "--command-timeout=20s", timeout_s=90.0)
    members.tell(cluster, node, "alarm", "disarm")
