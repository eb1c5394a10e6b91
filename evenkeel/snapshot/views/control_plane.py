"""The control plane as its nodes and pods show it: which component runs where, with which flags."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.snapshot.snapshot import NotApplicable, Snapshot, Unreadable, View

NAMESPACE = "kube-system"
API_SERVER = "kube-apiserver"
CONTROLLER_MANAGER = "kube-controller-manager"
SCHEDULER = "kube-scheduler"
CLOUD_CONTROLLER = "cloud-controller-manager"
ETCD = "etcd"
COMPONENTS = (API_SERVER, CONTROLLER_MANAGER, SCHEDULER, CLOUD_CONTROLLER, ETCD)
ELECTED = (CONTROLLER_MANAGER, SCHEDULER, CLOUD_CONTROLLER)
_NAME_LABELS = ("component", "k8s-app", "app.kubernetes.io/name", "app")
LOOPBACK = ("127.0.0.1", "localhost", "::1")


def flags(pod: Pod) -> dict[str, str]:
    """What the command line of a pod's first container sets."""
    return pod.spec.containers[0].flags if pod.spec.containers else {}


def listed(pod: Pod, flag: str) -> list[str]:
    """The parts of a flag's value, which commas separate."""
    return [part for part in flags(pod).get(flag, "").split(",") if part]


def host_of(url: str) -> str:
    """ "" for a URL without a port."""
    return url.partition("://")[2].partition("/")[0].rpartition(":")[0].strip("[]")


def default_grace_s(snapshot: Snapshot) -> float:
    """The controller-manager's `--node-monitor-grace-period` where nobody sets it: longer since Kubernetes 1.32."""
    match = re.match(r"v?1\.(\d+)", str(snapshot.cluster.get("version", "")))
    return 40.0 if match is not None and int(match[1]) < 32 else 50.0


def duration_s(text: str) -> float | None:
    """Go's durations in seconds: `1m30s`, `500ms`, `5s`; None for anything else."""
    if text in ("0", ""):
        return 0.0 if text else None
    parts = _DURATION.findall(text)
    if not parts or "".join(number + unit for number, unit in parts) != text:
        return None
    return sum(float(number) * _UNITS[unit] for number, unit in parts)


_DURATION = re.compile(r"(?<![0-9.])([0-9.]+)(ms|us|µs|ns|h|m|s)")
_UNITS = {"h": 3600.0, "m": 60.0, "s": 1.0, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9}


def component_of(pod: Pod) -> str:
    """Which component a pod runs: by its labels, or by a static pod's name. Empty for any other pod."""
    for label in _NAME_LABELS:
        if pod.labels.get(label) in COMPONENTS:
            return pod.labels[label]
    if pod.static:
        return next((c for c in COMPONENTS if pod.name == f"{c}-{pod.spec.node_name}"), "")
    return ""


def _pods_by_component(snapshot: Snapshot) -> dict[str, list[Pod]]:
    found: dict[str, list[Pod]] = defaultdict(list)
    snapshot.require_cluster()
    for pod in snapshot.of(Pod):
        if pod.namespace == NAMESPACE and (component := component_of(pod)):
            found[component].append(pod)
    return dict(found)


class ControlPlane(View):
    """The nodes and pods that run the cluster. Where the profile says that a provider runs them, there are none to
    judge: every property raises `NotApplicable`. Where they should be seen and are not, `Unreadable`.
    """

    @property
    def hidden(self) -> bool:
        return self.profile.control_plane == "hidden"

    def _must_be_visible(self) -> None:
        if self.hidden:
            raise NotApplicable(f"profile {self.profile.name}: the provider runs the control plane")

    @property
    def nodes(self) -> list[Node]:
        self._must_be_visible()
        found = [node for node in self.snapshot.of(Node) if node.control_plane]
        if not found:
            raise Unreadable("no node is labelled as a control plane; if a provider runs it, use --profile managed")
        return found

    def pods(self, component: str) -> Sequence[Pod]:
        """The pods of one component, Ready or not. `Unreadable` when no component at all runs in pods."""
        self._must_be_visible()
        by_component = self.snapshot.derive(_pods_by_component)
        if not by_component:
            raise Unreadable(f"no control-plane component runs as a pod in {NAMESPACE}, so none can be seen")
        return by_component.get(component, ())

    @property
    def stacked(self) -> bool:
        """Whether etcd runs on the control-plane nodes: its pods are there, or the API servers ask their own node."""
        if self.pods(ETCD):
            return True
        own = {address for node in self.nodes for address in node.addresses} | set(LOOPBACK)
        return any(host_of(server) in own for pod in self.pods(API_SERVER) for server in listed(pod, "etcd-servers"))
