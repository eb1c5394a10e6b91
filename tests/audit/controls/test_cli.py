"""The command line: every usage error is one clear line with exit code 4, and leaves no partial output."""

from __future__ import annotations

import io
import json
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from evenkeel.audit.catalogue import render_markdown
from evenkeel.cli import main as program

GOOD = """apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
"""
ONE_REPLICA = GOOD.replace("replicas: 2", "replicas: 1")


class CliResult:
    def __init__(self, code: object, out: str, err: str) -> None:
        self.code = code
        self.out = out
        self.err = err


Run = Callable[..., CliResult]


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path) -> Run:
    def call(*arguments: str) -> CliResult:
        monkeypatch.setattr(sys, "argv", ["evenkeel", *arguments])
        with pytest.raises(SystemExit) as exit_info:
            program.main()
        captured = capsys.readouterr()
        return CliResult(exit_info.value.code, captured.out, captured.err)

    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", "nowhere")
    (tmp_path / "good.yaml").write_text(GOOD)
    (tmp_path / "one.yaml").write_text(ONE_REPLICA)
    (tmp_path / "broken.yaml").write_text("a: 1\nb: [1\nc: 2\n")
    (tmp_path / "empty").mkdir()
    (tmp_path / "kubeconfig").write_text(
        "apiVersion: v1\nkind: Config\ncurrent-context: x\n"
        "contexts: [{name: x, context: {cluster: x, user: x}}]\n"
        'clusters: [{name: x, cluster: {server: "https://127.0.0.1:1"}}]\nusers: [{name: x, user: {token: abc}}]\n'
    )
    (tmp_path / "waivers.yaml").write_text(
        "waivers: [{control: APP-112, justification: j, owner: o, expires: 2030-01-01}]\n"
    )
    (tmp_path / "profile.yaml").write_text("min_replica: 3\n")
    return call


def test_nothing_failed_is_exit_code_0(run: Run) -> None:
    result = run("audit", "good.yaml", "--controls", "APP-01")
    assert (result.code, result.err) == (0, "")
    assert "1 control passed" in result.out


def test_without_options_the_current_context_is_audited(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", "kubeconfig")
    result = run("audit")
    assert (result.code, result.out) == (4, "")
    assert "cluster 'x' at https://127.0.0.1:1 can't be reached" in result.err


def test_a_failed_control_is_exit_code_1_and_names_file_and_line(run: Run) -> None:
    result = run("audit", "one.yaml", "--controls", "APP-01")
    assert result.code == 1
    assert "one.yaml:5" in result.out
    assert "shop/web" in result.out


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("audit",), "nothing to check: give a PATH"),
        (("audit", "--bogus"), "No such option: --bogus"),
        (("bogus",), "No such command 'bogus'"),
        (("audit", "nowhere"), "nowhere: no such file or directory"),
        (("audit", "good.yaml", "--output", "xml"), "--output xml: choose text, json"),
        (("audit", "good.yaml", "--controls", "APP-1"), "unknown control 'APP-1' (did you mean APP-01?)"),
        (("audit", "good.yaml", "--profile", "manged"), "did you mean managed"),
        (("audit", "good.yaml", "--policy", "profile.yaml"), "unknown key 'min_replica'"),
        (("audit", "good.yaml", "--policy", "waivers.yaml"), "unknown control 'APP-112'"),
        (("audit", "good.yaml", "--policy", "none.yaml"), "none.yaml: No such file"),
        (("audit", "good.yaml", "--kubeconfig", "kubeconfig"), "only one of these can be checked"),
        (("audit", "--kubeconfig", "none"), "/none: No such file or directory"),
        (("audit", "--kubeconfig", "kubeconfig", "--context", "y"), "no context 'y'; choose from x"),
        (("audit", "--kubeconfig", "kubeconfig"), "https://127.0.0.1:1 can't be reached: Connection refused"),
        (("audit", "--snapshot", "good.yaml"), "good.yaml: not a snapshot"),
        (("audit", "--cluster", "moon"), "--cluster moon: choose kind, kubeconfig or lab"),
        (("cluster", "snapshot", "out.gz", "--kubeconfig", "kubeconfig"), "can't be reached"),
        (("explain", "APP-113"), "unknown id 'APP-113' (did you mean APP-13"),
    ],
    ids=lambda part: " ".join(part) if isinstance(part, tuple) else "",
)
def test_usage_error_is_one_line_and_exit_code_4(run: Run, arguments: tuple[str, ...], message: str) -> None:
    result = run(*arguments)
    assert result.code == 4
    assert message in result.err
    assert result.err.startswith("ERROR: ")
    assert result.err.count("\n") == 1
    assert result.out == ""


