"""A repository can't run a program, reach outside itself, leak a Secret, exhaust memory or forge a derived fact."""

from __future__ import annotations

import ast
import base64
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from evenkeel.base.inputs import bounded_file, programs, work_tree
from evenkeel.base.inputs.bounded_yaml import YamlLimitError
from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.kube.objects.base import INTERNAL_PREFIX
from evenkeel.kube.snapshot import manifests
from tests.audit.regressions.test_base import application, git
from tests.base.profile.shop import evenkeel
from tests.sources.conftest import renderers  # noqa: F401
from tests.sources.files import write
from tests.sources.test_environments import CHART

ROOT = Path(__file__).parents[3]
FRAGILE = application(replicas=1)
SECRET = "Zq7canary9Xw"


@pytest.fixture(autouse=True)
def checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write(tmp_path, {"repo/deploy/web.yaml": FRAGILE, "outside/web.yaml": application("outside-canary", 1)})
    monkeypatch.chdir(tmp_path / "repo")
    git("init")


def contents(directory: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in directory.rglob("*") if file.is_file()}


@pytest.mark.integration
@pytest.mark.parametrize("command", [["audit"], ["fix"], ["audit", "--base=HEAD"]])
def test_a_committed_git_directory_runs_nothing(tmp_path: Path, command: list[str]) -> None:
    remote = f'[remote "origin"]\nurl = .\npromisor = true\nuploadpack = "touch {tmp_path}/ran; false"\n'
    config = f"[core]\nrepositoryformatversion = 1\nbare = true\n[extensions]\npartialClone = origin\n{remote}"
    write(Path("deploy"), {"HEAD": "1" * 40, "config": config, "objects/x": "", "refs/x": ""})
    git("add", "--all")
    git("commit", "--message=planted")
    assert evenkeel(*command, "deploy").exit_code in (0, 1)
    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize("entry", ["", ".", "deploy/.."])
def test_a_relative_entry_of_path_finds_no_program(entry: str, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("helm").touch(mode=0o755)
    monkeypatch.setenv("PATH", f"{entry}:/nonexistent")
    assert programs.find("helm") is None


def test_a_program_gets_none_of_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TOKEN", SECRET)
    with programs.workspace() as directory:
        assert SECRET not in programs.run(Path("/usr/bin/env"), [], directory, network=True).read_text()


@pytest.mark.integration
@pytest.mark.parametrize("code", ["import subprocess", "import os\n\nos.system('')", "import os\n\nos.execv('', [])"])
def test_lint_refuses_another_way_to_start_a_program(code: str) -> None:
    command = [sys.executable, "-m", "ruff", "check", "--no-cache", "--stdin-filename=evenkeel/sources/new.py"]
    result = subprocess.run(command, cwd=ROOT, input=code, capture_output=True, text=True, check=False)
    assert "programs.run" in result.stdout or "process without a shell" in result.stdout


def test_the_code_that_reads_repositories_opens_no_file_by_itself() -> None:
    """The exceptions read what Evenkeel ships, what it wrote to a temporary directory, or a checked archive."""
    allowed = {
        "kube/snapshot/role.py",
        "kube/snapshot/saved.py",
        "sources/archives.py",
        "sources/chart_files.py",
        "sources/sandbox.py",
    }
    opening = set()
    for package in ("sources", "kube/snapshot", "audit/regressions", "audit/fixing", "model/impact"):
        assert (ROOT / "evenkeel" / package).is_dir()
        for file in (ROOT / "evenkeel" / package).rglob("*.py"):
            calls = (node.func for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, ast.Call))
            for owner, _, name in (ast.unparse(call).rpartition(".") for call in calls):
                is_checked = name == "read_text" and owner in ("", "bounded_file", "plain", "detection")
                if name in ("open", "read_text", "read_bytes") and not is_checked:
                    opening.add(file.relative_to(ROOT / "evenkeel").as_posix())
    assert opening <= allowed


