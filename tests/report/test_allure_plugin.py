"""`pytest --alluredir` gives labelled controls, fault steps and timelines, with true statuses and without secrets."""

from __future__ import annotations

import json
import stat
import subprocess
import sys
from pathlib import Path
from typing import Any

import msgspec
import pytest

from evenkeel.base.result.model import Run

ROOT = Path(__file__).parents[2]
SECRET = "Kj4e1b7c9Vq"
SUITE = """
import json, logging, pathlib, types, pytest

SECRET = pathlib.Path("secret").read_text()

def control(id):
    def mark(test):
        declared = {"id": id, "title": "A claim", "layer": "recovery", "severity": "high",
                    "source": "See https://kubernetes.io/docs/."}
        test.evenkeel_control = types.SimpleNamespace(as_dict=lambda: declared)
        return test
    return mark

@pytest.fixture
def record(record_property, request):
    declared = request.function.evenkeel_control.as_dict()
    return lambda verdict, **more: record_property("evenkeel.control", {**declared, "verdict": verdict, **more})

@pytest.fixture
def failing_cleanup():
    yield
    raise RuntimeError(f"postgres://admin:{SECRET}@db/shop is unreachable")

@control("REC-01")
def test_fault(record, record_property):
    print(SECRET)
    logging.warning(SECRET)
    record_property("evenkeel.experiment", json.loads(pathlib.Path("experiment.json").read_text()))
    record("pass")

@control("REC-02")
def test_unknown(record):
    record("unknown", reason="forbidden \\ud800")

@control("REC-03")
def test_waived(record):
    record("waived", reason="accepted")

@control("REC-04")
def test_cleanup_fails(record, failing_cleanup):
    record("pass")

@control("REC-05")
def test_interrupted():
    raise KeyboardInterrupt
"""


def run_pytest(folder: Path, *arguments: str | Path) -> dict[str, dict[str, Any]]:
    """Run pytest in `folder`, and return the Allure results by control id."""
    command = [sys.executable, "-m", "pytest", "-pno:locust", "-pno:cacheprovider", "--alluredir=allure", *arguments]
    process = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert "INTERNALERROR" not in process.stdout + process.stderr, process.stdout + process.stderr
    results = [json.loads(path.read_text()) for path in (folder / "allure").glob("*-result.json")]
    assert results, process.stdout + process.stderr
    return {result["name"].split()[0]: result for result in results}


def test_the_built_in_controls_have_their_labels_and_verdicts(tmp_path: Path) -> None:
    results = run_pytest(
        tmp_path,
        *("--evenkeel", f"--manifests={ROOT / 'examples/classic-mistakes'}", "--controls=APP,SYS-01", "--run-dir=run"),
        "--allure-link-pattern=source:https://git.example/{}",
    )
    statuses = {"pass": "passed", "fail": "failed", "unknown": "broken"}
    controls = json.loads((tmp_path / "run" / "run.json").read_text())["controls"]
    assert {control["id"]: statuses.get(control["verdict"], "skipped") for control in controls} == {
        control_id: result["status"] for control_id, result in results.items()
    }
    replicas = results["APP-01"]
    labels = {(label["name"], label["value"]) for label in replicas["labels"]}
    assert {("tag", "APP-01"), ("family", "APP"), ("layer", "application"), ("severity", "critical")} <= labels
    assert replicas["name"] == f"APP-01 {next(entry['title'] for entry in controls if entry['id'] == 'APP-01')}"
    failed = next(control for control in controls if control["verdict"] == "fail")
    assert failed["findings"][0]["object"] in results[failed["id"]]["statusDetails"]["trace"]
    assert [link["url"] for link in replicas["links"]] == ["https://git.example/suites/application/test_core.py"]


@pytest.fixture
def results(run: Run, tmp_path: Path) -> dict[str, dict[str, Any]]:
    power_cut = next(experiment for experiment in run.experiments if experiment.fault == "F-10")
    (tmp_path / "experiment.json").write_bytes(msgspec.json.encode(power_cut))
    (tmp_path / "secret").write_text(SECRET)
    (tmp_path / "test_suite.py").write_text(SUITE)
    return run_pytest(tmp_path, "-pevenkeel.report.recorder")


def test_a_fault_is_a_step_with_its_phases_and_its_timeline(results: dict[str, Any], tmp_path: Path) -> None:
    [fault] = results["REC-01"]["steps"]
    assert fault["name"].startswith("F-10 ")
    assert fault["stop"] - fault["start"] == 41_500
    assert fault["steps"][0]["name"].startswith("Injected: ")
    [timeline] = fault["attachments"]
    assert timeline["type"] == "image/svg+xml"
    assert "<svg" in (tmp_path / "allure" / timeline["source"]).read_text()
    assert [link["url"] for link in results["REC-01"]["links"]] == ["https://kubernetes.io/docs/"]


def test_only_a_control_that_passed_and_cleaned_up_is_shown_as_passed(results: dict[str, Any]) -> None:
    assert {control_id: result["status"] for control_id, result in results.items()} == {
        "REC-01": "passed",
        "REC-02": "broken",
        "REC-03": "skipped",
        "REC-04": "broken",
        "REC-05": "broken",
        "the": "broken",  # "the run is complete": REC-05 interrupts it
    }


def test_the_results_are_private_and_hold_no_secret(results: dict[str, Any], tmp_path: Path) -> None:
    assert "is unreachable" in results["REC-04"]["statusDetails"]["message"]
    assert [path.name for path in (tmp_path / "allure").iterdir() if SECRET in path.read_text()] == []
    assert stat.S_IMODE((tmp_path / "allure").stat().st_mode) == 0o700
