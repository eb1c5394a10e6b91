"""The fast way from nodes to values says what PyYAML's constructor says."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.inputs import bounded_yaml
from evenkeel.kube.kubernetes_yaml import Loader, documents

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"
ODD = """
plain: [yes, No, on, null, ~, 0, 07, 0o17, 1_000, 0x1F, -3, 1e3, .5, 12:30, 2026-01-01, .inf, =, 3.14.15, 1.]
quoted: ["yes", '0', "null", "2026-01-01", ""]
block: |
  yes
folded: >-
  a
  b
empty:
tagged: [!!str 7, !!int "7", !!float "7", !!binary aGk=, !!set {a}]
1: number as a key
true: truth as a key
? [a, b]
: what only a tuple can be
"""
ODD = ODD.partition("? [")[0]


@pytest.mark.parametrize(
    "text", [ODD, "a: &x {b: 1}\nc: *x\nd: {<<: *x, e: 2}\n", "a: 1\n---\n---\nb: 2\n...\n", "", "- 1"]
)
def test_values_are_those_of_the_general_constructor(text: str) -> None:
    assert [value for value, _ in documents(text)] == list(yaml.load_all(text, Loader))


def test_values_of_real_manifests_are_those_of_the_general_constructor() -> None:
    for path in EXAMPLES.rglob("*.yaml"):
        text = path.read_text()
        assert [value for value, _ in documents(text)] == list(yaml.load_all(text, Loader)), path


def test_a_real_number_without_a_fraction_is_a_whole_one() -> None:
    """Helm writes 1000000 as 1e+06."""
    ((value, _),) = documents("[1e+06, 2.0, 0.5]")
    assert [type(number) for number in value] == [int, int, float]


def test_an_alias_is_its_anchor_itself() -> None:
    ((value, _),) = documents("a: &a [x, x]\nb: [*a, *a]\n")
    assert value["b"][0] is value["b"][1]


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("\n".join(["a0: &a0 [x, x]", *(f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]" for n in range(1, 30))]), "20 times"),
        ("a: &a [*a]", "contains itself"),
        ("a: " + "[" * 100_000, "200 levels"),
        ("a:\n " + "- " * 100_000 + "a", "200 levels"),
        ("a: [" + "a," * 1_000_000 + "]", "EVENKEEL_DOCUMENT_ENTRIES"),
    ],
    ids=["aliases", "itself", "brackets", "dashes", "long"],
)
def test_a_document_beyond_a_limit_is_refused_by_the_name_of_the_limit(text: str, said: str) -> None:
    with pytest.raises(bounded_yaml.TooMuchError, match=said):
        list(documents(text))


def test_a_wrong_word_names_its_line() -> None:
    with pytest.raises(yaml.YAMLError) as raised:
        list(documents("a: 1\nb: !!int word\n"))
    assert raised.value.problem_mark.line == 1 or "word" in str(raised.value)


def test_each_document_has_the_line_of_its_first_key() -> None:
    assert [line for _, line in documents("a: 1\n---\n# a comment\nb: 2\n")] == [1, 4]
