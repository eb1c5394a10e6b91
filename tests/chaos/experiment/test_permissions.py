"""Faults declare exactly the RBAC permissions that they use, and the shipped roles grant them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec
import pytest
import yaml
from typer.testing import CliRunner

from evenkeel.chaos.clients.probes import probe_pod
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import permissions, role, runner
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.safety import blast_radius, portable, staged_updates
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.cli.main import build_app
from evenkeel.kube.clusters.cluster import Capability
from tests.chaos.fake_api import FakeApi, kube_proxy
from tests.chaos.permissions import covers, required_permission

pytestmark = pytest.mark.integration(simulated=True)


ROLE_FILE = Path(__file__).parents[3] / "deploy" / "rbac" / "disruptor.yaml"
SYSTEM_PODS = "/api/v1/namespaces/kube-system/pods"
SHOP = parse("shop/cart")
WRITE_VERBS = {"create", "update", "patch", "delete", "deletecollection"}
for_each_api_only_fault = pytest.mark.parametrize("fault", role.api_only_faults(), ids=lambda f: f.id)


def documents(*faults: Fault) -> list[dict[str, Any]]:
    return list(yaml.safe_load_all(role.manifests(faults, SHOP)))


def granted(documents: list[dict[str, Any]]) -> list[Permission]:
    """Return the permissions that the Roles and ClusterRoles among `documents` grant."""
    return [
        Permission(verb, resource, rule["apiGroups"][0], document["metadata"].get("namespace", ""), name)
        for document in documents
        if document["kind"] in ("Role", "ClusterRole")
        for rule in document["rules"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
        for name in rule.get("resourceNames", [""])
    ]


def test_shipped_role_matches_the_permissions_of_the_faults() -> None:
    faults = role.api_only_faults()
    assert ROLE_FILE.read_text() == role.manifests(faults, parse("reference/web"), " --fault api"), (
        "run: evenkeel cluster role --fault api > deploy/rbac/disruptor.yaml"
    )


def test_only_the_separate_node_role_grants_the_node_pods() -> None:
    text = role.manifests(role.node_faults(), parse("reference/web"), " --fault all")
    file = ROLE_FILE.with_name("disruptor-nodes.yaml")
    assert file.read_text() == text, "run: evenkeel cluster role --fault all > deploy/rbac/disruptor-nodes.yaml"
    allowed = granted(documents(catalogue.fault("F-06")))
    assert [p for p in permissions.NODE_POD_PERMISSIONS if not any(covers(a, p) for a in allowed)] == []
    assert not any(p.namespace == "evenkeel-nodes" for p in granted(documents(*role.api_only_faults())))


@for_each_api_only_fault
def test_a_role_for_one_fault_grants_what_it_declares_and_nothing_else(fault: Fault) -> None:
    allowed = granted(documents(fault))
    declared = [*permissions.common(SHOP), *(p.within("shop") for p in fault.requirements.permissions)]
    declared += [*probe_pod.SECRET_PERMISSIONS, *role.for_new_pods(fault, SHOP)]
    declared += portable.permissions(p.within("shop") for p in fault.requirements.permissions)
    if role.reaches_other_namespaces(fault):
        declared += [*blast_radius.PERMISSIONS, *staged_updates.PERMISSIONS]
    assert [p for p in declared if not any(covers(a, p) for a in allowed)] == []
    assert [a for a in allowed if a not in declared] == []


@pytest.mark.parametrize(
    ("fault", "namespaces"), [("pod-kill", {"shop"}), ("coredns-kill", {"shop", "kube-system"}), ("node-drain", {""})]
)
def test_a_role_may_create_pods_only_where_its_fault_may_end_some(fault: str, namespaces: set[str]) -> None:
    creating = (p for p in granted(documents(catalogue.fault(fault))) if (p.verb, p.resource) == ("create", "pods"))
    assert {p.namespace for p in creating} - {"evenkeel"} == namespaces


@pytest.mark.parametrize("scope", [["--fault=all"], ["--fault=api", "-n", "shop"], ["--fault=all", "-n", "shop"]])
def test_every_binding_of_a_role_names_the_given_user_and_group(scope: list[str]) -> None:
    arguments = ["cluster", "role", *scope, "--user", "ci@example.com", "--group", "1234"]
    printed = yaml.safe_load_all(CliRunner().invoke(build_app([]), arguments).stdout)
    bound = {
        tuple((subject["kind"], subject["name"]) for subject in document["subjects"])
        for document in printed
        if document["kind"].endswith("Binding")
    }
    assert bound == {(("ServiceAccount", role.NAME), ("User", "ci@example.com"), ("Group", "1234"))}


def test_the_role_for_all_faults_in_a_namespace_may_use_the_relay_of_a_night() -> None:
    allowed = granted(list(yaml.safe_load_all(role.namespace_manifests(role.node_faults(), "shop", managed=True))))
    for namespace in ("evenkeel", "shop"):
        assert {p.verb for p in allowed if (p.resource, p.namespace) == ("pods/exec", namespace)} == {"create", "get"}


def test_no_rule_uses_a_wildcard() -> None:
    for document in yaml.safe_load_all(ROLE_FILE.read_text()):
        for rule in document.get("rules", ()):
            assert "*" not in [*rule["apiGroups"], *rule["resources"], *rule["verbs"]]


def test_roles_use_the_namespace_of_the_application_and_not_its_placeholder() -> None:
    roles = [d for d in documents(*role.api_only_faults()) if d["kind"] == "Role"]
    namespaces = {d["metadata"]["namespace"] for d in roles}
    assert {"evenkeel", "shop"} <= namespaces
    assert APP_NAMESPACE not in namespaces


@pytest.mark.parametrize("id_", ["F-01", "F-03", "F-07"])
def test_fault_uses_exactly_the_permissions_that_it_declares(api: FakeApi, settings: Settings, id_: str) -> None:
    for number in (1, 2, 3):
        api.objects[f"{SYSTEM_PODS}/proxy-{number}"] = kube_proxy(number)
    result = runner.run(id_, settings)
    assert result.injected, result.reason
    used = {needed for request in api.requests if (needed := required_permission(*request)) is not None}
    common = [Permission("create", "namespaces"), Permission("delete", "namespaces", name="evenkeel")]
    common += permissions.common(settings.applications, has_probe_pods=False)
    common += role.for_new_pods(catalogue.fault(id_), settings.applications)
    common.append(Permission("list", "leases", "coordination.k8s.io"))  # optional: finds runs in single namespaces
    common.append(Permission("list", "endpointslices", "discovery.k8s.io"))  # optional: Services of other namespaces
    common.append(Permission("list", "services", "", "reference"))  # optional: notices what others change in them
    common.append(Permission("list", "services", "", "kube-system"))  # optional: whether a victim may hold data
    declared = [
        *common,
        *(p.within(settings.applications[0].namespace) for p in catalogue.fault(id_).requirements.permissions),
    ]
    declared += blast_radius.PERMISSIONS if role.reaches_other_namespaces(catalogue.fault(id_)) else ()
    assert [str(u) for u in used if not any(covers(d, u) for d in declared)] == []
    fault_permissions = [
        p.within(settings.applications[0].namespace) for p in catalogue.fault(id_).requirements.permissions
    ]
    assert [str(d) for d in fault_permissions if not any(covers(d, u) for u in used)] == []


@pytest.mark.parametrize("missing", ["delete pods", "create leases", "list endpointslices", "create namespaces"])
def test_missing_permission_is_found_before_anything_is_changed(api: FakeApi, settings: Settings, missing: str) -> None:
    api.forbidden = {missing}
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert f"may not {missing}" in result.reason
    assert "evenkeel cluster role --fault api" in result.reason
    assert api.changed == []


def test_existing_run_namespace_needs_no_permission_to_create_namespaces(api: FakeApi, settings: Settings) -> None:
    api.objects["/api/v1/namespaces/evenkeel"] = {"metadata": {"name": "evenkeel"}}
    api.forbidden = {"create namespaces", "delete namespaces"}
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    assert not [c for c in api.changed if c.endswith("/namespaces") or c == "DELETE /api/v1/namespaces/evenkeel"]


@pytest.mark.parametrize("fault", catalogue.all_faults().values(), ids=lambda f: f.id)
def test_every_fault_names_the_namespaces_in_which_it_changes_objects(fault: Fault) -> None:
    """The exceptions are a drain, which evicts pods of any namespace, and cluster-scoped webhooks and Nodes."""
    cluster_wide = {str(p) for p in fault.requirements.permissions if p.verb in WRITE_VERBS and not p.namespace}
    webhooks = {f"{verb} validatingwebhookconfigurations.admissionregistration.k8s.io" for verb in ("create", "delete")}
    replaced = {"delete nodes"} if Capability.NODE_DISKS in fault.requirements.capabilities else set()
    assert cluster_wide <= {"create pods/eviction", "patch nodes", *webhooks, *replaced}


def test_victim_in_a_namespace_that_the_profile_does_not_allow_is_refused(
    api: FakeApi, settings: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for number in (1, 2, 3):
        api.objects[f"{SYSTEM_PODS}/proxy-{number}"] = kube_proxy(number)
    policy = tmp_path / "shy.yaml"
    policy.write_text("extends: lab\ndisruption: {namespaces: [shop]}\n")
    result = runner.run("kube-proxy-kill", msgspec.structs.replace(settings, policy=str(policy)))
    assert result.verdict == "unknown"
    assert "disruption is not permitted in namespace kube-system" in result.reason
    assert not [c for c in api.changed if c.startswith("DELETE /api/v1/namespaces/kube-system")]
