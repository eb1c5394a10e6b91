"""A team's custom controls, in its own repository, run together with the built-in ones."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from textwrap import indent

import pytest

pytestmark = pytest.mark.integration


EXAMPLE = Path(__file__).parents[2] / "examples" / "own-controls"
MANIFEST = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: cart, image: "registry.example/cart:1.2"}]}
"""


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A repository with options, a package and a plain test of its own, whose names Evenkeel uses too."""
    for name, text in {
        "deploy/cart.yaml": MANIFEST,
        "controls/test_team_label.py": (EXAMPLE / "test_team_label.py").read_text(),
        "reports/__init__.py": "",
        "suites/__init__.py": "",
        "conftest.py": "def pytest_addoption(parser):\n    parser.addoption('--profile', default='theirs')\n",
        "unit/test_options.py": "def test_it_is_theirs(pytestconfig):\n"
        "    assert pytestconfig.getoption('--profile') == 'theirs'\n",
    }.items():
        file = tmp_path / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)
    return tmp_path


def run(project: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    environment = {name: value for name, value in os.environ.items() if name != "PYTEST_ADDOPTS"}
    return subprocess.run(
        [sys.executable, "-m", *arguments], cwd=project, env=environment, capture_output=True, text=True, check=False
    )


def parse_verdicts(run_json: str) -> dict[str, str]:
    return {control["id"]: control["verdict"] for control in json.loads(run_json)["controls"]}


def test_audit_evaluates_custom_and_built_in_controls(project: Path) -> None:
    result = run(project, "evenkeel", "audit", "deploy", "--suites=controls", "--output=json")
    verdicts = parse_verdicts(result.stdout)
    assert verdicts["APP-901"] == verdicts["APP-01"] == "fail", result.stderr
    assert result.returncode == 1


def test_pytest_evaluates_custom_and_built_in_controls(project: Path) -> None:
    result = run(project, "pytest", "--evenkeel", "--manifests=deploy", "--run-dir=run", "-q", "controls")
    verdicts = parse_verdicts((project / "run" / "run.json").read_text())
    assert verdicts["APP-901"] == verdicts["APP-01"] == "fail", result.stdout
    assert result.returncode == 1


def test_k_selects_controls_by_id_although_a_deselected_one_has_a_waiver(project: Path) -> None:
    (project / "controls/test_other.py").write_text(
        (EXAMPLE / "test_team_label.py").read_text().replace("APP-901", "APP-902")
    )
    (project / "evenkeel.yaml").write_text(
        "waivers: [{control: APP-902, selector: {kind: Deployment}, justification: soon, owner: shop, "
        "expires: '2099-01-01'}]"
    )
    options = ("--evenkeel", "--manifests=deploy", "--run-dir=run", "-k", "APP-12 or app-901")
    result = run(project, "pytest", *options, "controls")
    assert set(parse_verdicts((project / "run" / "run.json").read_text())) == {"APP-12", "APP-901"}, result.stdout
    assert result.returncode == 1


def test_the_projects_file_pattern_does_not_hide_the_built_in_controls(project: Path) -> None:
    (project / "pytest.ini").write_text("[pytest]\npython_files = *_check.py\n")
    result = run(project, "pytest", "--evenkeel", "--collect-only", "-q", "-k", "APP-01")
    assert "test_core.py::test_two_replicas" in result.stdout


def test_the_guide_shows_the_example() -> None:
    guide = (EXAMPLE.parents[1] / "docs" / "how-to" / "own-controls.md").read_text()
    assert indent((EXAMPLE / "test_team_label.py").read_text().partition('"""\n\n')[2], "    ") in guide


def test_options_can_be_set_in_pytest_ini(project: Path) -> None:
    (project / "pytest.ini").write_text(
        "[pytest]\ntestpaths = controls\n"
        "addopts = --evenkeel --evenkeel-profile=managed --manifests=deploy --run-dir=run\n"
    )
    run(project, "pytest", "-q")
    run_json = json.loads((project / "run" / "run.json").read_text())
    assert run_json["profile"]["name"] == "managed", "their own --profile keeps its name"
    assert {"APP-901", "APP-01"} <= {control["id"] for control in run_json["controls"]}


def test_plugin_is_inactive_without_the_evenkeel_option(project: Path) -> None:
    (project / "conftest.py").write_text(
        (project / "conftest.py").read_text()
        + "import sys\ndef pytest_sessionfinish():\n"
        + "    print('LOADED', sorted(name for name in sys.modules if name.startswith('evenkeel')))\n"
    )
    result = run(project, "pytest", "-q", "-W", "error", "-pno:asyncio", "unit")  # it warns about its settings
    assert result.returncode == 0, result.stdout
    assert "LOADED ['evenkeel', 'evenkeel.plugin']" in result.stdout
    assert "warning" not in result.stdout
