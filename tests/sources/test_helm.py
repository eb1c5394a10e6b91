"""Charts are rendered by the real Helm, which gets nothing from outside the repository."""

from __future__ import annotations

import io
import json
import subprocess
import tarfile
from pathlib import Path

import psutil
import pytest

from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.sources import charts, helm, sandbox
from evenkeel.sources.formats import helm_chart
from evenkeel.sources.model import HelmValues, Location, Rendered, SourceError
from evenkeel.sources.repository import Repository
from tests.sources.conftest import FileServer
from tests.sources.files import chart, deployment, replicas, write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]


def render(repository: Repository, **values: object) -> Rendered:
    return helm.render(repository, helm.Release("shop", repository.root / "web", values=[values]))


def archive(files: dict[str, str | bytes]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        for name, content in files.items():
            data = content if isinstance(content, bytes) else content.encode()
            member = tarfile.TarInfo(name)
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))
    return packed.getvalue()


def depends_on(*dependencies: dict[str, str]) -> str:
    return f"dependencies: {json.dumps(dependencies)}\n"


def test_objects_get_the_values_the_namespace_and_the_line_of_their_template(tmp_path: Path) -> None:
    template = (
        f"{deployment('a', '{{ .Values.a }}')}---\n{deployment('b', '{{ .Values.b }}')}---\n"
        '{{ if .Capabilities.APIVersions.Has "rbac.authorization.k8s.io/v1/ClusterRole" }}\n'
        "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: {name: c}\n{{ end }}"
    )
    repository = write(tmp_path, chart("web", metadata="kubeVersion: <1.30.0") | {"web/templates/app.yaml": template})
    editable = HelmValues(Location(tmp_path / "web/values.yaml"), tmp_path / "web")
    values = [{"a": 5, "b": 5}, {"a": 2}]
    rendered = helm.render(repository, helm.Release("r", tmp_path / "web", "shop", values, ["b=3"], editable=editable))
    assert replicas(rendered) == {"a": 2, "b": 3}
    lines = {document.reference: document.location.line for document in rendered.documents}
    assert lines == {"Deployment shop/a": 1, "Deployment shop/b": 8, "ClusterRole c": 16}
    assert {(item.location.file.name, item.layers) for item in rendered.documents} == {("app.yaml", (editable,))}


def test_only_hooks_that_stay_installed_are_kept(tmp_path: Path) -> None:
    hooks = [
        ("Pod", "test", "test", ""),
        ("Job", "migration", "pre-install", ""),
        ("Deployment", "temporary", "pre-install", "before-hook-creation,hook-succeeded"),
        ("Deployment", "cleanup", "pre-delete", ""),
        ("Deployment", "database", "pre-install, pre-upgrade", "before-hook-creation"),
    ]
    template = "".join(
        f"---\napiVersion: v1\nkind: {kind}\nmetadata:\n  name: {name}\n  annotations:\n"
        f"    helm.sh/hook: {events}\n    helm.sh/hook-delete-policy: '{policy}'\n"
        for kind, name, events, policy in hooks
    )
    rendered = render(write(tmp_path, chart("web") | {"web/templates/hooks.yaml": template}))
    assert {document.name for document in rendered.documents} == {"web", "database"}
    assert [
        rendered_document.name
        for rendered_document in rendered.documents
        if helm.hook_events(rendered_document.content)
    ] == ["database"]


def test_a_missing_dependency_is_a_gap_unless_it_is_disabled(tmp_path: Path, file_server: FileServer) -> None:
    dependencies = depends_on(
        {"name": "api", "version": "1.x", "repository": "file://../api", "alias": "backend"},
        {"name": "db", "version": "1.0.0", "repository": file_server.url},
        {"name": "redis", "version": "^7.1", "repository": file_server.url, "alias": "cache"},
        {"name": "queue", "version": "~2.3.1", "repository": file_server.url, "alias": "mq", "condition": "mq.enabled"},
    )
    files = chart("web", metadata=dependencies) | chart("api") | {"web/charts/db-1.0.0.tgz": archive(chart("db"))}
    repository = write(
        tmp_path, files | {"web/.helmignore": "# notes\n/templates/old.yaml\n", "web/templates/old.yaml": "{{"}
    )
    before = set(tmp_path.rglob("*"))
    rendered = render(repository, mq={"enabled": False}, backend={"replicas": 4})
    assert replicas(rendered) == {"web": 1, "backend": 4, "db": 1}
    assert [(gap.name, gap.reason) for gap in rendered.gaps] == [("chart redis of shop", charts.NOT_FETCHED)]
    assert {item.name: repository.label(item.location.file) for item in rendered.documents} == {
        "web": "web/templates/app.yaml",
        "backend": "api/templates/app.yaml",
        "db": "web/Chart.yaml",
    }
    assert rendered.inputs == {tmp_path / "web", tmp_path / "api"}
    assert (file_server.requests, set(tmp_path.rglob("*"))) == ([], before)


