"""Encrypted values beside a chart are a gap, unless the rendered chart shows that they decide nothing."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.sources import unresolved
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.sources.files import chart, write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

PASSWORD = "password: ENC[AES256_GCM,data:AQ==,iv:AQ==,tag:AQ==,type:str]\nsops: {}\n"
SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\ndata:\n  a: '{{ .Values.password | b64enc }}'\n"
SERVICE = (
    "---\napiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec:\n  selector:\n    app: '{{ .Values.password }}'\n"
)


def is_gap(directory: Path, file: str, template: str, values: str = PASSWORD) -> bool:
    files = {"web/values.yaml": "replicas: 1\npassword: ''\n", f"web/{file}": values, "web/templates/b.yaml": template}
    write(directory, chart("web") | files)
    environments = read_environments([directory], RenderOptions())
    return any(gap.reason == unresolved.ENCRYPTED for environment in environments for gap in environment.snapshot.gaps)


@pytest.mark.parametrize(
    "file", ["db.yaml", ".db.yml", "private/db.yaml", "values-prod.yaml", "values-prod.json", "db.yaml.enc"]
)
def test_a_password_is_harmless_only_if_it_is_seen_to_reach_a_secret(file: str, tmp_path: Path) -> None:
    assert is_gap(tmp_path, file, "")
    assert not is_gap(tmp_path, file, SECRET)


@pytest.mark.parametrize(
    "other_use",
    [
        SERVICE,
        '{{ if eq .Values.password "single" }}# a{{ end }}',
        "{{ $a := .Values.password }}{{ $b := $a }}# {{ int $b }}",
        '{{ with .Values.password }}{{ if hasPrefix "a" . }}# a{{ end }}{{ end }}',
    ],
)
def test_a_password_that_also_decides_something_is_a_gap(other_use: str, tmp_path: Path) -> None:
    assert is_gap(tmp_path, "db.yaml", SECRET + other_use)


def test_a_template_may_check_that_a_password_is_set(tmp_path: Path) -> None:
    assert not is_gap(tmp_path, "db.yaml", f'{{{{ if ne .Values.password "" }}}}\n{SECRET}{{{{ end }}}}')


def test_an_encrypted_switch_is_a_gap_wherever_it_is_printed(tmp_path: Path) -> None:
    assert is_gap(tmp_path, "db.yaml", SECRET, PASSWORD.replace("type:str", "type:bool"))


RELEASE = """\
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {url: "https://example.com/a.git"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: flux-system}
spec:
  chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: flux-system}}}
  valuesFrom: [{kind: Secret, name: elsewhere, valuesKey: a, targetPath: password}]
"""


def test_a_password_that_flux_takes_from_an_unreadable_secret_needs_the_same_evidence(tmp_path: Path) -> None:
    assert is_gap(tmp_path, "../release.yaml", SECRET + SERVICE, RELEASE)
    assert not is_gap(tmp_path, "../release.yaml", SECRET, RELEASE)
