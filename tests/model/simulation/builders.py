"""Builders of clusters with several services, and a short notation for the cells of their failure matrix."""

from __future__ import annotations

from typing import Any

from evenkeel.base.result.matrix import Cell, Matrix, Row, Scenario
from tests.model.impact.clusters import Manifest, container, estimate_matrix, node, pods, shop_object

HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
STARTUP_S = 8
GRACE_PERIOD_S = 50
TOLERATION_S = 300
CLOUD = {"providerID": "aws:///zone/i-1"}
SPOT = {"karpenter.sh/capacity-type": "spot", "karpenter.sh/nodepool": "default"}
AUTOSCALER = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "cluster-autoscaler-status", "namespace": "kube-system"},
}
NO_SURGE = {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}


def nodes(names: str, *, cpu: str = "4", labels: Manifest | None = None, **spec: Any) -> list[Manifest]:
    """Return a node for each word in `names`. The first letter of a name is the node's zone."""
    built = [node(name, name[0], cpu=cpu) | {"spec": spec} for name in names.split()]
    for manifest in built:
        manifest["metadata"]["labels"] |= labels or {}
    return built


def selector(name: str) -> Manifest:
    return {"matchLabels": {"app": name}}


def service(name: str, labels: Manifest | None = None, **spec: Any) -> Manifest:
    return shop_object("Service", name, spec={"selector": labels or {"app": name}, "ports": [{"port": 80}], **spec})


def pod_spec(cpu: str = "100m", *, calls: str = "", sleep_s: int = 0, **spec: Any) -> Manifest:
    """Return a pod spec whose environment has the URL of each Service in `calls`, with a preStop sleep if given."""
    environment = [{"name": f"URL_{n}", "value": f"http://{name}:80"} for n, name in enumerate(calls.split())]
    hook = {"lifecycle": {"preStop": {"sleep": {"seconds": sleep_s}}}} if sleep_s else {}
    return {"containers": [container(cpu=cpu) | {"env": environment} | hook], **spec}


def owned_pods(name: str, on: str, owner: Manifest | None, spec: Manifest | None = None) -> list[Manifest]:
    """Return a pod labelled `app=name` on each node in `on`. A `!` after a node's name makes its pod not Ready."""
    built = pods(*on.replace("!", "").split(), starts_s=STARTUP_S, spec=spec)
    for ordinal, (pod, node_name) in enumerate(zip(built, on.split(), strict=True)):
        owners = [controller_reference(owner)] if owner else []
        pod["metadata"] |= {"name": f"{name}-{ordinal}", "labels": {"app": name}, "ownerReferences": owners}
        pod["status"]["conditions"][0]["status"] = str(not node_name.endswith("!"))
    return built


def controller_reference(owner: Manifest) -> Manifest:
    name = owner["metadata"]["name"]
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "controller": True}


def app(
    name: str,
    on: str | int,
    spec: Manifest | None = None,
    *,
    kind: str = "Deployment",
    needs: str = "",
    exposed: Manifest | None = None,
    **workload_spec: Any,
) -> list[Manifest]:
    """Return a workload, its Service and its pods on the nodes in `on`. A number is the replicas of a manifest.

    `needs` declares its dependencies, and `exposed` extends the spec of the Service.
    """
    spec = pod_spec() | (spec or {})
    template = {"metadata": {"labels": {"app": name}}, "spec": spec}
    replicas = on if isinstance(on, int) else len(on.split())
    workload_spec = {"replicas": replicas, "selector": selector(name), "template": template, **workload_spec}
    workload = shop_object(kind, name, "apps/v1", spec=workload_spec)
    annotations = {"evenkeel.dev/state": "replicated"} if kind == "StatefulSet" else {}
    if needs:
        annotations["evenkeel.dev/depends-on"] = needs
    if annotations:
        workload["metadata"]["annotations"] = annotations
    running = [] if isinstance(on, int) else owned_pods(name, on, workload, spec)
    return [workload, service(name, **exposed or {}), *running]


def budget(name: str = "web", selects: Manifest | None = None, **spec: Any) -> Manifest:
    selected = selector("web") if selects is None else selects
    return shop_object("PodDisruptionBudget", name, "policy/v1", spec={"selector": selected, **spec})


