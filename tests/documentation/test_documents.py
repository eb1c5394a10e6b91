"""The files, commands, options and environment variables that the documentation names exist."""

from __future__ import annotations

import re
import shlex
from functools import cache
from pathlib import Path
from xml.etree import ElementTree

import click
import pytest
import typer
import yaml

from tests.documentation import tutorial

pytestmark = pytest.mark.integration


ROOT = Path(__file__).parents[2]
TUTORIAL = ROOT / "docs" / "tutorial" / "first-audit.md"
DOCUMENTS = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])
DOCUMENTS_WITH_COMMANDS = [path for path in DOCUMENTS if path.name not in ("controls.md", "run-json.md")]


@cache
def command_line() -> click.Group:
    from evenkeel.cli import main

    group = typer.main.get_command(main.build_app([]))
    assert hasattr(group, "commands")
    return group


def relative_name(path: Path) -> str:
    return str(path.relative_to(ROOT))


@pytest.mark.parametrize("document", DOCUMENTS, ids=relative_name)
def test_every_relative_link_has_a_target(document: Path) -> None:
    prose = re.sub(r"`[^`]*`", "", document.read_text())
    for link in re.findall(r"\]\(([^)\s]+)\)", prose):
        if not link.startswith(("http", "#")):
            assert (document.parent / link.partition("#")[0]).exists(), f"{relative_name(document)}: {link}"


def unknown_words(arguments: str) -> list[str]:
    """Return the subcommand or the options in the arguments of `evenkeel` that the parser does not know."""
    command: click.Command = command_line()
    words = arguments.partition(" -- ")[0].split()
    while words and words[0][0] != "-" and (commands := getattr(command, "commands", None)):
        if words[0] not in commands:
            return words[:1]
        command = commands[words.pop(0)]
    options = {"--help", *(option for parameter in command.params for option in parameter.opts)}
    return [option for option in re.findall(r"--[a-z][a-z-]*", " ".join(words)) if option not in options]


@pytest.mark.parametrize("document", DOCUMENTS_WITH_COMMANDS, ids=relative_name)
def test_every_command_and_its_options_exist(document: Path) -> None:
    """Check the commands in code spans and code blocks, such as `evenkeel lab up --timings fast`."""
    text = document.read_text().replace("\\\n", " ")
    code = [*re.findall(r"`([^`]+)`", text), *re.findall(r"^ {4,}(.+)$", text, re.MULTILINE)]
    commands = [arguments for line in code for arguments in re.findall(r"\bevenkeel +([a-z][^#|)\n]*)", line)]
    assert not {arguments: words for arguments in commands if (words := unknown_words(arguments))}


def test_every_command_in_messages_templates_and_the_makefile_exists() -> None:
    folders = ("evenkeel", "suites", "deploy", "experiments", "benchmarks", "reports/templates", ".github")
    suffixes = (".py", ".j2", ".js", ".md", ".yaml", ".yml", ".json", ".txt", "")
    files = [file for folder in folders for file in (ROOT / folder).rglob("*") if file.suffix in suffixes]
    pattern = re.compile(r"""(?:[`"']|bin/|: |\| |^[ #]+)evenkeel ([a-z][^`"'#|;){\n]*)""", re.MULTILINE)
    problems = {
        f"{relative_name(file)}: {arguments}": words
        for file in filter(Path.is_file, [*files, ROOT / "Makefile", ROOT / ".pre-commit-hooks.yaml"])
        for arguments in pattern.findall(file.read_text(errors="replace").replace("\\\n", " "))
        if (words := unknown_words(arguments))
    }
    assert not problems


@pytest.mark.parametrize("document", DOCUMENTS, ids=relative_name)
def test_every_path_in_a_code_span_exists(document: Path) -> None:
    for name in re.findall(
        r"`((?:evenkeel|suites|experiments|fixtures|reports|tests|docs|benchmarks|examples|deploy)/[\w./-]*[\w/])`",
        document.read_text(),
    ):
        if not name.startswith("reports/runs"):
            assert (ROOT / name).exists(), f"{relative_name(document)}: {name}"


@pytest.mark.parametrize("image", sorted(ROOT.glob("docs/images/*.svg")), ids=relative_name)
def test_an_image_is_well_formed_and_self_contained(image: Path) -> None:
    for node in ElementTree.parse(image).iter():
        assert not [value for name, value in node.attrib.items() if name.endswith("href") and not value.startswith("#")]


@pytest.mark.parametrize("variable", ["EVENKEEL_RUNS", "EVENKEEL_STATE", "EVENKEEL_CACHE", "EVENKEEL_ALLOW_DISRUPTION"])
def test_a_documented_environment_variable_is_used(variable: str) -> None:
    assert any(variable in document.read_text() for document in DOCUMENTS)
    assert any(variable in file.read_text() for file in (ROOT / "evenkeel").rglob("*.py"))


def test_the_tutorial_quotes_real_output(monkeypatch: pytest.MonkeyPatch) -> None:
    """Run each `$ evenkeel audit` of the tutorial, and look for every quoted line in its output."""
    from typer.testing import CliRunner

    from evenkeel.cli.main import build_app

    monkeypatch.chdir(ROOT)
    examples = re.findall(r"\$ evenkeel (audit .+)\n((?:\n|    .+\n)+)", TUTORIAL.read_text())
    assert examples
    for command, quoted in examples:
        output = CliRunner().invoke(build_app([]), shlex.split(command), env={"COLUMNS": "120"}).output
        for line in filter(None, (text.strip(" …") for text in quoted.splitlines())):
            assert line in output, f"{command}: {line}"


def test_the_tutorial_on_kind_starts_from_the_example_chart() -> None:
    example = ROOT / "examples" / "first-chart"
    files = {str(path.relative_to(example)): path.read_text() for path in example.rglob("*.yaml")}
    assert files
    assert files.items() <= tutorial.files("first-weakness.md").items()


def test_the_nightly_job_of_the_tutorial_runs_its_last_command() -> None:
    *_, last_command, workflow = tutorial.steps("first-weakness.md")
    assert isinstance(last_command, tutorial.Command)
    assert isinstance(workflow, tutorial.File)
    assert {"run": last_command.line} in yaml.safe_load(workflow.text)["jobs"]["evenkeel"]["steps"]
