"""etcd: it holds all state of the cluster, so the cluster depends on its quorum."""

from __future__ import annotations

from collections.abc import Mapping
from math import inf

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Etcd, Expect, Nodes, Profile, control
from evenkeel.kube.snapshot.views.control_plane import host_of

ALARM_NAMES: dict[int | str, str] = {1: "NOSPACE", 2: "CORRUPT"}
DEFAULT_QUOTA_BYTES = 2 * 2**30
MIN_FRAGMENTATION_CHECK_BYTES = 100 * 2**20


@control(
    "SYS-09",
    "etcd has an odd number, at least three, of started voting members",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="etcd needs a majority: three members survive the loss of one, and so do four. A learner doesn't vote.",
    remedy="Run three or five members; promote a learner or remove it; start a member that never joined, or remove it.",
)
def test_odd_number_of_voting_members(etcd: Etcd, expect: Expect) -> None:
    """Every member in `etcdctl member list` must have started (it has a name) and must not be a learner. The number of
    voting members must be odd and at least three. The result is unknown if etcd can't be queried.
    """
    for member in etcd.members:
        expect(member, member.name, "was added but never started", path="name", value=member.name)
        message = "is a learner: it has no vote and does not count towards the quorum"
        expect(member, not member.learner, message, path="isLearner", value=True)
    voting = [member.name for member in etcd.members if member.is_voter]
    expect.at_least("etcd", len(voting), thresholds.MIN_ETCD_MEMBERS, "voting member(s)", path="members", value=voting)
    message = f"{len(voting)} voting members: an even number survives no more failures than one member fewer"
    expect("etcd", len(voting) % 2 == 1, message, path="members", value=voting)


@control(
    "SYS-10",
    "All etcd members respond, agree on one leader and term, and keep up with the log",
    severity="high",
    live=True,
    reason="A member that is down or lags behind can't replace another: the next failure may cost the quorum.",
    remedy="Check the member named: is it running, is its disk slow, can it reach port 2380 of the others?",
)
def test_members_agree_on_leader_and_term(etcd: Etcd, profile: Profile, expect: Expect) -> None:
    """In `etcdctl endpoint status --cluster`, every started member must respond. All must report the same raft term and
    the same leader, which must be a member. None may be more than the policy's `etcd.max_applied_lag` entries behind
    the longest log.
    """
    statuses = [status for _, status in etcd.responding_members]
    highest_index = max((status.raft_index for status in statuses), default=0)
    max_lag = profile.etcd.max_applied_lag
    for member in etcd.members:
        status = etcd.statuses.get(member.id)
        if status is not None and member.name:
            expect(member, status.leader, "reports no leader", path="status.leader", value=status.leader)
            lag = highest_index - status.raft_applied_index
            message = f"is {lag} Raft log entries behind, the limit is {max_lag}"
            expect(member, lag <= max_lag, message, path="status.raftAppliedIndex", value=lag)
        elif member.name:  # SYS-09 reports members without a name
            expect(member, False, "does not respond", path="status")
    leaders = sorted({etcd.name(status.leader) for status in statuses if status.leader})
    message = f"members report {len(leaders)} leaders instead of one: {', '.join(leaders) or 'none'}"
    expect("etcd", len(leaders) == 1, message, path="status.leader", value=leaders)
    terms = sorted({status.raft_term for status in statuses})
    expect("etcd", len(terms) == 1, f"members disagree on the Raft term: {terms}", path="status.raftTerm", value=terms)


@control(
    "SYS-11",
    "etcd raises no alarm",
    severity="high",
    live=True,
    reason="With NOSPACE etcd refuses every write to the cluster; CORRUPT means that members hold different data.",
    remedy="NOSPACE: compact, defragment, raise --quota-backend-bytes, then `etcdctl alarm disarm`. CORRUPT: replace "
    "the member named.",
    source="etcd: Maintenance, Space quota",
)
def test_no_alarm(etcd: Etcd, expect: Expect) -> None:
    """`etcdctl alarm list` is empty, and no member's status reports an error."""
    for alarm in etcd.alarms:
        alarm_name = ALARM_NAMES.get(alarm.alarm, alarm.alarm)
        expect(
            f"etcd {etcd.name(alarm.member_id)}",
            False,
            f"has the active alarm {alarm_name}",
            path="alarms",
            value=alarm_name,
        )
    for member, status in etcd.responding_members:
        expect(member, not status.errors, "; ".join(status.errors or ()), path="status.errors", value=status.errors)


@control(
    "SYS-12",
    "etcd's database is well below its quota, and not mostly empty space",
    severity="medium",
    live=True,
    reason="At its quota etcd refuses writes. A fragmented database file reaches the quota with little data in it.",
    remedy="Find out which objects fill it (events, old custom resources), compact, defragment one member at a time, "
    "or raise --quota-backend-bytes.",
    source="etcd: Maintenance, Defragmentation",
)
def test_database_is_below_quota(etcd: Etcd, expect: Expect) -> None:
    """Each member's dbSize divided by its quota (dbSizeQuota, or 2 GiB if an older etcd does not report it) must be at
    most 0.8. For files of 100 MiB or more, the unused share, 1 - dbSizeInUse / dbSize, must be at most 0.5.
    """
    for member, status in etcd.responding_members:
        if not status.db_size:
            continue
        ratio = status.db_size / (status.db_size_quota or DEFAULT_QUOTA_BYTES)
        message = f"the database takes {ratio:.0%} of its quota"
        expect(member, ratio <= thresholds.MAX_DATABASE_RATIO, message, path="status.dbSize", value=status.db_size)
        unused = 1 - status.db_size_in_use / status.db_size
        message = f"{unused:.0%} of the database file is unused (fragmentation)"
        acceptable = unused <= thresholds.MAX_FRAGMENTATION or status.db_size < MIN_FRAGMENTATION_CHECK_BYTES
        expect(member, acceptable, message, path="status.dbSizeInUse", value=status.db_size_in_use)


