"""A project's tests behave the same with and without Evenkeel, beside the plugins that such projects use."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from tests.packaging.test_custom_controls import EXAMPLE, MANIFEST, parse_verdicts, run

pytestmark = pytest.mark.integration

ENABLE = 'pytest_plugins = ["evenkeel.testing"]\n'
CONFTEST = """
import pytest

def pytest_addoption(parser):
    parser.addoption("--profile", default="theirs")

@pytest.fixture(scope="session")
def profile(pytestconfig):
    return pytestconfig.getoption("profile")

@pytest.fixture(scope="session", autouse=True)
def derived(profile):
    return profile
"""
TESTS = """
import asyncio, pytest

def test_syrupy(snapshot):
    assert snapshot == 1

@pytest.mark.asyncio
async def test_asyncio():
    await asyncio.sleep(0)

def test_kubernetes(k8s_manager):
    assert callable(k8s_manager)

def test_own_names(profile, derived, pytestconfig):
    assert profile == derived == pytestconfig.getoption("--namespace") == "theirs"
"""
ODD_TESTS = """
import logging, signal, sys, threading, pytest

@pytest.mark.evaluated_last
def test_process(pytestconfig):
    print([signal.getsignal(number) for number in sorted(signal.valid_signals())])
    print(threading.active_count(), logging.root.level)
    print([line for line in pytestconfig.getini("markers") if not line.startswith("under_fault(")])
    print([name for name in ("evenkeel.chaos", "evenkeel.model", "evenkeel.report") if name in sys.modules])

def test_no_such_fixture(request):
    with pytest.raises(pytest.FixtureLookupError):
        request.getfixturevalue("nodes")

def test_skipped():
    pytest.skip()

def test_fails():
    assert 1 == 2
"""


@pytest.fixture
def project(tmp_path: Path) -> Path:
    for name, text in {
        "pytest.ini": "[pytest]\naddopts = -pno:cacheprovider -pno:hypothesispytest",
        "conftest.py": CONFTEST,
        "e2e/conftest.py": "def pytest_addoption(parser):\n    parser.addoption('--namespace', default='theirs')\n",
        "e2e/test_it.py": TESTS,
        "e2e/__snapshots__/test_it.ambr": "# serializer version: 1\n# name: test_syrupy\n  1\n# ---\n",
        "test_odd.py": ODD_TESTS,
        "broken.py": "import no_such_module",
        "deploy/cart.yaml": MANIFEST,
    }.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def without_and_with_plugin(project: Path, arguments: str) -> list[tuple[int, str]]:
    """Return the exit code and the output of both runs, without their durations."""
    results = []
    for line in ("", ENABLE):
        (project / "conftest.py").write_text(CONFTEST + line)
        result = run(project, "pytest", *arguments.split())
        results.append((result.returncode, re.sub(r"=+| in [\d.]+s", "", result.stdout + result.stderr)))
    return results


@pytest.mark.parametrize(
    ("arguments", "code"),
    [("-v -rA", 1), ("e2e --namespace theirs -q -n 2", 0), ("-k test_skipped", 0), ("test_odd.py broken.py", 2)],
    ids=["everything", "xdist", "only-skips", "collection-error"],
)
def test_the_output_and_the_exit_code_are_the_same(project: Path, arguments: str, code: int) -> None:
    without, with_plugin = without_and_with_plugin(project, arguments)
    assert without[0] == code, without[1]
    assert with_plugin == without


def test_the_only_new_fixture_is_chaos(project: Path) -> None:
    results = without_and_with_plugin(project, "--fixtures -v")
    without, with_plugin = (set(re.findall(r"^(\w+) .*-- ", output, re.MULTILINE)) for _, output in results)
    assert with_plugin ^ without == {"chaos"}


def test_an_option_that_its_conftest_cannot_receive_remains_an_error(project: Path) -> None:
    assert [code for code, _ in without_and_with_plugin(project, "--namespace=shop")] == [4, 4]


def test_controls_and_ordinary_tests_each_get_their_own_fixtures(project: Path) -> None:
    (project / "conftest.py").write_text(CONFTEST + ENABLE)
    control = (EXAMPLE / "test_team_label.py").read_text()
    control = control.replace("(workloads, expect)", "(workloads, snapshot, expect)") + "    assert not snapshot.live\n"
    plain = "def test_plain(workloads, evenkeel_snapshot):\n    assert workloads.all() and not evenkeel_snapshot.live\n"
    (project / "e2e/test_it.py").write_text(TESTS + control + plain)
    result = run(project, "pytest", "--evenkeel", "--manifests=deploy", "--run-dir=run", "e2e")
    recorded = (project / "run/run.json").read_text()
    assert len(json.loads(recorded)["passed_tests"]) == 5, result.stdout
    alone = run(project, "evenkeel", "audit", "deploy", "--output=json")
    assert parse_verdicts(recorded) == parse_verdicts(alone.stdout) | {"APP-901": "fail"}


def test_a_conftest_of_custom_suites_takes_no_option_from_the_command(project: Path) -> None:
    (project / "e2e/test_it.py").write_text("def test_it(): ...")
    result = run(project, "evenkeel", "audit", "deploy", "--suites=e2e", "--namespace=shop", "--output=json")
    assert json.loads(result.stdout)["cluster"]["part"]["namespace"] == "shop"
