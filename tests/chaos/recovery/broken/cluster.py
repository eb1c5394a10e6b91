"""Misconfigured cluster components, and automation that interferes with recovery."""

from __future__ import annotations

import base64
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from typing import Any

import msgspec
import yaml
from cryptography import x509

from evenkeel.chaos.clients import helper_pods
from evenkeel.chaos.faults.control_plane import certificates, helper_webhook
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.nodes import resource_hog
from evenkeel.chaos.faults.pods import autoscaled, endpoints
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, quote_name
from evenkeel.lab.lab import Lab

PROXY = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
SERVING = "/api/v1/namespaces/reference/pods"
WITHIN_S = 120.0


@contextmanager
def proxy_cleans_up_when_it_starts(lab: Lab) -> Iterator[None]:
    """kube-proxy takes all rules away before it starts, and is in no hurry to write new ones."""
    rest = Rest.for_cluster(lab)
    container = msgspec.json.decode(rest.request("GET", PROXY))["spec"]["template"]["spec"]["containers"][0]
    cleaning = {
        "name": "clean",
        "image": container["image"],
        "command": ["kube-proxy", "--cleanup"],
        "securityContext": container.get("securityContext"),
        "volumeMounts": container.get("volumeMounts"),
    }
    lines = ["logs-generator", "--log-lines-total=8", "--run-duration=8s"]
    waiting = {"name": "wait", "image": IMAGES["agnhost"], "args": lines}
    try:
        _patch_proxy(rest, {"initContainers": [cleaning, waiting]})
        yield
    finally:
        _patch_proxy(rest, {"initContainers": None})


@contextmanager
def proxy_hangs(lab: Lab) -> Iterator[None]:
    """As soon as the Service of F-44 has its pods, kube-proxy hangs on every node, and nobody looks after it."""
    rest, nodes = Rest.for_cluster(lab), [n.name for n in lab.nodes()]
    hanging = False

    def hang() -> None:
        nonlocal hanging
        pods = len(helper_pods.ready_endpoints(rest, endpoints.SERVICE_NAME))
        if not hanging and pods == endpoints.REPLICAS:
            time.sleep(1.0)  # until every node has the rules
            _signal(lab, nodes, "STOP")
            hanging = True
        elif hanging and not pods:
            _signal(lab, nodes, "CONT")
            hanging = False

    try:
        with _repeatedly(hang, every_s=0.1):
            yield
    finally:
        _signal(lab, nodes, "CONT")


def _signal(lab: Lab, nodes: Sequence[str], signal: str) -> None:
    for node in nodes:
        lab.kill(node, "kube-proxy", signal)


@contextmanager
def webhook_is_put_back(lab: Lab) -> Iterator[None]:
    """Whatever deployed a webhook deploys it again when it is removed, without a server too."""
    rest, seen = Rest.for_cluster(lab), dict[str, Any]()

    def put_back() -> None:
        listed = msgspec.json.decode(rest.request("GET", helper_webhook.CONFIGURATIONS_PATH))["items"]
        ours = {one["metadata"]["name"]: one for one in listed if one["metadata"]["name"].startswith("evenkeel-")}
        for gone in seen.keys() - ours.keys():
            seen[gone]["metadata"] = {"name": gone}
            rest.post(helper_webhook.CONFIGURATIONS_PATH, seen[gone])
        seen.update(ours)

    try:
        with _repeatedly(put_back, every_s=0.1):
            yield
    finally:
        for webhook in seen:
            rest.delete(f"{helper_webhook.CONFIGURATIONS_PATH}/{quote_name(webhook)}")