@control(
    "SYS-13",
    "etcd's disks are fast enough",
    severity="medium",
    live=True,
    reason="Every write waits until a majority of members has synced it to disk; slow disks delay the API and cause "
    "leader elections.",
    remedy="Give etcd a fast disk (SSD, provisioned IOPS) that nothing else uses.",
    source="etcd: Hardware recommendations; F-21",
)
def test_disks_are_fast(etcd: Etcd, profile: Profile, expect: Expect) -> None:
    """According to each member's metrics since it started, the 99th percentile of WAL fsyncs must be at most the
    policy's `etcd.max_fsync_p99_s`, and that of backend commits at most `etcd.max_commit_p99_s`. The percentile is
    interpolated within its histogram bucket, as Prometheus does. With fewer than `etcd.min_samples` observations the
    result is unknown.
    """
    limits = {
        "etcd_disk_wal_fsync_duration_seconds": ("WAL fsync", profile.etcd.max_fsync_p99_s),
        "etcd_disk_backend_commit_duration_seconds": ("backend commit", profile.etcd.max_commit_p99_s),
    }
    for pod, samples in etcd.metrics.items():
        for series, (operation, limit) in limits.items():
            seconds, observations = _percentile(samples, series, 0.99)
            if observations < profile.etcd.min_samples:
                reason = (
                    f"can't judge the latency of {operation}: only {observations} samples since the member started; "
                    f"at least {profile.etcd.min_samples} are needed"
                )
                expect.uncertain(f"etcd {pod}", reason)
            else:
                value = round(seconds, 4)
                message = f"99th percentile of {operation} is {1000 * value:.1f} ms, the limit is {1000 * limit:.0f} ms"
                expect(f"etcd {pod}", value <= limit, message, path=series, value=value)


def _percentile(samples: Mapping[str, float], series: str, quantile: float) -> tuple[float, int]:
    """Return a histogram's quantile in seconds and its observation count, interpolated like histogram_quantile.

    `samples` maps names such as `SERIES_bucket{le="0.01"}` to cumulative counts. If the quantile falls into the `+Inf`
    bucket, the result is the highest finite bound.
    """
    buckets = sorted(
        (float(name.partition('le="')[2].partition('"')[0]), count)
        for name, count in samples.items()
        if name.startswith(f"{series}_bucket{{")
    )
    total = buckets[-1][1] if buckets else 0
    rank = quantile * total
    lower_bound = 0.0
    count_below = 0.0
    for bound, count in buckets:
        if count >= rank:
            fraction = (rank - count_below) / (count - count_below) if count > count_below else 1.0
            return (lower_bound if bound == inf else lower_bound + (bound - lower_bound) * fraction), int(total)
        lower_bound = bound
        count_below = count
    return lower_bound, int(total)


@control(
    "SYS-14",
    "etcd's members are on different nodes, and no zone holds a majority of them",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="Members that share a machine or a zone are lost together, and the quorum may be lost with them.",
    remedy="Run each member on a machine of its own and, with three zones, one in each zone.",
)
def test_members_are_spread_over_nodes_and_zones(etcd: Etcd, nodes: Nodes, expect: Expect) -> None:
    """Each member's peer address must belong to a node, and no node may have two members. If the cluster has zones, no
    zone may hold a majority of the voting members. With two zones that is unavoidable, so each zone must hold at least
    one member. Members on machines that are not nodes of the cluster are unknown.
    """
    node_by_member: dict[str, str] = {}
    voter_zones: list[str] = []  # a learner does not count towards the quorum
    by_address = {address: node for node in nodes.all() for address in node.addresses}
    for member in etcd.members:
        hosts = set(map(host_of, member.peers))
        node = next((by_address[host] for host in hosts if host in by_address), None)
        if node is None:
            addresses = ", ".join(sorted(hosts)) or "none"
            expect.uncertain(member, f"its peer address {addresses} belongs to no node of the cluster")
            continue
        other_member = next((other for other, name in node_by_member.items() if name == node.name), None)
        expect(
            member,
            other_member is None,
            f"shares node {node.name} with {other_member}",
            path="peerURLs",
            value=node.name,
        )
        node_by_member[member.name] = node.name
        if not member.learner:
            voter_zones.append(node.zone)
    cluster_zones = nodes.zones()
    zones = [zone for zone in voter_zones if zone]
    if len(voter_zones) >= 3 and zones and len(cluster_zones) >= 2:
        largest_zone = max(set(zones), key=zones.count)
        largest_count = zones.count(largest_zone)
        is_concentrated = (
            largest_count == len(voter_zones) if len(cluster_zones) == 2 else largest_count > len(voter_zones) // 2
        )
        message = (
            f"zone {largest_zone} holds {largest_count} of {len(voter_zones)} members: "
            "losing that zone loses the quorum"
        )
        expect("etcd", not is_concentrated, message, path="members", value=sorted(zones))
