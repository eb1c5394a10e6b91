"""No ambiguity about the cluster ends in a disruption. Two fake API servers have a context of the same name."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from evenkeel.cli.custom_suites import imported_afresh
from evenkeel.kube import kubeconfig
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)

ALLOW = "--allow-disruption --context=fake"
KILL = "chaos.assert_survives('pod-kill')"
Run = Callable[..., tuple[int, str]]


@pytest.fixture
def other() -> Iterator[FakeApi]:
    with FakeApi() as running:
        yield running


@pytest.fixture
def run(
    api: FakeApi,
    other: FakeApi,
    state: Path,
    quick: None,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> Run:
    """Return a function that runs a test with `chaos`. $KUBECONFIG is the file `a`, for `api`; `b` is for `other`."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(api.kubeconfig(tmp_path).rename(tmp_path / "a")))
    other.kubeconfig(tmp_path).rename("b")
    monkeypatch.setattr("kubernetes.client.Configuration._default", None)
    Path("e2e").mkdir()
    Path("conftest.py").write_text('pytest_plugins = ["evenkeel.testing"]\n')

    def run_pytest(arguments: str, body: str = KILL) -> tuple[int, str]:
        Path("e2e/test_it.py").write_text(f"import os, shutil\ndef test_it(chaos):\n    {body}\n")
        isolated = ["--disable-plugin-autoload", "--import-mode=importlib", "--assert=plain", "-pevenkeel.plugin"]
        isolated.append("-pno:unraisableexception")  # it would scan the whole heap of this process several times
        with imported_afresh([str(tmp_path)]):
            code = pytest.main([*isolated, "-rs", "--profile=lab", f"--app-url={api.url}/orders", *arguments.split()])
        return code, "".join(capsys.readouterr())

    return run_pytest


def add_option(arguments: str, folder: str = ".") -> None:
    with Path(folder, "conftest.py").open("a") as file:
        file.write(f"def pytest_addoption(parser):\n    parser.addoption({arguments})\n")


def lost_a_pod(api: FakeApi) -> bool:
    return any(method == "DELETE" and "/reference/pods/" in path for method, path in api.requests)


@pytest.mark.parametrize(
    ("folder", "mode"),
    [(".", ""), ("e2e", "e2e"), ("e2e", ""), (".", "--evenkeel . -k test_it.py")],
    ids=["top", "below", "loaded-late", "with-controls"],
)
@pytest.mark.parametrize("flag", ["--kubeconfig", "--context", "--cluster", "--namespace"])
@pytest.mark.parametrize("source", ["argument", "addopts", "default"])
def test_a_projects_option_for_the_target_is_never_ignored(
    run: Run, api: FakeApi, other: FakeApi, folder: str, mode: str, flag: str, source: str
) -> None:
    value = {"--kubeconfig": "b", "--context": "fake", "--cluster": "kubeconfig", "--namespace": "reference"}[flag]
    add_option(f"{flag!r}, default={value if source == 'default' else None!r}", folder)
    Path("pytest.ini").write_text(f"[pytest]\naddopts = {flag}={value}" if source == "addopts" else "")
    allow = "--allow-disruption --kubeconfig=a" if flag == "--context" else ALLOW
    code, output = run(f"{mode} {allow} " + (f"{flag}={value}" if source == "argument" else ""))
    assert (code, api.changed, other.changed) == (pytest.ExitCode.USAGE_ERROR, [], [])
    assert f"--evenkeel{flag[1:]}" in output


