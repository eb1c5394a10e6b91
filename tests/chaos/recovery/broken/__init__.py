"""Deliberately broken lab setups that make recovery controls fail, and that are reverted afterwards.

`record.py --broken NAME` applies one and records a run. To add one, write a function and list it in SETUPS.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager

from evenkeel.lab.lab import Lab
from tests.chaos.recovery.broken import applications, cluster, etcd, front
from tests.lab.fragile_apps import DeployedApp

SetUp = Callable[[Lab], AbstractContextManager[DeployedApp | None]]
"""A context manager that breaks the lab and yields the application to test, if it deploys one."""

SETUPS: dict[str, SetUp] = {
    "together": applications.together,
    "together-in-the-leaders-zone": applications.together_in_the_leaders_zone,
    "unprobed": applications.unprobed,
    "starts-in-75-s": applications.starts_in_75_s,
    "alive-while-the-api-is": applications.alive_while_the_api_is,
    "alive-while-one-master-is": applications.alive_while_one_master_is,
    "applied-smaller": applications.applied_smaller,
    "front-knows-the-leader-only": front.knows_the_leader_only,
    "front-knows-a-follower-only": front.knows_a_follower_only,
    "front-knows-the-last-master-only": front.knows_the_last_master_only,
    "front-does-not-check-itself": front.does_not_check_itself,
    "etcd-waits-10-s-for-its-leader": etcd.waits_10_s_for_its_leader,
    "proxy-cleans-up-when-it-starts": cluster.proxy_cleans_up_when_it_starts,
    "proxy-hangs": cluster.proxy_hangs,
    "webhook-is-put-back": cluster.webhook_is_put_back,
    "scaled-down-without-metrics": cluster.scaled_down_without_metrics,
    "busy-node-is-emptied": cluster.busy_node_is_emptied,
    "certificate-is-young": cluster.certificate_is_young,
}
