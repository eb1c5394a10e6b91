"""Argo CD: it keeps the cluster as Git describes it, and is itself highly available."""

from __future__ import annotations

from evenkeel.audit.lifecycle import argocd, members
from evenkeel.audit.nouns import Expect, Profile, Snapshot, Workload, Workloads, control
from evenkeel.kube.loose import at, mapping, text, whole
from evenkeel.kube.objects.delivery import ArgoApplication


@control(
    "LCM-01",
    "Argo CD syncs a fixed revision automatically, and reverts manual changes",
    severity="medium",
    cluster_wide=True,
    reason="Without automated sync the cluster drifts from Git. A revision that moves, such as a branch, delivers "
    "changes that nobody released.",
    remedy="Set syncPolicy.automated with prune and selfHeal, and targetRevision to a tag, commit or chart version.",
    source="S3-13, S1-1, S1-2, S1-4",
)
def test_applications_reconcile(snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """For Applications, and the template of ApplicationSets: syncPolicy.automated is set and not disabled, with prune
    and selfHeal (both false by default); retry.limit is not 0 (5 by default); every source's targetRevision is fixed:
    none of the profile's `lifecycle.moving_revisions`, no range, and for a chart one exact version. A revision that an
    ApplicationSet's generator fills in is not checked. On a cluster each Application is also Synced and Healthy; one
    that is being synced right now (Progressing) is unknown. Where the profile requires an approval
    (`lifecycle.approvals`), sync may be manual.
    """
    if "gitops" in profile.lifecycle.required and not snapshot.of(ArgoApplication):
        expect("cluster", False, "the profile requires GitOps, but there is no Argo CD Application")
    for subject, spec, path in argocd.delivered(snapshot):
        if not profile.lifecycle.approved(f"{subject.namespace}/{subject.name}"):
            _automated(subject, spec, path, expect)
        for source, place in argocd.sources(spec, path):
            revision = text(source, "targetRevision")
            message = f"revision {revision or 'HEAD'!r} is not fixed: use a tag, a commit or a chart version"
            moves = argocd.moves(source, profile.lifecycle.moving_revisions)
            expect(subject, not moves, message, path=f"{place}.targetRevision", value=revision)
    if snapshot.live:
        for application in snapshot.of(ArgoApplication):
            _settled(application, expect)


def _automated(subject: argocd.Delivered, spec: dict[str, object], path: str, expect: Expect) -> None:
    policy = mapping(spec, "syncPolicy")
    automated = policy.get("automated")
    here = f"{path}.syncPolicy.automated"
    on = isinstance(automated, dict) and automated.get("enabled") is not False
    if expect(subject, on, "changes in Git are only applied when someone syncs by hand", path=here, value=automated):
        for name, why in (
            ("prune", "objects that were deleted in Git stay in the cluster"),
            ("selfHeal", "manual changes in the cluster are not reverted"),
        ):
            value = at(automated, name)
            expect(subject, value is True, f"{name} is off: {why}", path=f"{here}.{name}", value=value)
    # five times by default (controller/appcontroller.go, autoSync), never where `retry` names no limit
    retried = policy.get("retry") is None or whole(policy, "retry.limit")
    expect(subject, retried, "a failed sync is not retried", path=f"{path}.syncPolicy.retry.limit", value=0)


def _settled(application: ArgoApplication, expect: Expect) -> None:
    health = text(application.status, "health.status")
    if health == "Progressing":
        expect.uncertain(application, "it is being synced right now")
        return
    sync = text(application.status, "sync.status")
    expect(application, sync == "Synced", f"is {sync or 'not checked yet'}", path="status.sync.status", value=sync)
    message = f"is {health or 'not checked yet'}: {text(application.status, 'health.message')}".rstrip(": ")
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
    source="S1-1",
)
def test_argocd_is_redundant(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """In every namespace with an Argo CD server: `server` and `repo-server` each have the profile's `min_replicas` of
    Ready pods; Redis has three Ready pods of a StatefulSet (Sentinel needs a majority), and its proxies, if any,
    `min_replicas`; where a StatefulSet runs several controllers, ARGOCD_CONTROLLER_REPLICAS is their number: otherwise
    each of them works on every cluster. A Redis outside the namespace is unknown.
    """
    for namespace, parts in argocd.parts(workloads.everywhere()).items():
        name = f"Argo CD {namespace}"
        if "repo-server" not in parts:
            expect(name, False, "has no running repository server")
        if "redis" not in parts:
            expect.uncertain(name, "its Redis is not in this namespace and was not checked")
        stores = [workload for workload in parts.get("redis", ()) if "haproxy" not in workload.name]
        proxies = [workload for workload in parts.get("redis", ()) if "haproxy" in workload.name]
        for workload in (*parts["server"], *parts.get("repo-server", ()), *proxies):
            members.ready(workload, profile.min_replicas, expect)
        for workload in stores:
            message = "is a Redis without Sentinel: Argo CD stops while it is down"
            if expect(workload, workload.kind == "StatefulSet", message, path="kind", value=workload.kind):
                members.ready(workload, profile.lifecycle.min_quorum, expect)
        for workload in parts.get("application-controller", ()):
            if workload.kind == "StatefulSet":  # a Deployment's controllers share the clusters out among themselves
                _sharded(workload, expect)


def _sharded(workload: Workload, expect: Expect) -> None:
    variables = [v for c in workload.spec.containers or () for v in c.env or ()]
    told = next((v.value for v in variables if v.name == "ARGOCD_CONTROLLER_REPLICAS"), "")
    shards = int(told) if told.isdigit() else 1
    message = f"has {workload.replicas} controller(s), but ARGOCD_CONTROLLER_REPLICAS is {told or 'not set'}"
    path = "spec.template.spec.containers[].env[ARGOCD_CONTROLLER_REPLICAS]"
    expect(workload, max(shards, 1) == workload.replicas, message, path=path, value=told)
