"""A cluster dump is a cluster, and what it does not contain is unknown."""

from __future__ import annotations

import json
import shutil
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import msgspec
import pytest
import yaml

from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.clusters.detection import select_profile
from evenkeel.kube.kinds import by_api
from evenkeel.kube.objects.cluster import ConfigMap, Node, Secret
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment, ReplicaSet
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.field_lines import field_line
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.sources.dumps.reading import read_dump
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions

CASES = Path(__file__).with_name("cases")
Manifest = dict[str, Any]
CONTAINER = {
    "name": "main",
    "image": "web:1",
    "readinessProbe": {"tcpSocket": {"port": 80}},
    "lifecycle": {"preStop": {"sleep": {"seconds": 5}}},
}
READY = [{"type": "Ready", "status": "True"}]


def exported(api_version: str, kind: str, name: str, namespace: str = "", **fields: Any) -> Manifest:
    metadata = {"name": name, "uid": f"{kind}-{namespace}-{name}", "resourceVersion": "1", **fields.pop("metadata", {})}
    metadata |= {"namespace": namespace} if namespace else {}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def owned_by(kind: str, name: str) -> Manifest:
    return {"ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "u", "controller": True}]}


def node(name: str) -> Manifest:
    labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": f"zone-{name}"}
    allocatable = {"cpu": "4", "memory": "8Gi", "pods": "110"}
    status = {"conditions": READY, "allocatable": allocatable, "nodeInfo": {"kubeletVersion": "v1.33.1-eks-1"}}
    return exported("v1", "Node", name, metadata={"labels": labels}, status=status)


def pod(name: str, namespace: str, node_name: str, metadata: Manifest) -> Manifest:
    spec = {"containers": [CONTAINER], "nodeName": node_name}
    status = {"phase": "Running", "conditions": READY}
    return exported("v1", "Pod", name, namespace, metadata=metadata, spec=spec, status=status)


def service(name: str, namespace: str) -> Manifest:
    return exported("v1", "Service", name, namespace, spec={"selector": {"app": name}, "ports": [{"port": 80}]})


def application(name: str, namespace: str, *node_names: str) -> list[Manifest]:
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [CONTAINER]}}
    spec = {"replicas": len(node_names), "selector": {"matchLabels": labels}, "template": template}
    status = {"replicas": len(node_names), "readyReplicas": len(node_names)}
    pod_metadata = {"labels": labels | {"pod-template-hash": "abc"}, **owned_by("ReplicaSet", f"{name}-abc")}
    return [
        service(name, namespace),
        exported("apps/v1", "Deployment", name, namespace, spec=spec, status=status),
        exported("apps/v1", "ReplicaSet", f"{name}-abc", namespace, metadata=owned_by("Deployment", name), spec=spec),
        *(pod(f"{name}-abc-{node_name}", namespace, node_name, pod_metadata) for node_name in node_names),
    ]


def budget(name: str, namespace: str) -> Manifest:
    spec = {"selector": {"matchLabels": {"app": name}}, "minAvailable": 1}
    return exported("policy/v1", "PodDisruptionBudget", name, namespace, spec=spec)


CLUSTER = [
    *map(node, ("n1", "n2", "n3")),
    *application("web", "shop", "n1", "n2"),
    *application("cart", "shop", "n1"),
    *application("dns", "kube-system", "n2", "n3"),
]
EVERY_CLUSTER = [
    exported("v1", "Namespace", "shop"),
    exported("v1", "ServiceAccount", "default", "shop"),
    exported("coordination.k8s.io/v1", "Lease", "n1", "kube-node-lease", spec={"renewTime": "2024-05-01T10:00:00Z"}),
    exported("discovery.k8s.io/v1", "EndpointSlice", "kubernetes", "default"),
    exported("rbac.authorization.k8s.io/v1", "ClusterRole", "view"),
    exported("scheduling.k8s.io/v1", "PriorityClass", "system-node-critical"),
    exported("apiregistration.k8s.io/v1", "APIService", "v1.apps"),
]


