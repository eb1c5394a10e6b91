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

from evenkeel.chaos.context.settings import from_environment
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.safety.kubeconfig_cache import KubeconfigCache
from evenkeel.kube import kubeconfig, official_client, pod_stream
from evenkeel.kube.client import Client, connect
from evenkeel.kube.clusters import open_cluster, reopen
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.connection.proxy import tunnel
from evenkeel.kube.rest import Rest
from evenkeel.kube.snapshot.evidence import anonymous, certificates
from evenkeel.kube.tls import Tls
from tests.kube.access.environment import AccessEnvironment, Plugin, exec_credential, prober, wait_for

pytestmark = pytest.mark.integration


CASES = yaml.safe_load(Path(__file__).with_name("cases.yaml").read_text())
PODS = "/api/v1/namespaces/traced/pods"


@pytest.fixture
def case(name: str, environment: AccessEnvironment, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Write the files of a case, and set its environment."""
    folder = tmp_path / "config"
    pair = environment.authority.pair("ann")
    folder.mkdir()
    for file, content in {
        "ann.crt": pair[0].decode(),
        "ann.key": pair[1].decode(),
        "robot.token": f"{environment.robot}\n",
        "token.json": exec_credential(environment.server.token),
        "certificate.json": exec_credential(pair=pair),
        "print": '#!/bin/sh\nexec cat "$1"\n',
    }.items():
        (folder / file).write_text(content)
    (folder / "print").chmod(0o755)
    values = {"ADMIN": environment.server.token, "ROBOT": environment.robot, "CERTIFICATE": b64encode(pair[0]).decode()}
    values |= {"PORT": environment.server.address.rpartition(":")[2], **environment.proxies}
    case = json.loads(Template(json.dumps({"user": {"token": "$ADMIN"}} | CASES[name])).substitute(values))
    environment.server.write_kubeconfig(folder / "main", case["user"], cluster=case.get("cluster"))
    for file, content in case.get("files", {}).items():
        (tmp_path / file).write_text(json.dumps(content) if content else "")
    for variable, value in {"KUBECONFIG": "config/main", "HOME": str(tmp_path), **case.get("env", {})}.items():
        monkeypatch.setenv(variable, value)
    monkeypatch.chdir(tmp_path)
    return case


def kubectl_whoami(environment: AccessEnvironment) -> Any:
    command = [environment.server.kubectl_path, "auth", "whoami", "-o", "json"]
    result = subprocess.run(command, capture_output=True, stdin=subprocess.DEVNULL)
    return None if result.returncode else json.loads(result.stdout)["status"]["userInfo"]


def whoami(client: Client) -> Any:
    review = Rest(client).post("/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, timeout_s=30)
    return json.loads(review)["status"]["userInfo"]


def by_request(cluster: Cluster, pod: str) -> None:
    connect(cluster).request("GET", f"{PODS}/{pod}", {"Impersonate-User": "intruder"}, (30, 30))


def by_exec(cluster: Cluster, pod: str) -> None:
    with pytest.raises(pod_stream.StreamError, match=r"not found|may not use"):
        pod_stream.run(connect(cluster), "traced", pod, "web", ["true"], 30)


def by_port_forward(cluster: Cluster, pod: str) -> None:
    with pytest.raises(pod_stream.StreamError, match=r"not found|may not use"):
        pod_stream.open_stream(connect(cluster), "traced", pod, "portforward", [("ports", "80")])


def by_prober(cluster: Cluster, pod: str) -> None:
    with prober(connect(cluster), f"{PODS}/{pod}", Path.cwd()) as running:
        assert wait_for(running) == {ProbeOutcome.STATUS}


def by_chaosk8s(cluster: Cluster, pod: str) -> None:
    from chaosk8s import create_k8s_api_client
    from kubernetes.client import ApiException, CoreV1Api

    with official_client.use_cluster(cluster), pytest.raises(ApiException, match=r"40[34]"):
        CoreV1Api(create_k8s_api_client()).delete_namespaced_pod(pod, "traced", body={})


def by_chaosk8s_stream(cluster: Cluster, pod: str) -> None:
    from chaosk8s import create_k8s_api_client
    from kubernetes.client import ApiException, CoreV1Api
    from kubernetes.stream import stream

    with official_client.use_cluster(cluster), pytest.raises(ApiException, match=r"40[34]"):
        stream(CoreV1Api(create_k8s_api_client()).connect_get_namespaced_pod_exec, pod, "traced", command=["true"])


def by_rollback(cluster: Cluster, pod: str) -> None:
    by_request(reopen(cluster.reference()), pod)


def by_watchdog_without_the_first_file(cluster: Cluster, pod: str) -> None:
    cache = KubeconfigCache()
    cache(cluster.reference())
    for file in (kubeconfig.files(cluster.kubeconfig)[0], Path("config/ann.key"), Path("config/robot.token")):
        file.unlink()
    by_request(cache(cluster.reference()), pod)


COMPONENTS: list[Callable[[Cluster, str], None]] = [
    *(by_request, by_exec, by_port_forward, by_prober, by_chaosk8s, by_chaosk8s_stream),
    *(by_rollback, by_watchdog_without_the_first_file),
]


@pytest.mark.parametrize("name", [name for name in CASES if "is" in CASES[name]])
def test_every_component_has_the_identity_of_kubectl(case: Any, environment: AccessEnvironment) -> None:
    expected = kubectl_whoami(environment)
    assert expected["username"].rpartition(":")[2] == case["is"]
    cluster = open_cluster("kubeconfig")
    assert whoami(connect(cluster)) == expected
    settings = from_environment(os.environ)
    assert open_cluster("kubeconfig", settings.kubeconfig).reference() == cluster.reference()
    with official_client.use_cluster(cluster):
        assert kubectl_whoami(environment) == expected, "a process activity of a user's experiment"
    for component in COMPONENTS:
        pod = secrets.token_hex(8)
        tunnels = environment.tunnels()
        component(cluster, pod)
        assert environment.identity(pod) == expected, component.__name__
        assert (environment.tunnels() > tunnels) == case.get("proxied", False), component.__name__


@pytest.mark.parametrize("name", [name for name in CASES if "refused" in CASES[name]])
def test_kubeconfig_that_kubectl_rejects_is_rejected_with_the_reason(case: Any, environment: AccessEnvironment) -> None:
    assert kubectl_whoami(environment) is None
    with pytest.raises(ClusterError) as error:
        whoami(connect(open_cluster("kubeconfig")))
    assert case["refused"] in str(error.value)
    assert "hunter" not in str(error.value)


@pytest.mark.parametrize("name", ["certificate files", *(name for name in CASES if "proxied" in CASES[name])])
def test_evidence_collection_uses_the_same_proxy(case: Any, environment: AccessEnvironment) -> None:
    client = connect(open_cluster("kubeconfig"))
    tunnels = environment.tunnels()
    assert [certificate["owner"] for certificate in certificates.collect(client)["certificates"]] == ["API endpoint"]
    assert anonymous.collect(client)["/api/v1/secrets"] == {"status": 403}
    assert (environment.tunnels() >= tunnels + 3) == case.get("proxied", False)


@pytest.mark.parametrize("name", ["dead proxy", "wrong proxy password", "wrong socks password", "wrong token"])
def test_probe_that_fails_on_proxy_or_credentials_is_not_counted(case: Any, tmp_path: Path) -> None:
    with prober(connect(open_cluster("kubeconfig")), "/version", tmp_path) as running:
        assert not any(outcome.conclusive for outcome in wait_for(running))
    assert b"hunter" not in running.path.read_bytes()


@pytest.mark.parametrize("proxy", ["http://bob:hunter2@{HTTP}", "socks5://bob:hunter%402@{SOCKS}"])
def test_a_dead_server_behind_a_proxy_is_an_outage(proxy: str, environment: AccessEnvironment, tmp_path: Path) -> None:
    client = Client({"server": "https://127.0.0.1:1", "proxy-url": proxy.format(**environment.proxies)}, {})
    with prober(client, "/version", tmp_path) as running:
        assert wait_for(running) == {ProbeOutcome.REFUSED}


def with_plugin(environment: AccessEnvironment, plugin: Plugin) -> Client:
    server = {"server": environment.server.address, "certificate-authority": str(environment.server.authority)}
    return Client(server, {"exec": plugin.config})


def test_a_plugin_gets_the_same_input_as_from_kubectl(
    environment: AccessEnvironment, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plugin = Plugin(tmp_path)
    plugin.issue(environment.robot)
    extensions = [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "a"}}]
    user = {"exec": {**plugin.config, "provideClusterInfo": True}}
    file = environment.server.write_kubeconfig(tmp_path / "config", user, cluster={"extensions": extensions})
    monkeypatch.setenv("KUBECONFIG", str(file))
    kubectl_whoami(environment)
    connect(open_cluster("kubeconfig"))
    kubectl_input, evenkeel_input = plugin.runs
    assert evenkeel_input == kubectl_input


def test_a_plugin_runs_once_for_all_clients_until_its_token_expires(
    environment: AccessEnvironment, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plugin = Plugin(tmp_path)
    expires = time.time() + 200
    plugin.issue(environment.robot, expires=expires)
    for _ in range(5):
        whoami(with_plugin(environment, plugin))
    assert len(plugin.runs) == 1
    plugin.issue(environment.server.token)
    monkeypatch.setattr(time, "time", lambda: expires + 1)
    assert whoami(with_plugin(environment, plugin))["username"] == "benchmark"


@pytest.mark.parametrize("path", ["web", "web/proxy/", "stream"])
def test_a_rejected_token_is_replaced(path: str, environment: AccessEnvironment, tmp_path: Path) -> None:
    plugin = Plugin(tmp_path)
    plugin.issue("revoked")
    client = with_plugin(environment, plugin)
    plugin.issue(environment.server.token)
    if path == "stream":
        with pytest.raises(pod_stream.StreamError, match="404"):
            pod_stream.run(client, "traced", "web", "web", ["true"], 30)
    else:
        assert client.request("DELETE", f"{PODS}/{path}", {}, (30, 30)).status == 404
    assert (len(plugin.runs), client.login.lapses) == (2, [])


def test_plugin_that_returns_rejected_tokens_is_rate_limited(environment: AccessEnvironment, tmp_path: Path) -> None:
    plugin = Plugin(tmp_path)
    started_at = time.monotonic()
    plugin.issue("revoked", expires=1)
    client = with_plugin(environment, plugin)
    assert {client.request("GET", "/version", {}, (30, 30)).status for _ in range(50)} == {401}
    assert len(plugin.runs) <= 2 + time.monotonic() - started_at


@pytest.mark.parametrize(("path", "then"), [("/version", ProbeOutcome.OK), (f"{PODS}/web/proxy/", ProbeOutcome.STATUS)])
def test_persistent_connections_switch_to_a_new_certificate(
    path: str, then: ProbeOutcome, environment: AccessEnvironment, tmp_path: Path
) -> None:
    plugin = Plugin(tmp_path)
    plugin.issue(pair=environment.authority.pair("ann", valid_s=-60))
    client = with_plugin(environment, plugin)
    with prober(client, path, tmp_path) as running:
        assert wait_for(running) == {ProbeOutcome.UNAUTHORIZED}
        plugin.issue(pair=environment.authority.pair("ann"))
        assert whoami(client)["username"] == "ann"
        running.update(client.endpoint())
        assert wait_for(running, then) == {ProbeOutcome.UNAUTHORIZED, then}


def test_the_end_of_a_stream_can_be_acknowledged_through_an_https_proxy(environment: AccessEnvironment) -> None:
    """A websocket replies to the server's last frame. If that write fails, an exec loses its output."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"https://bob:hunter2@{environment.proxies['TLS']}"
        with tunnel(url, server.getsockname(), Tls(verify=False), 30) as stream:
            server.accept()[0].close()
            assert stream.recv(1) == b""
            stream.sendall(b"goodbye")
