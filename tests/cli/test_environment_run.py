"""`evenkeel run --environment` installs what is declared, only into its own cluster, and passes only what it tested."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from unittest.mock import MagicMock, Mock

import msgspec
import pytest

from evenkeel.audit import opening
from evenkeel.base.profile import ProfileError, on_kind
from evenkeel.base.result import model
from evenkeel.base.result import plan as plans
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import Verdict
from evenkeel.base.result.verdict import decide
from evenkeel.chaos import installer
from evenkeel.chaos.context.settings import Settings
from evenkeel.cli import environment_run
from evenkeel.cli.environment_results import complete, has_own_result
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.kind import prometheus, startup
from evenkeel.kube.clusters.kind.startup import Cause
from evenkeel.kube.clusters.nodes.engine import Engine
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import RestError
from evenkeel.sources.declared import declaration, installation
from evenkeel.sources.repository import RenderOptions
from tests.sources.conftest import renderers  # noqa: F401
from tests.sources.test_declared import SHOP, WEB
from tests.sources.test_environments import CHART, deployment, read, write
from tests.sources.test_gating import ROBUST
from tests.sources.test_proposals import flux_bootstrap

SECRET = "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: hunter2hunter2}}"
HOOK = """{apiVersion: v1, kind: Pod, metadata: {name: migrate, annotations: {helm.sh/hook: pre-install}},
spec: {containers: [{name: a, image: "migrate:1"}]}}"""
COMMAND = "--cluster=kind --environment=staging --allow-disruption"


def plan(root: Path, environment: str, files: dict[str, str]) -> installation.Installation:
    write(root, files | {".git/HEAD": "", "evenkeel.yaml": f"environments: {{staging: {environment}}}"})
    found = declaration.find([root], RenderOptions())
    assert found is not None
    return installation.plan(found, "staging")


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_values_for_kind_reach_helm_and_not_the_audit(tmp_path: Path) -> None:
    environment = "{chart: shop, release: web, namespace: a, set: {web.count: 5}, kind: {set: {web.count: 2}}}"
    planned = plan(tmp_path, environment, SHOP | {"shop/templates/hook.yaml": HOOK})
    [step] = planned.steps
    assert step.release is not None
    assert (step.release.set_values, planned.namespaces) == (("web.count=2",), ["a"])
    assert "migrate:1" in step.images
    assert [workload.spec.replicas for workload in read(tmp_path)[0].snapshot.list_objects(Deployment)] == [5]


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize(("template", "is_installed"), [(HOOK, True), ('{{ fail "no" }}', False)])
def test_a_chart_without_lasting_objects_is_installed_or_is_a_gap(
    tmp_path: Path, template: str, is_installed: bool
) -> None:
    files = {"c/Chart.yaml": CHART, "c/templates/hook.yaml": template, "a.yaml": WEB}
    step = plan(tmp_path, "{sources: [{chart: c}, {files: a.yaml}]}", files).steps[0]
    assert (step.release is not None, bool(step.gaps)) == (is_installed, not is_installed)


def test_only_the_containers_of_a_pod_have_a_pull_policy() -> None:
    custom = {"spec": {"plugins": [{"name": "a", "image": "a"}], "pod": {"containers": [{"name": "b", "image": "b"}]}}}
    assert [container["image"] for container in installation.containers(custom)] == ["a", "b"]
    assert [container["image"] for container in installation.pod_containers(custom)] == ["b"]


def test_the_installer_keeps_waiting_after_a_failed_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {
        "Rest": Mock(),
        "kubectl": lambda *_, **__: Mock(returncode=0),
        "POLL_S": 0,
        "STEADY_S": 0,
    }.items():
        monkeypatch.setattr(installer, name, value)
    monkeypatch.setattr(startup, "read", Mock(side_effect=[RestError("etcd has no leader"), startup.State()]))
    assert installer.Installer(plan(tmp_path, "{files: a.yaml}", {"a.yaml": WEB}), Mock(), (), Mock()).install() == []


@pytest.mark.parametrize("addons", [(), ("Deployment kube-system/metrics-server",)])
def test_the_installer_does_not_wait_for_an_add_on_that_starts_beside_the_application(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, addons: tuple[str, ...]
) -> None:
    for name, value in {"Rest": Mock(), "kubectl": lambda *_, **__: Mock(returncode=0), "TIMEOUT_S": -1}.items():
        monkeypatch.setattr(installer, name, value)
    pending = {"Deployment kube-system/metrics-server": startup.Pending()}
    monkeypatch.setattr(startup, "read", lambda _: Mock(pending=lambda: pending))
    planned = plan(tmp_path, "{files: a.yaml}", {"a.yaml": WEB})
    assert bool(installer.Installer(planned, Mock(), (), Mock(), addons).install()) != bool(addons)


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize(
    ("template", "waits"),
    [
        (SECRET, False),
        ("{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: a}}", True),
        ('{{ if .Capabilities.APIVersions.Has "metrics.k8s.io/v1beta1" }}# an autoscaler{{ end }}', True),
    ],
)
def test_only_an_environment_that_cannot_notice_it_starts_beside_metrics_server(
    tmp_path: Path, template: str, waits: bool
) -> None:
    planned = plan(tmp_path, "{chart: shop, set: {web.count: 2}}", SHOP | {"shop/templates/other.yaml": template})
    assert installer.may_need_addons(planned) == waits


@pytest.mark.parametrize("waits", [True, False])
def test_the_application_starts_after_dns_and_the_add_ons_before_any_test(
    monkeypatch: pytest.MonkeyPatch, waits: bool
) -> None:
    new = Mock(**{"install.return_value": []})
    for name in ("Rest", "kind", "monitors", "admit_clients"):
        monkeypatch.setattr(environment_run, name, MagicMock())
    monkeypatch.setattr(environment_run, "Installer", lambda *_: new)
    monkeypatch.setattr(environment_run, "may_need_addons", lambda _: waits)
    environment_run._EnvironmentRun(Mock(), Mock(), "staging", MagicMock(), Mock())._install(new)
    expected = ["await_dns", *["await_addons"] * waits, "install", "await_addons"]
    assert [name for name, *_ in new.method_calls] == expected


def test_sources_for_kind_replace_the_others_and_prerequisites_are_not_tested(tmp_path: Path) -> None:
    files = {"a.yaml": WEB, "b.yaml": deployment("small"), "db.yaml": HOOK}
    kind = "{sources: [{files: b.yaml}], prerequisites: [{files: db.yaml, namespace: cloud}]}"
    planned = plan(tmp_path, f"{{files: a.yaml, kind: {kind}}}", files)
    steps = (*planned.prerequisites, *planned.steps)
    assert [document.name for step in steps for document in step.documents] == ["migrate", "small"]
    assert "cloud" not in planned.namespaces


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_a_gitops_resource_is_replaced_by_what_it_installs(tmp_path: Path) -> None:
    files = {"c/sync.yaml": flux_bootstrap("c"), "c/web.yaml": WEB}
    assert [document.kind for document in plan(tmp_path, "{flux: c}", files).steps[0].documents] == ["Deployment"]


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_values_for_kind_leave_the_files_beside_a_chart_alone(tmp_path: Path) -> None:
    environment = "{sources: [{chart: shop}, {files: a.yaml}], kind: {set: {web.count: 2}}}"
    steps = plan(tmp_path, environment, SHOP | {"a.yaml": WEB}).steps
    assert [step.release is not None for step in steps] == [True, False]


def test_values_for_kind_are_refused_without_a_chart(tmp_path: Path) -> None:
    with pytest.raises(ProfileError):
        plan(tmp_path, "{files: a.yaml, kind: {set: {a: 1}}}", {"a.yaml": WEB})


@pytest.mark.parametrize(
    ("errors", "cause"),
    [
        ('no matches for kind "Widget" in version "a.io/v1"\nensure CRDs are installed first', Cause.DEFINITION),
        ('Warning: old\nThe Secret "db" is invalid: Invalid value: "hunter2hunter2"', Cause.REJECTED),
        ("", Cause.REJECTED),
    ],
)
def test_a_failed_installer_gives_an_obstacle_without_secrets(tmp_path: Path, errors: str, cause: Cause) -> None:
    [step] = plan(tmp_path, "{files: k8s}", {"k8s/a.yaml": WEB, "k8s/b.yaml": SECRET}).steps
    [obstacle] = installer.rejections(step, errors)
    assert obstacle.cause is cause
    assert "hunter2" not in str(obstacle)


@pytest.mark.parametrize(("verdicts", "has_result"), [([Verdict.PASS], True), ([Verdict.UNKNOWN], False), ([], False)])
def test_tests_that_are_unknown_or_all_skipped_do_not_pass(verdicts: list[Verdict], has_result: bool) -> None:
    controls = [model.Control(id="APP-900", title="", verdict=verdict) for verdict in verdicts]
    assert has_own_result(model.Run(id="", started=model.timestamp(), controls=controls)) == has_result


@pytest.mark.parametrize("is_installed", [True, False])
def test_a_service_that_no_fault_has_tested_prevents_a_pass(is_installed: bool) -> None:
    tested = plans.Tested(test=plans.PlannedTest("shop/db"), at=model.timestamp(), verdict=Verdict.PASS, revision="")
    untested = plans.Untested(plans.PlannedTest("shop/web"), plans.Omission.UNSUPPORTED, "")
    planned = plans.PlanResult(tested=[tested], untested=[untested] if is_installed else [])
    result = model.Run(id="", started=tested.at, state=model.State.FINISHED, plan=planned)
    complete(result, [], [], [] if is_installed else ["shop/web"])
    assert decide(result).verdict is Verdict.UNKNOWN


@pytest.mark.parametrize(
    ("scenario", "verdict"), [(Scenario.POD, Verdict.PASS), (Scenario.CONTROL_PLANE, Verdict.UNKNOWN)]
)
def test_the_loss_of_a_control_plane_node_alone_has_not_tested_a_service(scenario: Scenario, verdict: Verdict) -> None:
    tested = plans.Tested(
        test=plans.PlannedTest("shop/web", scenario), at=model.timestamp(), verdict=Verdict.PASS, revision=""
    )
    result = model.Run(id="", started=tested.at, state=model.State.FINISHED, plan=plans.PlanResult(tested=[tested]))
    complete(result, [], [], ["shop/web"])
    assert decide(result).verdict is verdict


@pytest.mark.parametrize(("environment", "probed"), [("staging", ["staging/web"]), ("", ["staging/web", "prod/web"])])
def test_the_probes_of_other_environments_are_left_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, environment: str, probed: list[str]
) -> None:
    write(tmp_path, {"evenkeel.yaml": "probes: {staging/web: [{path: /}], prod/web: [{path: /}]}"})
    monkeypatch.setattr("evenkeel.chaos.context.settings._installed_services", lambda *_: {"staging/web"})
    settings = Settings(cluster="kind", policy=str(tmp_path / "evenkeel.yaml"), environment=environment)
    assert list(settings.load_profile().probes) == probed


@pytest.mark.parametrize(("cluster", "is_used"), [("kind", False), ("kubeconfig", True)])
@pytest.mark.parametrize(
    "line",
    [
        "probes: {shop/web: [{url: 'https://real.example/'}]}",
        "traffic: {locustfile: users.py, host: 'https://real.example'}",
        "traffic: {locustfile: users.py, host: 'https://real.example', service: shop/web}",
        "journeys: ['real.example.py::buy']",
        "prometheus: {url: 'https://real.example'}",
        "grafana: {url: 'https://real.example'}",
        "stop: {alerts: [real.example]}",
        "nodes: {power: {switch_off: 'real.example {node}', switch_on: 'up {node}', state: 'is {node}'}}",
    ],
)
def test_an_environment_on_kind_never_reaches_the_real_systems_of_the_policy(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, line: str, cluster: str, is_used: bool
) -> None:
    policy = str(write(tmp_path, {"evenkeel.yaml": line, "real.example.py": ""}) / "evenkeel.yaml")
    monkeypatch.setattr("evenkeel.chaos.context.settings._installed_services", lambda *_: {"shop/web"})
    of_faults = Settings(cluster=cluster, profile="kind", policy=policy, environment="staging").load_profile()
    of_tests = opening.read_policy(opening.InputOptions(cluster=cluster, policy=policy, environment=["staging"]), {})
    for profile in (of_faults, of_tests):
        assert ("real.example" in str(msgspec.to_builtins(profile))) == bool(on_kind.ignored(profile)) == is_used


def test_a_probed_service_is_undeclared_only_if_no_environment_has_it(tmp_path: Path) -> None:
    files = {"a.yaml": WEB, "b.yaml": "{apiVersion: v1, kind: Service, metadata: {name: cdn, namespace: shop}}"}
    planned = plan(tmp_path, "{files: a.yaml}, prod: {files: b.yaml}", files)
    assert installation.undeclared_services(planned.declaration, ["shop/cdn", "shop/old"]) == ["shop/old"]


def test_a_namespace_outside_the_scope_is_not_tested(tmp_path: Path) -> None:
    sources = "{sources: [{files: a.yaml, namespace: a}, {files: a.yaml, namespace: b}]}"
    declared = plan(tmp_path, sources, {"a.yaml": HOOK}).declaration
    assert installation.plan(declared, "staging", lambda namespace: namespace != "b").namespaces == ["a"]


def run(root: Path, arguments: str, clusters: str = "") -> tuple[int, list[str]]:
    """Run the command with a `kind` that lists these clusters and can't create one. Return the calls that it got."""
    script = f"""#!/bin/sh
        [ "$3" = --help ] && echo --retain && exit
        echo "$* $KUBECONFIG" >> {root}/calls
        [ "$1" = export ] && (seq 9999; echo "too many open files, token=hunter2hunter2") > "$5/kubelet.log"
        echo {clusters}
        [ "$1" != create ]"""
    files = {"bin/kind": script, "bin/docker": "#!/bin/sh\nexit 1", "calls": "", "k8s/web.yaml": ROBUST}
    plan(root, "{files: k8s}", files)
    for program in (root / "bin").iterdir():
        program.chmod(0o755)
    variables = os.environ | {"PATH": f"{root}/bin:{os.environ['PATH']}", "KUBECONFIG": "users-own"}
    command = [sys.executable, "-m", "evenkeel", "run", *arguments.split(), "--run-dir=out"]
    code = subprocess.run(command, cwd=root, env=variables, timeout=120, check=False).returncode
    return code, (root / "calls").read_text().splitlines()


