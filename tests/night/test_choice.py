"""Which runs are nights, and which policy they trust."""

from pathlib import Path

import pytest

from evenkeel.audit import opening
from evenkeel.base.profile import ProfileError
from evenkeel.chaos.context import night

POLICY = "night: {namespaces: [shop, billing], tests: [a]}\n"


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    for folder in (".git", "a", "b"):
        (tmp_path / folder).mkdir()
    (tmp_path / "evenkeel.yaml").write_text(POLICY)
    monkeypatch.chdir(tmp_path)


def choose(*, names_application=False, **options):
    given = {"context": "staging", "allow_disruption": True, **options}
    return night.choose(lambda name: given.get(name, ""), names_application=names_application)


def test_the_policy_in_the_working_directory_is_the_whole_night():
    chosen = choose()
    assert (chosen.policy, chosen.namespaces, chosen.tests) == ("evenkeel.yaml", ["shop", "billing"], [Path("a")])


@pytest.mark.parametrize("options", [{"names_application": True}, {"controls": "REC"}, {"conformance": True}])
def test_a_run_that_chooses_its_own_tests_is_no_night(options):
    assert choose(**options) is None


def test_a_night_needs_a_namespace():
    Path("evenkeel.yaml").write_text("probes: {shop/web: [{path: /}]}")
    assert (choose(), choose(namespace="shop").namespaces) == (None, ["shop"])


@pytest.mark.parametrize(
    "options", [{"context": ""}, {"context": "", "cluster": "kubeconfig"}, {"allow_disruption": False}]
)
def test_the_policy_is_not_trusted_without_consent_and_a_named_cluster(options):
    with pytest.raises(ProfileError, match="--policy"):
        choose(**options)


def test_a_policy_above_the_working_directory_is_not_trusted(monkeypatch):
    monkeypatch.chdir("a")
    with pytest.raises(ProfileError, match="--policy"):
        choose()
    assert choose(policy="../evenkeel.yaml").tests == [Path("../a")]


@pytest.mark.parametrize(
    ("tests", "parts"), [("[a, b]", [["a", "b"], []]), ("{billing: [b], shop: [a]}", [["a"], ["b"]])]
)
def test_each_own_test_runs_in_exactly_one_part(tests, parts):
    Path("evenkeel.yaml").write_text(POLICY.replace("[a]", tests))
    assert [list(map(str, choose(namespace=name).tests)) for name in ("shop", "billing")] == parts


@pytest.mark.parametrize("tests", ["[absent]", "{other: [a]}", "[a], time: soon"])
def test_a_night_that_would_silently_lose_tests_is_invalid(tests):
    Path("evenkeel.yaml").write_text(POLICY.replace("[a]", tests))
    with pytest.raises(ProfileError, match=r"evenkeel\.yaml:1"):
        choose()


@pytest.mark.parametrize(("policy", "url"), [("", ""), ("evenkeel.yaml", "http://127.0.0.1:9")])
def test_an_audit_accepts_the_policy_of_a_night_but_sends_nothing_by_it(policy, url):
    more = "addresses: {URL: shop/web}\nprometheus: {url: 'http://127.0.0.1:9'}\nnodes: {ssh: evil}\nmin_replicas: 3"
    Path("evenkeel.yaml").write_text(POLICY + more)
    profile = opening.read_policy(opening.InputOptions(cluster="kubeconfig", policy=policy), {})
    assert (profile.prometheus.url, bool(profile.nodes.ssh), profile.min_replicas) == (url, bool(url), 3)
