"""Isolation of environments: namespaces, network policies, service accounts and configuration."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from evenkeel.kube import selectors
from evenkeel.kube.loose import mapping, mappings, text, texts
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.policy import (
    CiliumClusterwideNetworkPolicy,
    CiliumNetworkPolicy,
    GlobalNetworkPolicy,
    NetworkPolicy,
)
from evenkeel.kube.objects.rbac import ServiceAccount
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.workloads import Workload

SHARED = "default"
STAGES = {
    "development": ("dev", "devel", "develop", "development", "local"),
    "test": ("test", "testing", "qa", "uat"),
    "staging": ("stage", "staging", "stg", "preprod", "pre-production", "preproduction"),
    "production": ("prod", "production", "live"),
}
_STAGE = {word: stage for stage, words in STAGES.items() for word in words}
KEYS = frozenset(
    {"env", "environment", "app_env", "node_env", "rails_env", "spring_profiles_active", "aspnetcore_environment"}
)
LABELS = frozenset({"env", "environment", "app_kubernetes_io/environment"})
"""Configuration keys and labels that name the environment, in lower case with underscores."""


@dataclass(frozen=True)
class Stage:
    """An environment that an object names, and the field that names it."""

    object: ConfigMap | Workload
    name: str
    path: str
    value: str


@lru_cache(maxsize=65_536)
def _plain(key: str) -> str:
    return key.lower().replace("-", "_").replace(".", "_")


def _named(
    subject: ConfigMap | Workload, values: Mapping[str, str] | None, keys: frozenset[str], path: str
) -> Iterator[Stage]:
    for key, value in (values or {}).items():
        if _plain(key) in keys and (stage := _STAGE.get(value.strip().lower())):
            yield Stage(subject, stage, f"{path}[{key}]", value)


def stages(snapshot: Snapshot, workloads: Iterable[Workload]) -> dict[str, list[Stage]]:
    """By namespace, the environments that its ConfigMaps and workloads name."""
    found: dict[str, list[Stage]] = defaultdict(list)
    for each in snapshot.of(ConfigMap):
        found[each.namespace] += _named(each, each.data, KEYS, "data")
    for workload in workloads:
        found[workload.namespace] += _named(workload, workload.labels, LABELS, "metadata.labels")
        for container in workload.spec.containers or ():
            path = f"{workload.spec_path}.containers[{container.name}].env"
            values = {variable.name: variable.value for variable in container.env or ()}
            found[workload.namespace] += _named(workload, values, KEYS, path)
    return found


def open_to_all(snapshot: Snapshot, namespace: str, workloads: Sequence[Workload]) -> Sequence[Workload]:
    """The workloads of a namespace that no NetworkPolicy selects for ingress (also when policyTypes is absent); all of
    them where one that selects every pod allows everything.
    """
    chosen = []
    for policy in snapshot.within(NetworkPolicy, namespace):
        if "Ingress" in (texts(policy.spec, "policyTypes") or ["Ingress"]):
            selector = mapping(policy.spec, "podSelector")
            if not any(selector.values()) and any(map(_open, mappings(policy.spec, "ingress"))):
                return workloads
            chosen.append(selectors.label_selector(selector))
    return [w for w in workloads if not any(selectors.matches(each, w.pod_labels) for each in chosen)]


def _open(rule: dict[str, Any]) -> bool:
    """Whether a rule allows everyone on every port."""
    peers = mappings(rule, "from")
    return not mappings(rule, "ports") and (not peers or any(map(_everyone, peers)))


def _everyone(peer: dict[str, Any]) -> bool:
    if "ipBlock" in peer:
        return text(peer, "ipBlock.cidr") in ("0.0.0.0/0", "::/0") and not texts(peer, "ipBlock.except")
    return peer.get("namespaceSelector") == {} and not peer.get("podSelector")


def other_policies(snapshot: Snapshot, namespace: str) -> str:
    """A policy of the network plugin's own kind that may do the same; "" when there is none."""
    found = [
        *snapshot.within(CiliumNetworkPolicy, namespace),
        *snapshot.of(CiliumClusterwideNetworkPolicy),
        *snapshot.of(GlobalNetworkPolicy),
    ]
    return found[0].reference if found else ""


def shares_identity(workload: Workload) -> bool:
    """Whether its pods mount a token of the namespace's `default` service account."""
    if workload.spec.account != SHARED:
        return False
    mounted = workload.spec.automount_service_account_token
    if mounted is None and (account := workload.snapshot.named(ServiceAccount, workload.namespace, SHARED)):
        mounted = account.automount_service_account_token
    return mounted is not False
