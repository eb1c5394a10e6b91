"""Every part of Evenkeel reaches a real API server as the identity that the real kubectl has there."""

from __future__ import annotations

import json
import os
import secrets
import socket
import subprocess
import time
from base64 import b64encode
from collections.abc import Callable
from pathlib import Path
from string import Template
from typing import Any

import pytest
import yaml

from evenkeel.chaos.settings import from_environment
from evenkeel.clusters import open_cluster, reopen
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube import kubeconfig, official, pod_stream
from evenkeel.kube.client import Client, connect
from evenkeel.kube.connection.proxy import tunnel
from evenkeel.kube.rest import Rest
from evenkeel.kube.tls import Tls
from evenkeel.prober.sample import Outcome
from evenkeel.safety.kept import KeptKubeconfigs
from evenkeel.snapshot.evidence import anonymous, certificates
from tests.access.site import Plugin, Site, exec_credential, prober, wait_for

CASES = yaml.safe_load(Path(__file__).with_name("cases.yaml").read_text())
PODS = "/api/v1/namespaces/traced/pods"


@pytest.fixture
def case(name: str, site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Write the files of a case, and set its environment."""
    folder, pair = tmp_path / "config", site.authority.pair("ann")
    folder.mkdir()
    for file, content in {
        "ann.crt": pair[0].decode(),
        "ann.key": pair[1].decode(),
        "robot.token": f"{site.robot}\n",
        "token.json": exec_credential(site.server.token),
        "certificate.json": exec_credential(pair=pair),
        "print": '#!/bin/sh\nexec cat "$1"\n',
    }.items():
        (folder / file).write_text(content)
    (folder / "print").chmod(0o755)
    values = {"ADMIN": site.server.token, "ROBOT": site.robot, "CERTIFICATE": b64encode(pair[0]).decode()}
    values |= {"PORT": site.server.address.rpartition(":")[2], **site.proxies}
    case = json.loads(Template(json.dumps({"user": {"token": "$ADMIN"}} | CASES[name])).substitute(values))
    site.server.write_kubeconfig(folder / "main", case["user"], cluster=case.get("cluster"))
    for file, content in case.get("files", {}).items():
        (tmp_path / file).write_text(json.dumps(content) if content else "")
    for variable, value in {"KUBECONFIG": "config/main", "HOME": str(tmp_path), **case.get("env", {})}.items():
        monkeypatch.setenv(variable, value)
    monkeypatch.chdir(tmp_path)
    return case


def kubectl_whoami(site: Site) -> Any:
    command = [site.server.kubectl_path, "auth", "whoami", "-o", "json"]
    done = subprocess.run(command, capture_output=True, stdin=subprocess.DEVNULL)
    return None if done.returncode else json.loads(done.stdout)["status"]["userInfo"]


def whoami(client: Client) -> Any:
    review = Rest(client).post("/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, timeout_s=30)
    return json.loads(review)["status"]["userInfo"]


def by_request(cluster: Cluster, pod: str) -> None:
    connect(cluster).ask("GET", f"{PODS}/{pod}", {"Impersonate-User": "intruder"}, (30, 30))


def by_exec(cluster: Cluster, pod: str) -> None:
    with pytest.raises(pod_stream.StreamError, match=r"not found|may not use"):
        pod_stream.run(connect(cluster), "traced", pod, "web", ["true"], 30)


def by_port_forward(cluster: Cluster, pod: str) -> None:
    with pytest.raises(pod_stream.StreamError, match=r"not found|may not use"):
        pod_stream.opened(connect(cluster), "traced", pod, "portforward", [("ports", "80")])


def by_prober(cluster: Cluster, pod: str) -> None:
    with prober(connect(cluster), f"{PODS}/{pod}", Path.cwd()) as running:
        assert wait_for(running) == {Outcome.STATUS}


def by_chaosk8s(cluster: Cluster, pod: str) -> None:
    from chaosk8s import create_k8s_api_client
    from kubernetes.client import ApiException, CoreV1Api

    with official.pointed_at(cluster), pytest.raises(ApiException, match=r"40[34]"):
        CoreV1Api(create_k8s_api_client()).delete_namespaced_pod(pod, "traced", body={})


def by_chaosk8s_stream(cluster: Cluster, pod: str) -> None:
    from chaosk8s import create_k8s_api_client
    from kubernetes.client import ApiException, CoreV1Api
    from kubernetes.stream import stream

    with official.pointed_at(cluster), pytest.raises(ApiException, match=r"40[34]"):
        stream(CoreV1Api(create_k8s_api_client()).connect_get_namespaced_pod_exec, pod, "traced", command=["true"])


def by_rollback(cluster: Cluster, pod: str) -> None:
    by_request(reopen(cluster.reference()), pod)


def by_watchdog_without_the_first_file(cluster: Cluster, pod: str) -> None:
    kept = KeptKubeconfigs()
    kept(cluster.reference())
    for file in (kubeconfig.files(cluster.kubeconfig)[0], Path("config/ann.key"), Path("config/robot.token")):
        file.unlink()
    by_request(kept(cluster.reference()), pod)


PARTS: list[Callable[[Cluster, str], None]] = [
    *(by_request, by_exec, by_port_forward, by_prober, by_chaosk8s, by_chaosk8s_stream),
    *(by_rollback, by_watchdog_without_the_first_file),
]


@pytest.mark.parametrize("name", [name for name in CASES if "is" in CASES[name]])
def test_every_part_has_the_identity_of_kubectl(case: Any, site: Site) -> None:
    expected = kubectl_whoami(site)
    assert expected["username"].rpartition(":")[2] == case["is"]
    cluster = open_cluster("kubeconfig")
    assert whoami(connect(cluster)) == expected
    settings = from_environment(os.environ)
    assert open_cluster("kubeconfig", settings.kubeconfig).reference() == cluster.reference()
    with official.pointed_at(cluster):
        assert kubectl_whoami(site) == expected, "a process activity of a user's experiment"
    for part in PARTS:
        pod, tunnels = secrets.token_hex(8), site.tunnels()
        part(cluster, pod)
        assert site.identity(pod) == expected, part.__name__
        assert (site.tunnels() > tunnels) == case.get("proxied", False), part.__name__


@pytest.mark.parametrize("name", [name for name in CASES if "refused" in CASES[name]])
def test_what_kubectl_refuses_is_refused_with_the_reason(case: Any, site: Site) -> None:
    assert kubectl_whoami(site) is None
    with pytest.raises(ClusterError) as refused:
        whoami(connect(open_cluster("kubeconfig")))
    assert case["refused"] in str(refused.value)
    assert "hunter" not in str(refused.value)


@pytest.mark.parametrize("name", ["certificate files", *(name for name in CASES if "proxied" in CASES[name])])
def test_evidence_takes_the_same_route(case: Any, site: Site) -> None:
    client, tunnels = connect(open_cluster("kubeconfig")), site.tunnels()
    assert [one["owner"] for one in certificates.ask(client)["certificates"]] == ["API endpoint"]
    assert anonymous.ask(client)["/api/v1/secrets"] == {"status": 403}
    assert (site.tunnels() >= tunnels + 3) == case.get("proxied", False)


@pytest.mark.parametrize("name", ["dead proxy", "wrong proxy password", "wrong socks password", "wrong token"])
def test_a_probe_without_access_says_nothing_about_the_cluster(case: Any, tmp_path: Path) -> None:
    with prober(connect(open_cluster("kubeconfig")), "/version", tmp_path) as running:
        assert not any(outcome.judged for outcome in wait_for(running))
    assert b"hunter" not in running.path.read_bytes()


@pytest.mark.parametrize("proxy", ["http://bob:hunter2@{HTTP}", "socks5://bob:hunter%402@{SOCKS}"])
def test_a_dead_server_behind_a_proxy_is_an_outage(proxy: str, site: Site, tmp_path: Path) -> None:
    client = Client({"server": "https://127.0.0.1:1", "proxy-url": proxy.format(**site.proxies)}, {})
    with prober(client, "/version", tmp_path) as running:
        assert wait_for(running) == {Outcome.REFUSED}


def with_plugin(site: Site, plugin: Plugin) -> Client:
    server = {"server": site.server.address, "certificate-authority": str(site.server.authority)}
    return Client(server, {"exec": plugin.config})


def test_a_plugin_gets_the_same_input_as_from_kubectl(
    site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plugin = Plugin(tmp_path)
    plugin.issue(site.robot)
    extensions = [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "a"}}]
    user = {"exec": {**plugin.config, "provideClusterInfo": True}}
    file = site.server.write_kubeconfig(tmp_path / "config", user, cluster={"extensions": extensions})
    monkeypatch.setenv("KUBECONFIG", str(file))
    kubectl_whoami(site)
    connect(open_cluster("kubeconfig"))
    theirs, ours = plugin.runs
    assert ours == theirs


def test_a_plugin_runs_once_for_all_clients_until_its_token_expires(
    site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plugin, expires = Plugin(tmp_path), time.time() + 200
    plugin.issue(site.robot, expires=expires)
    for _ in range(5):
        whoami(with_plugin(site, plugin))
    assert len(plugin.runs) == 1
    plugin.issue(site.server.token)
    monkeypatch.setattr(time, "time", lambda: expires + 1)
    assert whoami(with_plugin(site, plugin))["username"] == "benchmark"


@pytest.mark.parametrize("path", ["web", "web/proxy/", "stream"])
def test_a_rejected_token_is_replaced(path: str, site: Site, tmp_path: Path) -> None:
    plugin = Plugin(tmp_path)
    plugin.issue("revoked")
    client = with_plugin(site, plugin)
    plugin.issue(site.server.token)
    if path == "stream":
        with pytest.raises(pod_stream.StreamError, match="404"):
            pod_stream.run(client, "traced", "web", "web", ["true"], 30)
    else:
        assert client.ask("DELETE", f"{PODS}/{path}", {}, (30, 30)).status == 404
    assert (len(plugin.runs), client.login.lapses) == (2, [])


def test_a_plugin_that_does_not_help_is_not_run_for_every_request(site: Site, tmp_path: Path) -> None:
    plugin, began = Plugin(tmp_path), time.monotonic()
    plugin.issue("revoked", expires=1)
    client = with_plugin(site, plugin)
    assert {client.ask("GET", "/version", {}, (30, 30)).status for _ in range(50)} == {401}
    assert len(plugin.runs) <= 2 + time.monotonic() - began


@pytest.mark.parametrize(("path", "then"), [("/version", Outcome.OK), (f"{PODS}/web/proxy/", Outcome.STATUS)])
def test_kept_connections_change_to_a_new_certificate(path: str, then: Outcome, site: Site, tmp_path: Path) -> None:
    plugin = Plugin(tmp_path)
    plugin.issue(pair=site.authority.pair("ann", valid_s=-60))
    client = with_plugin(site, plugin)
    with prober(client, path, tmp_path) as running:
        assert wait_for(running) == {Outcome.UNAUTHORIZED}
        plugin.issue(pair=site.authority.pair("ann"))
        assert whoami(client)["username"] == "ann"
        running.update(client.endpoint())
        assert wait_for(running, then) == {Outcome.UNAUTHORIZED, then}


def test_the_end_of_a_stream_can_be_acknowledged_through_an_https_proxy(site: Site) -> None:
    """A websocket replies to the server's last frame. If that write fails, an exec loses its output."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"https://bob:hunter2@{site.proxies['TLS']}"
        with tunnel(url, server.getsockname(), Tls(verify=False), 30) as stream:
            server.accept()[0].close()
            assert stream.recv(1) == b""
            stream.sendall(b"goodbye")
