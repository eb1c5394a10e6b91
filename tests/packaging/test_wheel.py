"""The wheel, installed without a checkout and next to packages that have the names of Evenkeel's content folders."""

from __future__ import annotations

import json
import tarfile
import zipfile
from pathlib import Path

import pytest
from uv import find_uv_bin

from evenkeel.artifacts import products
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.inside import build
from evenkeel.model.software.catalogue import PRODUCTS
from tests.packaging.wheels import ROOT, build_wheel, check_output, run

pytestmark = pytest.mark.integration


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


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The wheel that an installation from source builds."""
    return build_wheel(tmp_path_factory.mktemp("source"))


@pytest.fixture(scope="module")
def program(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The installed command, in an environment with PyPI's `fixtures`."""
    home = tmp_path_factory.mktemp("installed")
    check_output(find_uv_bin(), "venv", "--quiet", home / "venv", cwd=home)
    python = home / "venv" / "bin" / "python"
    locked = ("--constraints", ROOT / "requirements.lock")
    check_output(find_uv_bin(), "pip", "install", "--quiet", "--python", python, *locked, wheel, "fixtures", cwd=home)
    return python.with_name("evenkeel")


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A user's repository, with packages named like folders of Evenkeel's."""
    for name in ("reports", "suites"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "__init__.py").write_text(f"raise AssertionError('{name} is the package of the project')\n")
    (tmp_path / "cart.yaml").write_text(MANIFEST)
    return tmp_path


def test_wheel_has_one_top_level_package(wheel: Path) -> None:
    with zipfile.ZipFile(wheel) as packed:
        top = {name.partition("/")[0] for name in packed.namelist()}
    assert {name for name in top if not name.endswith(".dist-info")} == {"evenkeel"}


def test_the_source_distribution_has_no_prober_binary(wheel: Path) -> None:
    (sdist,) = wheel.parent.glob("*.tar.gz")
    with tarfile.open(sdist) as archive:
        names = {Path(name).name for name in archive.getnames()}
    assert "prober.c" in names
    assert not names & {f"prober.{architecture}" for architecture in inside.architectures()}


def test_installing_from_source_needs_no_compiler(wheel: Path) -> None:
    log = (wheel.parents[1] / "build.log").read_text()
    assert "setuptools==" in log, "the log names the build requirements"
    assert "ziglang==" not in log


@pytest.mark.nightly(part="standalone")  # the compiler first builds a C library for each architecture
def test_the_released_wheel_has_the_prober_for_every_architecture(tmp_path: Path) -> None:
    with zipfile.ZipFile(build_wheel(tmp_path, EVENKEEL_BUILD_PROBER="1")) as packed:
        for architecture in inside.architectures():
            shipped = packed.read(f"evenkeel/chaos/clients/prober/inside/prober.{architecture}")
            assert shipped == inside.binary(architecture).read_bytes()


@pytest.mark.nightly(part="standalone")  # it downloads the compiler, which first builds a C library
def test_an_installation_from_source_builds_the_same_prober_at_first_use(program: Path, project: Path) -> None:
    host = build.host_architecture()
    code = f"from evenkeel.chaos.clients.prober import inside; print(inside.binary({host!r}))"
    variables = {"EVENKEEL_CACHE": str(project / "cache"), "PATH": str(project)}  # neither uv nor pip
    built = Path(check_output(program.with_name("python"), "-c", code, cwd=project, **variables).strip())
    assert built.read_bytes() == inside.binary(host).read_bytes()
    assert list(built.parent.iterdir()) == [built], "the compiler is not kept"


def test_installed_command_audits_manifests_and_writes_reports(program: Path, project: Path) -> None:
    result = run(program, "audit", "cart.yaml", "--run-dir=run", "--output=json", cwd=project)
    assert result.returncode == 1, result.stderr
    verdicts = {control["id"]: control["verdict"] for control in json.loads(result.stdout)["controls"]}
    assert verdicts["APP-01"] == "fail"
    assert "APP-01" in (project / "run" / "report.html").read_text()
    assert "APP-01" in check_output(program, "report", "show", "run", cwd=project)


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("--version", "evenkeel 0."),
        ("explain APP-01", "suites/application/test_core.py::test_two_replicas"),
        ("explain controls", "REC-01"),
        ("explain faults", "pod-kill"),
        ("explain load", "autoscaling"),
        ("cluster role --fault api", "evenkeel-disruptor"),
        ("lab setup --help", "Prepare the lab's binaries"),
    ],
)
def test_every_command_works_without_a_checkout(program: Path, project: Path, arguments: str, expected: str) -> None:
    assert expected in check_output(program, *arguments.split(), cwd=project)


def test_wheel_includes_the_lab_data_files(program: Path, project: Path) -> None:
    """Scripts, manifests, templates, lock files and Go modules, as many as here; nothing is started."""
    package = products.GO_MODULES_DIR.parents[1]
    patterns = ("artifacts/**/go.sum", "artifacts/**/*.go", "lab/**/*.j2", "rehearsal/*.yaml")
    expected_count = sum(1 for pattern in patterns for _ in package.glob(pattern))
    code = """
import sys
from pathlib import Path
from evenkeel.kube.clusters import addons
from evenkeel.lab.machines import node, power
from evenkeel.artifacts import products
from evenkeel.lab.artifacts.extras import catalogue, envoy
from evenkeel.chaos.load.manifests import manifest

files = [node._BOOT_SCRIPT, power.APPLIANCE_SCRIPT, envoy.REQUIREMENTS_LOCK_FILE]
for pattern in ("artifacts/**/go.sum", "artifacts/**/*.go", "lab/**/*.j2", "rehearsal/*.yaml"):
    files += products.GO_MODULES_DIR.parents[1].glob(pattern)
assert len(files) == 3 + int(sys.argv[1]) and all(Path(file).stat().st_size for file in files), files
assert catalogue.EXTRAS
assert manifest("subject", "shop")
"""
    check_output(program.with_name("python"), "-c", code, str(expected_count), cwd=project)


def test_other_packages_are_not_shadowed(program: Path, project: Path) -> None:
    """The wheel has as many scripts, templates, lock files and Go modules as the checkout. Nothing is started."""
    module_name = check_output(
        program.with_name("python"), "-c", "import fixtures; print(fixtures.Fixture.__module__)", cwd=project
    )
    assert module_name.strip() == "fixtures.fixture"


def test_the_wheel_marks_the_package_as_typed(wheel: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        assert "evenkeel/py.typed" in archive.namelist()


def test_the_wheel_has_every_product_of_the_catalogue(wheel: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        packed = {Path(name).stem for name in archive.namelist() if Path(name).parent.name == "products"}
    assert packed == set(PRODUCTS)
