"""Replacements: whether a new pod can start and serve without anybody's help."""

from __future__ import annotations

from contextlib import suppress

from evenkeel.audit.fixtures import Expect, Workload, Workloads, control
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.image_answers import Availability
from evenkeel.kube.snapshot.views import mounts
from evenkeel.model.dependencies.graph import build_graph
from evenkeel.model.software import images
from evenkeel.model.software.cold_start import may_wait, waiting_cycles
from evenkeel.model.software.setbacks import setbacks

REPORTED_ELSEWHERE = (CauseCode.COMES_BACK_EMPTY, CauseCode.CANNOT_REJOIN, CauseCode.SINGLE_COPY_VOLUME)
"""APP-25, APP-26 and LCM-11 report where data is kept."""
LARGE_VOLUME_BYTES = 100 * 2**30


@control(
    "APP-41",
    "Pods come back without help, also when all of them restart at once",
    severity="high",
    for_services=True,
    reason="A service whose pods are sealed, or wait for each other, works until they restart. Then it stays down "
    "until someone intervenes.",
    remedy="Configure auto-unseal. Start the members of a quorum in parallel, and publish their addresses before they "
    "are Ready. Let applications start without each other, and retry.",
    source="Kubernetes: StatefulSets",
)
def test_pods_come_back_without_help(workloads: Workloads, expect: Expect) -> None:
    """A Vault or OpenBao server must have auto-unseal, or a program that unseals it; that is unknown if a part of its
    configuration is not visible. If a product's readiness or startup probe is known to need its peers, its StatefulSet
    must have podManagementPolicy Parallel, and the headless Service through which they find each other must have
    publishNotReadyAddresses. No init container may wait for its own workload. No init container, command, or readiness
    or startup probe may wait for a Service whose pods wait for it in turn. For workloads that an operator owns, only
    such circular waits are checked. A pod with an fsGroup and a ReadWriteOnce claim of 100 GiB or more gets the advice
    to set fsGroupChangePolicy to OnRootMismatch.
    """
    for workload in workloads.long_running_replicas():
        expect(workload, True)
        # A setback keeps replacement pods from serving. Its `doubt` says what could not be seen and may rule it out.
        for setback in setbacks(workload):
            if setback.doubt:
                expect.uncertain(workload, setback.doubt)
            elif setback.code not in REPORTED_ELSEWHERE:
                expect(workload, False, f"{setback.problem}. {setback.remedy}", path=setback.path)
        if claim := _large_claim_with_owner_change(workload):
            message = (
                f"may start slowly: each mount changes the group of all files in {claim}. "
                "Set fsGroupChangePolicy to OnRootMismatch"
            )
            expect(workload, False, message, path=f"{workload.spec_path}.securityContext", minor=True)
    # A cycle needs at least two workloads that wait for something. The `edges` say which workload calls which Service.
    if sum(map(may_wait, workloads.long_running_replicas())) > 1:
        edges = workloads.snapshot.derive(build_graph, workloads.profile).edges
        for workload, service, path in waiting_cycles(workloads.long_running_replicas(), edges):
            message = f"can't start from nothing: it waits for {service}, whose pods wait for it in turn"
            expect(workload, False, message, path=path, value=service)


def _large_claim_with_owner_change(workload: Workload) -> str:
    """Return the name of a large claim whose files get the pod's fsGroup on every mount, or an empty string.

    By default, the kubelet applies fsGroup only to ReadWriteOnce volumes. Workloads that an operator owns are skipped.

    Source: the API reference of CSIDriver.
    """
    context = workload.spec.security_context
    if context is None or context.fs_group is None or context.fs_group_change_policy == "OnRootMismatch":
        return ""
    if workload.has_operator:
        return ""
    for claim in mounts.claims(workload):
        with suppress(InvalidValueError):
            size = quantity((claim.spec.resources.requests or {}).get("storage", 0))
            if size >= LARGE_VOLUME_BYTES and "ReadWriteOnce" in (claim.spec.access_modes or ()):
                return claim.name
    return ""


@control(
    "APP-42",
    "Every image can still be pulled",
    severity="high",
    reason="Running pods are not affected when their image is deleted, but no replacement starts on a node that lacks "
    "it.",
    remedy="Push the image again or use one that exists, and keep copies of the images that you run in a registry of "
    "your own.",
    source="Kubernetes: Images",
)
def test_images_can_be_pulled(workloads: Workloads, expect: Expect) -> None:
    """An image is gone if a pod's status says that it was not found or, with `--check-images`, if its registry says so.
    The result is unknown if the registry refuses the request or can't be reached. Containers with imagePullPolicy Never
    are skipped.
    """
    snapshot = workloads.snapshot
    if snapshot.image_answers is None and not snapshot.derive(images.known_images):
        expect.not_applicable("registries are asked only with --check-images")
    for workload in workloads.all():
        if workload.kind == "Job" or workload.scaled_to_zero:
            continue
        expect(workload, True)
        for path, image, answer in images.image_answers(workload):
            if answer.availability is Availability.UNKNOWN:
                expect.uncertain(workload, answer.describe(image))
            else:
                exists = answer.availability is Availability.AVAILABLE
                expect(workload, exists, answer.describe(image), path=path, value=image, broken=True)
