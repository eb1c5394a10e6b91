"""HA core, version 1: the tests that decide whether a cluster conforms, and their limits.

This version is published, so the table never changes. Another list or another limit needs a new version.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import NamedTuple

NAME = "HA core"
VERSION = 1
MIN_REPLICAS = 2
MAX_ETCD_LAG = 1000  # entries of the Raft log


class Group(StrEnum):
    APPLICATION = "Invariants of the application"
    CLUSTER = "Invariants of the cluster"
    FAULTS = "Faults"
    LOAD = "Load"


class CoreTest(NamedTuple):
    id: str
    group: Group
    requirement: str
    limits: Mapping[str, float] = {}  # the highest allowed value of each figure
    is_of_control_plane: bool = False  # so a provider that hides the control plane is responsible for it

    @property
    def disrupts(self) -> bool:
        return self.group in (Group.FAULTS, Group.LOAD)


TESTS = (
    CoreTest("APP-01", Group.APPLICATION, f"It has at least {MIN_REPLICAS} replicas"),
    CoreTest("APP-09", Group.APPLICATION, "A rolling update keeps at least 1 pod serving"),
    CoreTest("APP-13", Group.APPLICATION, "Its disruption budget allows at least 1 eviction"),
    CoreTest("APP-17", Group.APPLICATION, "Its Ready pods are on at least 2 nodes"),
    CoreTest("APP-101", Group.APPLICATION, "The container behind its Service has a readiness probe"),
    CoreTest("APP-102", Group.APPLICATION, "The container behind its Service has a liveness probe"),
    CoreTest("APP-103", Group.APPLICATION, "Exactly 1 disruption budget selects its pods, and keeps at least 1"),
    CoreTest("SYS-01", Group.CLUSTER, "At least 3 control-plane nodes are Ready", is_of_control_plane=True),
    CoreTest("SYS-02", Group.CLUSTER, "Each control-plane node runs every component", is_of_control_plane=True),
    CoreTest("SYS-05", Group.CLUSTER, "Controller-manager and scheduler elect a leader", is_of_control_plane=True),
    CoreTest("SYS-09", Group.CLUSTER, "etcd has an odd number of at least 3 voters", is_of_control_plane=True),
    CoreTest("SYS-10", Group.CLUSTER, f"etcd has 1 leader, and lags by at most {MAX_ETCD_LAG} entries", {}, True),
    CoreTest("SYS-11", Group.CLUSTER, "etcd raises no alarm", is_of_control_plane=True),
    CoreTest("SYS-25", Group.CLUSTER, f"DNS has {MIN_REPLICAS} Ready pods on 2 nodes, and a disruption budget"),
    CoreTest("REC-101", Group.FAULTS, "A pod is killed", {"recovery_s": 60, "outage_s": 5}),
    CoreTest("REC-102", Group.FAULTS, "A worker is drained", {"recovery_s": 120, "failed_requests": 0}),
    CoreTest("REC-103", Group.FAULTS, "The application is rolled out", {"recovery_s": 180, "failed_requests": 0}),
    CoreTest("REC-104", Group.FAULTS, "A worker loses power", {"recovery_s": 150, "outage_s": 75}),
    CoreTest(
        "REC-105",
        Group.FAULTS,
        "The leaders' control-plane node loses power",
        {"recovery_s": 120, "api_outage_s": 30, "outage_s": 5},
        is_of_control_plane=True,
    ),
    CoreTest("REC-106", Group.LOAD, "Load makes an autoscaler add a pod", {"scale_up_s": 120, "failed_requests": 0}),
    CoreTest("REC-107", Group.LOAD, "The pod is removed after the load", {"scale_down_s": 120, "failed_requests": 0}),
)
BY_ID = {test.id: test for test in TESTS}

FIGURES = {
    "recovery_s": "recovery in Prometheus",
    "outage_s": "outage of the application",
    "api_outage_s": "outage of writes to the API",
    "failed_requests": "failed requests",
    "scale_up_s": "new pod in Prometheus",
    "scale_down_s": "pod gone in Prometheus",
}
"""The label of each figure. A name that ends with `_s` is in seconds."""


class Clause(NamedTuple):
    """A clause of a regulation or standard, and the groups of tests whose results bear on it."""

    name: str
    subject: str
    groups: tuple[Group, ...]


CLAUSES = (
    Clause("DORA, article 24", "testing of digital operational resilience", (Group.FAULTS, Group.LOAD)),
    Clause("SOC 2, A1.3", "testing of recovery procedures", (Group.FAULTS,)),
    Clause("ISO 27001, A.5.30", "ICT readiness for business continuity", (Group.FAULTS, Group.LOAD)),
    Clause(
        "ISO 27001, A.8.14", "redundancy of processing facilities", (Group.APPLICATION, Group.CLUSTER, Group.FAULTS)
    ),
)
