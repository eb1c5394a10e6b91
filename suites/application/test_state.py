"""State: stateless workloads keep none, stateful ones keep it in volumes of their own."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.views import indexes, mounts
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.storage import MULTI_NODE_ACCESS_MODES
from evenkeel.model.software import state
from evenkeel.model.software.probe_checks import server_product
from evenkeel.model.software.traits import Trait, has_trait


@control(
    "APP-25",
    "Stateless workloads keep no state",
    severity="high",
    for_services=True,
    reason="Files in a Deployment's pod are lost when the pod is replaced. A volume that only one node can mount "
    "keeps replicas on other nodes from starting.",
    remedy="Keep state in a database or object store, share files through a ReadWriteMany claim, and run databases as "
    "a StatefulSet with volumeClaimTemplates, or with their operator. Save the data first: any such change replaces "
    "the pod.",
)
def test_stateless_workloads_keep_no_state(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """This control checks running Deployments and bare ReplicaSets. With two or more replicas, each claim that they use
    must be mountable by several nodes (ReadWriteMany or ReadOnlyMany); a claim that is not found is unknown. No
    container may write to a hostPath, except the node's own files: devices, sockets, logs, system directories, and
    those of the kubelet and the container runtime. No database, queue or registry (recognised by its image) may keep
    its files in an emptyDir or in the container's file system.
    """
    for workload in workloads.long_running_replicas():
        if isinstance(workload.object, StatefulSet):
            continue
        expect(workload, True)
        _check_shared_claims(workload, snapshot, expect)
        for index, volume, container, mount in state.writable_volumes(workload):
            path = f"{workload.spec_path}.volumes[{index}]"
            directory = mounts.host_data_path(volume)
            host_path_detail = f"container {container.name} can write to {directory} on its node"
            message = f"{host_path_detail}: copy its data to a volume that is not tied to the node"
            expect(workload, not directory, message, path=f"{path}.hostPath.path", value=directory)
            empty_dir_detail = f"container {container.name} keeps {mount.mount_path} in an emptyDir"
            is_ephemeral = state.stores_data_in_empty_dir(volume, mount)
            message = f"{empty_dir_detail}, which is deleted with the pod"
            expect(workload, not is_ephemeral, message, path=f"{path}.emptyDir", value=mount.mount_path)
        for container_path, container, name, product in state.stateful_containers(workload):
            directory = product.data_dirs[name]
            storage_type = mounts.storage_type_at(workload, container, directory)
            already_reported = storage_type == "empty" and directory in state.DATA_PATHS  # by the volume check above
            safe = (
                already_reported
                or storage_type not in ("none", "empty")
                or mounts.has_persistent_mount(workload, container)
            )
            message = f"{name} has no volume for {directory}: its data is lost with the pod"
            expect(workload, safe, message, path=f"{container_path}.volumeMounts", value=container.image)


def _check_shared_claims(workload: Workload, snapshot: Snapshot, expect: Expect) -> None:
    """Check that claims shared by several replicas can be mounted by several nodes."""
    count = workload.effective_replicas
    if count < 2:
        return
    for index, volume in workload.volumes:
        if volume.persistent_volume_claim is not None:
            name = volume.persistent_volume_claim.claim_name
            claim = snapshot.get_object(PersistentVolumeClaim, workload.namespace, name)
            if claim is None:
                expect.uncertain(
                    workload, f"PersistentVolumeClaim {name} was not found, so its access modes are unknown"
                )
            else:
                modes = claim.spec.access_modes or []
                message = (
                    f"its {count} replicas share PersistentVolumeClaim {name}, which only one node at a time can mount"
                )
                path = f"{workload.spec_path}.volumes[{index}].persistentVolumeClaim"
                expect(workload, MULTI_NODE_ACCESS_MODES.intersection(modes), message, path=path, value=modes)


@control(
    "APP-26",
    "StatefulSets have a headless Service, volumes of their own and, with a quorum, an odd number of members",
    severity="medium",
    advice=True,
    reason="Members need names of their own to form a cluster, and volumes to keep their data when a pod is replaced. "
    "An even number of members survives no more failures than one member fewer.",
    remedy="Set spec.serviceName to a headless Service that selects the pods, add volumeClaimTemplates, run 3 or 5 "
    "members. Save the data first: new volumes start empty.",
)
def test_statefulsets_have_service_volumes_and_quorum(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """The serviceName of every running StatefulSet must name a headless Service (clusterIP None) in its namespace that
    selects its pods. If a container writes to an emptyDir or is a database or queue, the StatefulSet must have
    volumeClaimTemplates or mount a claim; memcached, Sentinels and shards store nothing and are exempt. Software with a
    quorum (recognised by its image: etcd, ZooKeeper, Consul, RabbitMQ, Nacos, CockroachDB) must have an odd number of
    at least three members. For StatefulSets that an operator owns, only the quorum is checked. A known database or
    queue without a persistent volume is never only advice.
    """
    for workload in workloads.replicated_nonzero():
        stateful_set = workload.object
        if not isinstance(stateful_set, StatefulSet):
            continue
        if stateful_set.controller is None:
            _check_headless_service(workload, stateful_set.spec.service_name, snapshot, expect)
            has_claim = any(volume.persistent_volume_claim is not None for volume in workload.spec.volumes or ())
            stores_nothing = all(
                has_trait(image_name(container.image), Trait.STORES_NOTHING)
                for container in workload.spec.containers or ()
            )
            writes_to_empty_dir = any(
                volume.empty_dir is not None for _, volume, _, _ in state.writable_volumes(workload)
            )
            lacks_volume = (
                not stateful_set.spec.volume_claim_templates
                and not has_claim
                and not stores_nothing
                and (writes_to_empty_dir or any(state.stateful_containers(workload)))
            )
            message = "has no persistent volumes: its data is lost with each pod"
            is_lost = False  # whether the first container is a known data store that is certain to lose its data
            if workload.spec.containers:
                main = workload.spec.containers[0]
                if product := server_product(main):
                    is_lost = bool(state.lacks_persistence(workload, main, product))
            is_safe = not lacks_volume and not is_lost
            expect(workload, is_safe, message, path="spec.volumeClaimTemplates", minor=not is_lost, broken=is_lost)
        count = workload.effective_replicas
        path, value = workload.replicas_evidence
        for _, _, name, product in state.stateful_containers(workload):
            if product.needs_majority:
                message = f"{name} has {count} member(s); a quorum needs an odd number of at least 3"
                expect(workload, count >= 3 and count % 2 == 1, message, path=path, value=value)


def _check_headless_service(workload: Workload, name: str, snapshot: Snapshot, expect: Expect) -> None:
    """Check that the StatefulSet has a headless Service, which gives its pods their DNS names."""
    service = snapshot.get_object(Service, workload.namespace, name)
    problem = ""
    if not name:
        problem = "has no serviceName: its pods get no DNS names"
    elif service is None and (owner := possible_owner(snapshot, workload.namespace, name)):
        expect.uncertain(workload, f"its Service {name} is not in these manifests, but {owner} may create it")
    elif service is None:
        expect.present(
            workload,
            False,
            f"its Service {name} does not exist",
            path="spec.serviceName",
            value=name,
            kinds=[Service],
            namespaces=[workload.namespace],
        )
    elif not service.headless:
        problem = f"its Service {name} is not headless (clusterIP None): its pods get no DNS names"
    elif not indexes.selects(service, workload.pod_labels):
        problem = f"its Service {name} does not select its pods"
    expect(workload, not problem, problem, path="spec.serviceName", value=name)
