"""VolumeRestrictions: a ReadWriteOncePod claim can be used by one pod in the whole cluster.

Source: Kubernetes documentation, "Persistent Volumes".
"""

from __future__ import annotations

from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState


def _prefilter(pod: PodInfo, state: ClusterState) -> NodeFilter | None:
    if not any(claim.single_pod and state.pods_with_claim(claim) for claim in pod.claims):
        return None
    return lambda _: "were unavailable because a ReadWriteOncePod claim is in use"


PLUGIN = Plugin("VolumeRestrictions", 7, _prefilter, depends_on_pods=True)
