"""Captures the state that faults can change: on nodes, in the API and in the lab's network.

A difference between two captures is a leftover. State that a reboot, a replaced pod or a replaced etcd member may
change is excluded.
"""

from __future__ import annotations

import hashlib
import json
import subprocess
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import psutil

from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError, ProviderNode
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.machines import fabric
from evenkeel.lab.machines.node import SERVICES

Condition = dict[str, str]

# One process a node: each line is a key, a blank and what is there.
NODE = f"""
if [ -d /run/systemd/system ]; then
  for s in kubelet containerd; do echo "service-$s $(systemctl is-active $s)"; done
  echo "timers $(ls /run/evenkeel 2>/dev/null | tr '\\n' ' ')"
else
  for s in {" ".join(SERVICES)}; do echo "service-$s $(sv status /run/service/$s | cut -d: -f1)"; done
fi
echo "qdisc $(tc qdisc show dev eth0 | cut -d' ' -f2 | sort | tr '\\n' ' ')"
echo "nft-tables $(nft list tables | sort | tr '\\n' ' ')"
echo "rules $(ip rule | wc -l)"
echo "blackholes $(ip route show type blackhole; ip route show type unreachable; ip route show type prohibit)"
echo "stopped $(ps -eo stat=,comm= | grep '^[Tt]' | tr '\\n' ' ')"
echo "manifests $(cd /etc/kubernetes/manifests 2>/dev/null && for f in *; do
  echo "$(grep -v -e --initial-cluster $f | sha256sum | cut -c1-12) $f"; done | tr '\\n' ' ')"
echo "eth0 $(cat /sys/class/net/eth0/operstate 2>/dev/null || ip -o link show eth0 | grep -o 'state [A-Z]*')"
"""
CORE, APPS, POLICY = "/api/v1", "/apis/apps/v1", "/apis/policy/v1"
ADMISSION, NETWORKING = "/apis/admissionregistration.k8s.io/v1", "/apis/networking.k8s.io/v1"
KINDS = (
    *(f"{CORE}/{kind}" for kind in ("namespaces", "services", "configmaps", "secrets", "serviceaccounts")),
    *(f"{CORE}/{kind}" for kind in ("resourcequotas", "limitranges", "persistentvolumeclaims")),
    *(f"{APPS}/{kind}" for kind in ("deployments", "daemonsets", "statefulsets")),
    f"{POLICY}/poddisruptionbudgets",
    f"{NETWORKING}/networkpolicies",
    f"{ADMISSION}/validatingwebhookconfigurations",
    f"{ADMISSION}/mutatingwebhookconfigurations",
    "/apis/rbac.authorization.k8s.io/v1/clusterroles",
    "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    "/apis/autoscaling/v2/horizontalpodautoscalers",
)
TRANSIENT_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")  # taints that mend themselves


def capture(cluster: Cluster) -> Condition:
    """Return the state of the machines, network and API objects. Raises `RestError` or `ClusterError`."""
    between = network() if cluster.provider == "lab" else {}
    return {**machines(cluster), **between, **objects(Rest.for_cluster(cluster))}


def machines(cluster: Cluster) -> Condition:
    """Return the state of each node and load balancer, except which one holds the virtual IP, since that never fails
    back. Raises `ClusterError`.
    """
    state: Condition = {}
    for balancer in cluster.balancers() if Capability.LOAD_BALANCER in cluster.capabilities else ():
        state[f"{balancer.name} power"] = balancer.power
        state[f"{balancer.name} proxy"] = "runs" if balancer.serves else "dead"

    def inside(node: ProviderNode) -> str:
        return cluster.exec(node.name, ["sh", "-c", NODE], timeout_s=10.0).stdout if node.power == "on" else ""

    nodes = cluster.nodes()
    with ThreadPoolExecutor(len(nodes)) as pool:
        for node, output in zip(nodes, pool.map(inside, nodes), strict=True):
            state[f"{node.name} power"] = node.power
            for line in output.splitlines():
                key, _, value = line.partition(" ")
                state[f"{node.name} {key}"] = value.strip()
    return state


