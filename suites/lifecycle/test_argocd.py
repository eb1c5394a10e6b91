"""Argo CD: it keeps the cluster as Git describes it, and is itself highly available."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Profile, Snapshot, Workload, Workloads, control
from evenkeel.audit.lifecycle import argocd, members
from evenkeel.base.confidentiality import free_text
from evenkeel.kube.objects.delivery import ArgoApplication
from evenkeel.kube.unstructured import get_nested, integer, mapping, text


@control(
    "LCM-01",
    "Argo CD syncs a fixed revision automatically, and reverts manual changes",
    severity="medium",
    cluster_wide=True,
    reason="Without automated sync the cluster drifts from Git. A revision that moves, such as a branch, delivers "
    "changes that nobody released.",
    remedy="Set syncPolicy.automated with prune and selfHeal, and targetRevision to a tag, commit or chart version.",
)
def test_applications_sync_a_fixed_revision(snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Applications and the templates of ApplicationSets must enable syncPolicy.automated with prune and selfHeal (both
    false by default), and retry.limit (5 by default) must not be 0. Every source's targetRevision must be fixed: not
    one of the policy's `lifecycle.moving_revisions`, not a range, and one exact version or OCI tag for a chart. A
    revision that a generator or a variable fills in is not checked. On a cluster, each Application must be Synced and
    Healthy; one that is Progressing is unknown. If the policy requires an approval (`lifecycle.approvals`), the sync
    may be manual. A manual sync, prune, selfHeal and a followed Git branch are common choices that cause no outage, so
    these findings are advice unless `lifecycle.required` has `gitops`.
    """
    is_optional = "gitops" not in profile.lifecycle.required
    if not is_optional and not snapshot.list_objects(ArgoApplication):
        expect.present(
            "cluster",
            False,
            "the policy requires GitOps, but there is no Argo CD Application",
            kinds=[ArgoApplication],
        )
    for subject, spec, path in argocd.application_specs(snapshot):
        if not profile.lifecycle.requires_approval(f"{subject.namespace}/{subject.name}"):
            _check_automated_sync(subject, spec, path, expect, minor=is_optional)
        for source, source_path in argocd.application_sources(spec, path):
            revision = text(source, "targetRevision")
            message = (
                f"revision {revision or 'HEAD'!r} can move to other content: "
                "pin it to a tag, a commit or a chart version"
            )
            is_mutable = argocd.has_mutable_revision(source, profile.lifecycle.moving_revisions)
            minor = is_optional and not text(source, "chart")
            expect(subject, not is_mutable, message, path=f"{source_path}.targetRevision", value=revision, minor=minor)
    if snapshot.live:
        for application in snapshot.list_objects(ArgoApplication):
            _check_synced_and_healthy(application, expect)


def _check_automated_sync(
    subject: argocd.ArgoResource, spec: dict[str, object], path: str, expect: Expect, *, minor: bool
) -> None:
    """Check that the application syncs automatically with prune and selfHeal, and retries a failed sync."""
    policy = mapping(spec, "syncPolicy")
    automated = policy.get("automated")
    automated_path = f"{path}.syncPolicy.automated"
    enabled = isinstance(automated, dict) and automated.get("enabled") is not False
    if expect(
        subject,
        enabled,
        "changes in Git are only applied when someone syncs by hand",
        path=automated_path,
        value=automated,
        minor=minor,
    ):
        for name, consequence in (
            ("prune", "objects that were deleted in Git stay in the cluster"),
            ("selfHeal", "manual changes in the cluster are not reverted"),
        ):
            value = get_nested(automated, name)
            expect(
                subject,
                value is True,
                f"{name} is off: {consequence}",
                path=f"{automated_path}.{name}",
                value=value,
                minor=minor,
            )
    # Argo CD retries five times by default (controller/appcontroller.go, autoSync), and never if `retry` has no limit.
    is_templated = "{{" in text(policy, "retry.limit")
    retried = policy.get("retry") is None or is_templated or integer(policy, "retry.limit")
    expect(
        subject, retried, "a failed sync is not retried", path=f"{path}.syncPolicy.retry.limit", value=0, minor=minor
    )


def _check_synced_and_healthy(application: ArgoApplication, expect: Expect) -> None:
    health = text(application.status, "health.status")
    if health == "Progressing":
        expect.uncertain(application, "it is being synced right now")
        return
    sync = text(application.status, "sync.status")
    expect(
        application,
        sync == "Synced",
        f"its sync status is {sync or 'not checked yet'}",
        path="status.sync.status",
        value=sync,
    )
    detail = free_text.quote(text(application.status, "health.message"), application.reference)  # may be a pod's
    message = f"is {health or 'not checked yet'}: {detail}".rstrip(": ")
    expect(application, health == "Healthy", message, path="status.health.status", value=health)


@control(
    "LCM-02",
    "Argo CD itself is highly available",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="While its repository server or Redis is down, Argo CD can't deliver, repair or roll back anything.",
    remedy="Install its HA manifests (two servers, two repository servers, Redis with Sentinel), and set "
    "ARGOCD_CONTROLLER_REPLICAS to the number of controllers.",
)
def test_argocd_is_redundant(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """In every namespace with an Argo CD server, `server` and `repo-server` must each have the policy's `min_replicas`
    Ready pods. Redis must have three Ready pods of a StatefulSet, because Sentinel needs a majority, and its proxies,
    if any, must have `min_replicas`. If a StatefulSet runs several controllers, ARGOCD_CONTROLLER_REPLICAS must equal
    their number; otherwise each of them works on every cluster. A Redis outside the namespace is unknown.
    """
    for namespace, components in argocd.installations(workloads.in_all_namespaces()).items():
        name = f"Argo CD {namespace}"
        if "repo-server" not in components:
            expect(name, False, "has no running repository server")
        if "redis" not in components:
            expect.uncertain(name, "its Redis is not in this namespace and was not checked")
        redis_servers = [workload for workload in components.get("redis", ()) if "haproxy" not in workload.name]
        proxies = [workload for workload in components.get("redis", ()) if "haproxy" in workload.name]
        for workload in (*components["server"], *components.get("repo-server", ()), *proxies):
            members.check_ready_replicas(workload, profile.min_replicas, expect)
        for workload in redis_servers:
            message = "is a Redis without Sentinel: Argo CD stops while it is down"
            if expect(workload, workload.kind == "StatefulSet", message, path="kind", value=workload.kind):
                members.check_ready_replicas(workload, thresholds.MIN_QUORUM, expect)
        for workload in components.get("application-controller", ()):
            if workload.kind == "StatefulSet":  # a Deployment's controllers distribute the clusters dynamically
                _check_sharding(workload, expect)


def _check_sharding(workload: Workload, expect: Expect) -> None:
    """Check that ARGOCD_CONTROLLER_REPLICAS equals the number of controller replicas."""
    variables = [variable for container in workload.spec.containers or () for variable in container.env or ()]
    configured = next((variable.value for variable in variables if variable.name == "ARGOCD_CONTROLLER_REPLICAS"), "")
    shards = int(configured) if configured.isdigit() else 1
    message = f"has {workload.replicas} controller(s), but ARGOCD_CONTROLLER_REPLICAS is {configured or 'not set'}"
    path = "spec.template.spec.containers[].env[ARGOCD_CONTROLLER_REPLICAS]"
    expect(workload, max(shards, 1) == workload.replicas, message, path=path, value=configured)
