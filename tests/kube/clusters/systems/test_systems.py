"""Static checks of the reference architecture's systems: they are discovered automatically and pass the audit."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from unittest.mock import create_autospec

import pytest
import yaml

from evenkeel.chaos.load.manifests import NODE_PORTS
from evenkeel.kube.clusters import addons
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.systems import LABEL, NAMESPACE
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.lab import systems as package
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import FORWARDED_NODE_PORTS
from evenkeel.lab.systems import deploy, volumes
from evenkeel.lab.systems.catalogue import find, leader_based_systems, systems, with_dependencies
from evenkeel.lab.systems.system import Component, System, parse_documents

pytestmark = pytest.mark.integration


ROOT = Path(__file__).resolve().parents[4]
WAIVERS = Path(package.__file__).with_name("waivers.yaml")
SYSTEMS_WITH_CLIENTS = {name: system for name, system in systems().items() if isinstance(system, System)}
"""The systems that have their own clients."""
SYSTEMS_WITH_OWN_MANIFESTS = [
    system for name, system in systems().items() if name not in ("argocd", "cloudnative-pg", "istio", "store-fixed")
]
"""The systems whose manifests are part of this project. The fixed store has the manifest of the store."""
for_each_system = pytest.mark.parametrize("name", SYSTEMS_WITH_CLIENTS)
NEW_SYSTEM_MODULE = """
from evenkeel.lab.systems.redis import SYSTEM as LIKE
from msgspec.structs import replace

SYSTEM = replace(LIKE, name="valkey", title="Valkey ×3")
"""


def test_every_system_passes_the_audit(tmp_path: Path) -> None:
    """The manifests are those that `evenkeel lab add` applies. All waivers and their reasons are in one file."""
    manifests = tmp_path / "manifests"
    manifests.mkdir()
    (manifests / "reference.yaml").write_text(addons.manifest(names=["reference"]))
    for system in SYSTEMS_WITH_OWN_MANIFESTS:
        secret = deploy.secret(system, dict.fromkeys(system.secrets, "of a test"))
        objects = yaml.safe_load_all(system.manifest.read_text())
        (manifests / f"{system.name}.yaml").write_text(yaml.safe_dump_all([*objects, secret]))
    options = (manifests, "--profile", "lab", "--policy", WAIVERS, "--run-dir", tmp_path / "run")
    result = subprocess.run(
        [sys.executable, "-m", "evenkeel", "audit", *options], cwd=ROOT, capture_output=True, text=True, check=False
    )
    run = json.loads((tmp_path / "run" / "run.json").read_bytes())
    verdicts = {control["id"]: control["verdict"] for control in run["controls"]}
    assert [id_ for id_, verdict in verdicts.items() if verdict == "fail"] == [], result.stdout
    assert verdicts["LCM-17"] == "pass", "Redis is known as a cache with failover"


@for_each_system
def test_system_uses_unique_node_ports_and_declares_its_images(name: str) -> None:
    system = SYSTEMS_WITH_CLIENTS[name]
    others = [other for other in SYSTEMS_WITH_CLIENTS.values() if other.name != name]

    def ports(objects: list[dict[str, object]]) -> set[int]:
        text = json.dumps([resource["spec"] for resource in objects if resource["kind"] == "Service"])
        return {port["nodePort"] for spec in json.loads(text) for port in spec.get("ports", ()) if "nodePort" in port}

    node_ports = ports(system.objects())
    assert system.node_port in node_ports
    assert node_ports <= set(FORWARDED_NODE_PORTS) - set(NODE_PORTS)
    assert not any(node_ports & ports(other.objects()) for other in others)
    used_images = {
        container["image"]
        for resource in system.objects()
        if "template" in resource.get("spec", {})
        for container in resource["spec"]["template"]["spec"]["containers"]
    }
    assert used_images == {image.reference for image in system.images}


@for_each_system
def test_statefulset_and_pod_label_have_the_system_name(name: str) -> None:
    stateful_sets = [resource for resource in systems()[name].objects() if resource["kind"] == "StatefulSet"]
    assert [resource["metadata"]["name"] for resource in stateful_sets] == [name]
    assert stateful_sets[0]["metadata"]["namespace"] == NAMESPACE
    assert stateful_sets[0]["spec"]["template"]["metadata"]["labels"][LABEL] == name


@for_each_system
def test_members_keep_their_data_on_different_nodes(name: str) -> None:
    workers = ["worker-1", "worker-2", "worker-3"]
    objects = systems()[name].objects()
    members = next(resource["spec"]["replicas"] for resource in objects if resource["kind"] == "StatefulSet")
    assert members == 3 or name not in leader_based_systems()
    disks = volumes.disks([resource for resource in objects if resource["kind"] == "StatefulSet"], workers)
    assert [disk.node for disk in disks] == workers[:members]
    assert len({disk.path for disk in disks}) == members
    bound = [volume["spec"]["claimRef"]["name"] for volume in volumes.objects(disks)[1:]]
    assert bound == [f"data-{name}-{number}" for number in range(members)]


def test_standalone_pvc_gets_a_disk() -> None:
    """PostgreSQL's backup uses a claim that belongs to no StatefulSet."""
    disks = volumes.disks(systems()["postgresql"].objects(), ["worker-1", "worker-2", "worker-3"])
    assert [disk.claim for disk in disks if disk.claim == "postgresql-backup"] == ["postgresql-backup"]


