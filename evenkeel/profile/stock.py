"""Time limits for the recovery steps whose pace Kubernetes' default settings dictate.

Outages of applications and of the API have no entry here: no default setting makes them necessary.

Source: the flag defaults of kube-controller-manager, kube-apiserver and the kubelet, and the measurements in
docs/faults-on-kind.md and docs/recovery-times.md.
"""

from __future__ import annotations

from collections.abc import Mapping

TAKEOVER_S = 30.0  # a Lease of 15 s expires, and candidates retry every 2 s with jitter
POD_START_S = 30.0  # readiness is probed every 10 s, and a restarted container may first back off for 10 s
NODE_LOST_S = 450.0  # NotReady after up to 110 s if the controller manager died too, 300 s of toleration, a pod start
CONTROL_PLANE_START_S = 75.0  # static pods start, with back-off while etcd or the API is still missing

_POD = {"replacement-ready": POD_START_S}
_LEADER = {"takeover": TAKEOVER_S}
_NODE = {"replacement-ready": NODE_LOST_S, "takeover": TAKEOVER_S}
_RETURN = {"return": CONTROL_PLANE_START_S}

LIMITS_S: Mapping[str, Mapping[str, float]] = {
    "F-01": _POD,
    "F-02": {"restart": POD_START_S},
    "F-03": _POD,
    "F-04": _NODE,
    "F-05": _NODE,
    "F-07": _POD,
    "F-08": _POD,
    "F-09": _NODE,
    "F-10": _NODE,
    "F-11": _LEADER,
    "F-12": _LEADER,
    "F-14": _RETURN,
    "F-15": _RETURN,
    "F-16": _RETURN,
    "F-17": _NODE,
    "F-19": _POD,
    "F-24": {"return": POD_START_S},
    "F-29": _NODE,
    "F-30": dict.fromkeys(("takeover", "replacement-ready", "names", "return"), CONTROL_PLANE_START_S),
    "F-31": _LEADER | _RETURN,
    "F-33": _RETURN,
    "F-45": _RETURN,
}
"""Seconds by fault id and recovery step."""