def cluster_object(kind: str, name: str, version: str = "v1", **rest: Any) -> Manifest:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **rest}


def term(key: str, name: str = "web", **rest: Any) -> Manifest:
    return {"topologyKey": key, "labelSelector": selector(name), **rest}


def affinity(kind: str, *terms: Manifest) -> Manifest:
    return {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": list(terms)}}}


def apart(key: str = HOSTNAME, name: str = "web") -> Manifest:
    return affinity("podAntiAffinity", term(key, name))


def spread(key: str = ZONE, name: str = "web", **rest: Any) -> Manifest:
    return {"topologySpreadConstraints": [term(key, name, maxSkew=1, whenUnsatisfiable="DoNotSchedule") | rest]}


def volume(zone: str = "", mode: str = "ReadWriteOnce") -> list[Manifest]:
    """Return the claim that `MOUNT` mounts, and its volume, which is tied to `zone` if that is given."""
    terms = [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]}]
    topology = {"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}} if zone else {}
    source = {"accessModes": [mode], "csi": {"driver": "disk.example", "volumeHandle": "1"}}
    claim = shop_object("PersistentVolumeClaim", "data", spec={"accessModes": [mode], "volumeName": "disk"})
    return [claim, cluster_object("PersistentVolume", "disk", spec=source | topology)]


MOUNT = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}


def control_plane(on: str, etcd_hosts: str = "") -> list[Manifest]:
    """Return control-plane nodes that also run workloads, each with the static pods of kubeadm.

    With `etcd_hosts`, etcd has no pods, and the API servers connect to these hosts.
    """
    servers = ",".join(f"https://{host}:2379" for host in etcd_hosts.split())
    arguments = {"kube-apiserver": [f"--etcd-servers={servers}"]} if servers else {}
    components = (*(() if servers else ("etcd",)), "kube-apiserver", "kube-controller-manager", "kube-scheduler")
    objects = nodes(on, labels={"node-role.kubernetes.io/control-plane": ""})
    for host in list(objects):
        host_name = host["metadata"]["name"]
        for component in components:
            command = [component, *arguments.get(component, ())]
            containers = [{"name": component, "image": f"registry.example/{component}:1", "command": command}]
            [pod] = owned_pods(component, host_name, host, {"containers": containers})
            pod["metadata"] |= {
                "name": f"{component}-{host_name}",
                "namespace": "kube-system",
                "labels": {"component": component, "tier": "control-plane"},
                "annotations": {"kubernetes.io/config.mirror": "1", "kubernetes.io/config.source": "file"},
            }
            objects.append(pod)
    return objects


def webhook(resource: str = "pods", **fields: object) -> Manifest:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": [resource]}
    hook = {
        "name": "guard.example",
        "rules": [rule],
        "clientConfig": {"service": {"namespace": "shop", "name": "guard"}},
    }
    hook |= {"objectSelector": selector("web"), **fields}
    return cluster_object("ValidatingWebhookConfiguration", "guard", "admissionregistration.k8s.io/v1", webhooks=[hook])


def row_of(matrix: Matrix, name: str = "web") -> Row:
    [row] = [row for row in matrix.rows if row.name in (name, f"shop/{name}")]
    return row


def cell_of(matrix: Matrix, scenario: str, name: str = "web") -> Cell:
    [cell] = [cell for cell in row_of(matrix, name).cells if cell.scenario is Scenario(scenario)]
    return cell


def estimate(scenario: str, *objects: Manifest, name: str = "web", live: bool = True) -> Cell:
    return cell_of(estimate_matrix(*objects, live=live), scenario, name)


def state(cell: Cell) -> str:
    """Return the effect, or "blocked" for an operation that never ends while the service serves. `?` means "may".

    These pods have no preStop hook unless a test gives them one. The race that follows is the subject of
    tests/model/impact/test_termination.py, and counts as "ok" here.
    """
    if cell.is_termination_race:
        return "ok"
    return ("blocked" if cell.blocked else cell.effect.value) + "?" * cell.possible


def outcome(scenario: str, *objects: Manifest, name: str = "web", live: bool = True) -> str:
    return state(estimate(scenario, *objects, name=name, live=live))


def cause_objects(cell: Cell) -> list[str]:
    return [cause.object for cause in cell.causes]
