"""Whether the cluster survives network failures, in which packets are lost and clients wait for their timeouts."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "REC-17",
    "The cluster survives when a worker or the node of the etcd leader is cut off from the network",
    severity="high",
    reason="A node that is cut off refuses no connection, so clients without a timeout hang. A leader on it may still "
    "believe that it leads.",
    remedy="Use a load balancer that checks each server often and closes connections to one that doesn't respond, "
    "short leader leases, frequent HTTP/2 health checks on long connections, and replicas on several nodes.",
    source="F-17",
    set="complete",
)
def test_partition_of_one_node_is_survived(chaos: Chaos) -> None:
    """The worker with the most pods of the monitored application is cut off from the network, and in a second
    experiment the control-plane node of the etcd leader. Every target must work again within the policy's recovery
    objectives for F-17, and leaders and pods must be replaced in time. No acknowledged write may be lost, there may
    never be two leaders at once, and everything must be healthy again within a minute after the network is repaired.
    """
    partitions = [chaos.measure("partition", target=target) for target in ("worker", "leader")]
    for partition in partitions:
        assert partition.api_reads.outage.within_objective
        assert partition.api_writes.outage.within_objective
        assert partition.kept_acknowledged_writes
        assert partition.never_had_two_leaders


@control(
    "REC-34",
    "In a network partition only the side with a majority accepts writes, and the cluster recovers by itself",
    severity="high",
    reason="In a partition both sides keep running. If the minority accepted writes too, they would conflict or be "
    "lost. If packets pass in one direction only, a node that can't be reached may still look healthy.",
    remedy="Run control-plane nodes in three zones, so that one side has a majority; use leader election, in which a "
    "leader stops when it can't renew its Lease; and a load balancer that checks whether a server responds.",
    source="F-17",
    set="complete",
)
def test_only_the_majority_side_of_a_partition_accepts_writes(chaos: Chaos) -> None:
    """There are three experiments: the zone of the control-plane node of the etcd leader is cut off from the other
    zones, while its nodes still reach each other; that node can send packets but receives none; and a control-plane
    node that does not lead etcd is cut off from all others. The majority's side must respond within the policy's
    recovery objectives for F-17. No acknowledged write may be lost, there may never be two leaders at once, and
    everything must become healthy by itself after the network is repaired.
    """
    partitions = [chaos.measure("partition", target=target) for target in ("halves", "one-way", "minority-master")]
    for partition in partitions:
        assert partition.api_reads.outage.within_objective
        assert partition.api_writes.outage.within_objective
        assert partition.kept_acknowledged_writes
        assert partition.never_had_two_leaders


@control(
    "REC-28",
    "A Ready pod that fails its clients gets no more requests within seconds",
    severity="medium",
    reason="A pod can refuse its clients or hang while its readiness probe succeeds. Its Service goes on sending "
    "requests to it, and all of them fail.",
    remedy="Put a load balancer, gateway or mesh in front of the application that stops sending to a pod when requests "
    "fail (in Envoy and Istio: outlier detection), and let it retry a failed request once on another pod.",
    source="F-28",
    set="complete",
)
def test_failing_endpoint_is_ejected(chaos: Chaos) -> None:
    """In three experiments one pod of the monitored application refuses connections, does not respond, and is slow, for
    15 s each, while its readiness probe succeeds. Requests to the application's external address are monitored. After a
    short time only few of them may fail, and outages must stay within the policy's recovery objectives for F-28.
    """
    failures = [chaos.measure("endpoint-failure", target=target) for target in ("refuses", "silent", "slow")]
    for failure in failures:
        assert failure.app.outage.within_objective
        assert failure.app.avoided_failing_pod


@control(
    "REC-18",
    "A degraded network link of one node causes few errors and only short delays",
    severity="medium",
    reason="A link that loses some packets can be worse than one that is down: health checks pass, so clients still "
    "use the node.",
    remedy="Set timeouts and one retry on another endpoint in the ingress, use health checks like real requests, and "
    "run several replicas on several nodes.",
    source="F-18",
    set="complete",
)
def test_degraded_link_is_tolerated(chaos: Chaos) -> None:
    """In four experiments the link of the worker with the most pods of the monitored application loses packets, has
    little bandwidth, delays packets, and corrupts frames. Outages, the share of failed requests and the 99th percentile
    must stay within the policy's recovery objectives for F-18.
    """
    links = [chaos.measure("bad-link", target=target) for target in ("loss", "bandwidth", "latency", "corruption")]
    for link in links:
        assert link.api_reads.outage.within_objective
        assert link.api_writes.outage.within_objective
        assert link.api_reads.rarely_failed
        assert link.api_reads.stayed_fast