@pytest.mark.integration
@pytest.mark.parametrize(
    ("link", "target", "command"),
    [
        ("app", "../outside", "audit app"),
        ("app", "../outside", "audit app/web.yaml"),
        ("app", "../outside", "fix app --write"),
        ("app", "../outside", "audit app --root app"),
        ("app", "../outside", "audit app --zone a"),
        ("app", ".git", "audit app"),
        ("link.yaml", "../outside/web.yaml", "audit deploy --values link.yaml"),
        ("link.yaml", "../outside/web.yaml", "audit deploy --policy link.yaml"),
        ("evenkeel.yaml", "../outside/web.yaml", "audit deploy"),
        ("link.yaml", "../outside/web.yaml", "audit deploy --if link.yaml"),
        ("link.yaml", "../outside/web.yaml", "audit deploy --since link.yaml"),
        ("link.yaml", "../outside/web.yaml", "audit --snapshot link.yaml"),
        ("ci", "../outside", "audit deploy --dependencies ci/web.yaml"),
        ("out", "../outside", "audit deploy --run-dir out/run"),
        ("out", "../outside/absent", "audit deploy --run-dir out"),
    ],
)
def test_a_link_out_of_the_tree_is_a_clear_error(tmp_path: Path, link: str, target: str, command: str) -> None:
    Path(link).symlink_to(target)
    before = contents(tmp_path / "outside")
    result = evenkeel(*command.split())
    assert result.exit_code == 4
    assert f"the link {link} leaves the repository" in result.stderr
    assert "outside-canary" not in result.stdout + result.stderr
    assert contents(tmp_path / "outside") == before


@pytest.mark.integration
def test_no_report_is_written_through_a_link_in_the_run_directory(tmp_path: Path) -> None:
    git("add", "--all")
    git("commit", "--message=base")
    Path("out").mkdir()
    for name in ("run.json", "summary.md", "changes.md", "changes.json"):
        Path("out", name).symlink_to(tmp_path / "outside/web.yaml")
    Path("out/allure-results").symlink_to(tmp_path / "outside")
    before = contents(tmp_path / "outside")
    evenkeel("audit", "deploy", "--base=HEAD", "--run-dir=out")
    assert contents(tmp_path / "outside") == before


@pytest.mark.integration
def test_a_link_is_followed_within_the_root_that_the_user_trusts(tmp_path: Path) -> None:
    Path("deploy/other.yaml").symlink_to("../../outside/web.yaml")
    assert "outside-canary" in evenkeel("audit", "deploy", f"--root={tmp_path}").stdout


def test_links_within_the_tree_and_the_users_own_links_are_followed(tmp_path: Path) -> None:
    Path("inner").symlink_to("deploy")
    (tmp_path / "own").symlink_to("repo")
    assert bounded_file.read_text(tmp_path / "own/inner/web.yaml") == FRAGILE


def test_a_link_of_the_tree_is_checked_wherever_it_is_in_a_chain(tmp_path: Path) -> None:
    Path("self").symlink_to(".")
    Path("out").symlink_to("../outside")
    (tmp_path / "own").symlink_to("repo/out")
    for path in (Path("self/../outside/web.yaml"), tmp_path / "own/web.yaml"):
        with pytest.raises(work_tree.LinkError):
            work_tree.resolve(path)


def generator(field: str) -> str:
    return f"secretGenerator: [{{name: s, {field}}}]"


def template(action: str) -> dict[str, str | bytes]:
    return {"Chart.yaml": CHART, "values.yaml": f"db: {{login: {SECRET}}}", "templates/a.yaml": action}


LEAKS: dict[str, dict[str, str | bytes]] = {
    "invalid UTF-8": {"kustomization.yaml": generator("envs: [s.env]"), "s.env": f"A={SECRET}".encode() + b"\xe9"},
    "a literal without a key": {"kustomization.yaml": generator(f"literals: [{SECRET}]")},
    "a repeated key": {"kustomization.yaml": generator("envs: [s.env]"), "s.env": f"{SECRET}=\n{SECRET}=\n"},
    "a wrong tag": {
        "kustomization.yaml": "resources: [s.yaml]",
        "s.yaml": f"apiVersion: v1\nkind: Secret\nmetadata: {{name: s}}\nstringData: {{a: !!int {SECRET}}}",
    },
    "an undefined alias": {
        "kustomization.yaml": "resources: [s.yaml]",
        "s.yaml": f"apiVersion: v1\nkind: Secret\nmetadata: {{name: s}}\nstringData:\n  a: *{SECRET}",
    },
    "a default under a harmless key": template("{{ fail .Values.db.login }}"),
    "base64": template("{{ fail (b64enc .Values.db.login) }}"),
    "upper case": template("{{ fail (upper .Values.db.login) }}"),
    "a part": template("{{ fail (trunc 9 .Values.db.login) }}"),
}


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize("name", LEAKS)
def test_the_error_of_a_renderer_has_no_secret(name: str) -> None:
    write(Path("app"), LEAKS[name])
    output = evenkeel("audit", "app", "--output=json").stdout.lower()
    assert " failed at " in output
    for form in (SECRET[:7], base64.b64encode(SECRET.encode()).decode(), " ".join(map(str, SECRET[:4].encode()))):
        assert form.lower() not in output