def only(objects: list[Manifest], *kinds: str) -> list[Manifest]:
    return [obj for obj in objects if obj["kind"] in kinds]


def as_list(objects: list[Manifest]) -> Manifest:
    return {"apiVersion": "v1", "items": objects, "kind": "List", "metadata": {"resourceVersion": ""}}


def to_yaml(document: object) -> str:
    return yaml.dump(json.loads(json.dumps(document)), Dumper=getattr(yaml, "CSafeDumper", yaml.SafeDumper))


def to_json(document: object) -> str:
    return json.dumps(document, indent=4) + "\n"


def typed_lists(objects: list[Manifest]) -> list[tuple[str, str, Manifest]]:
    """Return the namespace, the plural and the API server's list for each kind. Its items have no kind."""
    lists: dict[tuple[str, str], Manifest] = {}
    for obj in objects:
        kind = by_api(obj["apiVersion"], obj["kind"])
        assert kind is not None
        empty = {"kind": f"{kind.name}List", "apiVersion": obj["apiVersion"], "items": []}
        item = {key: value for key, value in obj.items() if key not in ("apiVersion", "kind")}
        lists.setdefault((obj["metadata"].get("namespace", ""), kind.plural), empty)["items"].append(item)
    return [(*key, document) for key, document in lists.items()]


def with_logs(objects: list[Manifest], encode: Any, separator: str = "") -> str:
    log = f"{to_json(as_list(application('logged', 'shop', 'n3')))}---\n%\tno line end"
    logs = f"==== START logs for container a of pod b/c ====\n{log}==== END logs for container a of pod b/c ====\n"
    return separator.join(encode(document) + logs for _, _, document in typed_lists(objects))


def by_directory(namespaced: str, cluster_scoped: str, encode: Any) -> dict[str, str]:
    return {
        (namespaced if namespace else cluster_scoped).format(namespace=namespace, plural=plural): encode(document)
        for namespace, plural, document in typed_lists(CLUSTER)
    }


def velero_path(obj: Manifest) -> str:
    scope = f"namespaces/{obj['metadata']['namespace']}" if "namespace" in obj["metadata"] else "cluster"
    return f"resources/{obj['kind'].lower()}s/{scope}/{obj['metadata']['name']}.json"


FORMATS = {
    "yaml": {"all.yaml": to_yaml(as_list(CLUSTER))},
    "json": {"all.json": to_json(as_list(CLUSTER))},
    "twice": {"all.json": to_json(as_list(CLUSTER)), "pods.yaml": to_yaml(as_list(only(CLUSTER, "Pod")))},
    "jq": {"all.json": "\n".join(map(json.dumps, CLUSTER))},
    "cluster-info": {"dump.txt": with_logs(CLUSTER, to_json) + "Cluster info dumped to standard output\n"},
    "warning": {"all.json": "Warning: v1 Endpoints is deprecated\n" + to_json(as_list(CLUSTER))},
    "cluster-info-yaml": {"dump.yaml": with_logs(CLUSTER, to_yaml, "---\n")},
    "cluster-info-directory": by_directory("{namespace}/{plural}.json", "{plural}.json", to_json),
    "must-gather": by_directory(
        "must-gather.local.1/image/namespaces/{namespace}/core/{plural}.yaml",
        "must-gather.local.1/image/cluster-scoped-resources/core/{plural}.yaml",
        to_yaml,
    ),
    "troubleshoot-arrays": by_directory(
        "bundle/cluster-resources/{plural}/{namespace}.json",
        "bundle/cluster-resources/{plural}.json",
        lambda document: to_json(document["items"]),
    ),
    "support-bundle-kit": by_directory(
        "yamls/namespaced/{namespace}/v1/{plural}.yaml", "yamls/cluster/v1/{plural}.yaml", to_yaml
    ),
    "velero": {velero_path(obj): json.dumps(obj) for obj in CLUSTER},
}
MANIFEST = to_yaml({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "api"}})


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def read(path: Path) -> Snapshot:
    snapshot = read_dump([path])
    assert snapshot is not None
    return snapshot


