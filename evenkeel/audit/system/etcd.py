"""The members of etcd and their status, as reported by `etcdctl --write-out=json`."""

from __future__ import annotations

from functools import cached_property

import msgspec

from evenkeel.kube.snapshot.snapshot import NotApplicable, Unreadable, View


class Member(msgspec.Struct, frozen=True, kw_only=True):
    """A member of the etcd cluster. `name` is empty until it has started for the first time."""

    id: int = msgspec.field(name="ID")
    name: str = ""
    learner: bool = msgspec.field(default=False, name="isLearner")
    peers: list[str] = msgspec.field(default_factory=list, name="peerURLs")

    @property
    def hex_id(self) -> str:
        """The member's id in hexadecimal, as etcdctl expects it."""
        return format(self.id, "x")

    @property
    def is_voter(self) -> bool:
        """Whether the member has started and is not a learner."""
        return bool(self.name) and not self.learner

    @property
    def reference(self) -> str:
        """The name of the member in findings."""
        return f"etcd {self.name or self.hex_id}"


class Header(msgspec.Struct):
    """The header of an etcd response, which identifies the responding member."""

    member_id: int = 0


class Status(msgspec.Struct, kw_only=True, rename="camel"):
    """The status that one member reports. Sizes are in bytes; `leader` is a member id, or 0 for no leader."""

    header: Header = msgspec.field(default_factory=Header)
    leader: int = 0
    raft_index: int = 0
    raft_term: int = 0
    raft_applied_index: int = 0
    db_size: int = 0
    db_size_in_use: int = 0
    db_size_quota: int = 0
    errors: list[str] | None = None


class Endpoint(msgspec.Struct, rename="pascal"):
    """One entry in the output of `etcdctl endpoint status`."""

    status: Status = msgspec.field(default_factory=Status)


class Alarm(msgspec.Struct, kw_only=True):
    """An active alarm of an etcd member, such as NOSPACE."""

    member_id: int = msgspec.field(default=0, name="memberID")
    alarm: int | str = 0


class EtcdReport(msgspec.Struct):
    """The combined output of etcdctl's member, status and alarm queries."""

    members: list[Member] = []
    statuses: list[Endpoint] = []
    alarms: list[Alarm] = []


class Etcd(View):
    """The state that etcd reports. It is queried when a property is first used.

    Raises:
        Unreadable: etcd could not be queried.
        NotApplicable: The provider manages etcd.
    """

    def _query[T](self, evidence: str, shape: type[T]) -> T:
        if self.profile.control_plane == "hidden":
            raise NotApplicable(f"profile {self.profile.name}: the provider runs etcd, so it is not checked")
        try:
            return msgspec.convert(self.snapshot.evidence(evidence), shape)
        except msgspec.ValidationError as error:
            raise Unreadable(f"the output of {evidence} could not be decoded: {error}") from error

    @cached_property
    def _report(self) -> EtcdReport:
        return self._query("etcd", EtcdReport)

    @property
    def members(self) -> list[Member]:
        """All members, including learners and those that have not started."""
        return self._report.members

    @property
    def alarms(self) -> list[Alarm]:
        """The active alarms of all members."""
        return self._report.alarms

    @cached_property
    def statuses(self) -> dict[int, Status]:
        """The status of each member that responded, by member id."""
        return {endpoint.status.header.member_id: endpoint.status for endpoint in self._report.statuses}

    @property
    def responding_members(self) -> list[tuple[Member, Status]]:
        """The members that responded, each with its status."""
        return [(member, self.statuses[member.id]) for member in self.members if member.id in self.statuses]

    @cached_property
    def metrics(self) -> dict[str, dict[str, float]]:
        """The values of etcd's Prometheus metrics, by pod and series."""
        return self._query("etcd-metrics", dict[str, dict[str, float]])

    def name(self, member_id: int) -> str:
        """Return the name of a member, or its hexadecimal id if it has none."""
        return next((m.name for m in self.members if m.id == member_id and m.name), format(member_id, "x"))
