"""Images are checked against a real registry, and a hostile one gets neither a login nor unlimited time."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
import requests
import yaml

from evenkeel.audit.registry import client, references
from evenkeel.base.ports import free_port
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.snapshot.image_answers import Availability
from tests import programs
from tests.model.impact.clusters import container, web

AVAILABLE, GONE, UNKNOWN = Availability
PASSWORD = "open-sesame"
HTPASSWD = "user:$2b$04$abcdefghijklmnopqrstuuXcjcm5avyCiJoD2uS24xa2lb6fjMB3G\n"
LOGIN = base64.b64encode(f"user:{PASSWORD}".encode()).decode()
Answer = tuple[int, dict[str, str], object]


@pytest.fixture(autouse=True)
def docker_config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    monkeypatch.setenv("no_proxy", "*")
    return tmp_path / "config.json"


def availability(image: str) -> Availability:
    return client.check_images([image])[image].availability


@contextmanager
def real_registry(directory: Path, *, needs_login: bool) -> Iterator[str]:
    """Run a registry that has shop/web:1, and yield its host."""
    program = programs.program(["docker-registry"], "docker-registry", "usr/bin/docker-registry")
    port = free_port()
    host = f"127.0.0.1:{port}"
    (directory / "htpasswd").write_text(HTPASSWD)
    login = {"auth": {"htpasswd": {"realm": "test", "path": str(directory / "htpasswd")}}} if needs_login else {}
    config = {"version": "0.1", "storage": {"inmemory": {}}, "http": {"addr": host}, **login}
    (directory / "registry.yaml").write_text(yaml.safe_dump(config))
    command = [program.path, "serve", directory / "registry.yaml"]
    with subprocess.Popen(
        command, env=program.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as server:
        try:
            for _ in attempts(30, 0.1):
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
            push(f"http://{host}/v2/shop/web")
            yield host
        finally:
            server.kill()


def push(repository: str) -> None:
    digest = f"sha256:{hashlib.sha256(b'{}').hexdigest()}"
    media_type = "application/vnd.oci.image.manifest.v1+json"
    config = {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest, "size": 2}
    manifest = {"schemaVersion": 2, "mediaType": media_type, "config": config, "layers": []}
    with requests.Session() as session:
        session.auth = ("user", PASSWORD)
        upload = session.post(f"{repository}/blobs/uploads/").headers["Location"]
        session.put(upload, params={"digest": digest}, data=b"{}").raise_for_status()
        session.put(f"{repository}/manifests/1", json=manifest, headers={"Content-Type": media_type}).raise_for_status()


@pytest.mark.integration
def test_an_audit_fails_for_an_image_that_the_registry_lacks_only_if_it_may_ask(tmp_path: Path) -> None:
    with real_registry(tmp_path, needs_login=False) as host:
        images = [f"{host}/shop/web:1", f"{host}/shop/web:2", f"{host}/shop/cart:1"]
        assert list(map(availability, images)) == [AVAILABLE, GONE, GONE]
        file = tmp_path / "web.yaml"
        file.write_text(yaml.safe_dump_all(web(2, spec={"containers": [container() | {"image": images[1]}]})))
        for flags, verdict in (([], "not-applicable"), (["--check-images"], "fail")):
            command = [sys.executable, "-m", "evenkeel", "audit", file, "-o", "json", "--controls=APP-42", *flags]
            run = json.loads(subprocess.run(command, cwd=tmp_path, capture_output=True, check=False).stdout)
            assert [control["verdict"] for control in run["controls"]] == [verdict]
            cells = {cell["loss"]: cell["effect"] for cell in run["matrix"]["rows"][0]["cells"]}
            assert (cells["rollout"] == "stuck") == bool(flags)
    assert availability(images[0]) is UNKNOWN


@pytest.mark.integration
def test_a_private_registry_answers_only_with_its_own_login(
    tmp_path: Path, docker_config: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    helper = tmp_path / "docker-credential-test"
    helper.write_text(f"#!/bin/sh\necho '{json.dumps({'Username': 'user', 'Secret': PASSWORD})}'\n")
    helper.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    with real_registry(tmp_path, needs_login=True) as host:
        for config, works in (
            ({}, False),
            ({"auths": {host: {"username": "user", "password": "wrong"}}}, False),
            ({"auths": {"127.0.0.1:1": {"auth": LOGIN}}, "credsStore": "test"}, False),
            ({"auths": {f"https://{host}/v1/": {"auth": LOGIN}}}, True),
            ({"auths": {host: {}}, "credsStore": "test"}, True),
            ({"credHelpers": {host: "test"}}, True),
        ):
            docker_config.write_text(json.dumps(config))
            answers = [availability(f"{host}/shop/web:{tag}") for tag in "12"]
            assert answers == ([AVAILABLE, GONE] if works else [UNKNOWN, UNKNOWN]), config


@contextmanager
def scripted(answer: Callable[[str, str], Answer]) -> Iterator[tuple[str, list[str]]]:
    """Serve `answer(path, authorization)`, and yield the host and the Authorization headers that it gets."""
    seen: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def handle(self) -> None:
            if self.request.recv(1, socket.MSG_PEEK) == b"\x16":  # a TLS handshake
                self.request.recv(65_536)
                self.request.sendall(b"HTTP/1.0 400 Bad Request\r\n\r\n")
            else:
                super().handle()

        def do_GET(self) -> None:
            seen.append(self.headers.get("Authorization", ""))
            status, headers, body = answer(self.path, seen[-1])
            self.send_response_only(status)
            for header in headers.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode() if self.command == "GET" else b"")

        def do_HEAD(self) -> None:
            self.do_GET()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"127.0.0.1:{server.server_port}", seen
        server.shutdown()


@pytest.mark.parametrize("is_own", [True, False])
def test_a_login_goes_only_to_a_token_server_on_the_host_of_the_registry(is_own: bool, docker_config: Path) -> None:
    def answer(path: str, authorization: str) -> Answer:
        if path.startswith("/token") or authorization == "Bearer granted":
            return 200, {}, {"token": "granted"}
        return 401, {"WWW-Authenticate": f'Bearer realm="http://{host if is_own else other}/token"'}, {}

    with scripted(answer) as (host, at_registry), scripted(answer) as (other, at_other):
        docker_config.write_text(json.dumps({"auths": {host: {"auth": LOGIN}, other: {"auth": LOGIN}}}))
        assert availability(f"{host}/web:1") is AVAILABLE
    assert (f"Basic {LOGIN}" in at_registry, at_other) == (is_own, [] if is_own else [""])


@pytest.mark.parametrize("answer", [(404, {}, "nothing here"), (429, {}, {}), (302, {"Location": "/"}, {})])
def test_only_an_error_of_a_registry_says_that_an_image_is_gone(answer: Answer) -> None:
    with scripted(lambda *_: answer) as (host, _):
        assert availability(f"{host}/web:1") is UNKNOWN


def test_the_number_and_the_time_of_requests_are_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client, "MAX_IMAGES", 2)
    with scripted(lambda *_: (200, {}, {})) as (host, seen):
        answers = client.check_images(f"{host}/web:{tag}" for tag in range(3))
    assert ([answer.availability for answer in answers.values()], len(seen)) == ([AVAILABLE, AVAILABLE, UNKNOWN], 2)
    monkeypatch.setattr(client, "TOTAL_TIMEOUT_S", 0.1)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        started = time.monotonic()
        assert availability(f"127.0.0.1:{silent.getsockname()[1]}/web:1") is UNKNOWN
        assert time.monotonic() - started < client.REQUEST_TIMEOUT_S


@pytest.mark.parametrize(
    ("image", "expected"),
    [
        ("nginx", (references.DOCKER_HUB, "library/nginx", "latest")),
        ("docker.io/team/web:1@sha256:0a", (references.DOCKER_HUB, "team/web", "sha256:0a")),
        ("registry.example:5000/a/b:1.0", ("registry.example:5000", "a/b", "1.0")),
        ("registry.example@evil.example/web", None),
        ("registry.example/../admin", None),
        ("registry.example/web:${TAG}", None),
    ],
)
def test_only_a_valid_reference_names_a_registry(image: str, expected: tuple[str, str, str] | None) -> None:
    assert references.parse(image) == expected
