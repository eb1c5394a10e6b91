"""The YAML loader returns the same values as kubectl and Helm, or an error."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube.kubernetes_yaml import load_documents

EXAMPLES = Path(__file__).resolve().parents[3] / "examples"


@pytest.mark.parametrize(
    "text",
    [
        "a: 1\n---\n---\nb: 2\n...\n",
        "",
        "- 1",
        "a: &x {b: 1, e: 1}\nc: *x\nd: {<<: *x, e: 2}\nf: {<<: [{b: 2}, *x]}\n",
        "apiVersion: v1\na: 1\n<<: {a: 1, b: 2}\n",
        "quoted: ['yes', '0', 'null', '']\nblock: |\n  yes\nfolded: >-\n  a\n  b\nempty:\n",
    ],
)
def test_usual_yaml_is_read_as_by_pyyaml(text: str) -> None:
    assert [value for value, _ in load_documents(text)] == list(yaml.safe_load_all(text))


@pytest.mark.parametrize(
    "text",
    [
        "apiVersion: v1\nspec: {replicas: 3, <<: {replicas: 1}}",
        "a: {&m <<: {}}\nb: {*m : {replicas: 3}}",
        "enabled: ! false",
        "enabled: !<!> false",
        "a: !!null word",
        "a: !!omap [b: 1]",
        "a: !!str {b: 1}",
        "a: 1\r---\rb: 2",
        "a: 1\u2028---\u2028b: 2",
        '{"a": 1}\n==== START logs for a: b ====\nkind: List\n==== END logs for a: b ====\n',
    ],
)
def test_what_other_programs_read_differently_is_an_error(text: str) -> None:
    with pytest.raises(yaml.YAMLError):
        list(load_documents(text))


def test_a_comment_may_follow_a_separator_without_a_space() -> None:
    assert list(load_documents("a: 1\n---#: x\na: 2\n")) == [({"a": 1}, 1), ({"a": 2}, 3)]


def test_values_of_real_manifests_match_the_pyyaml_constructor() -> None:
    for path in set(EXAMPLES.rglob("*.yaml")) - set(EXAMPLES.rglob("templates/*")):
        text = path.read_text()
        assert [value for value, _ in load_documents(text)] == list(yaml.load_all(text, yaml.CSafeLoader)), path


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
