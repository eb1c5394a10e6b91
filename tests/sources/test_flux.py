"""Flux repositories, rendered with the real helm and kustomize."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.kube.objects.workload import Deployment
from evenkeel.sources import charts, unresolved
from evenkeel.sources.model import Environment, HelmValues, Location, Purpose
from tests.sources.test_environments import deployment, read, replicas, write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

CASES = Path(__file__).parent / "cases"
API_VERSIONS = {
    "ArtifactGenerator": "source.extensions.fluxcd.io/v1beta1",
    "HelmRelease": "helm.toolkit.fluxcd.io/v2",
    "Kustomization": "kustomize.toolkit.fluxcd.io/v1",
}
CHECKOUT = {".git/config": '[remote "origin"]\nurl = git@git.example:acme/fleet.git\n'}
CHART = {
    "charts/web/Chart.yaml": "{apiVersion: v2, name: web, version: 1.2.0}",
    "charts/web/values.yaml": "{a: 1, b: 1, c: 1}",
    "charts/web/templates/web.yaml": deployment("web", "{{ .Values.a }}{{ .Values.b }}{{ .Values.c }}"),
}
LOCAL_CHART = "chart: {spec: {chart: ./charts/web, sourceRef: {kind: GitRepository, name: flux-system}}}"


def flux(kind: str, name: str, spec: str, api_version: str = "") -> str:
    version = api_version or API_VERSIONS.get(kind, "source.toolkit.fluxcd.io/v1")
    metadata = f"{{name: {name}, namespace: flux-system}}"
    return f"---\n{{apiVersion: {version}, kind: {kind}, metadata: {metadata}, spec: {{{spec}}}}}\n"


def kustomization(name: str, path: str, spec: str = "", source: str = "flux-system") -> str:
    return flux("Kustomization", name, f"path: {path}, sourceRef: {{kind: GitRepository, name: {source}}}, {spec}")


def config_map(name: str, data: dict[str, str]) -> str:
    metadata = {"name": name, "namespace": "flux-system"}
    return f"---\n{json.dumps({'apiVersion': 'v1', 'kind': 'ConfigMap', 'metadata': metadata, 'data': data})}\n"


def render(root: Path, cluster: str, files: dict[str, str]) -> Environment:
    (environment,) = read(write(root, CHECKOUT | files | {"cluster/all.yaml": cluster}) / "cluster")
    return environment


def counts(environment: Environment) -> dict[str, int | None]:
    return {d.reference: d.spec.replicas for d in environment.snapshot.list_objects(Deployment)}


def gaps(environment: Environment) -> dict[str, str]:
    return {gap.name: gap.reason for gap in environment.snapshot.gaps}


def test_flux_resources_that_lead_nowhere_are_gaps() -> None:
    (environment,) = read(CASES / "flux-passes-unseen/in")
    assert set(gaps(environment)) == {"Kustomization platform", "Kustomization apps", "HelmRelease web"}
    assert counts(environment) == {}


def test_variables_namespaces_and_what_was_not_rendered_fail_no_control(tmp_path: Path) -> None:
    shutil.copytree(CASES / "gitops-false-failures/in", tmp_path / "in")
    backend = "defaultBackend: {service: {name: receiver, port: {number: 80}}}"
    with (tmp_path / "in/more.yaml").open("a") as file:
        file.write(flux("ServiceMonitor", "web", "selector: {matchLabels: {app: web}}", "monitoring.coreos.com/v1"))
        file.write(flux("Ingress", "hook", backend, "networking.k8s.io/v1"))
    command = [sys.executable, "-m", "evenkeel", "audit", "in", "--run-dir", "out"]
    subprocess.run(command, cwd=tmp_path, capture_output=True, check=False)
    controls = json.loads((tmp_path / "out/run.json").read_text())["controls"]
    verdicts = {control["id"]: control["verdict"] for control in controls}
    assert verdicts["LCM-22"] == "pass"
    assert {verdicts[control] for control in ("APP-33", "ACC-06", "LCM-13")} == {"unknown"}


def test_a_kustomization_applies_its_fields_and_variables(tmp_path: Path) -> None:
    spec = """
        targetNamespace: shop, namePrefix: eu-, suspend: true, components: [../extra, ../absent],
        ignoreMissingComponents: true, images: [{name: web, newTag: "2"}], commonMetadata: {labels: {team: a}},
        patchesJson6902: [{target: {name: api}, patch: [{op: replace, path: /spec/replicas, value: 4}]}],
        patchesStrategicMerge: [{apiVersion: apps/v1, kind: Deployment, metadata: {name: job}, spec: {replicas: 5}}],
        postBuild: {substitute: {COUNT: "3"}}"""
    files = {
        "apps/deep/web.yaml": deployment("web", "${COUNT:=1}"),
        "apps/job.yaml": deployment("job"),
        "extra/kustomization.yaml": "{kind: Component, resources: [api.yaml]}",
        "extra/api.yaml": deployment("api"),
    }
    environment = render(tmp_path, kustomization("apps", "./apps", spec), files)
    assert gaps(environment) == {}
    expected = {"Deployment shop/eu-web": 3, "Deployment shop/eu-api": 4, "Deployment shop/eu-job": 5}
    assert counts(environment) == expected
    web = environment.documents["Deployment shop/eu-web"]
    assert web.location.file == tmp_path / "apps/deep/web.yaml"
    assert web.content["metadata"]["labels"] == {"team": "a"}
    assert web.content["spec"]["template"]["spec"]["containers"][0]["image"] == "web:2"


def test_each_cluster_gets_its_own_variables_and_a_kubeconfig_is_another_cluster(tmp_path: Path) -> None:
    def apps(count: int, spec: str = "") -> str:
        return kustomization(f"apps-{count}", "./apps", f"postBuild: {{substitute: {{COUNT: '{count}'}}}}, {spec}")

    files = {
        "clusters/staging/apps.yaml": apps(1),
        "clusters/prod/apps.yaml": apps(2) + apps(3, "kubeConfig: {secretRef: {name: edge}}"),
        "apps/web.yaml": deployment("web", "${COUNT}"),
    }
    environments = replicas(read(write(tmp_path, CHECKOUT | files)))
    assert sorted(workloads["web"] or 0 for workloads in environments.values()) == [1, 2, 3]


@pytest.mark.parametrize("path", ["./", "./apps"])
def test_a_source_of_another_repository_is_not_satisfied_by_this_one(tmp_path: Path, path: str) -> None:
    source = flux("GitRepository", "shop", "url: 'https://user:hunter2@git.example/acme/shop'")
    cluster = source + kustomization("shop", path, source="shop")
    environment = render(tmp_path, cluster, {"apps/web.yaml": deployment("web")})
    reason = "comes from GitRepository acme/shop, which is not this repository; audit it there"
    assert (counts(environment), gaps(environment)) == ({}, {"Kustomization flux-system/shop": reason})


def test_the_bootstrap_source_is_this_repository_after_a_rename(tmp_path: Path) -> None:
    source = flux("GitRepository", "flux-system", "url: 'ssh://git@git.example/old/name'")
    files = {
        "cluster/flux-system/gotk-sync.yaml": source + kustomization("flux-system", "./cluster"),
        "apps/web.yaml": deployment("web"),
    }
    environment = render(tmp_path, kustomization("apps", "./apps"), files)
    assert (counts(environment), gaps(environment)) == ({"Deployment default/web": 1}, {})


def test_a_generated_artifact_leads_back_to_its_directory(tmp_path: Path) -> None:
    generator = """sources: [{alias: git, kind: GitRepository, name: flux-system}],
        artifacts: [{name: apps, copy: [{from: "@git/apps/prod/**", to: "@artifact/prod/"}]}]"""
    apps = flux("Kustomization", "apps", "path: ./prod, sourceRef: {kind: ExternalArtifact, name: apps}")
    cluster = flux("ArtifactGenerator", "all", generator) + apps
    assert counts(render(tmp_path, cluster, {"apps/prod/web.yaml": deployment("web")})) == {"Deployment default/web": 1}


def test_an_oci_artifact_may_be_built_from_a_directory_above_its_kustomization(tmp_path: Path) -> None:
    source = flux("OCIRepository", "fleet", "url: 'oci://registry.example/acme/manifests/fleet'")
    apps = flux("Kustomization", "apps", "path: ./apps, sourceRef: {kind: OCIRepository, name: fleet}, namePrefix: a-")
    files = {"kubernetes/cluster/all.yaml": source + apps, "kubernetes/apps/web.yaml": deployment("web")}
    assert list(replicas(read(write(tmp_path, CHECKOUT | files))).values()) == [{"a-web": 1}]


def test_a_kustomization_that_lacks_a_secret_still_provides_for_the_others(tmp_path: Path) -> None:
    apps = "dependsOn: [{name: settings}], postBuild: {substituteFrom: [{kind: ConfigMap, name: vars}]}"
    cluster = (
        kustomization("settings", "./settings", "postBuild: {substituteFrom: [{kind: Secret, name: absent}]}")
        + kustomization("apps", "./apps", apps)
        + flux("HelmRelease", "web", LOCAL_CHART + ", valuesFrom: [{kind: ConfigMap, name: vars}]")
    )
    files = {
        "settings/vars.yaml": config_map("vars", {"COUNT": "2", "values.yaml": "a: 2"}),
        "apps/api.yaml": deployment("api", "${COUNT}"),
    }
    environment = render(tmp_path, cluster, CHART | files)
    assert gaps(environment) == {}
    assert counts(environment) == {"Deployment default/api": 2, "Deployment flux-system/web": 211}


def test_values_override_values_from_and_a_target_path_overrides_both(tmp_path: Path) -> None:
    spec = """, targetNamespace: shop, values: {b: 3, c: 3},
        valuesFrom: [{kind: ConfigMap, name: v, valuesKey: one, targetPath: c}, {kind: ConfigMap, name: v}]"""
    values = config_map("v", {"values.yaml": "{a: 2, b: 2}", "one": "4"})
    environment = render(tmp_path, flux("HelmRelease", "web", LOCAL_CHART + spec) + values, CHART)
    assert (counts(environment), gaps(environment)) == ({"Deployment shop/web": 234}, {})
    editable = HelmValues(Location(tmp_path / "cluster/all.yaml", 2), tmp_path / "charts/web", ("spec", "values"))
    assert environment.documents["Deployment shop/web"].layers == (editable,)


def test_values_files_replace_the_defaults_of_the_chart(tmp_path: Path) -> None:
    spec = LOCAL_CHART.replace("sourceRef", "valuesFiles: [./charts/web/prod.yaml], sourceRef")
    environment = render(tmp_path, flux("HelmRelease", "web", spec), CHART | {"charts/web/prod.yaml": "a: 7"})
    assert counts(environment) == {"Deployment flux-system/web": 7}


def test_a_post_renderer_patches_the_chart(tmp_path: Path) -> None:
    patch = "{target: {kind: Deployment}, patch: '- {op: replace, path: /spec/replicas, value: 2}'}"
    release = flux("HelmRelease", "web", f"{LOCAL_CHART}, postRenderers: [{{kustomize: {{patches: [{patch}]}}}}]")
    assert counts(render(tmp_path, release, CHART)) == {"Deployment flux-system/web": 2}


def test_unreadable_values_are_a_gap_beside_the_workloads(tmp_path: Path) -> None:
    release = flux("HelmRelease", "web", LOCAL_CHART + ", valuesFrom: [{kind: Secret, name: absent}]")
    environment = render(tmp_path, release, CHART)
    assert counts(environment) == {"Deployment flux-system/web": 111}
    assert "takes values from a Secret" in gaps(environment)["HelmRelease flux-system/web"]


def test_a_replica_count_without_its_flux_kustomization_is_a_gap_and_no_error(tmp_path: Path) -> None:
    files = {"kustomization.yaml": "resources: [web.yaml]", "web.yaml": deployment("web", "${COUNT}")}
    (environment,) = read(write(tmp_path, files))
    assert (gaps(environment), environment.snapshot.problems) == ({"Deployment web": unresolved.REASON}, [])


def test_charts_are_located_through_every_kind_of_source(tmp_path: Path) -> None:
    def chart(version: str) -> str:
        return f"chart: web, version: '{version}', sourceRef: {{kind: HelmRepository, name: charts}}"

    k3s = "repo: 'https://charts.example', chart: web, version: 1.2.0, targetNamespace: d"
    k3s += ", valuesContent: 'a: 2', set: {b: 3}"
    cluster = (
        flux("HelmRepository", "charts", "url: 'https://charts.example'")
        + flux("OCIRepository", "web", "url: 'oci://charts.example/acme/web', ref: {semver: 1.x}")
        + flux("HelmChart", "web", chart("1.2.0"))
        + flux("HelmRelease", "a", f"targetNamespace: a, chart: {{spec: {{{chart('>=1.0.0 <2')}}}}}")
        + flux("HelmRelease", "b", "targetNamespace: b, chartRef: {kind: OCIRepository, name: web}")
        + flux("HelmRelease", "c", "targetNamespace: c, chartRef: {kind: HelmChart, name: web}")
        + flux("HelmChart", "d", k3s, "helm.cattle.io/v1")
        + flux("HelmRelease", "newer", f"chart: {{spec: {{{chart('2.0.0')}}}}}")
    )
    environment = render(tmp_path, cluster, CHART)
    assert counts(environment) == {f"Deployment {name}/web": 111 for name in "abc"} | {"Deployment d/web": 231}
    assert gaps(environment) == {"HelmRelease flux-system/newer": charts.NOT_FETCHED}


def test_the_installer_of_another_tool_is_a_gap(tmp_path: Path) -> None:
    environment = render(tmp_path, flux("GitRepo", "shop", "", "fleet.cattle.io/v1alpha1"), {})
    assert list(gaps(environment)) == ["GitRepo flux-system/shop"]


def test_a_release_that_the_bootstrap_does_not_reach_is_marked_as_not_installed(tmp_path: Path) -> None:
    release = flux("HelmRelease", "web", LOCAL_CHART)
    files = {
        "cluster/all.yaml": kustomization("flux-system", "./cluster") + release,
        "retired/web.yaml": release,
    }
    purposes = {
        environment.name: environment.guess.purpose for environment in read(write(tmp_path, CHECKOUT | CHART | files))
    }
    assert purposes == {"cluster": Purpose.DEPLOYED, "retired": Purpose.NOT_INSTALLED}


def test_the_variables_of_the_bootstrap_reach_the_paths_of_its_neighbours(tmp_path: Path) -> None:
    bootstrap = kustomization("flux-system", "./cluster", "postBuild: {substitute: {SITE: east}}")
    files = {
        "cluster/all.yaml": bootstrap + kustomization("apps", "'./apps/${SITE}'"),
        "apps/east/web.yaml": deployment("web", 2),
    }
    (environment,) = read(write(tmp_path, CHECKOUT | files))
    assert (counts(environment), gaps(environment)) == ({"Deployment default/web": 2}, {})


def test_what_the_bootstrap_does_not_reach_is_marked_as_not_installed(tmp_path: Path) -> None:
    files = {
        "cluster/all.yaml": kustomization("flux-system", "./cluster") + kustomization("apps", "./apps/web"),
        "apps/web/web.yaml": deployment("web", 1),
        "apps/retired/old.yaml": deployment("old", 1),
    }
    found = {
        environment.guess.purpose: list(counts(environment)) for environment in read(write(tmp_path, CHECKOUT | files))
    }
    assert found[Purpose.NOT_INSTALLED] == ["Deployment default/old"]
