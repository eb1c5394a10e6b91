"""Prevents a deleted pod from running at the same time as its replacement, if they share a volume or an identity.

A deletion with a grace period of zero removes the Pod object at once, while its processes run for two more seconds.
With any longer grace period, the object stays until the kubelet has seen the processes end, and a StatefulSet waits for
that. A ReplicaSet never waits, so `irreversible` refuses to delete such a pod of one.

Source: Kubernetes documentation, "Force Delete StatefulSet Pods", and "Deployments" on the strategy Recreate.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

from evenkeel.kube.objects.pod import Pod, PodSpec, Volume
from evenkeel.kube.rest import Rest, resource_path

MIN_SAFE_GRACE_S = 1
_REPLACE_AT_ONCE = ("ReplicaSet", "ReplicationController", "Job")  # without waiting for a terminating pod
# Any other owner is assumed to give its pods a stable identity, because an operator may do so like a StatefulSet.
_WITHOUT_IDENTITY = (*_REPLACE_AT_ONCE, "DaemonSet")


def shared_with_successor(pod: Pod) -> list[str]:
    """Describe the volumes and identity that `pod` would share with its replacement, such as "claim data-db-0"."""
    owner = pod.controller
    if owner is None or owner.kind in _WITHOUT_IDENTITY:
        return _written_volumes(pod)
    return [*_written_volumes(pod), f"its identity in {owner.kind} {owner.name}"]


def grace_period_s(pod: Pod, *, kill: bool = False) -> int:
    """Return the grace period for a deletion of `pod`: its own, or with `kill` the shortest one that is safe."""
    shortest_s = MIN_SAFE_GRACE_S if shared_with_successor(pod) else 0
    return shortest_s if kill else max(shortest_s, pod.spec.grace_seconds)


def delete_pod(rest: Rest, pod: Pod, *, kill: bool = False, missing_ok: bool = True) -> None:
    """Delete exactly this pod with `grace_period_s`. Every pod that is not Evenkeel's own is deleted this way."""
    path = resource_path("pods", pod.namespace, pod.name)
    rest.delete_by_uid(path, pod.metadata.uid, grace_s=grace_period_s(pod, kill=kill), missing_ok=missing_ok)


def after_any_deletion(victims: Iterable[Pod], pods: Sequence[Pod]) -> list[str]:
    """Describe each of `victims` whose replacement may write to its volume before it has stopped.

    Even `delete_pod` can't prevent this, because the pod's controller does not wait. `pods` include the victims and
    their siblings. A volume that several replicas already write to is left out, because it is meant to be shared.
    """
    writers = Counter((_owner(pod), volume) for pod in pods if pod.ready for volume in _written_volumes(pod))
    overlaps = []
    for pod in victims:
        if pod.finished or pod.controller is None or pod.controller.kind not in _REPLACE_AT_ONCE:
            continue
        if volumes := [volume for volume in _written_volumes(pod) if writers[_owner(pod), volume] <= 1]:
            overlaps.append(
                f"Pod {pod.namespace}/{pod.name} and its replacement may both write to {', '.join(volumes)} if it is "
                f"deleted, because a {pod.controller.kind} does not wait until it has stopped"
            )
    return overlaps


def without_grace_period(victims: Iterable[Pod]) -> list[str]:
    """Describe each of `victims` that shares a volume with its replacement and has no grace period.

    Kubernetes itself force-deletes such a pod, for example in a rollout or after a node failure.
    """
    return [
        f"Pod {pod.namespace}/{pod.name} and its replacement may both write to {', '.join(volumes)} if Kubernetes "
        "deletes it, because its terminationGracePeriodSeconds is 0"
        for pod in victims
        if pod.controller is not None and pod.spec.grace_seconds == 0 and (volumes := _written_volumes(pod))
    ]


def written_claims(spec: PodSpec) -> dict[str, str]:
    """Return the names of the claims that a pod with this spec may write to, by the name of the volume."""
    return {
        volume.name: claim.claim_name
        for volume in _writable(spec)
        if (claim := volume.persistent_volume_claim) and not claim.read_only
    }


def _owner(pod: Pod) -> tuple[str, str]:
    return pod.namespace, pod.controller.name if pod.controller else pod.name


def _written_volumes(pod: Pod) -> list[str]:
    return list(dict.fromkeys(filter(None, (_describe_lasting(pod, volume) for volume in _writable(pod.spec)))))


def _writable(spec: PodSpec) -> list[Volume]:
    """Return the volumes that are not mounted read-only. One without a mount may be used as a block device."""
    mounts = [mount for _, container in spec.all_containers for mount in container.volume_mounts or ()]
    read_only = {mount.name for mount in mounts} - {mount.name for mount in mounts if not mount.read_only}
    return [volume for volume in spec.volumes or () if volume.name not in read_only]


def _describe_lasting(pod: Pod, volume: Volume) -> str:
    if (claim := volume.persistent_volume_claim) is not None:
        return "" if claim.read_only else f"claim {claim.claim_name}"
    if volume.host_path is not None:
        return f"{volume.host_path.path} on {pod.spec.node_name}"
    own = volume.empty_dir, volume.ephemeral, volume.config_map, volume.secret, volume.projected, volume.downward_api
    return "" if any(source is not None for source in own) else f"volume {volume.name}"
