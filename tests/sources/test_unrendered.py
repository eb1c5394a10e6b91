"""An environment that gates does not exit with 0 while one of its sources is not rendered."""

from __future__ import annotations

import pytest
from typer.testing import CliRunner

from evenkeel.cli import audit as audit_command
from evenkeel.cli import init
from tests.sources.test_environments import write
from tests.sources.test_gating import FRAGILE, ROBUST, audit

RELEASE = (
    "{apiVersion: helm.cattle.io/v1, kind: HelmChart, metadata: {name: NAME}, spec: {repo: 'https://x', chart: y}}"
)
FILES = {"web/web.yaml": ROBUST, "web/pay.yaml": RELEASE.replace("NAME", "pay"), "other/web.yaml": ROBUST}


@pytest.mark.parametrize(
    ("environments", "code"),
    [
        ("{}", 5),
        ("{prod: {files: web}}", 5),
        ("{prod: {files: web}, other: {files: other}}", 5),
        ("{prod: {files: web, gate: false}, other: {files: other}}", 0),
    ],
)
def test_a_source_that_is_not_rendered_is_inconclusive_where_it_gates(tmp_path, environments, code):
    result = audit(tmp_path, FILES | {"evenkeel.yaml": f"environments: {environments}"})
    assert (result.exit_code, "HelmChart" in result.stderr) == (code, bool(code))


def test_a_failure_outranks_a_source_that_is_not_rendered(tmp_path):
    assert audit(tmp_path, FILES | {"web/web.yaml": FRAGILE}).exit_code == 1


def test_the_baseline_accepts_only_the_sources_that_it_has_recorded(tmp_path, monkeypatch):
    monkeypatch.chdir(write(tmp_path, FILES))
    write(tmp_path, {"evenkeel.yaml": "environments: {prod: {files: web}}\nbaseline: debt.yaml"})
    assert CliRunner().invoke(init.app, ["."]).exit_code == 0
    assert CliRunner().invoke(audit_command.app, [".", "--controls=APP-36"]).exit_code == 0
    write(tmp_path, {"web/cart.yaml": RELEASE.replace("NAME", "cart")})
    assert CliRunner().invoke(audit_command.app, [".", "--controls=APP-36"]).exit_code == 5
