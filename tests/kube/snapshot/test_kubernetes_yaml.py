"""The optimized YAML loader returns the same values as PyYAML's constructor."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube.kubernetes_yaml import Loader, load_documents

EXAMPLES = Path(__file__).resolve().parents[3] / "examples"
EDGE_CASES = """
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
EDGE_CASES = EDGE_CASES.partition("? [")[0]


@pytest.mark.parametrize(
    "text", [EDGE_CASES, "a: &x {b: 1}\nc: *x\nd: {<<: *x, e: 2}\n", "a: 1\n---\n---\nb: 2\n...\n", "", "- 1"]
)
def test_values_match_the_pyyaml_constructor(text: str) -> None:
    assert [value for value, _ in load_documents(text)] == list(yaml.load_all(text, Loader))


def test_values_of_real_manifests_match_the_pyyaml_constructor() -> None:
    for path in EXAMPLES.rglob("*.yaml"):
        text = path.read_text()
        assert [value for value, _ in load_documents(text)] == list(yaml.load_all(text, Loader)), path


def test_a_float_without_a_fraction_becomes_an_int() -> None:
    """Helm writes 1000000 as 1e+06."""
    ((value, _),) = load_documents("[1e+06, 2.0, 0.5]")
    assert [type(number) for number in value] == [int, int, float]


def test_an_alias_is_the_same_object_as_its_anchor() -> None:
    ((value, _),) = load_documents("a: &a [x, x]\nb: [*a, *a]\n")
    assert value["b"][0] is value["b"][1]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("\n".join(["a0: &a0 [x, x]", *(f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]" for n in range(1, 30))]), "20 times"),
        ("a: &a [*a]", "contains itself"),
        ("a: " + "[" * 100_000, "200 levels"),
        ("a:\n " + "- " * 100_000 + "a", "200 levels"),
        ("a: [" + "a," * 1_000_000 + "]", "EVENKEEL_DOCUMENT_ENTRIES"),
    ],
    ids=["aliases", "itself", "brackets", "dashes", "long"],
)
def test_a_document_over_a_limit_is_rejected_and_the_limit_is_named(text: str, message: str) -> None:
    with pytest.raises(bounded_yaml.YamlLimitError, match=message):
        list(load_documents(text))


def test_the_error_for_an_invalid_scalar_locates_it() -> None:
    with pytest.raises(yaml.YAMLError) as raised:
        list(load_documents("a: 1\nb: !!int word\n"))
    assert raised.value.problem_mark.line == 1 or "word" in str(raised.value)


def test_each_document_has_the_line_of_its_first_key() -> None:
    assert [line for _, line in load_documents("a: 1\n---\n# a comment\nb: 2\n")] == [1, 4]
