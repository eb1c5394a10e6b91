"""Storage: data that survives the loss of a node."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, View, Workloads, control
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.observability import Prometheus
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.kube.snapshot.views import storage
from evenkeel.kube.snapshot.views.mounts import host_data_path
from evenkeel.kube.unstructured import get_nested
from evenkeel.model.software.state import writable_volumes
from evenkeel.model.software.storage_copies import single_copy_claims

DELAYED_BINDING = "WaitForFirstConsumer"


@control(
    "LCM-11",
    "State is on storage that outlives a node",
    severity="high",
    for_services=True,
    reason="If a pod's data is only on a lost node or in a lost zone, the pod can't start again, or starts without "
    "its data.",
    remedy="Copy the data to a storage class with replication and WaitForFirstConsumer, or use software that keeps "
    "copies on several nodes; don't use hostPath. A new volume starts empty.",
)
def test_storage_outlives_a_node(workloads: Workloads, expect: Expect) -> None:
    """On a cluster, every claim in scope must be Bound. One that waits for its first consumer is accepted, and one
    younger than the policy's `lifecycle.stuck_s` is unknown. Storage classes in use whose provisioner creates
    node-local or zonal volumes must have WaitForFirstConsumer; for zonal volumes this applies only if the cluster has
    several zones or its nodes are not known. A claim whose data is on one node (a local or hostPath volume, or a local
    provisioner) must belong to a workload that has several replicas or that an operator owns. No StatefulSet may write
    to a hostPath, and no PersistentVolume may be a hostPath without a node affinity. The operator's Prometheus objects
    must have a claim template. A volume of Longhorn, Rook-Ceph, OpenEBS, Portworx or LINSTOR must have several
    copies, unless the members of a StatefulSet replicate their data themselves.
    """
    snapshot = workloads.snapshot
    uses = list(storage.claim_uses(workloads.all()))
    if snapshot.live:
        # A CronJob may not create its first pod for a long time.
        used = {use.claim.key for use in uses if use.workload.kind != "CronJob"}
        for claim in workloads.list_objects(PersistentVolumeClaim):
            _check_claim_is_bound(claim, claim.key in used, workloads, expect)
    may_be_multi_zone = len({node.zone for node in snapshot.list_objects(Node) if node.zone}) > 1 or not snapshot.live
    used_classes = {
        used_class.name: used_class for use in uses if (used_class := storage.storage_class_of(snapshot, use.claim))
    }
    for storage_class in used_classes.values():
        topology = "node" if storage.is_node_local(snapshot, storage_class) else "zone"
        if topology == "node" or (storage_class.provisioner in storage.ZONAL_PROVISIONERS and may_be_multi_zone):
            message = (
                f"creates a volume before its pod has a node, perhaps in another {topology}: set volumeBindingMode to "
                "WaitForFirstConsumer"
            )
            mode = storage_class.volume_binding_mode
            expect(storage_class, mode == DELAYED_BINDING, message, path="volumeBindingMode", value=mode)
    has_one_node = snapshot.live and len(snapshot.list_objects(Node)) == 1  # SYS-19 reports that
    for workload, claim, path in uses:
        local_backing = storage.node_local_backing(snapshot, claim)
        is_only_copy = workload.replicated and workload.effective_replicas == 1 and not workload.has_operator
        expect(
            workload,
            not (local_backing and is_only_copy),
            f"the only copy of its data is on one node ({local_backing})",
            path=path,
            value=local_backing,
            minor=has_one_node,
        )
    for workload in workloads.replicated_nonzero():
        # Report volumes of which the storage system, such as Longhorn, keeps only one copy.
        if not workload.has_operator:
            for problem, path in single_copy_claims(workload):
                expect(workload, False, problem, path=path, minor=has_one_node)
    for prometheus in snapshot.list_objects(Prometheus):
        claims = get_nested(prometheus.spec, "storage.volumeClaimTemplate")
        message = "has no volumeClaimTemplate: a pod that moves to another node starts without its metrics"
        expect(prometheus, claims, message, path="spec.storage")
    for volume in snapshot.list_objects(PersistentVolume):
        # Local provisioners add a node affinity, so that the pod is scheduled on the node with its data.
        host_path = None if volume.spec.node_affinity else volume.spec.host_path
        message = "is a hostPath without node affinity: a pod that moves to another node does not find its data"
        expect(volume, not host_path, message, path="spec.hostPath.path", value=host_path and host_path.path)
    for workload in workloads.all():
        if workload.kind == "StatefulSet" and workload.effective_replicas > 0:
            for index, pod_volume, _, _ in writable_volumes(workload):
                directory = host_data_path(pod_volume)
                path = f"spec.template.spec.volumes[{index}].hostPath"
                message = "keeps its data in a hostPath, on one node only"
                expect(workload, not directory, message, path=path, value=directory)


def _check_claim_is_bound(claim: PersistentVolumeClaim, used: bool, view: View, expect: Expect) -> None:
    """Check that the claim is Bound, unless it is still new, or is not `used` yet and waits for its first pod."""
    phase = claim.status.phase
    if phase == "Pending":
        storage_class = storage.storage_class_of(view.snapshot, claim)
        if not used and storage_class is not None and storage_class.volume_binding_mode == DELAYED_BINDING:
            expect.note(f"{claim.reference} waits for the first pod that uses it")
            return
        age = view.snapshot.age_s(claim.metadata.creation_timestamp)
        if age is not None and age < view.profile.lifecycle.stuck_s:
            expect.uncertain(claim, "is still being provisioned")
            return
    expect(claim, phase == "Bound", f"is {phase or 'not processed yet'}", path="status.phase", value=phase)
