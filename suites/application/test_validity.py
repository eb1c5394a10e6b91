"""Validity: manifests that the API server accepts."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain
from pathlib import Path

import msgspec

from evenkeel.audit.application import validity, versions
from evenkeel.audit.fixtures import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap, Secret
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget
from evenkeel.kube.placeholders import is_placeholder


@control(
    "APP-33",
    "Manifests are valid for the API server, and selectors match the workload's own pods",
    severity="high",
    reason="The API server rejects an invalid manifest, and the deployment that contains it stops half-way.",
    remedy="Correct the field named; `kubectl apply --dry-run=server --validate=strict` shows the same error. Where "
    "`helm template` chose an old API version, tell it what the cluster serves, with --api-versions.",
    source="S3-21",
)
def test_manifests_are_valid(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Every workload that needs a selector must have one that is not empty and matches its template's labels. Manifests
    are also checked for broken YAML, fields of a wrong type, invalid names, labels and restart policies, and API
    versions that Kubernetes doesn't serve. Containers, images, ports, probes, hooks, mounts, spread constraints,
    backends and quantities must not be missing, malformed, duplicated or contradictory. No two manifests in one folder
    may define an object differently; duplicates in several folders are only noted, because they may be meant for
    different clusters. Kustomize patches are unknown, and so are fields with a `${variable}`.
    Objects of a live cluster have already been accepted by the API
    server. Unknown fields are not checked.
    """
    for workload in workloads.all():
        expect(workload, True)
        _report_errors(workload, validity.validate_selector(workload), expect)
    if snapshot.live:
        return
    for problem in snapshot.problems:
        if problem.placeholder:
            expect.uncertain(problem, "has a variable that was not substituted")
        elif not problem.patch:
            expect(problem, False, problem.message)
    _check_duplicates(workloads, expect)
    for workload in workloads.all():
        _report_errors(
            workload.object,
            chain(validity.validate_object(workload.object), validity.validate_workload(workload)),
            expect,
        )
    for model in (Pod, Service, Ingress, PodDisruptionBudget, HorizontalPodAutoscaler, ConfigMap):
        for resource in workloads.list_objects(model):
            mount_errors = validity.validate_mounts(resource.spec, "spec.", set()) if isinstance(resource, Pod) else ()
            _report_errors(resource, chain(validity.validate_object(resource), mount_errors), expect)
    for resource in chain(*snapshot.objects.values(), snapshot.other_objects):
        if version_problem := versions.api_version_problem(resource.api_version, resource.kind):
            _report_errors(resource, [("apiVersion", resource.api_version, version_problem)], expect)


def _report_errors(subject: Object | Workload, errors: Iterable[validity.FieldError], expect: Expect) -> None:
    for path, value, problem in errors:
        if is_placeholder(value):
            expect.uncertain(subject, f"{path} has a variable that was not substituted")
        else:
            expect(subject, False, f"{path} {problem}", path=path, value=value)


def _check_duplicates(workloads: Workloads, expect: Expect) -> None:
    """Check that no two manifests define the same object differently."""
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
