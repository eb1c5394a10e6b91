"""Decides which values of a policy may be shown or saved. A key that is not listed here is private."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from evenkeel.base.confidentiality.redact import HIDDEN

_PUBLIC_KEYS = {  # by section; * is a name that the user chooses
    "": "accept_untested access_detection_s annotation_waivers balancer_failover_s control_plane fail_on_advice inside "
    "max_lease_transitions_per_day min_replicas min_workers min_zones owner_label quote_logs recovery_budget_s "
    "redelivery_s stock_timings tenants_have_node_pools test_every_days",
    "access": "entries gateway_policies gateways node_ports_health_checked settle_s",
    "alerts": "*",
    "application": "critical deregister_s max_at_ceiling_s max_restarts_per_day max_toleration_s min_ready_s "
    "start_allowance_s",
    "behavior.*": "client_keepalive serves_after_sigterm",
    "budgets.*": "*",
    "conformance.*": "*",
    "corroboration.errors": "max_ratio name target",
    "dependencies.*": "*",
    "disruption": "accept_outage beyond contexts disposable_data namespaces nodes",
    "etcd": "max_applied_lag max_backup_age_h max_commit_p99_s max_fsync_p99_s max_leader_changes_per_day min_samples",
    "grafana": "insecure_skip_verify",
    "inside_by_fault": "*",
    "lifecycle": "alerts approvals cluster_keys controller_applications hot_reload min_prometheus monitored "
    "moving_revisions required stuck_s",
    "measured_dependencies": "caller date dependency recovers response strength",
    "mesh": "mtls root_namespace",
    "night": "cluster_controls clusters namespaces scenarios time",
    "node_pools.*": "drain_timeout_s force max_surge max_unavailable node_start_s pool_soak_s soak_s strategy taints",
    "nodes": "replacement_timeout_s shell",
    "nodes.power": "cloud reboot_from_inside",
    "objectives": "max min name",
    "pods": "priority_class pull_secrets run_as_user",
    "probe_pods": "namespace run_as_user service_account",
    "probes.*": "expect_status insecure_skip_verify method port rate service_proxy timeout_s type",
    "prometheus": "cloud insecure_skip_verify",
    "scope": "exclude include system",
    "serverless": "scale_to_zero",
    "stop": "alerts outage_s",
    "tiers.*": "match max_outage survive",
    "traffic": "max_outage_s max_users service spawn_rate timeout_s users",
}
PUBLIC_PATHS = frozenset(
    (*filter(None, section.split(".")), key) for section, keys in _PUBLIC_KEYS.items() for key in keys.split()
)
"""The keys that hold a number, a switch, one of some fixed words, or the name of something. Lists add no level."""


def public(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return a policy's plain values with `HIDDEN` in place of each private one that is set."""
    return dict(_public(values, PUBLIC_PATHS))


def is_public(key: str) -> bool:
    """Return whether the value of a key such as `tiers.critical.match.0` may be shown."""
    paths = PUBLIC_PATHS
    for name in key.split("."):
        paths = paths if name.isdigit() else _below(paths, name)
    return () in paths


def _public(value: Any, paths: frozenset[tuple[str, ...]]) -> Any:
    if isinstance(value, Mapping) and any(paths):
        return {name: _public(item, _below(paths, name)) for name, item in value.items()}
    if isinstance(value, list | tuple) and (paths or not value):
        return [_public(item, paths) for item in value]
    return value if value in (None, "", {}) or (() in paths and not isinstance(value, Mapping)) else HIDDEN


def _below(paths: frozenset[tuple[str, ...]], name: str) -> frozenset[tuple[str, ...]]:
    return frozenset(path[1:] for path in paths if path[:1] in ((name,), ("*",)))
