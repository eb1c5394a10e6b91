"""What Flux leaves out of a source's artifact is not counted as installed."""

from __future__ import annotations

import pytest

from evenkeel.sources.ignore_rules import IgnoreRules
from evenkeel.sources.repository import Repository
from tests.sources.test_environments import deployment
from tests.sources.test_flux import CHART, LOCAL_CHART, counts, flux, gaps, kustomization, render

APPS = {"apps/web.yaml": deployment("web"), "apps/extra/api.yaml": deployment("api")}


def source(spec=""):
    return flux("GitRepository", "flux-system", f"url: 'ssh://git@git.example/acme/fleet', {spec}")


def names(environment):
    return {reference.rpartition("/")[2] for reference in counts(environment)}


@pytest.mark.parametrize(
    ("rules", "is_ignored"),
    [
        ("pdb.yaml", True),
        ("/pdb.yaml", False),
        ("*.y?ml", True),
        ("web/", True),
        ("pdb.yaml/", False),
        ("web/pdb.yaml", False),
        ("apps/*.yaml", False),
        ("apps/**/pdb.yaml", True),
        ("apps/**", True),
        ("# pdb.yaml\n\n", False),
        ("/*\n!/apps/", False),
        ("/*\n!/clusters/", True),
        ("/*\n!/apps\n/apps/web/pdb.yaml  ", True),
    ],
)
def test_the_last_matching_rule_decides(tmp_path, rules, is_ignored):
    file = tmp_path / "apps/web/pdb.yaml"
    assert IgnoreRules(Repository(tmp_path), tmp_path, {"spec": {"ignore": rules}}).ignores(file) is is_ignored


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
class TestRendering:
    @pytest.mark.parametrize(
        ("spec", "files"),
        [("", {".sourceignore": "extra/"}), ("", {"apps/.sourceignore": "/extra"}), ("ignore: api.yaml", {})],
    )
    def test_an_ignored_manifest_is_not_installed(self, tmp_path, spec, files):
        environment = render(tmp_path, source(spec) + kustomization("apps", "./apps"), APPS | files)
        assert (names(environment), gaps(environment)) == ({"web"}, {})

    def test_a_kustomization_that_needs_an_ignored_file_is_a_gap(self, tmp_path):
        files = {"apps/kustomization.yaml": "resources: [web.yaml, extra/api.yaml]", ".sourceignore": "api.yaml"}
        environment = render(tmp_path, source() + kustomization("apps", "./apps"), APPS | files)
        assert (names(environment), list(gaps(environment))) == (set(), ["Kustomization flux-system/apps"])

    def test_an_ignored_manifest_of_the_bootstrap_directory_is_a_gap(self, tmp_path):
        files = {"cluster/web.yaml": deployment("web"), ".sourceignore": "web.yaml"}
        environment = render(tmp_path, source() + kustomization("flux-system", "./cluster"), files)
        assert (names(environment), len(gaps(environment))) == (set(), 1)

    def test_a_chart_with_an_ignored_template_is_a_gap(self, tmp_path):
        environment = render(tmp_path, source("ignore: web.yaml") + flux("HelmRelease", "web", LOCAL_CHART), CHART)
        assert (names(environment), list(gaps(environment))) == (set(), ["HelmRelease flux-system/web"])
