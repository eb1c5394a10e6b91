"""The output and exit codes of `evenkeel prove --fault` and `evenkeel cluster heal`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.rollback import rollback
from evenkeel.chaos.safety.state import journal_path
from evenkeel.cli.main import build_app
from tests.chaos.conftest import saved_histories_give_the_live_result  # noqa: F401 - an autouse fixture
from tests.chaos.fake_api import FakeApi
from tests.chaos.safety.file_actions import remove, remove_if_gate_exists
from tests.chaos.shipped_files import FILES

pytestmark = pytest.mark.integration(simulated=True)


@pytest.fixture
def cluster_options(api: FakeApi, state: Path, quick: None, tmp_path: Path) -> list[str]:
    """Return the options that select the fake API server."""
    return [
        *("--kubeconfig", str(api.kubeconfig(tmp_path))),
        *("--context", "fake"),
        *("--profile", "lab"),
        *("--app-url", f"{api.url}/orders"),
    ]


def evenkeel(*arguments: str) -> Result:
    return CliRunner().invoke(build_app(list(arguments)), list(arguments))


def test_list_names_every_experiment_its_fault_and_its_targets() -> None:
    result = evenkeel("explain", "faults")
    assert result.exit_code == 0
    assert "F-10" in result.stdout
    assert "master-power-cut" in result.stdout
    assert "needs node-power" in result.stdout
    rows = json.loads(evenkeel("explain", "faults", "--output", "json").stdout)
    assert {"F-01", "F-10", "F-11", "F-12"} <= {row["fault"] for row in rows}


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["prove", "--fault", "F-99"], "no fault 'F-99'"),
        (["prove", "--fault", "master-powercut"], "master-power-cut"),
        (["prove", "--fault", "F-01", "--output", "xml"], "text or json"),
        (["prove", "--fault", "F-01", "--kubeconfig", "/nowhere"], "/nowhere"),
    ],
)
def test_usage_error_is_one_line_and_exit_code_4(state: Path, arguments: list[str], message: str) -> None:
    result = evenkeel(*arguments)
    assert result.exit_code == 4
    assert message in result.stderr
    assert len(result.stderr.strip().splitlines()) == 1
    assert not (state / "undo").exists()


def test_without_allow_disruption_nothing_is_changed_and_the_exit_code_is_4(
    api: FakeApi, cluster_options: list[str]
) -> None:
    result = evenkeel("prove", "--fault", "F-01", *cluster_options)
    assert result.exit_code == 4
    assert "--allow-disruption" in result.stderr
    assert api.changed == []


def test_unknown_target_is_rejected_with_the_valid_targets(cluster_options: list[str]) -> None:
    result = evenkeel("prove", "--fault", "F-01", *cluster_options, "--target", "nobody", "--allow-disruption")
    assert result.exit_code == 4
    assert "kill" in result.stderr
    assert "delete" in result.stderr


def test_an_experiment_file_does_the_same_as_its_name(cluster_options: list[str]) -> None:
    file = str(FILES["pod-kill"])
    plans = [
        evenkeel("prove", "--fault", argument, *cluster_options, "--dry-run", "--output", "json").stdout
        for argument in ("pod-kill", file)
    ]
    assert json.loads(plans[0])["fault"] == "F-01"
    assert plans[0] == plans[1]
    assert "delete" in evenkeel("prove", "--fault", file, *cluster_options, "--target", "nobody", "--dry-run").stderr


def test_an_experiment_file_with_a_fault_that_does_not_exist_is_one_line(
    cluster_options: list[str], tmp_path: Path
) -> None:
    file = tmp_path / "mine.yaml"
    file.write_text(FILES["pod-kill"].read_text().replace("fault: pod-kill", "fault: F-99"))
    result = evenkeel("prove", "--fault", str(file), *cluster_options, "--dry-run")
    assert (result.exit_code, result.stderr.count("\n")) == (4, 1)
    assert "no fault 'F-99'" in result.stderr


def test_a_dry_run_says_what_would_be_done_to_which_object(api: FakeApi, cluster_options: list[str]) -> None:
    result = evenkeel("prove", "--fault", "F-01", *cluster_options, "--dry-run")
    assert result.exit_code == 0
    assert "would kill a pod: Pod reference/web-0" in result.stdout
    assert api.changed == []


def test_json_output_is_the_experiments_of_run_json_and_nothing_else(api: FakeApi, cluster_options: list[str]) -> None:
    result = evenkeel("prove", "--fault", "F-01", *cluster_options, "--allow-disruption", "--output", "json")
    assert result.exit_code == 0, result.stderr
    [experiment] = json.loads(result.stdout)
    assert (experiment["fault"], experiment["verdict"]) == ("F-01", "pass")
    assert "/api/v1/namespaces/evenkeel" not in api.objects, "the run's own namespace is removed behind it"


def test_missed_limit_is_exit_code_1(api: FakeApi, cluster_options: list[str]) -> None:
    api.app_outage_s = 1.0
    assert evenkeel("prove", "--fault", "F-01", *cluster_options, "--allow-disruption").exit_code == 1


def test_inconclusive_run_is_exit_code_5(api: FakeApi, cluster_options: list[str]) -> None:
    result = evenkeel("prove", "--fault", "F-10", *cluster_options, "--allow-disruption")
    assert result.exit_code == 5
    assert "NOT-APPLICABLE" in result.stdout


def test_heal_applies_the_pending_rollbacks_of_dead_runs(state: Path, tmp_path: Path) -> None:
    victim = tmp_path / "broken"
    victim.write_text("broken")
    Journal(journal_path("dead")).record("F-00", rollback(remove, "restore the victim", args={"path": str(victim)}))
    result = evenkeel("cluster", "heal")
    assert (result.exit_code, result.stdout.strip()) == (0, "undone: restore the victim")
    assert not victim.exists()
    assert evenkeel("cluster", "heal").stdout.strip() == "nothing to roll back"


def test_heal_reports_a_failed_rollback_with_exit_code_1(state: Path, tmp_path: Path) -> None:
    args = {"path": str(tmp_path / "broken"), "gate": str(tmp_path / "gate")}
    Journal(journal_path("dead")).record("F-00", rollback(remove_if_gate_exists, "restore the victim", args=args))
    result = evenkeel("cluster", "heal", "--timeout", "0.1")
    assert result.exit_code == 1
    assert "NOT undone: restore the victim: ConnectionRefusedError" in result.stderr
