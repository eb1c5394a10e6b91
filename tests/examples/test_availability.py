"""What can be checked about examples/availability and its tutorial without a cluster."""

from __future__ import annotations

import ast
import re

import pytest

from evenkeel.kube.clusters import versions
from evenkeel.lab.systems import redis
from tests.documentation import tutorial
from tests.examples.availability import DIRECTORY, FAILURES, MODULES, POLICY, TUTORIAL, sources


def test_the_lab_runs_every_module() -> None:
    assert {file.stem for file in DIRECTORY.glob("test_*.py")} == {f"test_{module}" for module in MODULES}


def test_there_are_twenty_examples_of_at_most_25_lines() -> None:
    lengths = {name: len(lines) for module in MODULES for name, lines in sources(module).items()}
    assert len(lengths) >= 20
    assert [name for name, length in lengths.items() if length > 25] == []


def test_only_the_public_module_is_imported() -> None:
    texts = [tutorial.files(TUTORIAL)["test_web.py"], *(file.read_text() for file in DIRECTORY.rglob("*.py"))]
    nodes = [node for text in texts for node in ast.walk(ast.parse(text))]
    imported = {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    imported |= {node.module or "" for node in nodes if isinstance(node, ast.ImportFrom)}
    assert {name for name in imported if name.startswith(("evenkeel", "suites", "tests"))} == {"evenkeel.testing"}


def test_the_lab_has_every_image() -> None:
    texts = [tutorial.files(TUTORIAL)["web.yaml"], *(file.read_text() for file in DIRECTORY.rglob("values.yaml"))]
    images = set(re.findall(r"image: (\S+)", "".join(texts)))
    assert images == {versions.IMAGES["agnhost"], versions.IMAGES["etcd"], redis.IMAGE.reference}


@pytest.mark.parametrize("variant", FAILURES)
def test_an_expected_failure_names_one_line(variant: str) -> None:
    module, failures = FAILURES[variant]
    for test, code in failures.items():
        assert sum(code in line for line in sources(module)[test]) == 1


def test_the_readme_quotes_an_example() -> None:
    example = sources("database")["test_another_member_takes_over_from_a_frozen_leader"]
    assert "\n".join(example) in (DIRECTORY.parents[1] / "README.md").read_text()


def test_the_documented_commands_name_the_policy() -> None:
    """A policy with `disruption` is an error if it is only found."""
    commands = re.findall(r"^ +pytest .*", (DIRECTORY / "README.md").read_text(), re.M)
    assert commands
    assert [command for command in commands if f"--policy={POLICY}" not in command.split()] == []


def test_every_fenced_block_of_the_tutorial_is_saved_or_run() -> None:
    text = (tutorial.PAGES / TUTORIAL).read_text()
    assert text.count("```") == 2 * (len(tutorial.files(TUTORIAL)) + text.count("```sh"))
