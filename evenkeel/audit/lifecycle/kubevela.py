"""Finds KubeVela's controllers, and the clusters that its Applications are deployed to."""

from __future__ import annotations

from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Any

from evenkeel.base.profile import Profile
from evenkeel.kube.objects.delivery import VelaApplication
from evenkeel.kube.snapshot.views.software import Software, find_by_image
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.kube.unstructured import mapping, mappings, text, texts

CONTROLLER_LABEL = "controller.oam.dev/name"
EXPOSING_TRAITS = frozenset({"gateway", "expose", "ingress", "nginx-ingress", "https-route", "http-route", "tcp-route"})
"""Types of traits that expose an application."""


def core_controllers(workloads: Sequence[Workload]) -> list[Software]:
    """Return the workloads that run vela-core, recognized by image or by label."""
    matches = find_by_image(workloads, {"vela-core"})
    matched_by_image = {software.workload for software in matches}
    for workload in workloads:
        if (
            workload.labels.get(CONTROLLER_LABEL) == "vela-core"
            and workload.containers
            and workload not in matched_by_image
        ):
            path, container = workload.containers[0]
            matches.append(Software(workload, container, path))
    return matches


def policy_properties(application: VelaApplication, policy_type: str) -> list[dict[str, Any]]:
    """Return the properties of the Application's policies of the given type."""
    return [mapping(p, "properties") for p in mappings(application.spec, "policies") if p.get("type") == policy_type]


def target_clusters(application: VelaApplication) -> list[str]:
    """Return the clusters that the Application's topology policies name, or in which it has applied resources."""
    declared = {
        cluster
        for properties in policy_properties(application, "topology")
        for cluster in texts(properties, "clusters")
    }
    applied = {text(resource, "cluster") or "local" for resource in mappings(application.status, "appliedResources")}
    return sorted(declared | applied)


def is_critical(application: VelaApplication, profile: Profile) -> bool:
    """Return whether the Application must survive the failure of a cluster.

    The policy's `application.critical` decides. If that is empty, an Application is critical if it is exposed and has
    a topology policy.
    """
    globs = profile.application.critical
    if globs:
        return any(fnmatchcase(f"{application.namespace}/{application.name}", glob) for glob in globs)
    traits = [t for c in mappings(application.spec, "components") for t in mappings(c, "traits")]
    return bool(policy_properties(application, "topology")) and any(text(t, "type") in EXPOSING_TRAITS for t in traits)
