"""A view of the control plane's nodes and pods: which component runs where, and with which flags."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import NotApplicable, Snapshot, Unreadable, View

NAMESPACE = "kube-system"
API_SERVER = "kube-apiserver"
CONTROLLER_MANAGER = "kube-controller-manager"
SCHEDULER = "kube-scheduler"
CLOUD_CONTROLLER = "cloud-controller-manager"
ETCD = "etcd"
COMPONENTS = (API_SERVER, CONTROLLER_MANAGER, SCHEDULER, CLOUD_CONTROLLER, ETCD)
LEADER_ELECTED_COMPONENTS = (CONTROLLER_MANAGER, SCHEDULER, CLOUD_CONTROLLER)
_NAME_LABELS = ("component", "k8s-app", "app.kubernetes.io/name", "app")
LOOPBACK_HOSTS = ("127.0.0.1", "localhost", "::1")


def flags(pod: Pod) -> dict[str, str]:
    """Return the command-line flags of the pod's first container."""
    return pod.spec.containers[0].flags if pod.spec.containers else {}


def flag_values(pod: Pod, flag: str) -> list[str]:
    """Return the comma-separated values of a flag of the pod's first container."""
    return [part for part in flags(pod).get(flag, "").split(",") if part]


def host_of(url: str) -> str:
    """Return the host of a URL that has a port, or an empty string for a URL without one."""
    return url.partition("://")[2].partition("/")[0].rpartition(":")[0].strip("[]")


def default_node_monitor_grace_s(snapshot: Snapshot) -> float:
    """Return the default `--node-monitor-grace-period` in seconds: 40 before Kubernetes 1.32, and 50 since.

    Source: Kubernetes documentation, "kube-controller-manager" in the command-line reference.
    """
    minor = parse_minor(str(snapshot.cluster.get("version", "")))
    return 40.0 if minor is not None and minor < 32 else 50.0


def parse_minor(version: str) -> int | None:
    """Return the minor number of a Kubernetes version such as `v1.29.4-eks`, or None if the text is no version."""
    match = re.match(r"v?1\.(\d{1,4})", version)
    return int(match[1]) if match is not None else None


def component_of(pod: Pod) -> str:
    """Return the control-plane component that a pod runs, by its labels or static pod name, or an empty string."""
    for label in _NAME_LABELS:
        if pod.labels.get(label) in COMPONENTS:
            return pod.labels[label]
    if pod.static:
        return next((c for c in COMPONENTS if pod.name == f"{c}-{pod.spec.node_name}"), "")
    return ""


def _pods_by_component(snapshot: Snapshot) -> dict[str, list[Pod]]:
    pods: dict[str, list[Pod]] = defaultdict(list)
    # Raise `Unreadable` if only one namespace was read, or if a dump lacks kube-system.
    if snapshot.namespace or not snapshot.has_namespace(NAMESPACE):
        snapshot.require_cluster()
    for pod in snapshot.list_objects(Pod):
        if pod.namespace == NAMESPACE and (component := component_of(pod)):
            pods[component].append(pod)
    return dict(pods)


class EtcdMembers(NamedTuple):
    """The names of the nodes that run a member of etcd, and the hosts of the endpoints that are not nodes."""

    nodes: list[str]
    external: list[str]


class ControlPlane(View):
    """A view of the control plane's nodes and pods.

    Reading them raises `NotApplicable` if the policy says that a provider manages the control plane, and `Unreadable`
    if they should be visible but are not.
    """

    @property
    def provider_managed(self) -> bool:
        """Whether the policy says that a provider manages the control plane."""
        return self.profile.control_plane == "hidden"

    def _must_be_visible(self) -> None:
        if self.provider_managed:
            raise NotApplicable(
                f"profile {self.profile.name}: the provider runs the control plane, so it is not checked"
            )

    @property
    def nodes(self) -> list[Node]:
        """The nodes that have a control-plane role label.

        Raises:
            NotApplicable: The policy says that a provider manages the control plane.
            Unreadable: No node has the label.
        """
        self._must_be_visible()
        nodes = [node for node in self.snapshot.list_objects(Node) if node.control_plane]
        if not nodes:
            raise Unreadable("no node is labelled as a control plane; if a provider runs it, use --profile managed")
        return nodes

    def pods(self, component: str) -> Sequence[Pod]:
        """Return the pods of one component, Ready or not.

        Raises:
            Unreadable: No control-plane component runs as a pod.
        """
        self._must_be_visible()
        by_component = self.snapshot.derive(_pods_by_component)
        if not by_component:
            raise Unreadable(
                f"no control-plane component runs as a pod in {NAMESPACE}, so none can be checked; "
                "if a provider runs them, use --profile managed"
            )
        return by_component.get(component, ())

    def flags(self, pod: Pod) -> dict[str, str]:
        """Return the command-line flags of a component's pod, by their names without dashes."""
        return flags(pod)

    def remote_api_server(self, pod: Pod) -> str:
        """Return the host in the pod's `--master` if that is another control-plane node, or else an empty string."""
        url = flags(pod).get("master", "")
        host = host_of(url) or url
        others = [node for node in self.nodes if node.name != pod.spec.node_name]
        is_remote = host not in LOOPBACK_HOSTS and any(host in (*node.addresses, node.name) for node in others)
        return host if is_remote else ""

    @property
    def etcd_members(self) -> EtcdMembers:
        """Where etcd runs: on the nodes of its Ready pods or, without pods, wherever the API servers connect to it.

        An API server without `--etcd-servers` is assumed to have a member on its own node.

        Source: Kubernetes documentation, "Options for Highly Available Topology".
        """
        if self.pods(ETCD):
            return EtcdMembers([pod.spec.node_name for pod in self.pods(ETCD) if pod.ready], [])
        nodes = self.snapshot.list_objects(Node)
        node_by_host = {host: node.name for node in nodes for host in (node.name, *node.addresses)}
        on_nodes = set()
        external = set()
        for pod in self.pods(API_SERVER):
            for host in [host_of(url) for url in flag_values(pod, "etcd-servers")] or LOOPBACK_HOSTS:
                if host in LOOPBACK_HOSTS:
                    on_nodes.add(pod.spec.node_name)
                elif host in node_by_host:
                    on_nodes.add(node_by_host[host])
                else:
                    external.add(host)
        not_ready = {node.name for node in nodes if not node.ready}
        return EtcdMembers(sorted(on_nodes - not_ready), sorted(external))

    @property
    def has_stacked_etcd(self) -> bool:
        """Whether etcd runs on the control-plane nodes: it has pods, or an API server connects to it on such a node.

        Source: Kubernetes documentation, "Options for Highly Available Topology".
        """
        if self.pods(ETCD):
            return True
        local_addresses = {address for node in self.nodes for address in node.addresses} | set(LOOPBACK_HOSTS)
        return any(
            host_of(server) in local_addresses
            for pod in self.pods(API_SERVER)
            for server in flag_values(pod, "etcd-servers")
        )
