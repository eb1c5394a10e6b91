"""Only the declared sources are rendered, with the settings that their installers use."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from evenkeel.base.inputs.limits import LimitError
from evenkeel.base.profile import ProfileError
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot import saved
from evenkeel.sources.environments import read_environments
from evenkeel.sources.model import Environment, SourceError
from evenkeel.sources.repository import RenderOptions
from tests.sources.test_dumps import FORMATS
from tests.sources.test_environments import CHART, deployment, overlay, read, replicas, write
from tests.sources.test_gating import FRAGILE, ROBUST, audit
from tests.sources.test_proposals import application, flux_bootstrap

WEB = deployment("web")
SHOP = {
    "shop/Chart.yaml": CHART,
    "shop/templates/web.yaml": deployment("NAME", "{{ .Values.web.count }}").replace("NAME", "{{ .Release.Name }}"),
}


def declared(root: Path, environments: str, files: dict[str, str]) -> list[Environment]:
    return read(write(root, files | {".git/HEAD": "", "evenkeel.yaml": f"environments: {environments}"}))


def test_environments_keep_their_order_and_other_files_are_only_listed(tmp_path: Path) -> None:
    files = {
        "a/web.yaml": WEB,
        "b/web.yaml": WEB,
        "b/db.yaml": deployment("db"),
        "old/x/a.yaml": "apiVersion: v1\nkind: [",
    }
    environments = declared(tmp_path, "{z: {files: a}, prod: {files: b}}", files)
    assert [(environment.name, environment.snapshot.gaps, environment.outside) for environment in environments] == [
        ("z", [], ["old"]),
        ("prod", [], ["old"]),
    ]


@pytest.mark.parametrize(("recursive", "names"), [(False, {"a", "b"}), (True, {"a", "b", "d"})])
def test_a_directory_has_the_files_that_kubectl_reads(tmp_path: Path, recursive: bool, names: set[str]) -> None:
    files = {
        f"k8s/{file}": deployment(Path(file).stem.strip(".")) for file in ("a.yml", ".b.yaml", "c.YAML", "x/d.yaml")
    }
    assert replicas(declared(tmp_path, f"{{p: {{files: k8s, recursive: {recursive}}}}}", files))["p"].keys() == names


@pytest.mark.parametrize(("text", "key"), [("${N}", "N"), ("$N", "N"), ("__N__", "__N__"), ("{{ n }}", "'{{ n }}'")])
def test_a_placeholder_is_substituted(tmp_path: Path, text: str, key: str) -> None:
    environments = declared(
        tmp_path, f"{{p: {{files: a.tmpl, substitute: {{{key}: 3}}}}}}", {"a.tmpl": deployment("web", text)}
    )
    assert replicas(environments) == {"p": {"web": 3}}


def test_templates_with_only_a_placeholder_for_a_tag_are_discovered(tmp_path: Path) -> None:
    files = {f"{name}.tmpl": WEB.replace("web:1", "web:__TAG__") for name in ("production", "staging")}
    assert replicas(read(write(tmp_path, files))) == {"production": {"web": 1}, "staging": {"web": 1}}


@pytest.mark.parametrize(
    "source", ["files: gone", "files: ../outside", "files: empty", "kustomize: a", "chart: a", "dump: a", "flux: .git"]
)
def test_a_source_that_the_repository_lacks_is_an_error(tmp_path: Path, source: str) -> None:
    write(tmp_path, {"outside/web.yaml": WEB})
    with pytest.raises(SourceError):
        declared(tmp_path / "repo", f"{{p: {{{source}}}}}", {"a/web.yaml": WEB, "empty/README": ""})


@pytest.mark.parametrize(
    "keys", ["", "files: a, chart: a", "files: a, values: [b]", "command: make", "files: a, sources: [{files: a}]"]
)
def test_an_ambiguous_declaration_is_refused_with_its_line(tmp_path: Path, keys: str) -> None:
    with pytest.raises(ProfileError, match=r"evenkeel\.yaml:1"):
        declared(tmp_path, f"{{p: {{{keys}}}}}", {"a/web.yaml": WEB})


def test_a_dump_is_read_only_if_it_is_named(tmp_path: Path) -> None:
    write(tmp_path, {**FORMATS["troubleshoot-arrays"], ".git/HEAD": "", "a/web.yaml": WEB})
    assert not any(environment.snapshot.live for environment in read(tmp_path))
    assert declared(tmp_path, "{p: {dump: all.yaml}}", dict(FORMATS["yaml"]))[0].snapshot.live


def test_a_saved_snapshot_can_be_given_as_a_path(tmp_path: Path) -> None:
    [dump] = read(write(tmp_path / "dump", dict(FORMATS["yaml"])))
    saved.save(dump.snapshot, tmp_path / "snapshot.json.gz")
    assert replicas(read(tmp_path / "snapshot.json.gz")) == replicas([dump])


def test_a_cluster_that_nobody_declares_is_a_gap(tmp_path: Path) -> None:
    files = {"argo.yaml": application("web", "web").replace("in-cluster", "east"), "web/web.yaml": WEB}
    [hub] = declared(tmp_path, "{p: {files: argo.yaml}}", files)
    assert [gap.name for gap in hub.snapshot.gaps] == ["cluster east"]
    assert replicas(declared(tmp_path, "{p: {files: argo.yaml, destination: east}}", files)) == {"p": {"web": 1}}


@pytest.mark.parametrize(("other", "gaps"), [("files: a, namespaces: [pay]", []), ("files: b", ["Deployment pay/db"])])
def test_a_workload_outside_all_namespaces_is_a_gap(tmp_path: Path, other: str, gaps: list[str]) -> None:
    files = {"a/web.yaml": ROBUST, "a/db.yaml": ROBUST.replace("shop", "pay").replace("web", "db"), "b/web.yaml": WEB}
    shop, _ = declared(tmp_path, f"{{p: {{files: a, namespaces: [shop]}}, q: {{{other}}}}}", files)
    assert [gap.name for gap in shop.snapshot.gaps] == gaps


def test_what_is_outside_all_destinations_is_a_gap(tmp_path: Path) -> None:
    files = {f"hub/{name}.yaml": application(name, "web").replace("in-cluster", name) for name in ("east", "west")}
    [east] = declared(
        tmp_path, "{p: {files: hub, destination: east}}", files | {"web/a.yaml": WEB, "hub/a.yaml": ROBUST}
    )
    assert [gap.name for gap in east.snapshot.gaps] == ["Deployment shop/web", "cluster west"]


def test_a_template_gets_its_parameters(tmp_path: Path) -> None:
    template = {
        "apiVersion": "template.openshift.io/v1",
        "kind": "Template",
        "parameters": [{"name": "N", "value": "1"}],
        "objects": [yaml.safe_load(deployment("web", "'${{N}}'"))],
    }
    environments = declared(
        tmp_path, "{p: {openshift_template: a.json, set: {'N': 4}}}", {"a.json": json.dumps(template)}
    )
    assert replicas(environments) == {"p": {"web": 4}}


def test_a_link_that_leaves_the_repository_is_listed(tmp_path: Path) -> None:
    (write(tmp_path / "repo", {"a/web.yaml": WEB}) / "more").symlink_to(tmp_path)
    assert declared(tmp_path / "repo", "{p: {files: a}}", {})[0].outside == ["more"]


def test_a_service_without_pods_fails_whatever_it_is_called(tmp_path: Path) -> None:
    spec = "spec: {selector: {app: preview}, ports: [{port: 80}]}"
    service = f"apiVersion: v1\nkind: Service\nmetadata: {{name: preview, namespace: shop}}\n{spec}"
    files = {
        "web.yaml": ROBUST,
        "mailer.yaml": ROBUST.split("---")[0].replace("web", "mailer"),
        "preview.yaml": service,
    }
    assert audit(tmp_path, files).exit_code == 1


def test_no_report_has_a_declared_value(tmp_path: Path) -> None:
    files = {"web.yaml": ROBUST, "evenkeel.yaml": "environments: {p: {files: web.yaml, substitute: {TOKEN: canary}}}"}
    result = audit(tmp_path, files, "--output=json")
    assert (result.exit_code, "canary" in result.output) == (0, False)


def test_a_fix_names_the_environment_that_needs_it(tmp_path: Path) -> None:
    output = audit(tmp_path, {"prod/web.yaml": ROBUST, "dev/web.yaml": FRAGILE}).stdout
    assert "Deployment shop/web in dev" in " ".join(output.split())


@pytest.mark.parametrize("limit", ["EVENKEEL_YAML_ENTRIES", "EVENKEEL_ENVIRONMENTS"])
@pytest.mark.parametrize("environments", ["{}", "{a: {files: a}, b: {files: b}}"])
def test_the_work_is_limited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, limit: str, environments: str) -> None:
    monkeypatch.setenv(limit, "1")
    with pytest.raises(LimitError, match=limit):
        declared(tmp_path, environments, {"a/web.yaml": WEB, "b/web.yaml": WEB})


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
class TestWithRenderers:
    def test_a_chart_gets_its_release_namespace_and_values(self, tmp_path: Path) -> None:
        chart = "chart: shop, release: site, namespace: eu, values: [big.yaml]"
        both = f"{{a: {{{chart}}}, b: {{{chart}, set: {{web.count: 5, hosts: 'x,y'}}}}}}"
        environments = declared(tmp_path, both, SHOP | {"big.yaml": "web: {count: 4}"})
        assert replicas(environments) == {"a": {"site": 4}, "b": {"site": 5}}
        assert environments[0].snapshot.get_object(Deployment, "eu", "site")

    def test_flux_installs_what_its_directory_names(self, tmp_path: Path) -> None:
        files = {"home/sync.yaml": flux_bootstrap("./apps"), "apps/web.yaml": WEB, "old/db.yaml": deployment("db")}
        [home] = declared(tmp_path, "{home: {flux: home}}", files)
        assert (replicas([home]), home.outside) == ({"home": {"web": 1}}, ["old"])

    def test_only_the_chosen_environment_is_rendered(self, tmp_path: Path) -> None:
        files = {"base/kustomization.yaml": "resources: [web.yaml]", "base/web.yaml": WEB}
        files |= {f"{name}/kustomization.yaml": overlay("../base", "web", 2) for name in "ab"}
        declared(tmp_path, "{a: {kustomize: a}, b: {kustomize: b, gate: false}}", files)
        rendered: list[str] = []
        [chosen] = read_environments([tmp_path], RenderOptions(progress=rendered.append), patterns=["b"])
        assert (rendered, chosen.gates) == (["1 of 1: kustomization b"], True)
