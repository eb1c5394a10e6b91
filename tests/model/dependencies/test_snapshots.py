"""The graph survives the redaction of a saved snapshot, and says what could not be read."""

from __future__ import annotations

import gzip
from pathlib import Path

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.snapshot import saved
from evenkeel.model.dependencies.graph import NOT_RECORDED, detect_graph
from tests.model.dependencies.objects import deployment, graph_of, ingress, manifest, mounting, service, snapshot

SECRET = "correct-horse-battery"
OWNED = {"ownerReferences": [{"kind": "Cluster", "name": "pg", "controller": True}]}
OBJECTS = [
    service("postgres-rw", metadata=OWNED),
    *map(service, ("web", "token-service", "cache", "other/queue")),
    manifest("ConfigMap", "web", data={"app.yaml": f"password: {SECRET}\nsessions:\n  address: cache"}),
    deployment(
        "web",
        {"DB_DSN": f"postgres://admin:{SECRET}@postgres-rw/shop", "TOKEN_URL": f"http://token-service/?key={SECRET}"},
        metadata={"annotations": {"evenkeel.dev/depends-on": f"other/queue=hard, {SECRET}, db={SECRET}"}},
        args=[f"--peer={SECRET}.shop.svc"],
        **mounting("web"),
    ),
    deployment("proxy", image="traefik", args=["--providers.kubernetesingress.ingressclass=outermost"]),
    ingress("web", None, {"kubernetes.io/ingress.class": "outermost"}),
]


def test_a_saved_snapshot_has_the_graph_of_its_cluster_and_no_secret(tmp_path: Path) -> None:
    cluster = snapshot(*OBJECTS)
    saved.save(cluster, tmp_path / "file", dependencies=detect_graph(cluster))
    assert len(graph_of(cluster).edges) == 5
    for declared in ({}, {"shop/web": {"shop/cache": "none"}}):
        assert graph_of(saved.load(tmp_path / "file"), declared) == graph_of(cluster, declared)
    assert SECRET.encode() not in gzip.decompress((tmp_path / "file").read_bytes())


def test_a_snapshot_that_was_saved_without_its_graph_says_so(tmp_path: Path) -> None:
    saved.save(snapshot(*OBJECTS), tmp_path / "file")
    assert NOT_RECORDED in graph_of(saved.load(tmp_path / "file")).gaps


def test_one_namespace_has_no_edges_to_others_and_says_so(tmp_path: Path) -> None:
    cluster = snapshot(*OBJECTS)
    saved.save(cluster, tmp_path / "file", dependencies=detect_graph(cluster))
    for whole in (cluster, saved.load(tmp_path / "file")):
        result = graph_of(whole.restrict_to_namespace("shop"))
        assert len(result.edges) == 4
        assert "only one was read: shop" in result.gaps[0]


def test_an_unreadable_kind_is_a_gap() -> None:
    cluster = snapshot(*(obj for obj in OBJECTS if obj["kind"] != "ConfigMap"))
    cluster.unreadable[ConfigMap] = "forbidden"
    result = graph_of(cluster)
    assert len(result.edges) == 4
    assert result.gaps[0].endswith("could not be read: configmaps")
