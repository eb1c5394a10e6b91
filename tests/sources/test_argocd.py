"""What Argo CD Applications and ApplicationSets install, and what of it is a gap."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.sources.charts import NOT_FETCHED
from evenkeel.sources.environments import read_environments
from evenkeel.sources.gitops.argocd import templates
from evenkeel.sources.gitops.argocd.checkout import OTHER_REVISION
from evenkeel.sources.model import Environment, HelmValues, SourceError
from evenkeel.sources.repository import RenderOptions
from tests.sources.test_environments import CHART, deployment, overlay, write

URL = "https://git.example/acme/platform.git"
COMMIT = "1234567" + "a" * 33
LOCAL = {"server": "https://kubernetes.default.svc", "namespace": "shop"}
CHART_FILES = {
    "chart/Chart.yaml": CHART,
    "chart/values.yaml": "replicas: 1",
    "chart/templates/web.yaml": deployment("NAME", "{{ .Values.replicas }}").replace("NAME", "{{ .Release.Name }}"),
}


def resource(kind: str, name: str, spec: dict[str, Any]) -> str:
    manifest = {"apiVersion": "argoproj.io/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}
    return "---\n" + yaml.safe_dump(manifest)


def application(name: str = "web", destination: dict[str, str] = LOCAL, **source: Any) -> str:
    return resource("Application", name, {"source": {"repoURL": URL, **source}, "destination": destination})


def application_set(generator: Any, name: str, path: str, cluster: str = "in-cluster", **spec: Any) -> str:
    template = {
        "metadata": {"name": name},
        "spec": {"source": {"repoURL": URL, "path": path}, "destination": {"name": cluster, "namespace": name}},
    }
    return resource("ApplicationSet", "set", {"generators": [generator], "template": template, **spec})


def cluster_secret(name: str, tier: str) -> str:
    metadata = {"name": name, "labels": {"argocd.argoproj.io/secret-type": "cluster", "tier": tier}}
    data = {"name": name, "server": f"https://{name}.example"}
    return "---\n" + yaml.safe_dump({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data})


def elements(*entries: dict[str, Any]) -> dict[str, Any]:
    return {"list": {"elements": list(entries)}}


def read(root: Path, resources: str, files: dict[str, str] | None = None) -> list[Environment]:
    """Audit only the directory of Argo CD resources, so that every workload was installed by one."""
    git = {
        ".git/config": f'[remote "origin"]\nurl = {URL}',
        ".git/HEAD": "ref: refs/heads/release",
        ".git/refs/heads/release": COMMIT,
    }
    write(root, git | {"argocd/all.yaml": resources, "web/web.yaml": deployment("web")} | (files or {}))
    return read_environments([root / "argocd"], RenderOptions())


def installed(environments: list[Environment]) -> dict[str, int | None]:
    return {
        f"{environment.name}:{workload.namespace}/{workload.name}".removeprefix(".:"): workload.spec.replicas
        for environment in environments
        for workload in environment.snapshot.list_objects(Deployment)
    }


def reasons(environments: list[Environment]) -> str:
    return "\n".join(gap.reason for environment in environments for gap in environment.snapshot.gaps)


def test_an_app_of_apps_is_followed_and_objects_get_the_destination_namespace(tmp_path: Path) -> None:
    files = {"apps/web.yaml": application(path="web"), "apps/root.yaml": application("root", path="apps")}
    environments = read(tmp_path, application("root", path="apps"), files)
    assert installed(environments) == {"shop/web": 1}
    assert not reasons(environments)


@pytest.mark.parametrize(
    ("options", "names"),
    [
        ({}, ["web"]),
        ({"recurse": True}, ["a", "b", "web"]),
        ({"recurse": True, "include": "{web.yaml,*/a.yml}"}, ["a", "web"]),
        ({"recurse": True, "exclude": "sub/*"}, ["web"]),
    ],
)
def test_directory_options_select_the_files(tmp_path: Path, options: dict[str, Any], names: list[str]) -> None:
    files = {"web/sub/a.yml": deployment("a"), "web/sub/deep/b.yaml": deployment("b")}
    files["web/skipped.yaml"] = "# +argocd:skip-file-rendering\n" + deployment("skipped")
    assert sorted(installed(read(tmp_path, application(path="web", directory=options), files))) == [
        f"shop/{name}" for name in names
    ]


def test_entry_points_that_install_each_other_are_one_environment(tmp_path: Path) -> None:
    files = {
        "argocd/prod/a.yaml": application("a", path="argocd/qa") + application(path="web"),
        "argocd/qa/b.yaml": application("b", path="argocd/prod"),
    }
    assert len(read(tmp_path, "", files)) == 1


def test_an_application_from_the_root_of_another_repository_does_not_split_the_cluster(tmp_path: Path) -> None:
    files = {
        "root/apps.yaml": application("apps", path="addons"),
        "addons/a.yaml": application("a", path=".", repoURL="https://git.example/other/tool") + application(path="web"),
    }
    assert len(read(tmp_path, "", files)) == 1


def test_a_hook_pod_is_no_replica(tmp_path: Path) -> None:
    hook = "{apiVersion: v1, kind: Pod, metadata: {name: test, annotations: {argocd.argoproj.io/hook: PostSync}}}"
    (environment,) = read(tmp_path, application(path="web"), {"web/hook.yaml": hook})
    assert not environment.snapshot.list_objects(Pod)
    assert not environment.snapshot.problems


@pytest.mark.parametrize(
    ("source", "reason"),
    [
        ({"path": "web", "plugin": {}}, "plugin"),
        ({"path": "jsonnet"}, "Jsonnet"),
        ({"path": "cue"}, "no manifests"),
        ({"path": "absent"}, "does not exist"),
        ({"path": "../outside"}, "outside the repository"),
        ({"path": "web", "repoURL": "https://git.example/other/shop"}, "not this repository"),
        ({"path": "chart", "helm": {"valueFiles": ["absent.yaml"]}}, "does not exist"),
        ({"path": "chart", "helm": {"valueFiles": ["../../secret.yaml"]}}, "outside the repository"),
        ({"path": "chart", "helm": {"valueFiles": ["https://values.example/a.yaml"]}}, "not fetched"),
        ({"chart": "no-such-chart", "repoURL": "charts.example/stable", "targetRevision": "1.0.0"}, NOT_FETCHED),
    ],
)
def test_a_source_that_is_not_rendered_is_a_gap(tmp_path: Path, source: dict[str, Any], reason: str) -> None:
    files = CHART_FILES | {"jsonnet/main.jsonnet": "{}", "cue/main.cue": ""}
    environments = read(tmp_path, application(**source), files)
    assert reason in reasons(environments)
    assert not installed(environments)


@pytest.mark.parametrize(
    ("revision", "reason"),
    [("HEAD", ""), ("main", ""), ("release", ""), ("1234567", ""), ("v1.0", OTHER_REVISION), ("prod", OTHER_REVISION)],
)
def test_the_checkout_does_not_vouch_for_another_revision(tmp_path: Path, revision: str, reason: str) -> None:
    environments = read(tmp_path, application(path="web", targetRevision=revision))
    assert reasons(environments) == reason
    assert installed(environments) == {"shop/web": 1}


def test_a_cluster_is_one_environment_by_name_and_by_url(tmp_path: Path) -> None:
    resources = application("a", {"name": "eu", "namespace": "a"}, path="web")
    resources += application("b", {"server": "https://eu.example/", "namespace": "b"}, path="web")
    resources += application("c", {"server": "https://user:secret@us.example", "namespace": "c"}, path="web")
    environments = read(tmp_path, resources + application("root", path="eu"), {"eu/a.yaml": cluster_secret("eu", "a")})
    assert sorted(installed(environments)) == ["eu:a/web", "eu:b/web", "us.example:c/web"]


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize(
    ("options", "replicas", "editable"),
    [
        ({}, 1, "values.yaml"),
        ({"valueFiles": ["/prod.yaml", "absent.yaml"], "ignoreMissingValueFiles": True}, 2, "prod.yaml"),
        ({"valueFiles": ["../prod.yaml"], "values": "replicas: 3"}, 3, "all.yaml"),
        ({"values": "replicas: 3", "valuesObject": {"other": 4}}, 1, "all.yaml"),
        ({"valuesObject": {"replicas": 4}, "parameters": [{"name": "replicas", "value": "5"}]}, 5, "all.yaml"),
        ({"fileParameters": [{"name": "replicas", "path": "count"}]}, 6, "values.yaml"),
    ],
)
def test_helm_values_have_argo_cds_precedence(tmp_path: Path, options: Any, replicas: int, editable: str) -> None:
    files = CHART_FILES | {"prod.yaml": "replicas: 2", "chart/count": "6 # {a,b}"}
    (environment,) = read(tmp_path, application(path="chart", helm=options), files)
    assert installed([environment]) == {"shop/web": replicas}
    (layer,) = environment.documents["Deployment shop/web"].layers
    assert isinstance(layer, HelmValues)
    assert layer.location.file.name == editable


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_a_chart_takes_values_from_another_source(tmp_path: Path) -> None:
    options = {"releaseName": "front", "valueFiles": ["$values/$ARGOCD_APP_NAME.yaml"]}
    chart = {"repoURL": "https://charts.example", "chart": "shop", "targetRevision": "1.x", "helm": options}
    spec = {"sources": [chart, {"repoURL": URL, "ref": "values"}], "destination": LOCAL}
    environments = read(tmp_path, resource("Application", "prod", spec), CHART_FILES | {"prod.yaml": "replicas: 2"})
    assert installed(environments) == {"shop/front": 2}
    assert not reasons(environments)


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_kustomize_options_and_the_override_file_edit_the_kustomization(tmp_path: Path) -> None:
    files = {
        "web/kustomization.yaml": overlay("web.yaml", "web", 3),
        "web/.argocd-source-web.yaml": "kustomize: {replicas: [{name: web, count: '2'}]}",
    }
    options = {"namePrefix": "eu-", "images": ["web=images.example:5000/web:2"], "commonLabels": {"tier": "a"}}
    (environment,) = read(tmp_path, application(path="web", kustomize=options), files)
    assert installed([environment]) == {"shop/eu-web": 2}
    (web,) = environment.snapshot.list_objects(Deployment)
    assert [container.image for container in web.spec.template.spec.containers or ()] == ["images.example:5000/web:2"]


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_an_overlay_does_not_hide_another_of_the_same_base(tmp_path: Path) -> None:
    files = {f"{name}/kustomization.yaml": overlay("../web", "web", count) for name, count in (("a", 3), ("b", 1))}
    files["web/kustomization.yaml"] = "resources: [web.yaml]"
    assert "defined twice" in reasons(read(tmp_path, application("a", path="a") + application("b", path="b"), files))


def test_the_directory_generator_matches_one_level_and_honours_exclusions(tmp_path: Path) -> None:
    files = {f"apps/{name}/web.yaml": deployment("web") for name in ("My_Shop", "old", ".hidden", "My_Shop/deep")}
    generator = {"git": {"repoURL": URL, "directories": [{"path": "apps/*"}, {"path": "apps/old", "exclude": True}]}}
    resources = application_set(generator, "{{path[0]}}-{{ path.basenameNormalized }}", "{{path}}")
    assert installed(read(tmp_path, resources, files)) == {"apps-my-shop/web": 1}


def test_a_matrix_passes_parameters_to_its_second_generator(tmp_path: Path) -> None:
    files = {"config/a/x/app.json": '{"team": {"name": "red"}}', "config/b/app.json": "[{team: {name: blue}}]"}
    git = {"repoURL": URL, "files": [{"path": "config/{{tier}}/*.json"}], "values": {"id": "{{tier}}-{{team.name}}"}}
    generator = {"matrix": {"generators": [elements({"tier": "a"}, {"tier": "b"}), {"git": git}]}}
    resources = application_set(generator, "{{values.id}}", "web")
    assert sorted(installed(read(tmp_path, resources, files))) == ["a-red/web", "b-blue/web"]


def test_a_merge_overrides_the_selected_clusters(tmp_path: Path) -> None:
    clusters = {"clusters": {"selector": {"matchLabels": {"tier": "prod"}}, "values": {"path": "web"}}}
    override = elements({"name": "us", "values.path": "large"}, {"name": "absent"})
    generator = {"merge": {"mergeKeys": ["name"], "generators": [clusters, override]}}
    resources = application_set(generator, "{{name}}", "{{values.path}}", "{{name}}")
    resources += cluster_secret("eu", "prod") + cluster_secret("us", "prod") + cluster_secret("lab", "test")
    environments = read(tmp_path, resources, {"large/web.yaml": deployment("web", 5)})
    assert installed(environments) == {"eu:eu/web": 1, "us:us/web": 5}
    assert not reasons(environments)


@pytest.mark.parametrize(
    ("generator", "reason"),
    [
        ({"pullRequest": {}}, "pullRequest generator"),
        ({"clusters": {}}, "clusters are not all known"),
        ({"git": {"repoURL": "https://git.example/other/shop", "directories": [{"path": "*"}]}}, "not this repository"),
        (elements({"other": "a"}), "no generator sets"),
        (elements({"name": "a"}, {"name": "a"}), "same name"),
        ({"matrix": {"generators": [elements(*[{}] * 50), elements(*[{}] * 50)]}}, "more than"),
    ],
)
def test_a_generator_that_is_not_evaluated_is_a_gap(tmp_path: Path, generator: Any, reason: str) -> None:
    assert reason in reasons(read(tmp_path, application_set(generator, "{{name}}", "web")))


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_go_templates_selectors_and_the_template_patch_are_evaluated(tmp_path: Path) -> None:
    generator = elements({"team": {"name": "Red_1"}, "large": True}, {"team": {"name": "b"}}, {"team": {"name": "c"}})
    generator["selector"] = {"matchExpressions": [{"key": "team.name", "operator": "NotIn", "values": ["c"]}]}
    patch = "{{- if .large }}\nspec: {source: {path: large}}\n{{- end }}"
    resources = application_set(generator, "{{ .team.name | normalize }}", "web", goTemplate=True, templatePatch=patch)
    environments = read(tmp_path, resources, {"large/web.yaml": deployment("web", 5)})
    assert installed(environments) == {"red-1/web": 5, "b/web": 1}


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_go_templates_show_missing_parameters_and_have_no_environment() -> None:
    assert templates.fill(["{{ .absent }}", "{{ .a }}"], [{"a": ""}], go_template=True) == [["<no value>", ""]]
    with pytest.raises(SourceError, match="function env"):
        templates.fill('{{ env "HOME" }}', [{}], go_template=True)


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
def test_a_kustomization_that_lists_its_own_application_runs_once(tmp_path: Path) -> None:
    files = {
        "apps/web/kustomization.yaml": "resources: [application.yaml, web.yaml]",
        "apps/web/application.yaml": application(path="apps/web"),
        "apps/web/web.yaml": deployment("web"),
    }
    (environment,) = read_environments([write(tmp_path, files)], RenderOptions())
    assert [workload.reference for workload in environment.snapshot.list_objects(Deployment)] == ["Deployment shop/web"]


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize(
    ("options", "count"), [({}, 1), ({"kubeVersion": "1.25.0"}, 2), ({"apiVersions": ["acme.example/v1"]}, 3)]
)
def test_a_chart_is_rendered_for_the_cluster_that_the_application_describes(
    tmp_path: Path, options: dict[str, Any], count: int
) -> None:
    replicas = (
        '{{ if eq .Capabilities.KubeVersion.Minor "25" }}2'
        '{{ else if .Capabilities.APIVersions.Has "acme.example/v1" }}3{{ else }}1{{ end }}'
    )
    files = {
        "chart/Chart.yaml": "{apiVersion: v2, name: web, version: 1.0.0}",
        "chart/templates/web.yaml": deployment("web", replicas),
    }
    assert list(installed(read(tmp_path, application(path="chart", helm=options), files)).values()) == [count]
