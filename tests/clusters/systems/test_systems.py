"""The systems of the reference architecture, before any of them runs: found by themselves, and built as audits want."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from unittest.mock import create_autospec

import pytest
import yaml

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab import addons
from evenkeel.lab import systems as package
from evenkeel.lab.artifacts.versions import IMAGES
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import DOOR_NODE_PORTS
from evenkeel.lab.systems import deploy, volumes
from evenkeel.lab.systems.catalogue import find, led, systems, with_needs
from evenkeel.lab.systems.system import LABEL, NAMESPACE, Addition, System, documents
from evenkeel.load.manifests import NODE_PORTS

ROOT = Path(__file__).resolve().parents[3]
WAIVERS = Path(package.__file__).with_name("waivers.yaml")
OURS = {name: system for name, system in systems().items() if isinstance(system, System)}
"""Those that have clients of their own."""
WRITTEN_HERE = [system for name, system in systems().items() if name not in ("argocd", "istio")]
"""Other projects wrote the objects of the rest."""
EVERY = pytest.mark.parametrize("name", OURS)
NEW = """
from evenkeel.lab.systems.redis import SYSTEM as LIKE
from msgspec.structs import replace

SYSTEM = replace(LIKE, name="valkey", title="Valkey ×3")
"""


def test_every_system_passes_the_audit(tmp_path: Path) -> None:
    """As `evenkeel lab add` applies it, in the namespace that the lab has. What is waived is in one file, with why."""
    manifests = tmp_path / "manifests"
    manifests.mkdir()
    (manifests / "reference.yaml").write_text(addons.manifest(names=["reference"]))
    for system in WRITTEN_HERE:
        secret = deploy.secret(system, dict.fromkeys(system.secrets, "of a test"))
        objects = yaml.safe_load_all(system.manifest.read_text())
        (manifests / f"{system.name}.yaml").write_text(yaml.safe_dump_all([*objects, secret]))
    options = ("--manifests", manifests, "--profile", "lab", "--waivers", WAIVERS, "--run-dir", tmp_path / "run")
    done = subprocess.run(
        [sys.executable, "-m", "evenkeel", "audit", *options], cwd=ROOT, capture_output=True, text=True, check=False
    )
    run = json.loads((tmp_path / "run" / "run.json").read_bytes())
    verdicts = {control["id"]: control["verdict"] for control in run["controls"]}
    assert [id_ for id_, verdict in verdicts.items() if verdict == "fail"] == [], done.stdout
    assert verdicts["LCM-17"] == "pass", "Redis is known as a cache with failover"


@EVERY
def test_a_system_has_ports_and_images_of_its_own(name: str) -> None:
    system, others = OURS[name], [one for one in OURS.values() if one.name != name]

    def ports(objects: list[dict[str, object]]) -> set[int]:
        text = json.dumps([one["spec"] for one in objects if one["kind"] == "Service"])
        return {port["nodePort"] for spec in json.loads(text) for port in spec.get("ports", ()) if "nodePort" in port}

    own = ports(system.objects())
    assert system.node_port in own
    assert own <= set(DOOR_NODE_PORTS) - set(NODE_PORTS)
    assert not any(own & ports(other.objects()) for other in others)
    used = {
        container["image"]
        for one in system.objects()
        if "template" in one.get("spec", {})
        for container in one["spec"]["template"]["spec"]["containers"]
    }
    assert used == {image.reference for image in system.images}


@EVERY
def test_the_pods_of_a_system_are_found_by_its_name(name: str) -> None:
    sets = [one for one in systems()[name].objects() if one["kind"] == "StatefulSet"]
    assert [one["metadata"]["name"] for one in sets] == [name]
    assert sets[0]["metadata"]["namespace"] == NAMESPACE
    assert sets[0]["spec"]["template"]["metadata"]["labels"][LABEL] == name


@EVERY
def test_members_keep_their_data_on_different_nodes(name: str) -> None:
    workers, objects = ["worker-1", "worker-2", "worker-3"], systems()[name].objects()
    members = next(one["spec"]["replicas"] for one in objects if one["kind"] == "StatefulSet")
    assert members == 3 or name not in led()
    disks = volumes.disks([one for one in objects if one["kind"] == "StatefulSet"], workers)
    assert [disk.node for disk in disks] == workers[:members]
    assert len({disk.path for disk in disks}) == members
    bound = [volume["spec"]["claimRef"]["name"] for volume in volumes.objects(disks)[1:]]
    assert bound == [f"data-{name}-{number}" for number in range(members)]


def test_a_claim_of_its_own_gets_a_disk_too() -> None:
    """That of PostgreSQL's backup."""
    found = volumes.disks(systems()["postgresql"].objects(), ["worker-1", "worker-2", "worker-3"])
    assert [disk.claim for disk in found if disk.claim == "postgresql-backup"] == ["postgresql-backup"]


def test_a_new_system_is_one_module_and_its_manifest(tmp_path: Path) -> None:
    """The command line knows it, and F-27 kills its leader."""
    (tmp_path / "valkey.py").write_text(NEW)
    (tmp_path / "valkey.yaml").write_text(systems()["redis"].manifest.read_text())
    program = (
        "import sys; from evenkeel.lab import systems; systems.__path__.append(sys.argv.pop(1));"
        "from evenkeel.chaos.faults.catalogue import fault; print(fault('F-27').targets['valkey']);"
        "from evenkeel.cli.main import main; main()"
    )
    command = [sys.executable, "-c", program, str(tmp_path), "lab", "systems"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.stdout.count("Valkey ×3") == 2, done.stderr


def test_removing_what_this_machine_never_built_does_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))
    lab = create_autospec(Lab, instance=True)
    deploy.remove(lab, find("istio"))
    assert lab.method_calls == []


def test_a_system_is_added_after_those_that_it_needs() -> None:
    names = [system.name for system in with_needs(["prometheus", "shop", "redis"])]
    assert names == ["alertmanager", "prometheus", "traefik", "etcd", "redis", "postgresql", "rabbitmq", "shop"]


@pytest.mark.parametrize("system", WRITTEN_HERE, ids=lambda system: system.name)
def test_members_ask_dns_again_after_a_second(system: Addition) -> None:
    """By default after 5 s: where a DNS pod had died with the leader, the others found each other 10 s later."""
    objects = documents(system.manifest.read_text())
    pods = [one["spec"]["template"]["spec"] for one in objects if "template" in one.get("spec", {})]
    assert all({"name": "timeout", "value": "1"} in pod["dnsConfig"]["options"] for pod in pods)


def test_the_lab_has_every_image_that_its_systems_use() -> None:
    images = {image.reference for system in systems().values() for image in system.images} | set(IMAGES.values())
    pods = [
        one["spec"]["template"]["spec"]
        for system in WRITTEN_HERE
        for one in yaml.safe_load_all(system.manifest.read_text())
        if "template" in one.get("spec", {})
    ]
    used = {each["image"] for pod in pods for each in (*pod.get("initContainers", ()), *pod["containers"])}
    assert used <= images


def test_an_unknown_system_is_refused_with_those_there_are() -> None:
    with pytest.raises(ClusterError, match=r"did you mean redis\?.*rabbitmq, redis"):
        find("reddis")
