"""Finds admission policies that add spread rules or disruption budgets, which manifests therefore don't show.

Only the kinds and namespaces that a policy matches are read. Its other conditions are not evaluated, so a match means
that the policy may apply.

Source: Kyverno documentation, "Mutate Rules" and "Generate Rules"; Gatekeeper documentation, "Mutation"; Kubernetes
documentation, "Mutating Admission Policy".
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from enum import StrEnum
from fnmatch import fnmatchcase
from typing import Any

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import INTERNAL_PREFIX, Object
from evenkeel.kube.snapshot.snapshot import Snapshot

ADDS_ANNOTATION = f"{INTERNAL_PREFIX}policy-adds"
"""Set by the reader of manifests, which keeps no spec of a policy: words such as `spread/Deployment/shop-*`."""
_KYVERNO_GROUP = "kyverno.io"
_OTHER_GROUPS = ("policies.kyverno.io", "mutations.gatekeeper.sh", "admissionregistration.k8s.io")
_SPREAD_FIELDS = re.compile(r"topologySpreadConstraints|podAntiAffinity")
_BUDGET_KIND = re.compile(r"PodDisruptionBudget|poddisruptionbudgets")
_INDIRECT_KINDS = ("Pod", "Namespace")  # a rule for one of these reaches workloads of every kind


class Addition(StrEnum):
    """What a policy adds to a workload."""

    SPREAD = "spread"
    BUDGET = "budget"


def mark_additions(policy: Object, spec: Any) -> None:
    """Annotate an object whose `spec` makes it a policy that adds spread rules or budgets.

    The annotation has one glob pattern `ADDITION/KIND/NAMESPACE`, such as `spread/Deployment/shop-*`, for each thing
    that the policy may add. Only the rules of `kyverno.io` are read for their kinds; other policies match every kind.
    """
    group = policy.api_version.rpartition("/")[0]
    if group == _KYVERNO_GROUP:
        patterns = [pattern for rule in unstructured.mappings(spec, "rules") for pattern in _kyverno_rule(rule, policy)]
    elif group in _OTHER_GROUPS:
        fields = unstructured.mapping(spec)
        mutations = [fields.get(name) for name in ("mutations", "location", "parameters")]
        generations = [fields.get("generate"), fields.get("variables")] if "generate" in fields else None
        namespaces = unstructured.texts(spec, "match.namespaces") or [policy.namespace or "*"]
        patterns = [f"{addition}/*/{name}" for addition in _additions(mutations, generations) for name in namespaces]
    else:
        return
    if patterns:
        policy.metadata.annotations = policy.annotations | {ADDS_ANNOTATION: " ".join(patterns)}


def _kyverno_rule(rule: dict[str, Any], policy: Object) -> Iterator[str]:
    """Yield an `ADDITION/KIND/NAMESPACE` glob pattern for each addition, kind and namespace of a Kyverno rule."""
    match = unstructured.mapping(rule, "match")
    filters = unstructured.mappings(match, "any") or unstructured.mappings(match, "all") or [match]
    for addition in _additions(rule.get("mutate"), rule.get("generate")):
        for resource_filter in filters:
            kinds = [kind.rpartition("/")[2] for kind in unstructured.texts(resource_filter, "resources.kinds")] or [
                "*"
            ]
            namespaces = unstructured.texts(resource_filter, "resources.namespaces") or ["*"]
            # Unlike a ClusterPolicy, a Policy applies only to its own namespace.
            if policy.kind == "Policy":
                namespaces = [policy.namespace or "*"]
            yield from (f"{addition}/{kind}/{namespace}" for kind in kinds for namespace in namespaces)


def _additions(mutations: Any, generations: Any) -> Iterator[Addition]:
    if _SPREAD_FIELDS.search(str(mutations)):
        yield Addition.SPREAD
    if _BUDGET_KIND.search(str(generations)):
        yield Addition.BUDGET


def _policies(snapshot: Snapshot) -> list[Object]:
    return [obj for obj in snapshot.other_objects if ADDS_ANNOTATION in obj.annotations]


def policy_that_may_add(snapshot: Snapshot, addition: Addition, kind: str, namespace: str) -> str:
    """Return `Kind name` of a policy that may make `addition` to workloads of this kind and namespace, or "".

    The result is always empty for a live cluster, because its objects already include what policies added.
    """
    candidates = [f"{addition}/{matched_kind}/{namespace}" for matched_kind in (kind, *_INDIRECT_KINDS)]
    for policy in () if snapshot.live else snapshot.derive(_policies):
        if any(
            fnmatchcase(candidate, word)
            for word in policy.annotations[ADDS_ANNOTATION].split()
            for candidate in candidates
        ):
            return f"{policy.kind} {policy.name}"
    return ""