def test_a_chart_that_needs_a_missing_library_says_how_to_get_it(tmp_path: Path) -> None:
    dependencies = depends_on({"name": "common", "version": "2.x", "repository": "oci://registry.example"})
    files = chart("web", metadata=dependencies) | {"web/templates/app.yaml": '{{ include "common.app" . }}'}
    with pytest.raises(SourceError, match="--fetch"):
        render(write(tmp_path, files))


def test_a_library_chart_is_no_gap(tmp_path: Path) -> None:
    assert render(write(tmp_path, chart("web", metadata="type: library"))) == Rendered(inputs={tmp_path / "web"})


def test_links_and_dependencies_outside_the_repository_are_gaps(tmp_path: Path) -> None:
    write(tmp_path, chart("private") | {"token": deployment("token")})
    dependencies = depends_on({"name": "private", "version": "1.0.0", "repository": "file://../../private"})
    files = chart("web", metadata=dependencies) | {
        "shared.yaml": deployment("shared"),
        ".git/config": deployment("git"),
    }
    repository = write(tmp_path / "repository", files)
    for name, target in {"a": "../../../token", "b": "../../shared.yaml", "c": "..", "d": "../../.git/config"}.items():
        (repository.root / f"web/templates/{name}.yaml").symlink_to(target)
    rendered = render(repository)
    assert set(replicas(rendered)) == {"web", "shared"}
    assert len(rendered.gaps) == 4


def test_a_schema_is_enforced_unless_it_refers_to_a_url(tmp_path: Path, file_server: FileServer) -> None:
    remote = json.dumps({"properties": {"replicas": {"$ref": f"{file_server.url}/schema.json"}}})
    packed = archive(chart("db") | {"db/values.schema.json": json.dumps({"$schema": f"{file_server.url}/meta"})})
    files = chart("web") | {"web/values.schema.json": remote, "web/charts/db.tgz": packed}
    assert replicas(render(write(tmp_path, files))) == {"web": 1, "db": 1}
    assert file_server.requests == []
    local = {"$id": "https://example.com/web", "properties": {"replicas": {"maximum": 0}}}
    with pytest.raises(SourceError, match="replicas"):
        render(write(tmp_path, {"web/values.schema.json": json.dumps(local)}))


@pytest.mark.parametrize(
    ("schema", "reason"),
    [
        ('{"required": ["region"], "properties": {"replicas": {"$ref": "https://example.com/a.json"}}}', "region"),
        ('{"required": [', "not valid JSON"),
    ],
)
def test_a_reference_or_a_syntax_error_does_not_turn_a_schema_off(tmp_path: Path, schema: str, reason: str) -> None:
    with pytest.raises(SourceError, match=reason):
        render(write(tmp_path, chart("web") | {"web/values.schema.json": schema}))


def test_references_that_are_not_followed_reject_no_values(tmp_path: Path) -> None:
    schema = json.dumps({"oneOf": [{"$ref": f"https://example.com/{name}.json"} for name in "ab"]})
    assert replicas(render(write(tmp_path, chart("web") | {"web/values.schema.json": schema}))) == {"web": 1}


@pytest.mark.parametrize("name", ["db/../../../escaped", "/escaped", "db\\..\\..\\escaped"])
def test_an_archive_cannot_name_a_file_outside_the_chart(tmp_path: Path, name: str) -> None:
    repository = write(tmp_path, {"db-1.0.0.tgz": archive(chart("db") | {name: ""})})
    with pytest.raises(SourceError, match="outside the chart"):
        charts.locate(repository, "https://charts.example", "db", "1.0.0")


def test_a_chart_that_needs_the_templates_of_a_missing_dependency_names_it(tmp_path: Path) -> None:
    dependencies = depends_on({"name": "common", "version": "1.0.0", "repository": "https://charts.example"})
    files = chart("web", metadata=dependencies) | {"web/templates/app.yaml": '{{ include "common.name" . }}'}
    with pytest.raises(SourceError, match=r"^it needs the chart common: .*--fetch$"):
        render(write(tmp_path, files))


def test_a_chart_that_rejects_its_defaults_asks_for_values(tmp_path: Path) -> None:
    repository = write(tmp_path, chart("web") | {"web/templates/app.yaml": '{{ required "no host" .Values.host }}'})
    [source] = helm_chart.find_sources(repository, tmp_path / "web", ["Chart.yaml"])
    with pytest.raises(SourceError, match=r"no host; .* pass them with -f or --set$"):
        source.render()