@pytest.mark.parametrize(
    "flag", ["--kube-config", "--kube_context", "--target-context", "--cluster-name", "--app", "--stop-after-outage"]
)
def test_other_spellings_and_limits_are_refused_before_connecting(run: Run, api: FakeApi, flag: str) -> None:
    add_option(repr(flag))
    code, output = run(f"{ALLOW} {flag}=b")
    assert (code, api.requests, "ambiguous" in output) == (pytest.ExitCode.USAGE_ERROR, set(), True)


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("", 0),
        ("--k8s-kubeconfig=a", 0),
        ("--k8s-kubeconfig=b --kubeconfig=b", 0),
        ("--k8s-kubeconfig=b --evenkeel-kubeconfig=a", 0),
        ("--k8s-kubeconfig=b", 4),
        ("--k8s-kubeconfig=b --kubeconfig=a", 4),
        ("--k8s-kubeconfig=b --evenkeel-context=fake", 4),
        ("--k8s-kubeconfig-override=b", 4),
        ("--k8s-cluster-name=b", 4),
    ],
)
def test_pytest_kubernetes_must_agree_or_be_overruled(run: Run, arguments: str, expected: int) -> None:
    code, output = run(f"-ppytest-kubernetes {ALLOW} {arguments}", body="pass")
    assert (code, "is ambiguous" in output) == (expected, bool(expected))


@pytest.mark.parametrize(("folder", "expected"), [(".", 0), ("e2e", 4)])
def test_a_projects_own_allow_disruption_is_no_consent(run: Run, api: FakeApi, folder: str, expected: int) -> None:
    add_option("'--allow-disruption', action='store_true'", folder)
    code, output = run(ALLOW)
    assert (code, api.requests) == (expected, set())
    assert "--evenkeel-allow-disruption" in output


def test_an_audit_does_not_read_another_cluster_than_the_one_given(run: Run, api: FakeApi) -> None:
    add_option("'--kubeconfig'")
    assert (run("--evenkeel --kubeconfig=b")[0], api.requests) == (pytest.ExitCode.USAGE_ERROR, set())


@pytest.mark.parametrize(
    "change", ["os.environ['KUBECONFIG'] = 'b'", "shutil.copy('b', 'a')", "shutil.copy('switched', 'a')"]
)
@pytest.mark.parametrize("named", ["", "--kubeconfig=a"])
def test_a_cluster_that_changes_after_the_start_is_refused(
    run: Run, api: FakeApi, other: FakeApi, change: str, named: str
) -> None:
    switched = kubeconfig.document("second", {"server": other.url}, {})
    for key in ("contexts", "clusters", "users"):
        switched[key] += json.loads(Path("a").read_text())[key]
    Path("switched").write_text(json.dumps(switched))
    code, output = run(f"{ALLOW} {named} --tb=line", body=f"{change}; {KILL}")
    assert (code, api.changed, other.changed) == (pytest.ExitCode.TESTS_FAILED, [], [])
    assert "ambiguous" in output


