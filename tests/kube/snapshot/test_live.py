"""Reading a snapshot from a live API, tested against a small fake API server on the loopback interface."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from evenkeel.audit.collectors import COLLECTORS
from evenkeel.kube import pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.cluster import Node, Secret
from evenkeel.kube.objects.networking import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import ScaledObject
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.pod_stream import StreamError
from evenkeel.kube.snapshot import live, redaction, saved
from evenkeel.kube.snapshot.evidence import etcd
from evenkeel.kube.snapshot.snapshot import Unreadable

Routes = dict[str, Callable[[dict[str, str], str], tuple[int, Any]]]
GROUPS = ("apps", "batch", "policy", "discovery.k8s.io", "networking.k8s.io", "coordination.k8s.io", "storage.k8s.io")


def items(*names: str, token: str = "", **more: Any) -> tuple[int, Any]:
    return 200, {
        "metadata": {"continue": token},
        "items": [{"metadata": {"name": n, "namespace": "shop"}, **more} for n in names],
    }


@pytest.fixture
def server() -> Iterator[tuple[Client, Routes, list[str]]]:
    routes: Routes = {}
    requests: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            url = urlsplit(self.path)
            requests.append(f"{self.path} {self.headers['Accept']}")
            query = {k: v[0] for k, v in parse_qs(url.query).items()}
            route = routes.get(url.path, lambda q, a: (200, {"items": None}))
            status, body = route(query, self.headers["Accept"])
            raw = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(raw)))
            self.end_headers()
            self.wfile.write(raw)

        def log_message(self, *_: Any) -> None:
            pass

    routes["/apis"] = lambda q, a: (
        200,
        {
            "groups": [{"name": g, "versions": [{"version": "v1"}]} for g in GROUPS]
            + [{"name": "autoscaling", "versions": [{"version": "v2"}, {"version": "v1"}]}]
        },
    )
    http = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    Thread(target=http.serve_forever, args=(0.01,), daemon=True).start()
    yield Client({"server": f"http://127.0.0.1:{http.server_port}"}, {}), routes, requests
    http.shutdown()
    http.server_close()


Server = tuple[Client, Routes, list[str]]


def test_every_page_is_read_in_order(server: Server) -> None:
    client, routes, _ = server
    pages = {"": items("a", "b", token="2"), "2": items("c", token="3"), "3": items("d")}
    routes["/api/v1/pods"] = lambda q, a: pages[q.get("continue", "")]
    snapshot = live.read(client, {})
    assert [pod.reference for pod in snapshot.list_objects(Pod)] == [
        "Pod shop/a",
        "Pod shop/b",
        "Pod shop/c",
        "Pod shop/d",
    ]


def test_a_list_restarts_when_its_continue_token_expires(server: Server) -> None:
    client, routes, _ = server
    expired = iter([(410, {"message": "too old"})])

    def pods(query: dict[str, str], accept: str) -> tuple[int, Any]:
        return next(expired, items("b")) if "continue" in query else items("a", token="2")

    routes["/api/v1/pods"] = pods
    assert [pod.name for pod in live.read(client, {}).list_objects(Pod)] == ["a", "b"]


def test_only_the_requested_kinds_are_read_and_the_others_are_unreadable(server: Server) -> None:
    client, routes, requests = server
    routes["/api/v1/pods"] = lambda q, a: items("a")
    snapshot = live.read(client, {}, kinds=[Pod])
    assert len(snapshot.list_objects(Pod)) == 1
    assert not [path for path in requests if path.startswith("/api/v1/nodes")]
    with pytest.raises(Unreadable, match="nodes could not be read: they were not requested"):
        snapshot.list_objects(Node)


def test_a_forbidden_kind_is_unreadable_and_the_others_are_read(server: Server) -> None:
    client, routes, _ = server
    routes["/api/v1/pods"] = lambda q, a: (403, {"message": 'pods is forbidden: User "auditor"'})
    routes["/apis/apps/v1/deployments"] = lambda q, a: items("web")
    snapshot = live.read(client, {})
    with pytest.raises(Unreadable, match='pods could not be read: pods is forbidden: User "auditor"'):
        snapshot.list_objects(Pod)
    assert len(snapshot.list_objects(Deployment)) == 1


def test_a_custom_resource_that_is_not_installed_has_no_objects(server: Server) -> None:
    client, _, requests = server
    assert list(live.read(client, {}).list_objects(ScaledObject)) == []
    assert not any("scaledobjects" in path for path in requests), "a group that isn't served is not asked"


def test_a_builtin_kind_that_is_not_served_is_unreadable(server: Server) -> None:
    client, routes, _ = server
    routes["/api/v1/nodes"] = lambda q, a: (404, {})
    with pytest.raises(Unreadable, match="no such resource"):
        live.read(client, {}).list_objects(Node)


def test_only_the_metadata_of_secrets_is_requested(server: Server) -> None:
    client, routes, requests = server
    routes["/api/v1/secrets"] = lambda q, a: items("s", data={"k": "czNjcmV0"})
    snapshot = live.read(client, {})
    (path,) = [path for path in requests if "/secrets" in path]
    assert "PartialObjectMetadataList" in path
    assert "czNjcmV0" not in repr(snapshot.list_objects(Secret))


def test_null_is_accepted_for_empty_lists(server: Server) -> None:
    client, routes, _ = server
    routes["/apis/discovery.k8s.io/v1/endpointslices"] = lambda q, a: items("s", endpoints=None, ports=None)
    routes["/api/v1/pods"] = lambda q, a: items("p", spec={"restartPolicy": None, "containers": None})
    snapshot = live.read(client, {})
    assert snapshot.list_objects(EndpointSlice)[0].endpoints is None
    assert snapshot.list_objects(Pod)[0].spec.restart_policy == "Always"


def test_an_undecodable_object_is_reported_and_the_rest_of_its_page_is_kept(server: Server) -> None:
    client, routes, _ = server
    broken = {"metadata": {"name": "bad"}, "spec": {"hostNetwork": "yes"}}
    routes["/api/v1/pods"] = lambda q, a: (200, {"items": [*items("good")[1]["items"], broken]})
    snapshot = live.read(client, {})
    assert [pod.name for pod in snapshot.list_objects(Pod)] == ["good"]
    assert [str(p) for p in snapshot.problems] == ["Pod bad: spec.hostNetwork: expected bool, got str"]


def test_a_saved_snapshot_round_trips_without_credentials(server: Server, tmp_path: Any) -> None:
    client, routes, _ = server
    env = [{"name": "DB_PASSWORD", "value": "hunter2"}, {"name": "LOG_LEVEL", "value": "debug"}]
    routes["/api/v1/pods"] = lambda q, a: items("p", spec={"containers": [{"name": "c", "env": env}]})
    routes["/api/v1/nodes"] = lambda q, a: (403, {"message": "no"})
    before = live.read(client, {"name": "x"}, collectors=COLLECTORS)
    file = tmp_path / "x.snapshot.json.gz"
    saved.save(before, file, known=["debug"])
    after = saved.load(file)
    (pod,) = after.list_objects(Pod)
    assert pod.spec.containers
    assert [e.value for e in pod.spec.containers[0].env or ()] == [redaction.CREDENTIAL_PLACEHOLDER, "debug"]
    assert (after.taken, after.cluster, after.live) == (before.taken, {"name": "x"}, True)
    with pytest.raises(Unreadable, match="nodes could not be read: no"):
        after.list_objects(Node)
    with pytest.raises(Unreadable, match="saved without etcd"):
        after.evidence("etcd")


@pytest.mark.parametrize(
    "content", [b"", b"{}", b"\x1f\x8bnonsense", b'{"schema": "other/v1", "taken": "2026-01-01T00:00:00Z"}']
)
def test_a_file_that_is_not_a_snapshot_is_rejected(tmp_path: Any, content: bytes) -> None:
    file = tmp_path / "x"
    file.write_bytes(content)
    with pytest.raises(saved.SnapshotFileError, match=str(file)):
        saved.load(file)


def test_a_forbidden_stream_names_the_missing_permission(server: tuple[Client, Routes, list[str]]) -> None:
    """The error is reported once for all etcd members, and without the response headers."""
    client, routes, requests = server
    members = [{"name": f"etcd-{n}", "namespace": "kube-system", "labels": {"component": "etcd"}} for n in "abc"]
    ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    spec = {"containers": [{"name": "etcd", "command": ["etcd", "--listen-metrics-urls=http://127.0.0.1:2381"]}]}
    routes["/api/v1/namespaces/kube-system/pods"] = lambda q, a: (
        200,
        {"items": [{"metadata": entry, "spec": spec, "status": ready} for entry in members]},
    )
    for entry in members:
        for stream in ("exec", "portforward"):
            path = f"/api/v1/namespaces/kube-system/pods/{entry['name']}/{stream}"
            routes[path] = lambda q, a: (403, {"kind": "Status", "message": "is forbidden: User x cannot get"})
    for collect, subresource in ((etcd.collect, "pods/exec"), (etcd.collect_metrics, "pods/portforward")):
        with pytest.raises(Unreadable) as refused:
            collect(client)
        assert str(refused.value).endswith(
            f": this account may not use {subresource} in namespace kube-system; "
            "the role evenkeel-auditor-evidence allows it"
        )
    assert sum("/exec" in entry for entry in requests) == 1


def test_other_stream_errors_include_the_message_of_the_api_server(
    server: tuple[Client, Routes, list[str]],
) -> None:
    client, routes, _ = server
    routes["/api/v1/namespaces/shop/pods/gone/exec"] = lambda q, a: (404, {"message": 'pods "gone" not found'})
    with pytest.raises(StreamError) as refused:
        pod_stream.run(client, "shop", "gone", "web", ["true"], 5.0)
    assert (str(refused.value), refused.value.status) == ('pods/exec refused (404): pods "gone" not found', 404)


def test_a_stream_error_does_not_reveal_a_token(server: tuple[Client, Routes, list[str]]) -> None:
    client, routes, _ = server
    routes["/api/v1/namespaces/shop/pods/web/exec"] = lambda q, a: (401, {"message": "unknown token: Ab3-canary-9f27"})
    with pytest.raises(StreamError, match=r"refused \(401\)") as refused:
        pod_stream.run(client, "shop", "web", "web", ["true"], 5.0)
    assert "canary" not in str(refused.value)
