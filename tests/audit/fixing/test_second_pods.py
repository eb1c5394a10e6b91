"""A second pod is added only with evidence that the program tolerates it."""

from __future__ import annotations

import shlex
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.cli import fix as command
from evenkeel.cli.fix_text import explain, question
from tests.audit.fixing.repositories import application, changed, fix
from tests.audit.fixing.test_cases import copy, edit
from tests.audit.fixing.test_overlays import overlays
from tests.sources.files import write

AUTOSCALER = """\
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec: {minReplicas: 1, maxReplicas: 4, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
"""


def test_a_name_that_matches_no_workload_is_an_error(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": application()})
    assert CliRunner().invoke(command.app, [str(tmp_path), "--scale=default/wbe"]).exit_code == 4


def test_without_evidence_the_pod_its_budget_and_its_spreading_are_held_back(tmp_path: Path) -> None:
    write(tmp_path, {"web.yaml": application(), "api.yaml": application("api")})
    proposal = fix(tmp_path, scale=["api"])
    assert changed(proposal) == {"api.yaml"}
    assert question(proposal, "evenkeel fix .").endswith("\n  evenkeel fix . --scale default/web --write")
    assert "by hand" not in explain(proposal, written=True)


@pytest.mark.parametrize(
    ("manifests", "reason"),
    [(application(image="nginx:1"), "it runs nginx"), (application() + AUTOSCALER, "its autoscaler")],
    ids=["product", "autoscaler"],
)
def test_evidence_adds_the_pod_and_is_named(tmp_path: Path, manifests: str, reason: str) -> None:
    write(tmp_path, {"web.yaml": manifests})
    proposal = fix(tmp_path, scale=())
    assert "PodDisruptionBudget" in (tmp_path / "web.yaml").read_text()
    assert f"because {reason}" in explain(proposal, written=True)
    assert not question(proposal, "")


@pytest.mark.parametrize(
    ("other", "is_same"),
    [
        (application(replicas=3, image="shop/web:2.0"), True),
        (application(replicas=1), False),
        (application(replicas=3, image="blog/web:1.0"), False),
        (application("api", replicas=3), False),
        (application(replicas=3).replace("        ports:", "        args: [--no-timers]\n        ports:"), False),
        (application(replicas=3).replace("        ports:", "        env: [{name: NO_TIMERS}]\n        ports:"), False),
    ],
    ids=["newer", "one pod", "image", "name", "command", "variable"],
)
def test_another_environment_is_evidence_only_for_the_same_program(tmp_path: Path, other: str, is_same: bool) -> None:
    write(tmp_path, {"prod/web.yaml": application(), "staging/web.yaml": other})
    fix(tmp_path, scale=())
    assert ("replicas: 2" in (tmp_path / "prod/web.yaml").read_text()) is is_same


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
class TestSharedFiles:
    def test_an_overlay_that_renames_the_workload_is_evidence(self, tmp_path: Path) -> None:
        overlays(tmp_path, east="replicas:\n- {name: web, count: 3}\n", west="")
        assert "runs several in east" in explain(fix(tmp_path, scale=()), written=True)

    def test_a_base_gives_no_pod_to_another_program(self, tmp_path: Path) -> None:
        overlays(tmp_path, east="images:\n- {name: shop/web, newName: shop/other}\n", west="")
        proposal = fix(tmp_path, scale=["west/west-web"])
        assert "replicas: 1" in (tmp_path / "base/web.yaml").read_text()
        assert question(proposal, "").splitlines()[-1].split() == ["--scale", "east/east-web", "--write"]
        assert "west/west-web" in explain(proposal, written=True).partition("with --scale")[0]

    @pytest.mark.parametrize("other", [False, True])
    def test_the_defaults_of_a_chart_give_no_pod_to_another_program(self, tmp_path: Path, other: bool) -> None:
        root = copy("chart-fix-replicas-with-side-effect", tmp_path)
        edit(root / "templates/all.yaml", "example.org/web:1.0.0", '{{ .Values.image | default "nginx:1" }}')
        (root / "values-prod.yaml").write_text("image: shop/web:1\n" if other else "image: nginx:2\n")
        assert ("values.yaml" in changed(fix(root, scale=()))) is not other


@pytest.mark.integration
def test_the_printed_command_applies_what_was_held_back(tmp_path: Path) -> None:
    write(tmp_path, {"my app/web.yaml": application()})
    first = CliRunner().invoke(command.app, [str(tmp_path / "my app"), "--kubernetes-version=1.29", "--write"])
    assert "No file changes until you answer" in first.stderr
    assert CliRunner().invoke(command.app, shlex.split(first.stderr.splitlines()[-1])[2:]).exit_code == 0
    written = (tmp_path / "my app/web.yaml").read_text()
    assert all(fragment in written for fragment in ("replicas: 2", "topologySpreadConstraints", "PodDisruptionBudget"))
    assert "preStop" not in written
