"""The test that comes with a weakness is short, uses only the public API, and can't be written by the application."""

from __future__ import annotations

import ast
import dataclasses
import inspect
import shlex
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from typer.testing import CliRunner

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage, Weakness, WeaknessKind
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.prove.judge import reproducers
from evenkeel.chaos.prove.judge.diagnosis import diagnose
from evenkeel.chaos.prove.judge.trial import Occurrence, Requests
from evenkeel.chaos.prove.plan.model import FaultKind
from evenkeel.chaos.prove.plan.scenarios import PAUSE_S, PROCEDURES, Hits
from evenkeel.cli import run
from evenkeel.testing import Chaos
from evenkeel.testing.clients import Figures
from tests.chaos.prove.applications import application, service
from tests.chaos.prove.trials import Failing, fault, journey, old_pod, requests, trial

WEB, DB = "shop/web", "shop/db"
SHOP = application(service(WEB, replicas=2), service(DB), calls=f"{WEB}>{DB}")
PAGE = requests(WEB)
MAX_LINES = 27
EVIDENCE = "39 of 142 requests GET / (kept alive) failed (status 503), until 9 s after a new pod was Ready"


def source(kind: WeaknessKind, of: FaultKind, evidence: str = EVIDENCE, **fields: Any) -> str:
    [test] = fault(of, f"{WEB}>{DB}" if PROCEDURES[of].hits in (Hits.CALL, Hits.DEPENDENCY) else WEB).tests
    weakness = Weakness(kind, WEB, test.dependency, evidence)
    return reproducers.source(SHOP, Occurrence(weakness=weakness, test=test, **fields), Settings(context="kind"))


def calls_of_chaos(tree: ast.AST) -> list[tuple[str, ast.Call]]:
    calls = [(ast.unparse(node.func), node) for node in ast.walk(tree) if isinstance(node, ast.Call)]
    return [(name.removeprefix("chaos."), call) for name, call in calls if name.startswith("chaos.")]


@pytest.mark.parametrize("of", PROCEDURES)
def test_each_weakness_gets_a_short_test_that_fits_the_public_api(of: FaultKind) -> None:
    without_client = (WeaknessKind.COUPLED_LIVENESS, WeaknessKind.RESTARTS, WeaknessKind.COUPLED_START)
    for kind in WeaknessKind:
        clients: list[Requests | None] = [None] if kind in without_client else [PAGE, journey()]
        for text in (source(kind, of, requests=client, watch_s=watch_s) for client in clients for watch_s in (0, 30)):
            tree = ast.parse(text)
            imported = {node.module for node in tree.body if isinstance(node, ast.ImportFrom)}
            imported |= {alias.name for node in tree.body if isinstance(node, ast.Import) for alias in node.names}
            assert imported <= {"evenkeel.testing", "os", "time"}, text
            assert len(text.splitlines()) <= MAX_LINES, text
            names = [node for node in ast.walk(tree) if isinstance(node, ast.Name)]
            api = {alias.name for node in tree.body if isinstance(node, ast.ImportFrom) for alias in node.names}
            bound = {"chaos", "max", *api, *imported, *(n.id for n in names if isinstance(n.ctx, ast.Store))}
            assert {node.id for node in names} <= bound, text
            for name, call in calls_of_chaos(tree):
                named = {str(keyword.arg): keyword.value for keyword in call.keywords}
                inspect.signature(getattr(Chaos, name)).bind(None, *call.args, **named)


@pytest.mark.parametrize("hostile", ['"""\nimport os\n"""', '\\"); import os  # ', "\\", "\r\x00\ud800\u2028{body}"])
def test_the_errors_of_an_application_do_not_become_code(hostile: str) -> None:
    def shape(text: str) -> list[type]:
        generated = source(WeaknessKind.STATE_LOST, Stage.GONE, text, requests=PAGE, error=text)
        return [type(node) for node in ast.walk(ast.parse(generated.encode()))]

    assert shape(hostile) == shape("status 401")


