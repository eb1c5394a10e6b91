"""Finds the data that the old and the new pod would both open while an update runs them side by side.

Kubernetes does not prevent that: ReadWriteOnce limits a volume to one node, not to one pod.

Source: Kubernetes documentation, "Persistent Volumes" and "Run a Single-Instance Stateful Application".
"""

from __future__ import annotations

from typing import NamedTuple

from evenkeel.kube.objects.pod import Volume
from evenkeel.kube.objects.workload import DaemonSet
from evenkeel.kube.snapshot.snapshot import cached_per_snapshot
from evenkeel.kube.snapshot.views import mounts
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software.replication import is_state_declared, program_state_sign
from evenkeel.model.software.single_instance import single_instance_sign
from evenkeel.model.software.singletons import runs_stateless_images


class SharedData(NamedTuple):
    """A `volume` that two pods would write to, such as "claim data".

    `exclusive_because` is a clause such as "it runs postgres" if the program needs the data for itself, and is empty if
    that is not known.
    """

    volume: str
    exclusive_because: str = ""


@cached_per_snapshot
def data_shared_in_surge(workload: Workload) -> SharedData | None:
    """Return the data that a surge pod may not be able to share with an old pod, or None if there is none.

    A surge pod is a new pod that an update starts before it stops an old one. If the program is known to need its data
    for itself, any data volume that it writes to counts, and the result says why. For other programs, a volume does not
    count if the replicas already share it, or if it is made for sharing and nothing suggests that the program holds
    state or must run alone.
    """
    written = [volume for _, volume in workload.volumes if _is_written_data(workload, volume)]
    if not written or is_state_declared(workload):
        return None
    sign = program_state_sign(workload)
    if sign is not None and sign.per_pod:
        return SharedData(_describe(written[0]), sign.description)
    if runs_stateless_images(workload):
        return None
    if workload.effective_replicas > 1 and not isinstance(workload.object, DaemonSet):
        written = [volume for volume in written if volume.host_path]  # its pods share the other volumes already
    elif sign is None and not single_instance_sign(workload):
        written = [volume for volume in written if not _is_made_for_sharing(workload, volume)]
    return SharedData(_describe(written[0])) if written else None


def _is_written_data(workload: Workload, volume: Volume) -> bool:
    outlives_pod = volume.persistent_volume_claim or volume.nfs or mounts.host_data_path(volume)
    is_written = outlives_pod and mounts.writable_mount_paths(workload, volume)
    return bool(is_written) and mounts.holds_needed_files(workload, volume)


def _is_made_for_sharing(workload: Workload, volume: Volume) -> bool:
    claim = mounts.claim_of(workload, volume)
    return volume.nfs is not None or (claim is not None and "ReadWriteMany" in (claim.spec.access_modes or ()))


def _describe(volume: Volume) -> str:
    if volume.persistent_volume_claim is not None:
        return f"claim {volume.persistent_volume_claim.claim_name}"
    return f"the hostPath {volume.host_path.path}" if volume.host_path else f"the NFS volume {volume.name}"
