"""Validity: manifests that the API server accepts."""

from __future__ import annotations

from itertools import chain
from pathlib import Path

import msgspec

from evenkeel.audit.fixtures import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.api_versions import api_version_problem
from evenkeel.kube.objects.base import FieldError, Object
from evenkeel.kube.objects.cluster import ConfigMap, Secret
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, StatefulSet
from evenkeel.kube.validation.object_rules import selector_errors


@control(
    "APP-33",
    "Manifests are valid for the API server, and selectors match the workload's own pods",
    severity="high",
    reason="The API server rejects an invalid manifest, and the deployment that contains it stops half-way.",
    remedy="Correct the field named; `kubectl apply --dry-run=server --validate=strict` shows the same error. Where "
    "`helm template` chose an old API version, tell it what the cluster serves, with --api-versions.",
)
def test_manifests_are_valid(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Manifests of built-in kinds are checked against the OpenAPI schema of Kubernetes, and against the API server's
    rules for workloads, autoscalers, disruption budgets, Services, Ingresses, network policies, storage, quotas and
    access. They must not have broken YAML, or an API version that Kubernetes doesn't serve. A misspelt or misplaced
    field fails, as under kubectl's strict field validation. Any other unknown field may be newer than the schema, and
    is unknown. Kustomize patches and fields with a `${variable}` are unknown too. No two manifests in one folder may
    define an object differently; duplicates in several folders are only noted, because they may be meant for different
    clusters. Objects of a live cluster have already been accepted by the API server, and only their selectors are
    checked: these must not be empty, and must match the template's labels. Of a Rollout or DeploymentConfig in
    manifests, only the pod spec is checked.
    """
    for workload in workloads.all():
        expect(workload, True)
        if snapshot.live and isinstance(workload.object, Deployment | StatefulSet | DaemonSet | ReplicaSet):
            for error in selector_errors(workload.selector, workload.pod_labels):
                _report(workload, msgspec.structs.replace(error, path=f"spec.{error.path}"), expect)
    if snapshot.live:
        return
    # These manifests could not be decoded as complete objects. For a Kustomize patch, that is no error.
    for problem in snapshot.problems:
        if problem.placeholder:
            expect.uncertain(problem, "has a variable that was not substituted")
        elif not problem.patch:
            expect(problem, False, problem.message)
    _check_duplicates(workloads, expect)
    for resource in chain(*snapshot.objects.values(), snapshot.other_objects):
        for error in resource.errors or ():
            _report(resource, error, expect)
        if version_problem := api_version_problem(resource.api_version, resource.kind):
            _report(resource, FieldError("apiVersion", version_problem, resource.api_version), expect)


def _report(subject: Object | Workload, error: FieldError, expect: Expect) -> None:
    """Report a validation error as a finding if it is certain, and otherwise as unknown."""
    if error.certain:
        expect(subject, False, f"{error.path} {error.message}", path=error.path, value=error.value)
    else:
        expect.uncertain(subject, f"{error.path} {error.message}")


def _check_duplicates(workloads: Workloads, expect: Expect) -> None:
    """Check that no two manifests in one folder define the same object differently.

    For a ConfigMap or Secret in two files, the finding is only advice, because the files may be alternatives.
    Differences between folders are only noted, because the folders may be meant for different clusters.
    """
    in_several_folders: set[str] = set()
    for model in workloads.snapshot.objects:
        first_by_key: dict[tuple[str, str], Object] = {}
        for current in workloads.list_objects(model):
            earlier = first_by_key.setdefault(current.key, current) if current.metadata.name else current
            if earlier is current or _without_location(earlier) == _without_location(current):
                continue
            if Path(earlier.file).parent == Path(current.file).parent:
                message = (
                    f"is defined differently in {earlier.file}:{earlier.line}: "
                    "the definition that is applied last overwrites the other"
                )
                may_be_variant = earlier.file != current.file and isinstance(current, ConfigMap | Secret)
                expect(current, False, message, path="metadata.name", value=current.name, minor=may_be_variant)
            else:
                in_several_folders.add(current.reference)
    if in_several_folders:
        summary = (
            f"{len(in_several_folders)} object(s) are defined differently in several folders, "
            f"such as {min(in_several_folders)}"
        )
        expect.note(f"{summary}: audit only what is applied together")


def _without_location(subject: Object) -> Object:
    return msgspec.structs.replace(subject, file="", line=0)
