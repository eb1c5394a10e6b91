"""A real API server with an audit log, behind real proxies: tinyproxy (with and without TLS) and microsocks."""

from __future__ import annotations

import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest

from evenkeel.base.ports import free_ports
from evenkeel.base.timing.waiting import attempts
from tests import apiserver, programs
from tests.adversarial.secrets.authority import Authority
from tests.kube.access.environment import AccessEnvironment

POLICY = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata, namespaces: [traced]}]"


@pytest.fixture(autouse=True)
def _clear_proxy_variables(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("http_proxy", "https_proxy", "no_proxy", "all_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)


@pytest.fixture(scope="module")
def environment(tmp_path_factory: pytest.TempPathFactory) -> Iterator[AccessEnvironment]:
    folder = tmp_path_factory.mktemp("site")
    authority = Authority()
    (folder / "clients.crt").write_bytes(authority.certificate)
    (folder / "policy.yaml").write_text(POLICY)
    files = {"client-ca-file": "clients.crt", "audit-policy-file": "policy.yaml", "audit-log-path": "audit.log"}
    with ExitStack() as stack:
        server = stack.enter_context(apiserver.running(*(f"--{flag}={folder / file}" for flag, file in files.items())))
        server.kubectl("create", "namespace", "traced")
        http, https, socks = free_ports(3)
        config = folder / "tinyproxy.conf"
        log = folder / "proxies.log"
        config.write_text(f"Port {http}\nListen 127.0.0.1\nMaxClients 500\nLogLevel Connect\nBasicAuth bob hunter2\n")
        pair = f"cert={server.authority},key={server.authority.with_suffix('.key')}"
        tls_listener = f"OPENSSL-LISTEN:{https},bind=127.0.0.1,fork,verify=0,{pair}"
        for package, port, arguments in (
            ("tinyproxy-bin", http, ["-d", "-c", str(config)]),
            ("socat", https, [tls_listener, f"TCP:127.0.0.1:{http}"]),
            ("microsocks", socks, ["-i", "127.0.0.1", "-p", str(socks), "-u", "bob", "-P", "hunter@2"]),
        ):
            stack.enter_context(_listening(package, port, arguments, log))
        proxies = {"HTTP": f"127.0.0.1:{http}", "TLS": f"127.0.0.1:{https}", "SOCKS": f"127.0.0.1:{socks}"}
        yield AccessEnvironment(server, folder, authority, server.service_account_token("traced", "robot"), proxies)


@contextmanager
def _listening(package: str, port: int, arguments: list[str], log: Path) -> Iterator[None]:
    name = package.removesuffix("-bin")
    program = programs.program([name], package, f"usr/bin/{name}")
    with log.open("ab") as output:
        process = subprocess.Popen([program.path, *arguments], env=program.environment, stdout=output, stderr=output)
    try:
        for _ in attempts(30, 0.05):
            assert process.poll() is None, log.read_text()
            with suppress(OSError), socket.create_connection(("127.0.0.1", port)):
                break
        yield
    finally:
        process.kill()
        process.wait()
