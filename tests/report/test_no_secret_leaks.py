"""Canary secrets are planted in every input, and then every output artifact is searched for them."""

from __future__ import annotations

import base64
import gzip
import os
import subprocess
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from evenkeel.cli import metrics
from evenkeel.report.exchange import openmetrics
from evenkeel.report.formats import EXPORT_FORMATS, FORMATS
from tests.adversarial.input import hostile_server
from tests.adversarial.secrets.test_object_secrets_are_redacted import list_handlers
from tests.cli.scheduled import bucket

pytestmark = pytest.mark.integration


JWT = "eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJjYW5hcnkifQ.canary-jwt-9f31c07a"
CANARIES = [f"canary{n:02}x7Qp2vLz9" for n in range(19)]
(SECRET, STRING, VARIABLE, ARGUMENT, CONFIG, ANNOTATION, HEADER, COMMAND, APPLIED, IMAGE, QUERY, HOOK) = CANARIES[:12]
(ENVIRONMENT, GRAFANA, OWNER, LABELLED, SCRIPT, TOKEN, PASSWORD) = CANARIES[12:19]

MANIFEST = f"""
apiVersion: v1
kind: Secret
metadata: {{name: database, namespace: shop}}
data: {{password: {base64.b64encode(SECRET.encode()).decode()}}}
stringData: {{token: {STRING}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {{name: settings, namespace: shop}}
data:
  application.yaml: "database: {{password: {CONFIG}, jwt: {JWT}}}"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cart
  namespace: shop
  annotations:
    owner: https://ann:{OWNER}@chat.example.org/team
    example.org/password: {ANNOTATION}
    kubectl.kubernetes.io/last-applied-configuration: '{{"spec": {{"token": "{APPLIED}"}}}}'
spec:
  replicas: 1
  selector: {{matchLabels: {{app: cart}}}}
  template:
    metadata: {{labels: {{app: cart}}}}
    spec:
      containers:
        - name: cart
          image: "https://user:{IMAGE}@registry.example.org/cart"
          command: [sh, -c, "PGPASSWORD={COMMAND} exec cart"]
          args: ["--token={ARGUMENT}", "--database=postgres://cart:{QUERY}@db/cart"]
          env:
            - {{name: API_TOKEN, value: {VARIABLE}}}
          readinessProbe:
            httpGet: {{port: 80, path: /ready, httpHeaders: [{{name: Authorization, value: "Bearer {HEADER}"}}]}}
          livenessProbe:
            exec: {{command: [curl, "https://cart:{SCRIPT}@localhost/live"]}}
          lifecycle:
            preStop: {{exec: {{command: [curl, "http://x/stop?token={HOOK}"]}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: cart
  namespace: shop
  annotations: {{nginx.ingress.kubernetes.io/auth-url: "https://in:{LABELLED}@auth.example.org"}}
spec:
  rules:
    - http: {{paths: [{{path: /, pathType: Prefix, backend: {{service: {{name: none, port: {{number: 80}}}}}}}}]}}
"""


def run_evenkeel(*arguments: str | Path, **environment: str) -> str:
    """Run the CLI in a subprocess with secrets in its environment, and return its stdout and stderr."""
    secret = {"AWS_SECRET_ACCESS_KEY": ENVIRONMENT, "GRAFANA_TOKEN": GRAFANA, "API_PASSWORD": ENVIRONMENT}
    process = subprocess.run(
        [sys.executable, "-m", "evenkeel", *map(str, arguments)],
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, **environment, **secret},
    )
    assert process.returncode in (0, 1), process.stdout + process.stderr
    return process.stdout + process.stderr


def contents(folder: Path) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of every file in `folder`, and of the members of gzip and zip files."""
    for path in folder.rglob("*"):
        if path.is_file() and not path.is_symlink():
            yield str(path), (content := path.read_bytes())
            if content[:2] == b"\x1f\x8b":
                yield f"{path}: unpacked", gzip.decompress(content)
            if zipfile.is_zipfile(path):
                with zipfile.ZipFile(path) as archive:
                    yield from ((f"{path}: {name}", archive.read(name)) for name in archive.namelist())


@pytest.fixture(scope="module")
def audit_artifacts(tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    """Return every file that an audit writes, in every format, and the output of the commands."""
    home = tmp_path_factory.mktemp("canary")
    manifests = home / "manifests.yaml"
    runs_dir = home / "runs"
    key = home / "key"
    manifests.write_text(MANIFEST)
    run = runs_dir / "20260301T020000Z-0001"
    output = run_evenkeel("audit", manifests, "--run-dir", run, "--advice")
    output += run_evenkeel("report", "show", run, "-o", ",".join(FORMATS | EXPORT_FORMATS))
    output += run_evenkeel("report", "history", runs_dir, "--out", runs_dir / "history.html")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    output += run_evenkeel("report", "evidence", run, "--key", key, "--out", runs_dir / "evidence.zip")
    outputs = {**dict(contents(runs_dir)), "printed": output.encode()}
    assert len(outputs) > 20
    assert b"cart" in outputs["printed"]
    return outputs


@pytest.fixture(scope="module")
def fleet_artifacts(tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    """Return every artifact of a fleet audit of the same objects, including the copies in the object store."""
    pytest.importorskip("boto3", reason="needs the extra s3")
    home = tmp_path_factory.mktemp("night")
    manifests = home / "manifests.yaml"
    runs_dir = home / "runs"
    kubeconfigs = home / "kubeconfigs"
    manifests.write_text(MANIFEST)
    kubeconfigs.mkdir()
    with hostile_server.serving(home, list_handlers(manifests)) as file, bucket.serving() as store:
        kubeconfig = yaml.safe_load(file.read_text())
        kubeconfig["users"][0]["user"] = {"token": TOKEN}
        cluster = kubeconfig["clusters"][0]["cluster"]
        cluster["server"] = cluster["server"].replace("://", f"://admin:{PASSWORD}@")
        (kubeconfigs / "shop.yaml").write_text(yaml.safe_dump(kubeconfig))
        store_environment = {**store.environment, "EVENKEEL_RUNS": str(runs_dir), "EVENKEEL_STORE": "s3://reports"}
        output = run_evenkeel("audit", "--fleet", "--kubeconfigs", kubeconfigs, **store_environment)
        output += run_evenkeel("cluster", "snapshot", runs_dir / "file", "--kubeconfig", kubeconfigs / "shop.yaml")
    outputs = {**dict(contents(runs_dir)), **store.objects}
    assert any(path.startswith("/reports/") for path in outputs), "the runs were copied"
    outputs |= {"printed": output.encode(), "metrics": openmetrics.render(*metrics.latest_runs(runs_dir)).encode()}
    assert b'cluster="shop"' in outputs["metrics"]
    return outputs


def leaks(artifacts: dict[str, bytes], canary: str) -> list[str]:
    forms = canary.encode(), base64.b64encode(canary.encode()).rstrip(b"=")
    return [name for name, content in artifacts.items() if any(form in content for form in forms)]


@pytest.mark.parametrize("canary", [*CANARIES, JWT])
def test_no_artifact_of_an_audit_contains_a_secret(audit_artifacts: dict[str, bytes], canary: str) -> None:
    assert leaks(audit_artifacts, canary) == []


@pytest.mark.parametrize("canary", [*CANARIES, JWT])
def test_no_artifact_of_a_fleet_audit_contains_a_secret(fleet_artifacts: dict[str, bytes], canary: str) -> None:
    assert leaks(fleet_artifacts, canary) == []