def read_list(objects: list[Manifest]) -> Snapshot:
    snapshot = read_dump([], to_json(as_list(objects)))
    assert snapshot is not None
    return snapshot


def effects(snapshot: Snapshot) -> dict[str, dict[Scenario, Effect]]:
    matrix = estimate_matrix(snapshot, select_profile("", snapshot.cluster))
    return {row.name: {cell.scenario: cell.effect for cell in row.cells} for row in matrix.rows if not row.shared}


@pytest.mark.parametrize("name", FORMATS)
def test_every_format_gives_the_same_cluster(tmp_path: Path, name: str) -> None:
    snapshot = read(write(tmp_path, FORMATS[name]))
    rows = effects(snapshot)
    assert snapshot.live
    assert len(snapshot) == len(CLUSTER)
    assert [problem for problem in snapshot.problems if not problem.not_dumped] == []
    assert (rows["shop/cart"][Scenario.POD], rows["shop/cart"][Scenario.ZONE]) == (Effect.OUT, Effect.OUT)
    assert (rows["shop/web"][Scenario.POD], rows["shop/web"][Scenario.NODE]) == (Effect.OK, Effect.PART)
    assert rows["shop/web"][Scenario.DRAIN] is Effect.UNKNOWN
    assert "PodDisruptionBudgets" in snapshot.gaps[0].reason
    assert "kubectl get" in snapshot.gaps[0].reason


@pytest.mark.parametrize("name", ["yaml", "json", "cluster-info", "cluster-info-yaml", "troubleshoot-arrays"])
def test_a_finding_has_the_line_of_its_field(tmp_path: Path, name: str) -> None:
    for deployment in read(write(tmp_path, FORMATS[name])).list_objects(Deployment):
        line = field_line(deployment.file, deployment.line, "metadata.uid", deployment.reference)
        assert deployment.metadata.uid in Path(deployment.file).read_text().split("\n")[line - 1]


def test_powershell_output_is_read(tmp_path: Path) -> None:
    (tmp_path / "dump.txt").write_text(with_logs(CLUSTER, to_json), encoding="utf-16", newline="\r\n")
    assert len(read(tmp_path)) == len(CLUSTER)


def test_an_archive_is_read_like_its_directory(tmp_path: Path) -> None:
    archive = shutil.make_archive(str(tmp_path / "dump"), "gztar", write(tmp_path / "in", FORMATS["must-gather"]))
    (environment,) = read_environments([archive], RenderOptions())
    assert environment.snapshot.live
    assert len(environment.snapshot) == len(CLUSTER)


def test_a_dump_of_every_kind_has_no_gap_and_is_evaluated_at_its_own_time() -> None:
    late = exported("v1", "ConfigMap", "late", "shop", metadata={"creationTimestamp": "2024-05-01T10:05:00Z"})
    snapshot = read_list([*CLUSTER, *EVERY_CLUSTER, late])
    assert snapshot.gaps == []
    assert effects(snapshot)["shop/web"][Scenario.DRAIN] is Effect.OK
    assert snapshot.taken == datetime(2024, 5, 1, 10, tzinfo=UTC)
    assert select_profile("", snapshot.cluster).name == "managed"
    with pytest.raises(Unreadable):
        snapshot.evidence("etcd")


def test_a_pod_beside_its_owners_counts_once() -> None:
    snapshot = read(CASES / "dump-counts-twice/in")
    row = effects(snapshot)["shop/web"]
    assert (row[Scenario.POD], row[Scenario.NODE], row[Scenario.DRAIN]) == (Effect.OUT, Effect.OUT, Effect.UNKNOWN)
    assert snapshot.list_objects(Deployment)[0].status.ready_replicas == 1