def test_broken_file_is_reported_and_others_are_evaluated_with_exit_code_4(run: Run) -> None:
    result = run("audit", "broken.yaml", "one.yaml", "--controls", "APP-01")
    assert result.code == 4
    assert result.err.startswith("ERROR: broken.yaml:3: broken YAML")
    assert "one.yaml:5" in result.out


def test_broken_file_prevents_a_pass(run: Run) -> None:
    result = run("audit", "broken.yaml", "good.yaml", "--controls", "APP-01", "--output", "json")
    assert result.code == 4
    document = json.loads(result.out)
    assert document["summary"]["verdict"] != "pass"
    assert document["problems"][0].startswith("broken.yaml:3")


def test_no_objects_is_exit_code_5(run: Run) -> None:
    assert run("audit", "empty").code == 5


def test_json_is_the_content_of_run_json_and_nothing_else(run: Run) -> None:
    result = run("audit", "one.yaml", "--controls", "APP-01,APP-12", "--output", "json")
    document = json.loads(result.out)
    assert result.err == ""
    assert document["schema"] == "evenkeel.run/v1"
    assert document["summary"]["exit_code"] == result.code == 1
    finding = document["controls"][0]["findings"][0]
    assert (finding["object"], finding["path"], finding["line"]) == ("Deployment shop/web", "spec.replicas", 5)


def test_run_directory_gets_the_same_json(run: Run, tmp_path: Path) -> None:
    result = run("audit", "one.yaml", "--controls", "APP-01", "--output", "json", "--run-dir", "out")
    written = json.loads((tmp_path / "out" / "run.json").read_text())
    assert written == json.loads(result.out)
    assert written["summary"]["exit_code"] == 1


def test_invalid_object_is_reported_with_exit_code_4(run: Run, tmp_path: Path) -> None:
    (tmp_path / "typed.yaml").write_text(GOOD + "---\n" + GOOD.replace("replicas: 2", 'replicas: "2"'))
    result = run("audit", "typed.yaml", "--controls", "APP-01")
    assert result.code == 4
    assert "typed.yaml:11: Deployment shop/web: spec.replicas: expected int" in result.err


def test_unknown_fails_only_when_strict(run: Run, tmp_path: Path) -> None:
    """The result is unknown for a Service whose pods an operator may create."""
    service = "apiVersion: v1\nkind: Service\nmetadata: {name: s}\nspec: {selector: {a: b}, ports: [{port: 1}]}\n"
    kafka = "apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: k}\n"
    (tmp_path / "both.yaml").write_text(f"{service}---\n{kafka}---\n{ONE_REPLICA}")
    arguments = ("audit", "both.yaml", "--controls", "ACC-01")
    assert run(*arguments).code == 0
    assert run(*arguments, "--strict").code == 1


def test_manifests_are_read_from_standard_input(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(ONE_REPLICA.encode())))
    result = run("audit", "-", "--controls", "APP-01")
    assert result.code == 1
    assert "standard input:5" in result.out


def test_explain_shows_reason_check_remedy_and_source(run: Run) -> None:
    result = run("explain", "app-13")
    assert result.code == 0
    for word in ("APP-13", "why:", "check:", "remedy:", "source:", "test:"):
        assert word in result.out


def test_generated_controls_page_is_up_to_date() -> None:
    page = Path(__file__).parents[3] / "docs" / "reference" / "controls.md"
    assert render_markdown() == page.read_text(), "run: python -m evenkeel.cli.generate"