def test_an_outage_that_no_client_of_the_run_has_measured_gets_a_test_that_can_fail() -> None:
    calls = calls_of_chaos(ast.parse(source(WeaknessKind.LIMIT_EXCEEDED, Scenario.NODE)))
    assert [name for name, _ in calls] == ["assert_survives"]


@pytest.mark.parametrize(
    ("folder", "code"), [(".", "os.path.abspath('journeys.py::pay')"), ("/elsewhere", "'/elsewhere/journeys.py::pay'")]
)
def test_a_journey_is_found_from_the_folder_of_the_test_and_in_another_clone(folder: str, code: str) -> None:
    client = dataclasses.replace(journey(), journey=f"{Path(folder).absolute()}/journeys.py::pay")
    tree = ast.parse(source(WeaknessKind.WORK_LOST, Stage.GONE, requests=client))
    assert ast.unparse(dict(calls_of_chaos(tree))["journey"].args[0]) == code


def test_the_command_disrupts_no_other_cluster_or_namespace_than_the_run() -> None:
    command = reproducers.pytest_command(Settings(kubeconfig="kubeconfig", context="a", namespace="shop"), "tests")
    assert {"--kubeconfig=kubeconfig", "--context=a", "--namespace=shop"} <= set(command.split())
    assert "--accept-outage" not in command


def test_a_stuck_worker_is_judged_by_the_work_that_is_submitted_after_the_fault() -> None:
    [*_, test] = ast.parse(source(WeaknessKind.NO_RECOVERY, Stage.GONE, requests=journey(), is_stalled=True)).body
    assert isinstance(test, ast.FunctionDef)
    during, after = (ast.unparse(statement) for statement in test.body)
    assert ("lost" in during, "chaos.fault" in after) == (False, False)
    assert after.endswith("\n    assert later.lost == 0"), "within the block, and so before the journey's clean-up"


@pytest.mark.parametrize("is_faint", [True, False])
def test_a_rollout_in_which_few_requests_fail_is_tried_several_times(is_faint: bool) -> None:
    tree = ast.parse(source(WeaknessKind.CUT_AT_SHUTDOWN, Scenario.ROLLOUT, requests=PAGE, is_faint=is_faint))
    assert any(isinstance(node, ast.For) for node in ast.walk(tree)) is is_faint


def test_a_fault_that_does_not_always_show_the_damage_is_tried_several_times() -> None:
    text = source(WeaknessKind.NO_RECOVERY, Stage.GONE, requests=PAGE, lasts=True, is_intermittent=True)
    [loop] = [ast.unparse(node) for node in ast.walk(ast.parse(text)) if isinstance(node, ast.For)]
    assert ("chaos.fault" in loop, "eventually" in loop) == (True, True)


@pytest.mark.parametrize("is_flapping", [True, False])
def test_a_few_successes_do_not_pass_the_test_of_one_bad_replica(is_flapping: bool) -> None:
    failing = [Failing(at, at + 0.25) for at in range(40)] if is_flapping else [Failing(1)]
    text = source(WeaknessKind.NO_RECOVERY, Stage.CRASH, requests=requests(WEB, *failing), lasts=True)
    assert ("consistently(client.succeeding" in text, "import Chaos, consistently" in text) == (is_flapping,) * 2


def test_a_blackhole_lasts_well_beyond_the_time_that_it_took_to_harm_a_pod() -> None:
    blackhole = trial(fault(Stage.BLACKHOLE, f"{WEB}>{DB}"), PAGE, pods=[old_pod(WEB, unready=[24])])
    [occurrence] = diagnose(blackhole, SHOP)
    assert "time.sleep(max(36, probes_s + 3))" in reproducers.source(SHOP, occurrence, Settings())


