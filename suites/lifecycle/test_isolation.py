"""Isolation: environments don't affect each other."""

from __future__ import annotations

from collections import defaultdict

from evenkeel.audit.fixtures import Expect, Profile, Snapshot, Workload, Workloads, control
from evenkeel.audit.lifecycle import isolation
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.snapshot.namespace_coverage import NO_NAMESPACE


@control(
    "LCM-06",
    "Each environment has its own namespace, service accounts, network policy and configuration",
    severity="medium",
    advice=True,
    reason="A mistake, an overload or an attacker in one environment can affect every environment that shares "
    "something with it.",
    remedy="Give each environment a namespace, its own service accounts, ConfigMaps, and a default-deny NetworkPolicy.",
)
def test_environments_are_isolated(workloads: Workloads, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """This control checks every namespace in scope that has workloads, except the system namespaces (`scope.system`).
    It must not be `default`. A NetworkPolicy must select each workload's pods for ingress, and no policy that selects
    all pods may allow everything; with only Cilium's or Calico's own kinds this is unknown. No workload may get a token
    of the `default` service account: it must have its own account or mount no token. All settings that name an
    environment (keys and variables such as ENV or SPRING_PROFILES_ACTIVE, and the labels env and environment) must
    agree throughout the namespace. For manifests without a namespace, a finding is only advice if the target namespace
    may provide what is missing.
    """
    workloads_by_namespace: dict[str, list[Workload]] = defaultdict(list)
    for workload in workloads.in_tenant_namespaces():
        workloads_by_namespace[workload.namespace].append(workload)
        message = "uses the shared service account `default` and mounts its token"
        path = f"{workload.spec_path}.serviceAccountName"
        expect(
            workload,
            not isolation.mounts_default_token(workload),
            message,
            path=path,
            value=workload.spec.effective_service_account,
        )
    for namespace, members in workloads_by_namespace.items():
        subject = snapshot.get_object(Namespace, "", namespace) or f"Namespace {namespace}"
        # A workload is `unplaced` if its manifest names no namespace, so that it may be applied to any.
        has_namespace = not all(workload.unplaced for workload in members)
        if has_namespace:
            message = f"{len(members)} workload(s) run in the default namespace: give each environment its own"
            expect(subject, namespace != "default", message, path="metadata.name", value=namespace)
        unprotected = isolation.workloads_without_ingress_policy(snapshot, namespace, members)
        if unprotected:
            message = (
                f"no NetworkPolicy denies ingress by default: {len(unprotected)} of {len(members)} workload(s) accept "
                f"all traffic, such as {unprotected[0].reference}"
            )
            plugin_policy = isolation.network_plugin_policy(snapshot, namespace)
            if plugin_policy:
                expect.uncertain(subject, f"{message}; {plugin_policy} may deny it, but was not checked")
            elif has_namespace:
                expect(subject, False, message, path="NetworkPolicy")
            else:
                message += "; check that the namespace that they are applied to has one"
                expect(NO_NAMESPACE, False, message, path="NetworkPolicy", minor=True)
    # A marker is a variable, label or ConfigMap key that names an environment. Its `name` is that environment.
    for namespace, markers in isolation.environment_markers(snapshot, workloads.in_tenant_namespaces()).items():
        names = sorted({marker.name for marker in markers})
        if not profile.in_scope(namespace):
            continue
        if len(names) > 1 and all(marker.object.unplaced for marker in markers):
            message = f"belong to the environments {' and '.join(names)}; check that each gets its own namespace"
            expect(NO_NAMESPACE, False, message, minor=True)
            continue
        summary = f"namespace {namespace} mixes the environments {' and '.join(names)}"
        first_by_environment = {marker.name: marker for marker in reversed(markers)}
        for marker in first_by_environment.values():
            message = f"{summary}; this object belongs to {marker.name}"
            expect(marker.object, len(names) == 1, message, path=marker.path, value=marker.value)