def test_without_nodes_the_pods_still_show_their_placement() -> None:
    rows = effects(read_list([*application("web", "shop", "n1", "n2"), *application("cart", "bank", "n1")]))
    assert (rows["shop/web"][Scenario.NODE], rows["bank/cart"][Scenario.NODE]) == (Effect.PART, Effect.OUT)
    assert rows["shop/web"][Scenario.ZONE] is Effect.UNKNOWN


def test_pods_belong_to_their_deployment_even_without_replica_sets() -> None:
    snapshot = read_list([obj for obj in CLUSTER if obj["kind"] != "ReplicaSet"])
    assert effects(snapshot) == effects(read_list(CLUSTER))


def test_a_stateful_set_that_was_not_dumped_is_inferred_from_its_pods() -> None:
    metadata = {"labels": {"app": "db"}, **owned_by("StatefulSet", "db")}
    snapshot = read_list([*CLUSTER, service("db", "shop"), pod("db-0", "shop", "n3", metadata)])
    row = effects(snapshot)["shop/db"]
    assert (row[Scenario.POD], row[Scenario.NODE]) == (Effect.OUT, Effect.STUCK)
    assert "StatefulSets" in snapshot.gaps[0].reason


def test_a_rollout_is_unknown_without_the_deployment() -> None:
    objects = [obj for obj in (*CLUSTER, *EVERY_CLUSTER) if obj["kind"] != "Deployment"]
    assert effects(read_list(objects))["shop/web"][Scenario.ROLLOUT] is Effect.UNKNOWN


def test_nothing_is_ok_without_services() -> None:
    rows = effects(read_list(only(CLUSTER, "Pod")))
    assert rows["shop/cart"][Scenario.NODE] is Effect.OUT
    assert set(rows["shop/web"].values()) == {Effect.UNKNOWN}


def test_budgets_of_one_namespace_say_nothing_about_another(tmp_path: Path) -> None:
    files = {"all.json": CLUSTER + application("api", "bank", "n1", "n2"), "pdb.json": [budget("cart", "shop")]}
    for kind in ("resourcequotas", "priorityclasses", "pv", "pvc"):
        files[f"{kind}.json"] = []
    for kind in ("mutating", "validating"):
        files[f"{kind}webhookconfigurations.json"] = []
    rows = effects(read(write(tmp_path, {name: to_json(as_list(items)) for name, items in files.items()})))
    drains = [rows[name][Scenario.DRAIN] for name in ("shop/cart", "shop/web", "bank/api")]
    assert drains == [Effect.STUCK, Effect.OK, Effect.UNKNOWN]


def test_config_maps_of_some_namespaces_do_not_make_the_others_missing(tmp_path: Path) -> None:
    config_maps = to_json(as_list([exported("v1", "ConfigMap", "cluster-info", "kube-public")]))
    assert ConfigMap in read(write(tmp_path, FORMATS["json"] | {"config.json": config_maps})).unreadable


def test_namespaces_that_were_not_dumped_are_unknown(tmp_path: Path) -> None:
    snapshot = read(write(tmp_path, FORMATS["cluster-info"]))
    assert "namespaces other than kube-system, shop;" in snapshot.gaps[0].reason
    assert snapshot.get_object(Service, "shop", "absent") is None
    with pytest.raises(Unreadable):
        snapshot.get_object(Service, "bank", "api")


def test_a_workload_whose_pods_were_not_dumped_is_a_gap_and_not_down() -> None:
    snapshot = read_list(CLUSTER + only(application("api", "bank", "n1"), "Service", "Deployment"))
    assert "bank/api" not in effects(snapshot)
    assert snapshot.gaps[-1].name == "Deployment bank/api"