@pytest.mark.integration
@pytest.mark.parametrize(
    ("arguments", "clusters"),
    [
        (COMMAND, "evenkeel"),
        (f"{COMMAND} --suites=k8s", ""),
        (f"{COMMAND} --locust-host=https://shop.example", ""),
        (f"{COMMAND} --locustfile={__file__}", ""),
        (f"{COMMAND} --context=kind-other", ""),
        (COMMAND.replace("=kind", "=kubeconfig"), ""),
        (COMMAND.replace("--allow-disruption", ""), ""),
        (COMMAND.replace("staging", "stage"), ""),
    ],
)
def test_nothing_is_created_or_deleted_for_an_invalid_request(tmp_path: Path, arguments: str, clusters: str) -> None:
    code, calls = run(tmp_path, arguments, clusters)
    assert (code, [call for call in calls if not call.startswith("get")]) == (4, [])


@pytest.mark.integration
def test_a_run_without_its_cluster_is_unknown_and_leaves_the_users_kubeconfig_alone(tmp_path: Path) -> None:
    code, calls = run(tmp_path, COMMAND, "other")
    assert (code, model.decode((tmp_path / "out/run.json").read_bytes()).summary.verdict) == (5, Verdict.UNKNOWN)
    assert [call.split()[0] for call in calls if "users-own" not in call] == ["get", "create", "export", "delete"]