@contextmanager
def scaled_down_without_metrics(lab: Lab) -> Iterator[None]:
    """Somebody's automation takes "no metrics" for "no load"."""
    rest = Rest.for_cluster(lab)
    ours = {"labelSelector": f"{helper_pods.ROLE_LABEL}={autoscaled.POD_ROLE}"}

    def shrink() -> None:
        for scaler in msgspec.json.decode(rest.request("GET", autoscaled.AUTOSCALERS_PATH, ours))["items"]:
            status = scaler.get("status", {})
            blind = any(
                c["type"] == "ScalingActive" and c["status"] == "False" and c["reason"] != "ScalingDisabled"
                for c in status.get("conditions", ())
            )
            if blind and status.get("desiredReplicas", 0) > autoscaled.MIN_REPLICAS:
                target = scaler["spec"]["scaleTargetRef"]["name"]
                rest.merge(
                    f"{autoscaled.DEPLOYMENTS_PATH}/{quote_name(target)}/scale",
                    {"spec": {"replicas": autoscaled.MIN_REPLICAS}},
                )

    with _repeatedly(shrink, every_s=0.5):
        yield


@contextmanager
def busy_node_is_emptied(lab: Lab) -> Iterator[None]:
    """A descheduler takes a node with a hog for overloaded, and evicts whoever serves there instead of the hog."""
    rest, seen = Rest.for_cluster(lab), set[str]()

    def evict() -> None:
        hogs = rest.items(
            helper_pods.PODS_PATH, Pod, {"labelSelector": f"{helper_pods.ROLE_LABEL}={resource_hog.HOG_POD_ROLE}"}
        )
        for hog in hogs:
            if hog.status.phase != "Running" or hog.name in seen:
                continue
            seen.add(hog.name)
            for pod in rest.items(SERVING, Pod, {"fieldSelector": f"spec.nodeName={hog.spec.node_name}"}):
                rest.delete(f"{SERVING}/{quote_name(pod.name)}")

    with _repeatedly(evict, every_s=0.2):
        yield


@contextmanager
def certificate_is_young(lab: Lab) -> Iterator[None]:
    """The client's certificate begins five minutes ago: for a clock that is ten minutes behind, in the future."""
    before = lab.kubeconfig.read_bytes()
    settings = yaml.safe_load(before)
    user = settings["users"][0]["user"]
    old = x509.load_pem_x509_certificate(base64.b64decode(user["client-certificate-data"]))
    master = members.running_control_planes(lab)[0]
    authority = certificates.read(lab, master, f"{certificates.PKI_DIRECTORY}/ca.crt")
    key = shell(lab, master, f"cat {certificates.PKI_DIRECTORY}/ca.key").encode()
    young = certificates.reissue(old, authority, key, 24 * 3600.0)
    user["client-certificate-data"] = base64.b64encode(young).decode()
    try:
        lab.kubeconfig.write_text(yaml.safe_dump(settings))
        yield
    finally:
        lab.kubeconfig.write_bytes(before)


@contextmanager
def _repeatedly(act: Callable[[], None], every_s: float) -> Iterator[None]:
    """Call `act` periodically in a thread during the block, ignoring API and cluster errors."""
    over = threading.Event()

    def work() -> None:
        while not over.wait(every_s):
            with suppress(RestError, ClusterError):
                act()

    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def _patch_proxy(rest: Rest, spec: dict[str, Any]) -> None:
    """Roll kube-proxy out with something changed, all nodes at once; returns when every one is Ready."""
    stamp = {"annotations": {"evenkeel.dev/broken": datetime.now(UTC).isoformat()}}
    rolling = {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "100%"}}
    rest.merge(PROXY, {"spec": {"updateStrategy": rolling, "template": {"metadata": stamp, "spec": spec}}})
    deadline = time.monotonic() + WITHIN_S
    while True:
        found = msgspec.json.decode(rest.request("GET", PROXY))
        status, wanted = found["status"], found["status"]["desiredNumberScheduled"]
        current = status.get("observedGeneration") == found["metadata"]["generation"]
        if current and status.get("updatedNumberScheduled") == status.get("numberReady") == wanted:
            return
        assert time.monotonic() < deadline, f"kube-proxy is not rolled out after {WITHIN_S:.0f} s: {status}"
        time.sleep(0.5)