def test_pods_of_two_moments_are_not_taken_for_replicas(tmp_path: Path) -> None:
    later = to_json(as_list(only(application("cart", "shop", "n3"), "Pod")))
    snapshot = read(write(tmp_path, FORMATS["json"] | {"later.json": later}))
    assert effects(snapshot)["shop/cart"][Scenario.POD] is Effect.UNKNOWN
    assert snapshot.gaps[-1].reason == "its status counts 1 pods, but the dump has 2"


def test_pods_of_two_moments_are_noticed_without_a_status(tmp_path: Path) -> None:
    stripped = [{**obj, "status": {}} if obj["kind"] == "Deployment" else obj for obj in CLUSTER]
    later = only(application("cart", "shop", "n3"), "Pod")
    snapshot = read(write(tmp_path, {"all.json": to_json(as_list(stripped)), "later.json": to_json(as_list(later))}))
    assert effects(snapshot)["shop/cart"][Scenario.POD] is Effect.UNKNOWN


def test_dumps_of_two_clusters_stay_apart(tmp_path: Path) -> None:
    text = FORMATS["json"]["all.json"]
    write(tmp_path, {"prod/all.json": text, "staging/all.json": text.replace('"uid": "', '"uid": "other-')})
    environments = read_environments([tmp_path], RenderOptions())
    assert {environment.name: len(environment.snapshot) for environment in environments} == {
        "prod": len(CLUSTER),
        "staging": len(CLUSTER),
    }


def test_a_dump_in_a_repository_is_not_taken_for_manifests(tmp_path: Path) -> None:
    write(tmp_path, {"k8s/api.yaml": MANIFEST, "incident/all.yaml": FORMATS["yaml"]["all.yaml"]})
    assert read_dump([tmp_path]) is None
    sizes = {
        environment.snapshot.source: len(environment.snapshot)
        for environment in read_environments([tmp_path], RenderOptions())
    }
    assert sizes == {"manifests": 1}


@pytest.mark.parametrize(
    "files",
    [
        {"all.yaml": to_yaml(as_list(only(CLUSTER, "Deployment", "Service", "Node")))},
        {"pod.yaml": to_yaml(only(CLUSTER, "Pod")[0])},
        {"pod.yaml": to_yaml(only(CLUSTER, "Pod")[0]), "api.yaml": MANIFEST},
    ],
    ids=["no pods", "one pod", "one pod and a manifest"],
)
def test_what_is_no_dump(tmp_path: Path, files: dict[str, str]) -> None:
    assert not any(
        environment.snapshot.live for environment in read_environments([write(tmp_path, files)], RenderOptions())
    )


@pytest.mark.parametrize(("directory", "layout"), [("pkg/testdata", "yaml"), ("tests", "troubleshoot-arrays")])
def test_a_dump_among_the_tests_is_only_listed(tmp_path: Path, directory: str, layout: str) -> None:
    files = {f"{directory}/{name}": text for name, text in FORMATS[layout].items()} | {"deploy/api.yaml": MANIFEST}
    environments = read_environments([write(tmp_path, files)], RenderOptions())
    assert [(environment.snapshot.live, bool(environment.outside)) for environment in environments] == [(False, True)]


@pytest.mark.parametrize(("name", "value"), [("all.yaml", "port: 80"), ("all.json", '"port": 80')])
def test_a_redacted_value_costs_no_object(tmp_path: Path, name: str, value: str) -> None:
    text = FORMATS[name.removeprefix("all.")][name].replace(value, value.replace("80", "***HIDDEN***"))
    assert len(read(write(tmp_path, {name: text}))) == len(CLUSTER)


