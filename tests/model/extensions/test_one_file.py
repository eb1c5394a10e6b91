"""An operator takes one file, and a scenario one file and one line. Both are added to a copy of the engine."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest
import yaml

import evenkeel
from evenkeel.base.result import matrix
from evenkeel.model.simulation import operators, scenarios
from tests.model.impact.clusters import shop_object

pytestmark = pytest.mark.integration

ROOT = Path(evenkeel.__path__[0]).parent
SCENARIO_LINE = '    PAIR = "pair", ScenarioTraits("two nodes die", "two nodes die at once")\n'


def in_copy(module: ModuleType, copy: Path) -> Path:
    return copy / Path(str(module.__file__)).relative_to(ROOT)


@pytest.fixture(scope="module")
def audited(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A directory with the terminal report and the run of an audit of two Ledgers by the extended engine."""
    copy = tmp_path_factory.mktemp("engine")
    shutil.copytree(ROOT / "evenkeel", copy / "evenkeel")
    for name in ("suites", "fixtures", "reports/templates"):
        shutil.copytree(ROOT / name, copy / name)
    shutil.copy(Path(__file__).with_name("trial_operator.py"), in_copy(operators, copy).parent)
    shutil.copy(Path(__file__).with_name("trial_scenario.py"), in_copy(scenarios, copy).parent)
    table = in_copy(matrix, copy)
    table.write_text(table.read_text().replace("    DRAIN = ", f"{SCENARIO_LINE}    DRAIN = ", 1))

    directory = tmp_path_factory.mktemp("audit")
    specs = {"books": {"copies": 1}, "broken": {}}
    ledgers = [shop_object("Ledger", name, "example.com/v1", spec=spec) for name, spec in specs.items()]
    (directory / "ledgers.yaml").write_text(yaml.safe_dump_all(ledgers))
    command = [sys.executable, "-m", "evenkeel", "audit", "ledgers.yaml", "--all", "--run-dir=run"]
    environment = os.environ | {"PYTHONPATH": str(copy), "COLUMNS": "200"}
    result = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 1, result.stdout + result.stderr
    (directory / "terminal.txt").write_text(result.stdout)
    return directory


def matrix_of(directory: Path) -> Any:
    return json.loads((directory / "run" / "run.json").read_text())["matrix"]


def effects(directory: Path, name: str) -> dict[str, str]:
    [row] = [row for row in matrix_of(directory)["rows"] if row["name"] == name]
    return {cell["loss"]: cell["effect"] for cell in row["cells"]}


def test_a_new_operator_gets_the_spec_of_its_kind_and_its_pods_are_simulated(audited: Path) -> None:
    assert effects(audited, "shop/books-api")["pod"] == "out"


def test_an_error_of_an_adapter_is_reported_and_makes_only_its_resource_unknown(audited: Path) -> None:
    assert set(effects(audited, "shop/broken-api").values()) == {"unknown"}
    assert any("KeyError" in line and "Ledger shop/broken" in line for line in matrix_of(audited)["assumed"])


def test_a_new_scenario_has_a_column_in_every_report(audited: Path) -> None:
    assert effects(audited, "shop/books-api")["pair"] in ("out", "stuck")
    assert " pair " in (audited / "terminal.txt").read_text()
    assert "two nodes die" in (audited / "run" / "report.html").read_text()