@pytest.mark.parametrize(
    ("template", "advice"),
    [
        ("{{ .Values.image.repository }}", "add --set image.repository=VALUE"),
        ('{{ required "no host" .Values.host }}', "pass them with --set"),
    ],
)
def test_a_values_file_that_lacks_a_value_says_how_to_add_it(tmp_path: Path, template: str, advice: str) -> None:
    files = chart("web") | {"web/templates/app.yaml": template, "web/values-prod.yaml": "replicas: 2"}
    _, source = helm_chart.find_sources(write(tmp_path, files), tmp_path / "web", ["Chart.yaml", "values-prod.yaml"])
    with pytest.raises(SourceError, match=f"{advice}$"):
        source.render()


def test_an_error_names_the_template_and_quotes_no_secret(tmp_path: Path) -> None:
    template = '\n{{ fail (printf "wrong: %s %s" .Values.given .Values.password) }}'
    files = chart("web") | {"web/templates/app.yaml": template, "web/values.yaml": "password: hunter3"}
    with pytest.raises(SourceError, match=r"^helm failed at web/templates/app.yaml:2: wrong: …$"):
        render(write(tmp_path, files), given="hunter2")


@pytest.mark.parametrize(
    ("variable", "value", "template"),
    [
        ("EVENKEEL_RENDER_S", 1, "{{ range $i := until 99999 }}{{ range $.Values.many }}{{ end }}{{ end }}"),
        ("EVENKEEL_HELM_S", 1, '{{ range until 80 }}\n---\na: [{{ repeat 400000 "{}," }}]{{ end }}'),
        ("EVENKEEL_RENDER_MEMORY_MIB", 200, '{{ repeat 9000000000 "x" | len }}'),
        ("EVENKEEL_RENDER_MIB", 1, 'kind: A\ndata: {{ repeat 1100000 "x" }}'),
        ("EVENKEEL_RENDER_FILES", 2, ""),
    ],
    ids=["time", "cpu", "memory", "output", "files"],
)
def test_a_hostile_chart_is_stopped_at_a_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, variable: str, value: int, template: str
) -> None:
    monkeypatch.setenv(variable, str(value))
    with pytest.raises(SourceError, match=variable):
        render(write(tmp_path, chart("web") | {"web/templates/app.yaml": template}), many=[0] * 20_000)
    assert "helm" not in [child.name() for child in psutil.Process().children()]


def test_an_edited_chart_is_rendered_again_and_an_unchanged_one_is_not(tmp_path: Path) -> None:
    files = chart("web") | {"web/templates/random.yaml": deployment("x{{ randAlpha 20 }}")}
    first = replicas(render(write(tmp_path / "original", files)))
    assert replicas(render(write(tmp_path / "copy", files))) == first
    assert replicas(render(write(tmp_path / "copy", {"web/values.yaml": "replicas: 2\n"})))["web"] == 2


def test_a_missing_program_is_one_line_that_says_how_to_get_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(SourceError, match=r"^helm is not installed; put it on PATH, or run `.*`$"):
        render(write(tmp_path, chart("web")))


def test_a_chart_is_downloaded_only_with_fetch_and_then_cached(tmp_path: Path, file_server: FileServer) -> None:
    for version in ("1.2.0", "2.0.0"):
        write(tmp_path / version, chart("db", version))
        subprocess.run(["helm", "package", tmp_path / version / "db"], cwd=file_server.directory, check=True)
    subprocess.run(["helm", "repo", "index", file_server.directory], check=True)
    offline = write(tmp_path / "repository", {"README": ""})
    with pytest.raises(SourceError, match=charts.NOT_FETCHED):
        charts.locate(offline, file_server.url, "db", "1.x")
    assert file_server.requests == []
    fetched = charts.locate(write(offline.root, {}, fetch=True), file_server.url, "db", "1.x")
    assert file_server.requests == ["/index.yaml", "/db-1.2.0.tgz"]
    assert charts.locate(offline, f"{file_server.url}/", "db", "^1.1") == fetched
    with pytest.raises(SourceError, match=charts.NOT_FETCHED):
        charts.locate(offline, "https://another.example", "db", "1.x")
    installed_by = Location(offline.root / "release.yaml", 7)
    [document] = helm.render(offline, helm.Release("db", fetched, installed_by=installed_by)).documents
    assert document.location == installed_by


