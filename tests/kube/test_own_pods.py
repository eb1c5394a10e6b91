"""Every pod that Evenkeel starts gets the policy's `pods`."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import msgspec
import pytest

from evenkeel.base.profile import from_dict
from evenkeel.base.profile.pods import PodSettings
from evenkeel.kube import own_pods
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.model.simulation.builders import pod_security
from tests.chaos.load.test_application_manifests import MANIFESTS

ROOT = Path(__file__).parents[2]
POLICY = {
    "labels": {"team": "platform", "app": "other"},
    "annotations": {"owner": "sre"},
    "registry": "mirror.test/public",
    "pull_secrets": ["mirror"],
    "run_as_user": 4000,
    "requests": {"cpu": "10m", "memory": "32Mi"},
    "limits": {"cpu": "500m", "memory": "1Gi"},
    "priority_class": "low",
    "node_selector": {"pool": "tools"},
    "tolerations": [{"key": "tools", "operator": "Exists"}],
}
WORKLOADS = [each for objects in MANIFESTS.values() for each in objects if each["kind"] == "Deployment"]
# Each file that writes a pod's spec, and the file that adapts it or the reason why none does.
BUILDERS = {
    "evenkeel/chaos/clients/helper_pods.py": "evenkeel/chaos/clients/helper_pods.py",
    "evenkeel/chaos/clients/probes/pod_manifest.yaml": "evenkeel/chaos/clients/probes/pod_manifest.py",
    "evenkeel/kube/clusters/nodes/shells/pod.yaml": "evenkeel/kube/clusters/nodes/shells/pod.py",
}
EXEMPT = {
    "evenkeel/chaos/new_pods/images.py": "it has the images, the user and the node constraints of a user's pod",
    "evenkeel/chaos/new_pods/replacement.py": "it copies a pod of the user",
    "evenkeel/chaos/faults/pods/surplus_pod.py": "it copies a pod of the user",
    "evenkeel/chaos/faults/pods/rolling_update.py": "it patches a workload of the user",
    "evenkeel/chaos/load/scenarios/rolling_update.py": "it patches an adapted workload",
    "evenkeel/kube/own_pods.py": "it is the mechanism",
}


def settings(**policy: Any) -> PodSettings:
    return from_dict({"pods": policy}).pods


def test_no_file_writes_a_pod_that_is_not_adapted() -> None:
    """If this fails for a new file, pass its manifest through `own_pods.adapt`, and list it in `BUILDERS`."""
    writes_pod = re.compile(r'"kind": "Pod"|"containers": |^ *containers:( \[|$)', re.M)
    folders = ("evenkeel/chaos", "evenkeel/conformance", "evenkeel/testing", "evenkeel/kube/clusters", "fixtures")
    files = [file for folder in folders for suffix in ("py", "yaml") for file in (ROOT / folder).rglob(f"*.{suffix}")]
    found = {str(file.relative_to(ROOT)) for file in files if writes_pod.search(file.read_text())}
    # The add-ons are only for clusters that Evenkeel creates, and the applications have a test below.
    found = {
        name for name in found if not name.startswith(("evenkeel/kube/clusters/addons/", "fixtures/applications/"))
    }
    assert found - EXEMPT.keys() == BUILDERS.keys()
    for adapter in (*BUILDERS.values(), "evenkeel/chaos/load/context.py", "fixtures/application.py"):
        assert "own_pods.adapt(" in (ROOT / adapter).read_text()


@pytest.mark.parametrize("workload", WORKLOADS)
def test_every_sample_application_meets_the_policy_and_keeps_its_selector(workload: dict[str, Any]) -> None:
    adapted = own_pods.adapt(workload, settings(**POLICY))
    pod = adapted["spec"]["template"]
    assert adapted["metadata"]["labels"]["team"] == pod["metadata"]["labels"]["team"] == "platform"
    assert adapted["spec"]["selector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
    assert pod["metadata"]["annotations"]["owner"] == "sre"
    spec = pod["spec"]
    assert spec["imagePullSecrets"] == [{"name": "mirror"}]
    assert (spec["priorityClassName"], spec["nodeSelector"]) == ("low", {"pool": "tools"})
    assert {"key": "tools", "operator": "Exists"} in spec["tolerations"]
    assert spec["securityContext"]["runAsUser"] == 4000
    for container in spec["containers"]:
        assert container["image"].startswith("mirror.test/public/")
        assert container["resources"]["requests"].keys() == container["resources"]["limits"].keys() == {"cpu", "memory"}


@pytest.mark.parametrize("workload", WORKLOADS)
def test_every_sample_application_meets_restricted_pod_security_by_default(workload: dict[str, Any]) -> None:
    template = msgspec.convert(own_pods.adapt(workload, PodSettings())["spec"]["template"], PodTemplate)
    assert pod_security.rejection(template.spec, {pod_security.ENFORCE_LABEL: "restricted"}) == ""


def test_a_demanded_limit_or_request_never_contradicts_the_containers_own() -> None:
    resources = {"requests": {"cpu": "2"}, "limits": {"memory": "16Mi"}}
    pod = {"spec": {"containers": [{"image": "a/b", "resources": resources}]}}
    [container] = own_pods.adapt(pod, settings(**POLICY))["spec"]["containers"]
    assert container["resources"]["requests"] == container["resources"]["limits"] == {"cpu": "2", "memory": "16Mi"}


def test_each_registry_may_have_its_own_mirror() -> None:
    mirrors = settings(registry={"docker.io": "mirror.test:5000/hub"})
    assert own_pods.mirrored("docker.io/library/haproxy:lts", mirrors) == "mirror.test:5000/hub/library/haproxy:lts"
    assert own_pods.mirrored("registry.k8s.io/pause:3", mirrors) == "registry.k8s.io/pause:3"


@pytest.mark.parametrize(
    "policy",
    [
        {"limits": {"cpu": 1}},
        {"requests": {"cpu": "much"}},
        {"priority_class": "system-node-critical"},
        {"registry": "https://mirror.test"},
    ],
)
def test_settings_that_would_harm_or_fail_later_are_rejected(policy: dict[str, Any]) -> None:
    with pytest.raises(msgspec.ValidationError, match=r"\$\.pods"):
        settings(**policy)