@pytest.mark.integration
def test_a_cluster_that_does_not_start_is_kept_with_its_redacted_logs(tmp_path: Path) -> None:
    _, calls = run(tmp_path, f"{COMMAND} --keep")
    assert [call.split()[0] for call in calls if "--retain" in call or call.startswith("delete")] == ["create"]
    log = (tmp_path / "out/kind-logs/kubelet.log").read_text()
    assert "open files" in log
    assert "hunter2" not in log


@pytest.mark.integration
def test_a_dry_run_needs_no_permission_and_creates_nothing(tmp_path: Path) -> None:
    assert run(tmp_path, COMMAND.replace("--allow-disruption", "--dry-run")) == (0, ["get clusters users-own"])
    assert not (tmp_path / "out").exists()


def test_a_prometheus_that_has_exited_is_reported_with_its_own_error(tmp_path: Path) -> None:
    docker = tmp_path / "docker"
    docker.write_text("""#!/bin/sh\n[ $1 = logs ] && echo unknown-field >&2 || echo '[{"Name": "/monitor"}]'\n""")
    docker.chmod(0o755)
    with pytest.raises(ClusterError, match="unknown-field"):
        prometheus.Server(Engine(str(docker)), "monitor", [], "").require_running()


@pytest.mark.integration
def test_a_session_that_is_rejected_before_collecting_has_no_report_to_read(tmp_path: Path) -> None:
    (tmp_path / "rejecting.py").write_text("import pytest\ndef pytest_collection(): raise pytest.UsageError('no')")
    script = """
from evenkeel.cli.run_session import run
session = run(["--run-dir=out", "-prejecting"], ["elasticity"])
assert (session.exit_code, session.writer) == (4, None)
"""
    subprocess.run([sys.executable, "-c", script], cwd=tmp_path, check=True)