def test_a_new_system_is_one_module_and_its_manifest(tmp_path: Path) -> None:
    """The command line knows it, and F-27 kills its leader."""
    (tmp_path / "valkey.py").write_text(NEW_SYSTEM_MODULE)
    (tmp_path / "valkey.yaml").write_text(systems()["redis"].manifest.read_text())
    program = (
        "import sys; from evenkeel.lab import systems; systems.__path__.append(sys.argv.pop(1));"
        "from evenkeel.chaos.faults.catalogue import fault; print(fault('F-27').variants['valkey']);"
        "from evenkeel.cli.main import main; main()"
    )
    command = [sys.executable, "-c", program, str(tmp_path), "lab", "systems"]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert result.stdout.count("Valkey ×3") == 2, result.stderr


def test_removing_a_system_that_was_never_built_does_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))
    lab = create_autospec(Lab, instance=True)
    deploy.remove(lab, find("istio"))
    assert lab.method_calls == []


def test_system_is_added_after_its_dependencies() -> None:
    names = [system.name for system in with_dependencies(["prometheus", "shop", "redis"])]
    assert names == ["alertmanager", "prometheus", "traefik", "etcd", "redis", "postgresql", "rabbitmq", "shop"]


@pytest.mark.parametrize("system", SYSTEMS_WITH_OWN_MANIFESTS, ids=lambda system: system.name)
def test_pods_have_a_dns_timeout_of_one_second(system: Component) -> None:
    """With the default timeout of 5 s, members reconnected 10 s later when a DNS pod died with the leader."""
    objects = parse_documents(system.manifest.read_text())
    pods = [resource["spec"]["template"]["spec"] for resource in objects if "template" in resource.get("spec", {})]
    assert all({"name": "timeout", "value": "1"} in pod["dnsConfig"]["options"] for pod in pods)


def test_the_lab_has_every_image_that_its_systems_use() -> None:
    images = {image.reference for system in systems().values() for image in system.images} | set(IMAGES.values())
    pods = [
        resource["spec"]["template"]["spec"]
        for system in SYSTEMS_WITH_OWN_MANIFESTS
        for resource in yaml.safe_load_all(system.manifest.read_text())
        if "template" in resource.get("spec", {})
    ]
    used = {container["image"] for pod in pods for container in (*pod.get("initContainers", ()), *pod["containers"])}
    assert used <= images


def test_unknown_system_error_lists_the_choices() -> None:
    with pytest.raises(ClusterError, match=r"did you mean redis\?.*rabbitmq, redis"):
        find("reddis")
