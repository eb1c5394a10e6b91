"""The shape of the command line: its help, its modes, completion, and the way from an audit to its report."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest
from typer.testing import CliRunner, Result

from evenkeel.audit.catalogue import all_controls, is_built_in
from evenkeel.base.result.model import Run, timestamp
from evenkeel.base.wording import did_you_mean, normalize_id
from evenkeel.cli import main
from evenkeel.cli.help_layout import PANELS
from evenkeel.report import runs
from tests.documentation.test_documents import command_line

ROOT = Path(__file__).parents[2]
TUTORIAL = ROOT / "examples" / "tutorial"


def evenkeel(line: str) -> Result:
    arguments = line.split()
    return CliRunner().invoke(main.build_app(arguments), arguments, env={"COLUMNS": "120"}, catch_exceptions=False)


def flags_of(command: str) -> list[str]:
    return [flag for parameter in command_line().commands[command].params for flag in parameter.opts]


def test_help_lists_nine_commands_with_audit_first() -> None:
    listed = re.findall(r"^│ ([a-z]+)  ", evenkeel("-h").stdout, re.MULTILINE)
    assert listed == ["audit", "init", "fix", "explain", "run", "prove", "report", "cluster", "lab"]


def test_every_parameter_of_every_command_has_help():
    pending, without_help = [command_line()], []
    while pending:
        command = pending.pop()
        pending += getattr(command, "commands", {}).values()
        without_help += [(command.name, parameter.name) for parameter in command.params if not parameter.help]
    assert without_help == []


def test_help_summarizes_each_command_as_its_own_help_does() -> None:
    commands = command_line().commands
    assert {name: str(command.help).partition("\n")[0] for name, command in commands.items()} == main.SUMMARIES


def imported_by(*arguments: str) -> set[str]:
    """Return the modules that a command imports, which must succeed."""
    code = "import atexit, sys; atexit.register(lambda: print(*sys.modules, file=sys.stderr)); "
    code += "import evenkeel.cli.main as m; m.main()"
    printed = subprocess.run([sys.executable, "-c", code, *arguments], capture_output=True, text=True, check=True)
    return set(printed.stderr.split())


@pytest.mark.parametrize("option", ["--version", "--help", "-h"])
def test_version_and_help_import_neither_a_command_nor_the_engine(option: str) -> None:
    imported = {name for name in imported_by(option) if re.match(r"evenkeel\.(?!base)|pytest|yaml", name)}
    assert imported == {"evenkeel.cli", "evenkeel.cli.main", "evenkeel.cli.help_layout"}


@pytest.mark.parametrize("command", ["audit", "run"])
def test_the_help_of_a_command_imports_neither_pytest_nor_the_model(command: str) -> None:
    assert not imported_by(command, "--help") & {"pytest", "evenkeel.model"}


def test_showing_a_run_imports_neither_pytest_nor_the_model(tmp_path: Path) -> None:
    runs.write_run(Run(id="empty", started=timestamp()), tmp_path)
    assert not imported_by("report", "show", str(tmp_path)) & {"pytest", "evenkeel.model"}


def test_explaining_a_control_imports_only_the_suite_of_its_layer() -> None:
    suites = {name.split(".")[1] for name in imported_by("explain", "app-13") if name.startswith("evenkeel_suites.")}
    assert suites == {"application"}


def test_every_control_is_in_the_suite_of_its_layer() -> None:
    assert all(map(is_built_in, all_controls()))


@pytest.mark.parametrize("command", ["", "audit", "prove", "report show"])
def test_a_flag_is_shown_without_a_value(command: str) -> None:
    text = evenkeel(f"{command} -h").stdout
    assert "--help" in text
    assert "<bool>" not in text


@pytest.mark.parametrize("command", ["audit", "prove"])
def test_no_option_of_one_mode_shadows_that_of_another(command: str) -> None:
    assert max(Counter(flags_of(command)).values()) == 1


def test_every_option_of_a_panel_exists() -> None:
    known = {flag for command in ("audit", "run", "prove") for flag in flags_of(command)}
    assert set(" ".join(PANELS.values()).split()) <= known


def test_audit_has_no_option_that_permits_a_change() -> None:
    assert not {"--allow-disruption", "--fault", "--write"} & set(flags_of("audit"))


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("prove --during true --dry-run", "--dry-run does not apply to --during"),
        ("prove --during true --allow-disruption", "--allow-disruption does not apply to --during"),
        ("prove --during true --data redis://cache", "does not apply to --during"),
        ("prove --during true --app-url http://127.0.0.1:1", "need one service"),
        ("prove --fault pod-kill --during true", "--during does not apply to --fault"),
        ("prove shop/cart --fault pod-kill", "NAMESPACE/SERVICE does not apply to --fault"),
        ("prove shop/cart --target bad", "--target needs --fault"),
        ("prove --fault ,", "--fault is empty"),
        ("prove shop/cart --dry-run --time 30", "--time '30': write a duration with its unit"),
        ("audit . --limit 3", "--limit needs --rehearse"),
        ("audit . --rehearse", "PATH does not apply to --rehearse"),
        ("audit --drain a1 --if x", "--if does not apply to --drain"),
        ("audit --drain a1 -o html", "with --drain, choose text or json"),
        ("audit --fleet --context a", "--context does not apply to --fleet"),
        ("audit --fleet --latest --strict", "--strict does not apply to --latest"),
        ("cluster role -n shop", "need --fault"),
    ],
)
def test_an_option_that_does_not_apply_is_refused(line: str, message: str) -> None:
    result = evenkeel(line)
    assert (result.exit_code, result.stdout, result.stderr.count("\n")) == (4, "", 1)
    assert message in result.stderr


@pytest.mark.parametrize("line", ["doctor", "report render"])
def test_an_unknown_command_is_refused_in_one_line(
    line: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys, "argv", ["evenkeel", *line.split()])
    with pytest.raises(SystemExit, match="4"):
        main.main()
    [error] = capsys.readouterr().err.splitlines()
    assert f"No such command '{line.split()[-1]}'" in error


def test_bash_completes_options_without_importing_the_other_commands() -> None:
    code = "import atexit, sys; atexit.register(lambda: print('pytest' in sys.modules)); "
    code += "import evenkeel.cli.main as m; m.main()"
    shell = {"_EVENKEEL_COMPLETE": "complete_bash", "COMP_WORDS": "evenkeel audit --reh", "COMP_CWORD": "2"}
    printed = subprocess.run(
        [sys.executable, "-c", code], env=os.environ | shell, capture_output=True, text=True, check=True
    )
    assert printed.stdout.split() == ["--rehearse", "False"]


@pytest.mark.parametrize(
    ("name", "heading"),
    [("APP-1", "APP-01 "), ("f-1", "F-01 pod-kill "), ("pod-kill", "F-01 pod-kill "), ("autoscaling", "autoscaling ")],
)
def test_explain_knows_controls_faults_and_load_tests(name: str, heading: str) -> None:
    assert evenkeel(f"explain {name}").stdout.startswith(heading)


def test_explain_knows_every_id_that_a_control_cites() -> None:
    lists = json.loads(evenkeel("explain -o json").stdout)
    known = [*(entry["id"] for entry in lists["controls"]), *(entry["fault"] for entry in lists["faults"])]
    cited = {name for control in all_controls().values() for name in re.findall(r"\b[A-Z]\d?-\d+\b", control.source)}
    assert cited <= set(known)
    assert len(set(map(normalize_id, known))) == len(known)


def test_an_id_without_its_leading_zero_is_suggested_first() -> None:
    assert did_you_mean("APP-1", ["APP-01", "APP-10", "APP-31"]) == " (did you mean APP-01?)"


def test_html_output_is_the_path_of_a_report_that_the_next_audit_does_not_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    shutil.copy(TUTORIAL / "web.yaml", tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("EVENKEEL_RUNS", "reports/runs")
    assert "audit PATH -o html" in evenkeel("report show").stderr
    result = evenkeel("audit . -o html")
    assert result.exit_code == 1
    assert "shop/web" in Path(result.stdout.strip()).read_text()
    assert evenkeel("report show").exit_code == 0
    assert "reports/runs" not in evenkeel("audit . --all").stdout


def test_compare_labels_runs_by_their_directories_and_shows_both_values(tmp_path: Path) -> None:
    for name, file in (("before", "web.yaml"), ("after", "web-fixed.yaml")):
        result = evenkeel(f"audit {TUTORIAL / file} --controls APP-01,APP-36 --run-dir {tmp_path / name}")
        assert f"Report: {tmp_path / name / 'report.html'}" in result.stdout
    text = " ".join(evenkeel(f"report compare {tmp_path / 'before'} {tmp_path / 'after'}").stdout.split())
    assert "Service Scenario before after Change shop/web pod OUT 5 s ok better" in text