def test_a_context_with_two_servers_is_refused(
    run: Run, api: FakeApi, other: FakeApi, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KUBECONFIG", f"a{os.pathsep}b")
    code, output = run(ALLOW)
    assert (code, api.changed, other.changed) == (pytest.ExitCode.TESTS_FAILED, [], [])
    assert "ambiguous" in output


def test_a_shared_cluster_name_is_ambiguous_only_for_the_context_that_loses_its_server(tmp_path: Path) -> None:
    for name in "ab":
        document = kubeconfig.document("kubernetes", {"server": f"https://{name}"}, {})
        document["contexts"][0]["name"] = name
        (tmp_path / name).write_text(json.dumps(document))
    location = Path(f"{tmp_path / 'a'}{os.pathsep}{tmp_path / 'b'}")
    assert kubeconfig.servers(location, "a") == {"https://a"}
    assert kubeconfig.servers(location, "b") == {"https://a", "https://b"}


def test_the_fault_hits_the_cluster_in_the_header_and_is_a_step_in_allure(
    run: Run, api: FakeApi, other: FakeApi, tmp_path: Path
) -> None:
    add_option("'--kubeconfig'")
    arguments = f"{ALLOW} --kubeconfig=a --evenkeel-kubeconfig=b -pallure_pytest --alluredir=allure"
    _, output = run(arguments, body=f"os.chdir('e2e'); os.environ['KUBECONFIG'] = '../b'; {KILL}")
    assert f"kubeconfig {tmp_path / 'b'}, context fake, server {other.url}" in output
    assert (lost_a_pod(other), api.changed) == (True, []), output
    [result] = tmp_path.glob("allure/*-result.json")
    assert json.loads(result.read_text())["steps"][0]["name"].startswith("F-01")


@pytest.mark.parametrize("arguments", ["--context=fake", f"{ALLOW} -k unit", f"{ALLOW} --collect-only"])
def test_nothing_connects_unless_a_fault_will_run(run: Run, api: FakeApi, arguments: str) -> None:
    Path("test_unit.py").write_text("def test_unit(): ...")
    assert (run(arguments)[0], api.requests) == (pytest.ExitCode.OK, set())


@pytest.mark.parametrize(
    ("option", "arguments", "expected"),
    [
        ("'--kubeconfig'", "--kubeconfig=b --evenkeel-kubeconfig=", 4),
        ("'--cluster'", "--cluster=b --kubeconfig=a --evenkeel-context=", 4),
        ("'--namespace'", "--namespace=b --evenkeel-namespace=", 0),
        ("'--cluster-context', default='staging'", "", 4),
        ("'--cluster-name', default='staging'", "", 4),
        ("'--cluster-context', default='fake'", "", 0),
        ("'--diff-context', default=3", "", 0),
        ("'--keep-cluster', action='store_true'", "--keep-cluster", 0),
        ("'--strict-verdicts', action='store_true'", "--strict-verdicts", 4),
        ("'--prometheus-url'", "--prometheus-url=b", 4),
        ("'--prometheus-url'", "--prometheus-url=b --evenkeel-prometheus-url=", 0),
        ("'--prometheus-url', default='b'", "", 0),
        ("'--profile'", "--profile=b", 4),
        ("'--locust-users', type=int", "--locust-users=3", 4),
        ("'--environment'", "--environment=b", 0),
    ],
)
def test_a_projects_option_is_refused_only_if_it_could_change_a_fault(
    run: Run, option: str, arguments: str, expected: int
) -> None:
    add_option(option)
    code, output = run(f"{ALLOW} {arguments}", body="pass")
    assert (code, "is ambiguous" in output) == (expected, bool(expected))


@pytest.mark.parametrize(
    ("key", "kind", "value", "expected"),
    [("kubeconfig", "string", "b", 4), ("kubeconfig", "paths", "a", 0), ("prometheus_url", "string", "b", 4)],
)
def test_an_ini_option_counts_like_a_flag(run: Run, key: str, kind: str, value: str, expected: int) -> None:
    Path("e2e/conftest.py").write_text(f"def pytest_addoption(parser):\n    parser.addini({key!r}, '', {kind!r})\n")
    Path("pytest.ini").write_text(f"[pytest]\n{key} = {value}")
    code, output = run(ALLOW, body="pass")
    assert (code, "is ambiguous" in output) == (expected, bool(expected))


@pytest.mark.parametrize(
    ("file", "named", "refused"), [("b", "", True), ("a", "", False), ("b", "--evenkeel-context=fake", False)]
)
def test_the_projects_client_must_agree_or_be_overruled(run: Run, file: str, named: str, refused: bool) -> None:
    body = f"import kubernetes; kubernetes.config.load_kube_config({file!r}); chaos.assert_survives('zone-outage')"
    _, output = run(f"{ALLOW} {named} --tb=line", body=body)
    assert ("is ambiguous" in output, "could not be tested" in output) == (refused, not refused)


def test_the_options_that_a_skip_suggests_work_with_a_conftest_in_testpaths(run: Run) -> None:
    Path("conftest.py").rename("e2e/conftest.py")
    Path("pytest.ini").write_text("[pytest]\ntestpaths = e2e")
    suggested = run("")[1].partition("permit that with ")[2].splitlines()[0]
    code, output = run(suggested.replace("NAME", "fake"), body="pass")
    assert (code, "1 passed" in output) == (pytest.ExitCode.OK, True)
