"""Increases the kernel's timer slack, so that nodes that share a machine use less CPU time for timer wake-ups.

Source: prctl(2), PR_SET_TIMERSLACK; systemd-system.conf(5).
"""

from __future__ import annotations

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.kube.clusters.cluster import Cluster

# How late the kernel may end a sleep, to serve several with one interrupt (default 50 µs).
# After each request, the runtime of a Go program polls every 20 µs for a while, and a cluster has about a hundred such
# programs. With 2 ms, they poll far less often.
TIMER_SLACK_NS = 2_000_000
TIMEOUT_S = 60.0
# New processes inherit it from the running ones, and after a power cut from systemd.
_SCRIPT = f"""
for thread in /proc/[0-9]*/task/*; do echo {TIMER_SLACK_NS} > /proc/${{thread##*/}}/timerslack_ns; done
echo TimerSlackNSec={TIMER_SLACK_NS} >> /etc/systemd/system.conf
"""


def extend(cluster: Cluster) -> None:
    """Set the slack on all nodes of a disposable cluster, where its container engine permits. Raises `ClusterError`."""
    names = [node.name for node in cluster.nodes()]
    run_concurrently(lambda name: cluster.exec(name, ["sh", "-c", _SCRIPT], TIMEOUT_S), names)