@pytest.mark.parametrize("of", [Stage.BLACKHOLE, Stage.SLOW, Stage.DNS, Stage.GONE])
@pytest.mark.parametrize("kind", [WeaknessKind.COUPLED_LIVENESS, WeaknessKind.RESTARTS, WeaknessKind.COUPLED_READINESS])
def test_the_test_of_a_probe_injects_only_once_the_probe_runs(kind: WeaknessKind, of: Stage) -> None:
    text = source(kind, of, requests=PAGE)
    assert text.index('chaos.wait_for_container_probes("deployment/shop/web")') < text.index("chaos.fault(")


def test_a_new_pod_gets_its_time_without_the_dependency_only_once_it_has_started() -> None:
    text = source(WeaknessKind.NO_RECOVERY, Stage.AWAY_AT_START, requests=PAGE, lasts=True)
    assert text.index("fault.wait_for_new_pods()") < text.rindex("time.sleep(") < text.index("fault.stop()")


def test_damage_that_showed_late_is_watched_for_beyond_that_time() -> None:
    text = source(WeaknessKind.NO_RECOVERY, Stage.GONE, requests=PAGE, lasts=True, watch_s=40)
    assert "consistently(client.succeeding, for_s=60," in text


@pytest.mark.parametrize("proof_s", [0.5, 4.8])
def test_a_burst_meets_the_lost_responses_however_long_the_fault_took_to_prove(proof_s: float) -> None:
    client = journey()
    text = source(WeaknessKind.WORK_LOST, Stage.LOST_RESPONSES, requests=client, bursts=[client.journey])
    [pause, *_] = [line.strip() for line in text.splitlines() if "time.sleep" in line]
    clock = Mock(monotonic=lambda: 100 + proof_s)
    eval(pause, {"time": clock, "fault": Mock(times=Mock(injected=100))})  # noqa: S307
    [slept_s] = clock.sleep.call_args.args
    assert proof_s + slept_s == pytest.approx(PAUSE_S)
    assert text.index(pause) < text.index(".burst()")


def test_equally_named_services_of_two_namespaces_get_their_own_files() -> None:
    both = application(service(WEB), service("admin/web"))
    assert (
        len({reproducers.file_name(both, Weakness(WeaknessKind.RESTARTS, name, "", "")) for name in both.services}) == 2
    )


@pytest.mark.parametrize(
    ("limit_s", "failures", "passes"), [(0, 0, True), (0, 1, False), (0.2, 0, True), (2, 1, True), (2, 8, False)]
)
def test_the_test_of_a_limit_passes_once_the_limit_is_met(limit_s: float, failures: int, passes: bool) -> None:
    calls = [Call("GET /", n / 2, 0.01, "refused" if 10 <= n < 10 + failures else "") for n in range(40)]
    tree = ast.parse(source(WeaknessKind.LIMIT_EXCEEDED, Scenario.POD, requests=requests("web"), limit_s=limit_s))
    [condition] = [ast.unparse(node.test) for node in ast.walk(tree) if isinstance(node, ast.Assert)]
    assert eval(condition, {"client": Figures("web", lambda _: CallHistory.of(calls))}) is passes  # noqa: S307


def test_the_command_for_an_environment_creates_a_cluster_and_runs_only_that_test(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    weakness = Weakness(WeaknessKind.CUT_AT_SHUTDOWN, WEB, "", EVIDENCE)
    occurrence = Occurrence(weakness=weakness, test=fault(Scenario.ROLLOUT, WEB).tests[0], requests=PAGE)
    settings = Settings(cluster="kind", context="kind-evenkeel", environment="staging", run_directory=str(tmp_path))
    file = tmp_path / reproducers.file_name(SHOP, weakness)
    file.parent.mkdir()
    file.write_text(reproducers.source(SHOP, occurrence, settings))
    command = str(ast.get_docstring(ast.parse(file.read_text()))).splitlines()[-1]
    monkeypatch.setattr("evenkeel.cli.environment_run.execute", execute := Mock(return_value=0))
    assert CliRunner().invoke(run.app, shlex.split(command, comments=True)[2:]).exit_code == 0
    [request] = execute.call_args.args
    assert (request.only_suites, [path.resolve() for path in request.night.tests]) == (True, [file])
