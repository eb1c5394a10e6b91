"""Who leads etcd, asked of one member that lives: of itself only, because dead members cost seconds of waiting."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from functools import partial
from typing import Any, TypeVar

import msgspec

from evenkeel.audit.system.etcd import Member
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube import pod_stream
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import StreamError
from evenkeel.safety.preflight import Permission

CERTIFICATES = "/etc/kubernetes/pki/etcd"
ETCDCTL = (
    "etcdctl",
    "--command-timeout=2s",
    "--endpoints=https://127.0.0.1:2379",
    f"--cacert={CERTIFICATES}/ca.crt",
    f"--cert={CERTIFICATES}/server.crt",
    f"--key={CERTIFICATES}/server.key",
    "--write-out=json",
)
ANSWER_S = 4.0
NOBODY = "none"
PERMISSION = Permission("create", "pods/exec", namespace="kube-system")

Ask = Callable[..., Any]
"""Runs a command of etcdctl on one member and returns its decoded answer. Raises `EtcdSilentError`."""
M = TypeVar("M")
T = TypeVar("T")


class Header(msgspec.Struct, frozen=True):
    cluster_id: int
    member_id: int
    revision: int = 0


class Status(msgspec.Struct, frozen=True):
    """What one member says of itself and of the cluster."""

    header: Header
    leader: int = 0  # 0: it knows none
    term: int = msgspec.field(default=0, name="raftTerm")
    database: int = msgspec.field(default=0, name="dbSize")  # bytes
    learner: bool = msgspec.field(default=False, name="isLearner")


class _Endpoint(msgspec.Struct):
    status: Status = msgspec.field(name="Status")


class _Members(msgspec.Struct):
    members: list[Member] = []


class Leadership(msgspec.Struct, frozen=True):
    """What one member says."""

    leader: str  # the member's name: in kubeadm clusters its node's; `NOBODY` without one
    term: int


class EtcdSilentError(ClusterError):
    """No member could be asked, or there is no leader; the text says what each said."""


def leadership(context: ExperimentContext, avoid: Collection[str] = ()) -> Leadership:
    """Who leads etcd, as the first member that knows a leader says. Members on the nodes in `avoid` are not asked.
    Raises `EtcdSilentError`.
    """
    pods = [p for p in context.cluster_state().component("etcd") if p.ready and p.spec.node_name not in avoid]

    def ask(pod: Pod) -> Leadership:
        found = known_by(partial(_ask, context, pod))
        if found.leader == NOBODY:
            raise EtcdSilentError(f"{pod.name} knows no leader at the moment")
        return found

    return first_answer(pods, ask, "no etcd pod is visible and Ready")


def first_answer(members: Iterable[M], question: Callable[[M], T], nobody: str) -> T:
    """Ask one after the other. Raises `EtcdSilentError` with what each said, or `nobody`."""
    silent = []
    for member in members:
        try:
            return question(member)
        except EtcdSilentError as error:
            silent.append(str(error))
    raise EtcdSilentError("; ".join(silent) or nobody)


def known_by(ask: Ask) -> Leadership:
    """As one member knows it."""
    seen = status(ask)
    names = {member.id: member.name for member in listed(ask)} if seen.leader else {}
    return Leadership(names.get(seen.leader, NOBODY), seen.term)


def status(ask: Ask) -> Status:
    return _understood(ask("endpoint", "status"), list[_Endpoint])[0].status


def listed(ask: Ask) -> list[Member]:
    """The members, as one of them knows them."""
    return _understood(ask("member", "list"), _Members).members


def _understood(said: Any, kind: type[T]) -> T:
    try:
        return msgspec.convert(said, kind)
    except msgspec.ValidationError as error:
        raise EtcdSilentError(f"etcdctl was not understood: {error}: {said!r:.200}") from error


def known(context: ExperimentContext) -> Leadership | None:
    """The same; None where it can't be known."""
    try:
        return leadership(context)
    except ClusterError:
        return None


def evidence(context: ExperimentContext, avoid: Collection[str]) -> Evidence:
    """Whom members follow; those on the nodes `avoid` are not asked."""
    found = leadership(context, avoid)
    return {"etcd leader": found.leader, "etcd term": found.term}


def follows_another(before: Evidence, after: Evidence, nodes: Collection[str]) -> bool:
    """Whether etcd has elected another leader, where one of these nodes led it."""
    if before["etcd leader"] not in nodes:
        return True
    return bool(after["etcd leader"] != before["etcd leader"] and after["etcd term"] > before["etcd term"])


def _ask(context: ExperimentContext, pod: Pod, *command: str) -> Any:
    try:
        _, out, said = pod_stream.run(
            context.rest.client, pod.namespace, pod.name, "etcd", [*ETCDCTL, *command], timeout_s=ANSWER_S
        )
    except StreamError as error:
        raise EtcdSilentError(f"{pod.name}: {error}") from error
    try:
        return msgspec.json.decode(out)
    except msgspec.DecodeError as error:
        raise EtcdSilentError(f"{pod.name}: {said.strip()[-200:] or 'etcdctl said nothing'}") from error
