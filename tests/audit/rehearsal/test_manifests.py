"""What is copied of an object."""

from __future__ import annotations

from evenkeel.audit.rehearsal import manifests
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from tests.audit.rehearsal.objects import PASSWORD, Manifest, node, running_pod, snapshot, workload


def decoded(manifest: Manifest) -> Pod:
    return snapshot(manifest).list_objects(Pod)[0]


def test_no_free_text_of_a_pod_is_copied() -> None:
    source = running_pod("web", "a1", volumes=[{"name": "keys", "secret": {"secretName": PASSWORD}}])
    source["metadata"]["annotations"] = {"note": PASSWORD}
    source["spec"]["containers"][0] |= {"args": [PASSWORD], "image": f"user:{PASSWORD}@example.org/app"}
    assert PASSWORD not in str(manifests.pod(decoded(source)))


def test_a_node_has_no_address_that_the_copy_could_connect_to() -> None:
    assert "addresses" not in manifests.node(snapshot(node("a1")).list_objects(Node)[0])["status"]


def test_a_replacement_requests_what_an_injected_sidecar_does() -> None:
    injected = running_pod("web", "a1")
    injected["spec"]["containers"].append({"name": "proxy", "resources": {"requests": {"cpu": "1"}}})
    source = snapshot(workload("web", 1)).list_objects(Deployment)[0]
    _, proxy = manifests.template(source.spec.template, decoded(injected))["spec"]["containers"]
    assert proxy["resources"] == {"requests": {"cpu": "1"}}
