"""The API for writing controls: the `control` decorator, `Expect`, and the fixtures in `VIEW_FIXTURES`.

A view is cheap to create and reads the snapshot only when it is used. Unreadable objects therefore make only those
controls `unknown` that need them.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from evenkeel.audit.access.entry_points import EntryPoints
from evenkeel.audit.access.gateway_policies import GatewayPolicies
from evenkeel.audit.access.mesh import Mesh
from evenkeel.audit.access.registries import Registries
from evenkeel.audit.access.serverless import Serverless
from evenkeel.audit.application.autoscaling import Autoscalers
from evenkeel.audit.control import control
from evenkeel.audit.expect import Expect
from evenkeel.audit.selectors import PolicyScope
from evenkeel.audit.system.etcd import Etcd
from evenkeel.audit.violations import MatrixAudit
from evenkeel.base.profile import Profile
from evenkeel.kube.snapshot.snapshot import Snapshot, View
from evenkeel.kube.snapshot.views.budgets import Budgets
from evenkeel.kube.snapshot.views.cluster_dns import ClusterDNS
from evenkeel.kube.snapshot.views.control_plane import ControlPlane
from evenkeel.kube.snapshot.views.leases import Leases
from evenkeel.kube.snapshot.views.nodes import Nodes
from evenkeel.kube.snapshot.views.routes import Routes
from evenkeel.kube.snapshot.views.services import Services
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads

__all__ = [
    "Autoscalers",
    "Budgets",
    "ClusterDNS",
    "ControlPlane",
    "EntryPoints",
    "Etcd",
    "Expect",
    "GatewayPolicies",
    "Leases",
    "MatrixAudit",
    "Mesh",
    "Nodes",
    "Profile",
    "Registries",
    "Routes",
    "Serverless",
    "Services",
    "Snapshot",
    "View",
    "Workload",
    "Workloads",
    "control",
]

VIEW_FIXTURES: Mapping[str, type[View]] = {
    "view": View,
    "workloads": Workloads,
    "budgets": Budgets,
    "autoscalers": Autoscalers,
    "services": Services,
    "nodes": Nodes,
    "control_plane": ControlPlane,
    "etcd": Etcd,
    "leases": Leases,
    "dns": ClusterDNS,
    "routes": Routes,
    "entries": EntryPoints,
    "registries": Registries,
    "mesh": Mesh,
    "serverless": Serverless,
    "gateway_policies": GatewayPolicies,
}
"""The views of the snapshot that a control can request, by fixture name."""


def fixture_values(snapshot: Snapshot, profile: Profile, **overrides: Any) -> dict[str, Any]:
    """Return the fixture values by name, for running controls without pytest (`verdict.evaluate_control`)."""
    profile = profile if snapshot.live else profile.for_manifests()
    views = {name: view_class(snapshot, profile) for name, view_class in VIEW_FIXTURES.items()}
    return {"snapshot": snapshot, "profile": profile, "policy_scope": PolicyScope({"": snapshot}), **views, **overrides}