def test_a_broken_item_costs_only_itself_and_is_a_gap(tmp_path: Path) -> None:
    text = to_yaml(as_list([*CLUSTER, *EVERY_CLUSTER, budget("web", "shop")])).replace("minAvailable: 1", "a: b: c")
    snapshot = read(write(tmp_path, {"all.yaml": text}))
    assert snapshot.list_objects(PodDisruptionBudget) == ()
    assert "a: b: c" in text.split("\n")[snapshot.gaps[0].line - 1]
    assert effects(snapshot)["shop/web"][Scenario.DRAIN] is Effect.UNKNOWN


def test_a_dump_that_is_cut_off_earns_no_ok(tmp_path: Path) -> None:
    text = to_yaml(as_list([*CLUSTER, *EVERY_CLUSTER, budget("web", "shop")]))
    snapshot = read(write(tmp_path, {"all.yaml": text[: text.index("- apiVersion: policy/v1")]}))
    assert any("cut off" in gap.reason for gap in snapshot.gaps)
    assert effects(snapshot)["shop/web"][Scenario.DRAIN] is Effect.UNKNOWN


def test_broken_events_and_other_files_are_no_gap(tmp_path: Path) -> None:
    files = {"events.json": '{"items": [{"metadata": ', "notes.yaml": "a: b: c"}
    write(tmp_path, files | {"all.json": to_json(as_list([*CLUSTER, *EVERY_CLUSTER]))})
    assert read(tmp_path).gaps == []


def test_the_data_of_secrets_is_not_kept() -> None:
    annotations = {"openshift.io/token-secret.value": "hunter2"}
    secret = exported("v1", "Secret", "token", "shop", metadata={"annotations": annotations}, data={"a": "hunter2"})
    snapshot = read_list([*CLUSTER, secret])
    assert len(snapshot.list_objects(Secret)) == 1
    assert b"hunter2" not in msgspec.json.encode([*snapshot.objects.values(), snapshot.other_objects])


def test_json_objects_that_follow_one_another_are_read_as_manifests() -> None:
    (environment,) = read_environments([CASES / "dump-json-stream/in"], RenderOptions())
    assert (len(environment.snapshot), environment.snapshot.problems, environment.snapshot.live) == (2, [], False)


def test_an_alias_refers_to_the_latest_anchor_of_its_name() -> None:
    (config_map,) = manifests.read([CASES / "anchor-reused/in"]).list_objects(ConfigMap)
    assert config_map.data == {"a": "one", "b": "one", "c": "two", "d": "two"}


@pytest.mark.parametrize("with_owner_references", [True, False])
@pytest.mark.parametrize("kinds", [("Pod",), ("ReplicaSet",), ("ReplicaSet", "Pod")])
def test_manifests_of_pods_and_replica_sets_beside_their_deployment_are_left_out(
    tmp_path: Path, kinds: tuple[str, ...], with_owner_references: bool
) -> None:
    objects = json.loads(json.dumps(only(application("web", "shop", "n1"), "Deployment", *kinds)))
    for obj in objects:
        obj.pop("status", None)
        if not with_owner_references:
            obj["metadata"].pop("ownerReferences", None)
    (environment,) = read_environments([write(tmp_path, {"all.yaml": to_yaml(as_list(objects))})], RenderOptions())
    assert [len(environment.snapshot.list_objects(model)) for model in (Deployment, ReplicaSet, Pod, Node)] == [
        1,
        0,
        0,
        0,
    ]


@pytest.mark.parametrize("command", ["k get all -A -oyaml\n", "admin $ kubectl -n shop get all -o yaml"])
def test_the_command_that_was_copied_with_a_dump_is_skipped(tmp_path: Path, command: str) -> None:
    listing = {"apiVersion": "v1", "items": [node("a"), *application("web", "shop", "a")], "kind": "List"}
    (tmp_path / "all.yaml").write_text(f"{command}\n{yaml.safe_dump(listing)}")
    (environment,) = read_environments([tmp_path], RenderOptions())
    assert all(problem.not_dumped for problem in environment.snapshot.problems)
    assert [deployment.name for deployment in environment.snapshot.list_objects(Deployment)] == ["web"]
