"""Evenkeel's public API: faults, clients and checks for your own tests.

Enable it with `pytest_plugins = ["evenkeel.testing"]` in the top conftest.py:

    def test_another_member_takes_over(chaos: Chaos, db: Database) -> None:
        old = db.primary()
        with chaos.fault("pod-kill", on=f"pod/{old}"):
            eventually(lambda: db.primary() != old, within_s=60)

The tests are skipped unless pytest gets `--allow-disruption` and a cluster.

A *block* is a `with` statement during which a fault is in place or a client runs. A *figure* is a measured number.

Read `api.py` first. It has the class `Chaos`, which `plugin.py` provides as the fixture `chaos`. `Chaos.fault` runs a
`Block` of `evenkeel.chaos.experiment`, and gives the test a `FaultBlock` (`fault_block.py`). Meanwhile, the clients in
`clients.py` record their calls, and compute the figures on which the test asserts. After the test, `reporting.py` adds
the test's outcome to the entry of each fault in the report.

PYTEST_DONT_REWRITE: pytest would warn if a conftest.py both imports and enables this module.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING

pytest_plugins = ["evenkeel.testing.plugin"]

__all__ = [
    "Budgets",
    "Chaos",
    "Client",
    "ClusterDNS",
    "Container",
    "ControlPlane",
    "DataStore",
    "Etcd",
    "Expect",
    "FaultBlock",
    "Figure",
    "Figures",
    "InstantSample",
    "InvalidValueError",
    "Journey",
    "Leases",
    "LoadOutcome",
    "Node",
    "Nodes",
    "NotApplicable",
    "Outcome",
    "Pod",
    "PodSelector",
    "Probes",
    "Profile",
    "RequestStats",
    "Services",
    "Snapshot",
    "TemporaryNamespace",
    "Workload",
    "Workloads",
    "Writes",
    "all_pods",
    "check_disruption_budget",
    "check_node_spread",
    "check_ready_pods",
    "consistently",
    "containers_by_port",
    "control",
    "eventually",
    "one_pod",
    "replica_advice",
    "responsible_control",
    "rollout_bounds",
    "second_replica_risk",
]

MODULES = {
    "Chaos": "evenkeel.testing.api",
    "FaultBlock": "evenkeel.testing.fault_block",
    "TemporaryNamespace": "evenkeel.testing.namespace",
    "Client": "evenkeel.testing.clients",
    "Figures": "evenkeel.testing.clients",
    "Writes": "evenkeel.testing.clients",
    "DataStore": "evenkeel.chaos.clients.data.store",
    "Journey": "evenkeel.testing.clients",
    "eventually": "evenkeel.testing.waiting",
    "consistently": "evenkeel.testing.waiting",
    "one_pod": "evenkeel.testing.pod_selector",
    "all_pods": "evenkeel.testing.pod_selector",
    "PodSelector": "evenkeel.testing.pod_selector",
    "InstantSample": "evenkeel.prometheus.client",
    "Outcome": "evenkeel.testing.outcome",
    "Probes": "evenkeel.testing.outcome",
    "Figure": "evenkeel.testing.figure",
    "RequestStats": "evenkeel.testing.outcome",
    "LoadOutcome": "evenkeel.testing.load_outcome",
    "control": "evenkeel.audit.control",
    "Expect": "evenkeel.audit.expect",
    "NotApplicable": "evenkeel.audit.expect",
    "Workloads": "evenkeel.kube.snapshot.views.workloads",
    "Workload": "evenkeel.kube.snapshot.views.workloads",
    "Container": "evenkeel.kube.objects.pod",
    "Pod": "evenkeel.kube.objects.pod",
    "Node": "evenkeel.kube.objects.cluster",
    "Snapshot": "evenkeel.kube.snapshot.snapshot",
    "Profile": "evenkeel.base.profile",
    "Services": "evenkeel.kube.snapshot.views.services",
    "Nodes": "evenkeel.kube.snapshot.views.nodes",
    "Leases": "evenkeel.kube.snapshot.views.leases",
    "Budgets": "evenkeel.kube.snapshot.views.budgets",
    "ControlPlane": "evenkeel.kube.snapshot.views.control_plane",
    "Etcd": "evenkeel.audit.system.etcd",
    "ClusterDNS": "evenkeel.kube.snapshot.views.cluster_dns",
    "check_ready_pods": "evenkeel.audit.redundancy",
    "check_node_spread": "evenkeel.audit.redundancy",
    "check_disruption_budget": "evenkeel.audit.redundancy",
    "containers_by_port": "evenkeel.kube.snapshot.views.ports",
    "rollout_bounds": "evenkeel.kube.snapshot.views.rollout",
    "InvalidValueError": "evenkeel.kube.quantities",
    "responsible_control": "evenkeel.model.software.singletons",
    "second_replica_risk": "evenkeel.model.software.singletons",
    "replica_advice": "evenkeel.model.software.singletons",
}
"""The module that defines each public name, in the order of the reference page.

The modules are imported on first use, because enabling the plugin must not import the engine.
"""

if TYPE_CHECKING:
    from evenkeel.audit.control import control
    from evenkeel.audit.expect import Expect, NotApplicable
    from evenkeel.audit.redundancy import check_disruption_budget, check_node_spread, check_ready_pods
    from evenkeel.audit.system.etcd import Etcd
    from evenkeel.base.profile import Profile
    from evenkeel.chaos.clients.data.store import DataStore
    from evenkeel.kube.objects.cluster import Node
    from evenkeel.kube.objects.pod import Container, Pod
    from evenkeel.kube.quantities import InvalidValueError
    from evenkeel.kube.snapshot.snapshot import Snapshot
    from evenkeel.kube.snapshot.views.budgets import Budgets
    from evenkeel.kube.snapshot.views.cluster_dns import ClusterDNS
    from evenkeel.kube.snapshot.views.control_plane import ControlPlane
    from evenkeel.kube.snapshot.views.leases import Leases
    from evenkeel.kube.snapshot.views.nodes import Nodes
    from evenkeel.kube.snapshot.views.ports import containers_by_port
    from evenkeel.kube.snapshot.views.rollout import rollout_bounds
    from evenkeel.kube.snapshot.views.services import Services
    from evenkeel.kube.snapshot.views.workloads import Workload, Workloads
    from evenkeel.model.software.singletons import replica_advice, responsible_control, second_replica_risk
    from evenkeel.prometheus.client import InstantSample
    from evenkeel.testing.api import Chaos
    from evenkeel.testing.clients import Client, Figures, Journey, Writes
    from evenkeel.testing.fault_block import FaultBlock
    from evenkeel.testing.figure import Figure
    from evenkeel.testing.load_outcome import LoadOutcome
    from evenkeel.testing.namespace import TemporaryNamespace
    from evenkeel.testing.outcome import Outcome, Probes, RequestStats
    from evenkeel.testing.pod_selector import PodSelector, all_pods, one_pod
    from evenkeel.testing.waiting import consistently, eventually
else:

    def __getattr__(name: str) -> object:
        if name not in MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(MODULES[name]), name)