def network() -> Condition:
    """Return the qdisc kinds and nftables tables of the lab's bridge. Port names change on every boot."""
    enter = ["nsenter", f"--net={fabric.path()}"]
    shown = subprocess.run([*enter, "tc", "qdisc", "show"], capture_output=True, text=True, check=False).stdout
    kinds = sorted({line.split()[1] for line in shown.splitlines() if line})
    tables = subprocess.run([*enter, "nft", "list", "tables"], capture_output=True, text=True, check=False).stdout
    return {"fabric qdiscs": " ".join(kinds), "fabric nft tables": " ".join(sorted(tables.split()))}


def objects(rest: Rest) -> Condition:
    """Return the nodes' taints and cordons, and a digest of every object a fault may change. Raises `RestError`."""
    state: Condition = {}
    for node in _items(rest, f"{CORE}/nodes"):
        taints = [
            f"{t['key']}:{t['effect']}" for t in node["spec"].get("taints", ()) if t["key"] not in TRANSIENT_TAINTS
        ]
        closed = " cordoned" if node["spec"].get("unschedulable") else ""
        state[f"node {node['metadata']['name']}"] = " ".join(sorted(taints)) + closed
    for path in KINDS:
        for item in _items(rest, path):
            metadata = item["metadata"]
            key = f"{path.rsplit('/', 1)[-1]} {metadata.get('namespace', '')}/{metadata['name']}"
            state[key] = _digest({k: v for k, v in item.items() if k not in ("metadata", "status")})
    return state


def terminating_namespaces(rest: Rest) -> list[str]:
    """Return the namespaces that are being deleted. Raises `RestError`.

    Deletion takes at least five seconds (`namespaceDeletionGracePeriod`), and longer while an aggregated API is down.
    """
    namespaces = _items(rest, f"{CORE}/namespaces")
    return [namespace["metadata"]["name"] for namespace in namespaces if "deletionTimestamp" in namespace["metadata"]]


def survivors(state: Path) -> list[str]:
    """Return the probers and watchdogs left by the run with this state directory.

    Only Python processes count: a lab service that a watchdog restarted, such as Prometheus, has the same environment.
    """
    commands = []
    for process in psutil.process_iter():
        try:
            ours = process.environ().get("EVENKEEL_STATE") == str(state)
            if ours and Path(process.exe()).name.startswith("python"):
                commands.append(" ".join(process.cmdline()[:4]))
        except psutil.Error:
            continue
    return commands


def differences(before: Condition, after: Condition) -> list[str]:
    """Return one line for each key whose value differs."""
    return [
        f"{key}: was {before.get(key, 'not there')!r}, is {after.get(key, 'gone')!r}"
        for key in sorted({**before, **after})
        if before.get(key) != after.get(key)
    ]


def left(cluster: Cluster, before: Condition, stays: Collection[str] = ()) -> list[str]:
    """Return the differences from `before`, or the error that prevented reading the cluster.

    Terminating namespaces and their objects count as gone. The namespaces in `stays` are not compared.
    """
    try:
        now, going = capture(cluster), [*terminating_namespaces(Rest.for_cluster(cluster)), *stays]
    except (RestError, ClusterError, OSError) as error:
        return [f"could not be read: {error}"]
    was = {key: value for key, value in before.items() if not _within(key, stays)}
    return differences(was, {key: value for key, value in now.items() if not _within(key, going)})


def _within(key: str, namespaces: Collection[str]) -> bool:
    """Whether an object's key is that of one of these namespaces, or of something in it."""
    kind, _, path = key.partition(" ")
    namespace, _, name = path.partition("/")
    return namespace in namespaces or (kind == "namespaces" and name in namespaces)


def _items(rest: Rest, path: str) -> list[Any]:
    return list(json.loads(rest.request("GET", path)).get("items", []))


def _digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:12]
