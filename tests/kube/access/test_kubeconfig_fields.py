"""Every kubeconfig field is either honoured or rejected with an error."""

from __future__ import annotations

import json
import ssl
import time
from base64 import urlsafe_b64encode
from pathlib import Path
from typing import Any

import pytest
import yaml

from evenkeel.chaos.clients.prober import api
from evenkeel.chaos.clients.prober.transport import Response
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.safety.kubeconfig_cache import KubeconfigCache
from evenkeel.kube import kubeconfig
from evenkeel.kube.client import Client, connect
from evenkeel.kube.clusters import open_cluster, reopen
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.connection import exec_plugin, proxy
from evenkeel.kube.connection.endpoint import Endpoint
from tests.adversarial.secrets import authority as tls
from tests.adversarial.secrets.test_private_key_cleanup import embedded_key_user
from tests.kube.access.environment import VERSION, prober, wait_for

SERVER = {"server": "https://127.0.0.1:1"}


def write(file: Path, user: dict[str, Any], **cluster: Any) -> Path:
    file.write_text(json.dumps(kubeconfig.document("test", SERVER | cluster, user)))
    return file


@pytest.mark.parametrize(
    ("cluster", "user", "message"),
    [
        ({}, {"act-as": "viewer"}, "unknown field `act-as`"),
        ({"proxy": "http://hunter2"}, {}, "unknown field `proxy`"),
        ({}, {"exec": {"apiVersion": VERSION, "command": "true", "cwd": "/"}}, "unknown field `cwd`"),
        ({"insecure-skip-tls-verify": "false"}, {}, "insecure-skip-tls-verify"),
        ({}, {"as": "a\r\nImpersonate-Group: system:masters"}, "control character"),
        ({}, {"as": " "}, "white space"),
        ({"proxy-url": "http://bob:12/hunter2@127.0.0.1:1"}, {}, "`proxy-url` must be"),
        ({}, {"token": "hunter2\nmore"}, "control character"),
        ({"server": "http://api.example"}, {"token": "hunter2"}, "unencrypted"),
        ({"server": "https://bob:hunter2/x@api.example"}, {}, "`server`"),
        ({}, {"exec": {"apiVersion": VERSION, "command": "echo", "args": ["hunter2"]}}, "no valid ExecCredential"),
    ],
)
def test_a_field_that_is_not_honoured_is_an_error(cluster: Any, user: Any, message: str, tmp_path: Path) -> None:
    with pytest.raises(ClusterError, match=f"config, context 'test': .*{message}") as error:
        connect(open_cluster("kubeconfig", write(tmp_path / "config", user, **cluster)))
    assert "hunter2" not in str(error.value)


@pytest.mark.parametrize(
    ("appended", "message"),
    [
        ("as: viewer", "unknown field `as`"),
        ("users: []", "duplicate key 'users'"),
        ("---\nusers: []", "more than one document"),
        ("preferences: {password: !hunter2 }", "put it in quotes"),
    ],
)
def test_no_part_of_a_file_is_ignored(appended: str, message: str, tmp_path: Path) -> None:
    file = tmp_path / "config"
    content = yaml.safe_dump(kubeconfig.document("test", SERVER, {}))
    file.write_text(f"{content}---\n")
    assert kubeconfig.contexts(file) == ("test", ["test"])
    file.write_text(f"{content}{appended}\n")
    with pytest.raises(ClusterError, match=message) as error:
        kubeconfig.contexts(file)
    assert "hunter2" not in str(error.value)


@pytest.mark.parametrize("other", [{"server": "https://127.0.0.1:1/clusters/b"}, {"tls-server-name": "b.example"}])
def test_clusters_that_share_an_authority_do_not_share_rollbacks(other: dict[str, str], tmp_path: Path) -> None:
    authority = {"certificate-authority-data": "Q0E="}
    reference = open_cluster("kubeconfig", write(tmp_path / "config", {}, **authority)).reference()
    write(tmp_path / "config", {}, **authority, **other)
    with pytest.raises(ClusterError, match="points to a different cluster"):
        reopen(reference)


def test_a_hanging_plugin_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(exec_plugin, "TIMEOUT_S", 0.1)
    with pytest.raises(ClusterError, match="timed out"):
        Client(SERVER, {"exec": {"apiVersion": VERSION, "command": "sleep", "args": ["60"]}})


def test_a_file_name_may_have_colons(tmp_path: Path) -> None:
    file = write(tmp_path / "arn:aws:eks", {})
    assert reopen(open_cluster("kubeconfig", file).reference()).kubeconfig == file


def test_a_rollback_never_drops_the_impersonation(tmp_path: Path) -> None:
    reference = open_cluster("kubeconfig", write(tmp_path / "config", {"as": "viewer"})).reference()
    watchdog = KubeconfigCache()
    watchdog(reference)
    write(tmp_path / "config", {})
    assert connect(watchdog(reference)).credentials() == {"Impersonate-User": "viewer"}
    with pytest.raises(ClusterError, match=r"viewer.*restore it"):
        reopen(reference)


