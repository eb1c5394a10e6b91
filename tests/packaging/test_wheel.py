"""The wheel, installed as a user installs it: no checkout, and neighbours whose names Evenkeel once took."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest
from uv import find_uv_bin

from evenkeel.lab.artifacts import products

ROOT = Path(__file__).parents[2]
SOURCES = ("evenkeel", "suites", "experiments", "loadtests", "fixtures", "reports/templates")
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


def run(*words: str | Path, cwd: Path, **environment: str) -> subprocess.CompletedProcess[str]:
    kept = {k: v for k, v in os.environ.items() if not k.startswith(("EVENKEEL_", "PYTEST_", "PYTHON", "VIRTUAL_ENV"))}
    return subprocess.run(words, cwd=cwd, env=kept | environment, capture_output=True, text=True, check=False)


def did(*words: str | Path, cwd: Path) -> str:
    done = run(*words, cwd=cwd)
    assert done.returncode == 0, f"{' '.join(map(str, words))}\n{done.stdout}{done.stderr}"
    return done.stdout


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Built from a source distribution, as on PyPI, and that from a copy: nothing is left in the checkout."""
    source = tmp_path_factory.mktemp("source")
    for name in SOURCES:
        shutil.copytree(ROOT / name, source / name, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("pyproject.toml", "setup.py", "MANIFEST.in", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, source)
    did(find_uv_bin(), "build", "--quiet", "--out-dir", source / "dist", source, cwd=source)
    (built,) = (source / "dist").glob("*.whl")
    return built


@pytest.fixture(scope="module")
def program(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The installed command, in an environment with PyPI's `fixtures`."""
    home = tmp_path_factory.mktemp("installed")
    did(find_uv_bin(), "venv", "--quiet", home / "venv", cwd=home)
    python = home / "venv" / "bin" / "python"
    locked = ("--constraints", ROOT / "requirements.lock")
    did(find_uv_bin(), "pip", "install", "--quiet", "--python", python, *locked, wheel, "fixtures", cwd=home)
    return python.with_name("evenkeel")


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A user's repository, with packages named like folders of Evenkeel's."""
    for name in ("reports", "suites"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "__init__.py").write_text(f"raise AssertionError('{name} is the package of the project')\n")
    (tmp_path / "cart.yaml").write_text(MANIFEST)
    return tmp_path


def test_it_brings_one_package(wheel: Path) -> None:
    with zipfile.ZipFile(wheel) as packed:
        top = {name.partition("/")[0] for name in packed.namelist()}
    assert {name for name in top if not name.endswith(".dist-info")} == {"evenkeel"}


def test_it_audits_manifests_and_reports(program: Path, project: Path) -> None:
    done = run(program, "audit", "--manifests=cart.yaml", "--run-dir=run", "--output=json", cwd=project)
    assert done.returncode == 1, done.stderr
    verdicts = {control["id"]: control["verdict"] for control in json.loads(done.stdout)["controls"]}
    assert verdicts["APP-01"] == "fail"
    assert "APP-01" in (project / "run" / "report.html").read_text()
    assert "APP-01" in did(program, "report", "show", "run", cwd=project)


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("--version", "evenkeel 0."),
        ("explain APP-01", "suites/application/test_replicas.py::test_two_replicas"),
        ("catalogue", "REC-01"),
        ("chaos list", "pod-kill"),
        ("load list", "autoscaling"),
        ("chaos role", "evenkeel-disruptor"),
        ("lab setup --help", "Prepare the lab's binaries"),
    ],
)
def test_every_part_works_without_a_checkout(program: Path, project: Path, words: str, expected: str) -> None:
    assert expected in did(program, *words.split(), cwd=project)


def test_the_lab_finds_what_it_is_made_of(program: Path, project: Path) -> None:
    """Scripts, manifests, templates, lock files and Go modules, as many as here; nothing is started."""
    lab = products.MODULES.parents[1]
    there = sum(1 for pattern in ("**/go.sum", "**/*.go", "**/*.j2") for _ in lab.glob(pattern))
    code = """
import sys
from pathlib import Path
from evenkeel.lab import addons
from evenkeel.lab.machines import node
from evenkeel.lab.network import balancers
from evenkeel.lab.artifacts import products
from evenkeel.lab.artifacts.extras import catalogue, envoy
from evenkeel.load.manifests import manifest

files = [node._BOOT, balancers._BOOT, envoy.LOCK]
for pattern in ("**/go.sum", "**/*.go", "**/*.j2"):
    files += products.MODULES.parents[1].glob(pattern)
assert len(files) == 3 + int(sys.argv[1]) and all(Path(file).stat().st_size for file in files), files
assert catalogue.EXTRAS
assert manifest("subject", "shop")
"""
    did(program.with_name("python"), "-c", code, str(there), cwd=project)


def test_neighbours_keep_their_names(program: Path, project: Path) -> None:
    where = did(program.with_name("python"), "-c", "import fixtures; print(fixtures.Fixture.__module__)", cwd=project)
    assert where.strip() == "fixtures.fixture"
