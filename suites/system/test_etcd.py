"""etcd's database and disks: it holds all state of the cluster."""

from __future__ import annotations

from collections.abc import Mapping
from math import inf

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Etcd, Expect, Nodes, Profile, control
from evenkeel.kube.snapshot.views.control_plane import host_of

DEFAULT_QUOTA_BYTES = 2 * 2**30
MIN_FRAGMENTATION_CHECK_BYTES = 100 * 2**20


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
