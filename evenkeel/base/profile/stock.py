"""Time limits for the recovery steps whose duration is determined by Kubernetes' default settings.

This module has no limits for outages of applications or of the API, because no default setting makes such an outage
unavoidable.

Source: the flag defaults of kube-controller-manager, kube-apiserver and the kubelet, and the measurements in
docs/explanation/measurements.md.
"""

from __future__ import annotations

from collections.abc import Mapping

LEADER_TAKEOVER_S = 30.0  # a Lease of 15 s expires, and candidates retry every 2 s with jitter
POD_START_S = 30.0  # readiness is probed every 10 s, and a restarted container may first back off for 10 s
NODE_FAILURE_RECOVERY_S = (
    450.0  # NotReady after up to 110 s if the controller manager died too, 300 s of toleration, a pod start
)
CONTROL_PLANE_START_S = 75.0  # static pods start, with back-off while etcd or the API is still missing

_POD_LIMITS = {"replacement-ready": POD_START_S}
_LEADER_LIMITS = {"takeover": LEADER_TAKEOVER_S}
_NODE_LIMITS = {"replacement-ready": NODE_FAILURE_RECOVERY_S, "takeover": LEADER_TAKEOVER_S}
_CONTROL_PLANE_LIMITS = {"return": CONTROL_PLANE_START_S}

RECOVERY_LIMITS_S: Mapping[str, Mapping[str, float]] = {
    "F-01": _POD_LIMITS,
    "F-02": {"restart": POD_START_S},
    "F-03": _POD_LIMITS,
    "F-04": _NODE_LIMITS,
    "F-05": _NODE_LIMITS,
    "F-07": _POD_LIMITS,
    "F-08": _POD_LIMITS,
    "F-09": _NODE_LIMITS,
    "F-10": _NODE_LIMITS,
    "F-11": _LEADER_LIMITS,
    "F-12": _LEADER_LIMITS,
    "F-14": _CONTROL_PLANE_LIMITS,
    "F-15": _CONTROL_PLANE_LIMITS,
    "F-16": _CONTROL_PLANE_LIMITS,
    "F-17": _NODE_LIMITS,
    "F-19": _POD_LIMITS,
    "F-24": {"return": POD_START_S},
    "F-29": _NODE_LIMITS,
    "F-30": dict.fromkeys(("takeover", "replacement-ready", "names", "return"), CONTROL_PLANE_START_S),
    "F-31": _LEADER_LIMITS | _CONTROL_PLANE_LIMITS,
    "F-33": _CONTROL_PLANE_LIMITS,
    "F-45": _CONTROL_PLANE_LIMITS,
    "F-60": _POD_LIMITS,
}
"""The time limits in seconds, by fault id and recovery step."""