def test_a_pod_without_a_kubeconfig_uses_its_service_account(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, content in {"token": b"t", "namespace": b"shop", "ca.crt": tls.Authority().certificate}.items():
        (tmp_path / name).write_bytes(content)
    monkeypatch.setattr(kubeconfig, "SERVICE_ACCOUNT", tmp_path)
    pod = {"KUBECONFIG": "", "HOME": str(tmp_path), "KUBERNETES_SERVICE_HOST": "::1", "KUBERNETES_SERVICE_PORT": "1"}
    for variable, value in pod.items():
        monkeypatch.setenv(variable, value)
    client = connect(reopen(open_cluster("kubeconfig").reference()))
    assert (client.host, client.credentials()) == ("https://[::1]:1", {"Authorization": "Bearer t"})


@pytest.mark.parametrize(
    ("no_proxy", "host", "direct"),
    [
        ("", "localhost", True),
        ("", "[::1]", True),
        ("*", "api.example", True),
        ("other, Example", "api.example", True),
        ("ample", "api.example", False),
        (".api.example", "api.example", False),
        ("*.example", "api.example", True),
        ("example:443", "api.example", True),
        ("example:443", "api.example:6443", False),
        ("10.0.0.0/8", "10.1.2.3", True),
        ("10.0.0.0/16", "10.1.2.3", False),
        ("[fd00::1]:443", "[fd00::1]", True),
    ],
)
def test_no_proxy_is_read_as_go_reads_it(
    no_proxy: str, host: str, direct: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "proxy:3128")
    monkeypatch.setenv("NO_PROXY", no_proxy)
    assert proxy.choose(f"https://{host}") == ("" if direct else "http://proxy:3128")


def test_certificates_without_key_identifiers_are_accepted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    default = ssl.create_default_context

    def as_in_python_3_13(**options: Any) -> ssl.SSLContext:
        context = default(**options)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", as_in_python_3_13)
    authority = tls.Authority()
    with tls.serving(authority, tmp_path) as (address, _):
        file = tls.kubeconfig(
            tmp_path / "config", address, authority, embedded_key_user(*authority.pair("ann"), tmp_path)
        )
        client = connect(open_cluster("kubeconfig", file))
        assert client.request("GET", "/", {}, (30, 30)).status == 200
        with prober(client, "/", tmp_path) as running:
            assert wait_for(running) == {ProbeOutcome.OK}


@pytest.mark.filterwarnings("error::urllib3.exceptions.InsecureRequestWarning")
def test_skipping_verification_warns_once(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    authority = tls.Authority()
    user = embedded_key_user(*authority.pair("ann"), tmp_path)
    with tls.serving(authority, tmp_path) as (address, _):
        for _ in range(3):
            Client({"server": address, "insecure-skip-tls-verify": True}, user).request("GET", "/", {}, (30, 30))
    assert capsys.readouterr().err.count("insecure-skip-tls-verify") == 1


@pytest.mark.parametrize("url", ["https://api.example.org/c/1", "https://api.example/c/12", "http://api.example/c/1"])
def test_the_prober_sends_the_credentials_to_no_other_server(url: str) -> None:
    with pytest.raises(ValueError, match="does not point to the API server"):
        api.with_endpoint(Probe(name="t", url=url, api=True), Endpoint(url="https://api.example/c/1"))


def test_the_401_of_an_application_behind_the_service_proxy_is_its_own() -> None:
    probe = Probe(name="app", url="https://api.example/api/v1/namespaces/a/services/b:80/proxy/", api=True)
    assert not api.rejects_credentials(probe, Response(401, b'{"error": "no session"}'))


@pytest.mark.parametrize("trusted", [True, False])
def test_an_oidc_token_is_refreshed_and_saved_only_with_a_trusted_provider(trusted: bool, tmp_path: Path) -> None:
    claims = urlsafe_b64encode(json.dumps({"exp": int(time.time()) + 3600}).encode()).decode().rstrip("=")
    token = f"e30.{claims}.c2ln"
    authority = tls.Authority()
    response = {"access_token": "a", "token_type": "Bearer", "id_token": token, "refresh_token": "second"}
    (tmp_path / "idp.crt").write_bytes(authority.certificate)
    with tls.serving(authority, tmp_path, public=response) as (address, seen):
        response["token_endpoint"] = f"{address}/token"
        config = {"client-id": "c", "idp-issuer-url": address, "refresh-token": "first"}
        config |= {"idp-certificate-authority": str(tmp_path / "idp.crt")} if trusted else {}
        file = write(tmp_path / "config", {"auth-provider": {"name": "oidc", "config": config}})
        if trusted:
            assert connect(open_cluster("kubeconfig", file)).credentials() == {"Authorization": f"Bearer {token}"}
            config |= {"id-token": token, "refresh-token": "second"}
        else:
            with pytest.raises(ClusterError, match="not be refreshed"):
                connect(open_cluster("kubeconfig", file))
            assert not seen
    assert yaml.safe_load(file.read_text())["users"][0]["user"] == {"auth-provider": {"name": "oidc", "config": config}}
