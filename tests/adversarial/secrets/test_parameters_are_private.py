"""The parameters of a user's test are on no terminal and in no report, and its name outlasts their values."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.report import runs
from tests.report.test_no_secret_leaks import MANIFEST, contents, leaks

pytestmark = pytest.mark.integration

TESTS = """
import os, pytest
PASSWORD = os.environ["PASSWORD"]

@pytest.mark.parametrize("url", [f"postgres://me:{PASSWORD}@db/shop", PASSWORD.encode()])
def test_db(url): pass

@pytest.mark.parametrize("login", [pytest.param({"word": PASSWORD * 20}, id="ann")])
def test_fails(login):
    print(login)
    assert login["word"] == ""

@pytest.fixture(params=[PASSWORD])
def account(request):
    raise RuntimeError(request.param)

def test_setup(account): pass

@pytest.mark.parametrize(("word", "replicas"), [(PASSWORD, 3)])
def test_skips(word, replicas):
    pytest.skip(word)

@pytest.mark.parametrize("dsn", [PASSWORD, {"word": PASSWORD}], ids=str)
@pytest.mark.parametrize("user", [{"name": "bob", "word": PASSWORD}], ids=lambda user: user["name"])
@pytest.mark.parametrize("key", [PASSWORD], ids="key={}".format)
def test_ids(dsn, user, key): pass
"""
COMMANDS = {
    "pytest": "pytest --evenkeel --manifests=shop.yaml -vv -rA -l -k test_own --junitxml=out/own.xml "
    "--alluredir=out/allure --run-dir=out own",
    "audit": "evenkeel audit shop.yaml --suites=own --run-dir=out",
}


def start(command: str, folder: Path, password: str, tests: str = TESTS) -> bytes:
    (folder / "own").mkdir(exist_ok=True)
    (folder / "own/test_own.py").write_text(tests)
    (folder / "shop.yaml").write_text(MANIFEST)
    variables = os.environ | {"PASSWORD": password, "EVENKEEL_STATE": str(folder / "state")}
    argv = [sys.executable, "-m", *command.split()]
    return subprocess.run(argv, cwd=folder, env=variables, stdout=-1, stderr=subprocess.STDOUT, check=False).stdout


@pytest.mark.parametrize("command", COMMANDS)
def test_parameters_stay_private_and_names_outlast_a_new_password(command: str, tmp_path: Path) -> None:
    for password in ("hunter2", "tr0ub4dor"):
        printed = start(COMMANDS[command], tmp_path, password)
        assert leaks({**dict(contents(tmp_path / "out")), "printed": printed}, password) == [], printed.decode()
        run = runs.read_run(tmp_path / "out" / runs.RUN_FILE)
        names = [*run.passed_tests, *(each.id for each in run.controls if each.layer == "tests"), *run.skipped_tests]
        assert [name.partition("::")[2] for name in names] == [
            *("test_db[url0]", "test_db[url1]", "test_ids[key0-bob-dsn0]", "test_ids[key0-bob-dsn1]"),
            *("test_fails[ann]", "test_setup[account0]", "test_skips[word0-3]"),
        ], printed.decode()
        assert leaks(dict(contents(tmp_path / "state")), password), "the private file has the tracebacks"


REMARKS = """
import os, warnings, pytest

@pytest.mark.parametrize("word", [os.environ["PASSWORD"]])
def test_remarks(word, subtests):
    warnings.warn(f"insecure {word}")
    with subtests.test(word, url=word):
        raise RuntimeError
    pytest.xfail(f"can't reach {word}")
"""


def test_a_warning_an_expected_failure_and_a_subtest_do_not_repeat_a_parameter(tmp_path: Path) -> None:
    printed = start(COMMANDS["pytest"], tmp_path, "hunter2", REMARKS)
    assert all(word in printed for word in (b"UserWarning", b"XFAIL", b"SUBFAILED")), printed.decode()
    assert leaks({**dict(contents(tmp_path / "out")), "printed": printed}, "hunter2") == [], printed.decode()


def test_a_run_of_pytest_that_does_not_use_evenkeel_keeps_its_names(tmp_path: Path) -> None:
    assert b"test_skips[plain-3]" in start("pytest -p evenkeel.testing --collect-only -q own", tmp_path, "plain")