def test_neither_a_download_nor_a_local_chart_hides_the_other(tmp_path: Path, file_server: FileServer) -> None:
    offline = write(tmp_path / "repository", chart("db", "1.0.0"))
    online = write(offline.root, {}, fetch=True)
    subprocess.run(["helm", "package", offline.root / "db"], cwd=file_server.directory, check=True)
    subprocess.run(["helm", "repo", "index", file_server.directory], check=True)
    fetched = charts.locate(online, file_server.url, "db", "1.0.0")
    assert not offline.contains(fetched)
    assert charts.locate(offline, file_server.url, "db", "1.0.0") == fetched
    write(offline.root, {"db/values.yaml": "replicas: 7"})
    assert charts.locate(online, file_server.url, "db", "1.0.0") == fetched
    with pytest.raises(SourceError):
        charts.locate(offline, file_server.url, "db", "1.0.0")


def test_a_chart_is_found_in_the_repository_and_not_in_the_cache_of_helm(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write(tmp_path / "helm", {"db-3.0.0.tgz": archive(chart("db", "3.0.0"))})
    monkeypatch.setenv("HELM_REPOSITORY_CACHE", str(tmp_path / "helm"))
    wrapper = chart("apps/db", "3.0.0", depends_on({"name": "db", "version": "3.0.0"}))
    files = wrapper | chart("vendor/db", "1.10.0") | {"db-2.0.0.tgz": archive(chart("db", "2.0.0"))}
    repository = write(tmp_path / "repository", files)
    for constraint, version in {"1.x": "1.10.0", "<3": "2.0.0", "<4": "2.0.0"}.items():
        found = charts.locate(repository, "https://charts.example", "db", constraint)
        assert (found / "Chart.yaml").read_text().endswith(f"\nversion: {version}\n")


@pytest.mark.parametrize("constraint", ["", "*", ">=1.0.0"])
def test_a_local_chart_of_the_same_name_does_not_stand_in_for_an_open_range(tmp_path: Path, constraint: str) -> None:
    with pytest.raises(SourceError, match=charts.NOT_FETCHED):
        charts.locate(write(tmp_path, chart("db", "1.0.0")), "https://charts.example", "db", constraint)


UNUSUAL_VALUES = """
words: [y, Y, n, N, yes, No, ON, oFF, ~, Null, nULL, =, 12:30, 2026-01-01]
numbers: [0, 07, 08, 0o17, 0O17, 0X1F, 0B11, 1_000, 1_0.5, +_1, -3, 1e3, 1e_3, .5, .5_5, ._5, 1., 0_, 1.2.3, 12e456, 0x]
tagged: [!!str 7, !!int "7", !!float "7", !!bool "n", !!binary aGk=]
keys: {1: a, y: b, off: c, 0x10: d, !!binary aGk=: e, "<<": f}
merged: {a: 1, b: 1, <<: [{a: 2}, {a: 3, b: 3, c: 3}], c: 4}
"""


def test_values_are_read_as_helm_reads_them(tmp_path: Path) -> None:
    template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: {{ toJson .Values | quote }}}"
    files = chart("web") | {"web/values.yaml": UNUSUAL_VALUES, "web/templates/app.yaml": template}
    (document,) = render(write(tmp_path, files)).documents
    ((values, _),) = load_documents(UNUSUAL_VALUES)
    assert json.dumps(values, sort_keys=True) == json.dumps(json.loads(document.content["data"]["a"]), sort_keys=True)


@pytest.mark.parametrize(
    "rules",
    [
        *("[!x]pp.yaml", "[^x]pp.yaml", "[^a]pp.yaml", "[a-c]p?.*l", "\\app.yaml", "[\\]a]pp.yaml", "*p*p.yaml"),
        *("/templates[^x]app.yaml", "/*app.yaml", "*/app.yaml", "app.yaml/", "templates/"),
        *("\ufeffapp.yaml", "# a\rapp.yaml", "# a\fapp.yaml", "app.yaml\x1f", " app.yaml \r\n"),
    ],
)
def test_a_helmignore_leaves_out_what_it_does_for_helm(tmp_path: Path, rules: str) -> None:
    files = chart("web") | {"web/.helmignore": rules}
    rendered = render(write(tmp_path, files))
    expected = sandbox.run("helm", ["template", "./web"], tmp_path)
    assert bool(rendered.documents) == ("Deployment" in expected)


@pytest.mark.parametrize("rule", ["[a", "a\\", "[]a]", "[^]", "[a-]"])
def test_a_malformed_helmignore_is_an_error(tmp_path: Path, rule: str) -> None:
    with pytest.raises(SourceError, match="malformed pattern"):
        render(write(tmp_path, chart("web") | {"web/.helmignore": rule}))