@pytest.mark.parametrize("item", ["*a", '{"k":*a}'])
def test_aliases_of_a_long_string_are_limited(item: str) -> None:
    text = f"a: &a {'x' * 100_000}\npadding: [{'1, ' * 1000}]\nb: [{', '.join([item] * 1000)}]"
    with pytest.raises(YamlLimitError):
        list(load_documents(text))


@pytest.mark.parametrize("api_version", ["apps/v1", "example.com/v1"])
def test_internal_labels_and_annotations_are_dropped_from_the_input(api_version: str) -> None:
    forged = {f"{INTERNAL_PREFIX}scales": "Deployment/checkout", "own": "kept"}
    deployment = next(yaml.safe_load_all(FRAGILE)) | {"apiVersion": api_version}
    deployment["metadata"] |= {"labels": forged, "annotations": forged | {"evenkeel.dev/runs-pods": "false"}}
    reader = manifests.Reader()
    reader.add_document(deployment, "web.yaml", 1)
    (obj,) = [*reader.other_objects, *(parsed for objects in reader.objects.values() for parsed in objects)]
    assert (obj.labels, set(obj.annotations)) == ({"own": "kept"}, {"own", "evenkeel.dev/runs-pods"})


ENCRYPTED = "ENC[AES256_GCM,data:AQ==,iv:AQ==,tag:AQ==,type:bool]"
HEALTHY_CHART = {"Chart.yaml": CHART, "templates/a.yaml": application()}
UNREADABLE: dict[str, dict[str, str]] = {
    "values of SOPS": HEALTHY_CHART | {"values-prod.yaml": f"pdb: {{enabled: '{ENCRYPTED}'}}\nsops: {{}}"},
    "defaults of SOPS": HEALTHY_CHART | {"values.yaml": f"highAvailability: {ENCRYPTED}\nsops: {{}}"},
    "secrets beside a chart": HEALTHY_CHART | {"secrets.yaml": f"replicaCount: {ENCRYPTED}\nsops: {{}}"},
    "a password beside a chart": HEALTHY_CHART | {"db.yaml": f"password: {ENCRYPTED.replace('bool', 'str')}"},
    "values of Ansible Vault": HEALTHY_CHART | {"values-prod.yaml": "$ANSIBLE_VAULT;1.1;AES256\n3030"},
    "a manifest of git-crypt": {"a.yaml": application(), "b.yaml": "\0GITCRYPT\0abc"},
    "a manifest of SOPS": {
        "a.yaml": application(),
        "b.yaml": f"apiVersion: {ENCRYPTED}\nkind: {ENCRYPTED}\nspec:\n  replicas: {ENCRYPTED}",
    },
    "defaults that fail beside values for development": {
        **HEALTHY_CHART,
        "templates/b.yaml": '# {{ required "needed" .Values.a }}',
        "values-dev.yaml": "a: 1",
    },
}


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize("name", UNREADABLE)
def test_what_cannot_be_read_does_not_pass(name: str) -> None:
    write(Path("app"), UNREADABLE[name])
    result = evenkeel("audit", "app", "--strict")
    assert result.exit_code == 1, result.stdout
    assert "not evaluated" in result.stdout.lower()


CRON_JOB = """\
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "@daily"
  jobTemplate:
    spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never, containers: [{name: a, image: "a:1"}]}}}
"""
UNKNOWN_OPERATOR = "{apiVersion: example.com/v1, kind: FooCluster, metadata: {name: a}, spec: {replicas: 3}}"


@pytest.mark.integration
@pytest.mark.parametrize("manifest", [CRON_JOB, UNKNOWN_OPERATOR, application(replicas=0).partition("---")[0]])
def test_a_run_that_evaluated_no_service_neither_passes_nor_exits_with_zero(manifest: str) -> None:
    Path("deploy/web.yaml").write_text(manifest)
    result = evenkeel("audit", "deploy")
    assert result.exit_code == 5
    assert "PASS" not in result.stdout


@pytest.mark.integration
def test_an_environment_of_jobs_does_not_fail_beside_one_with_services() -> None:
    write(Path("app"), {"prod-eu/web.yaml": application(), "prod-us/job.yaml": CRON_JOB})
    assert evenkeel("audit", "app").exit_code == 0
