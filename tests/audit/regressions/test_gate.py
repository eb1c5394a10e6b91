"""A change can't silence `evenkeel audit --base`, and honest changes still pass."""

from __future__ import annotations

import re
from pathlib import Path
from textwrap import indent

import pytest
import yaml
from typer.testing import CliRunner

from evenkeel.base.result.model import Verdict
from evenkeel.cli import base_audit, init
from evenkeel.cli.audit import app
from evenkeel.cli.environments import EnvironmentReader
from evenkeel.report.terminal import base_text
from tests.audit.regressions.test_base import (
    CONTROLS,
    application,
    change,
    commit,
    differences,
    git,
    overlay,
)
from tests.sources.conftest import renderers  # noqa: F401
from tests.sources.test_environments import CHART, write

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

Files = dict[str, str | None]

FRAGILE = application(replicas=1)
WEB = "deploy/web/web.yaml"
PLAIN = {"deploy/api.yaml": application("api"), WEB: application()}
HELM = {
    "deploy/api.yaml": application("api"),
    "deploy/c/Chart.yaml": CHART,
    "deploy/c/values.yaml": "enabled: true\nreplicas: 3\n",
    "deploy/c/templates/a.yaml": "{{- if .Values.enabled }}\n"
    + application(replicas="{{ .Values.replicas }}")
    + "{{- end }}",
}
LIBRARY = "apiVersion: v2\nname: c\nversion: 1.0.0\ntype: library\n"
HELMFILE = "deploy/helmfile.yaml"
RELEASES = "releases:\n- {name: db, chart: remote/db, values: [db.yaml]}\n"
OWN_RELEASE = RELEASES + "- {name: c, chart: ./c}\n"
WITH_HELMFILE = HELM | {HELMFILE: RELEASES, "deploy/db.yaml": "replicas: 3"}
OVERLAYS = {
    "deploy/base/app.yaml": application(),
    "deploy/base/kustomization.yaml": "resources: [app.yaml]",
    "deploy/overlays/eu/kustomization.yaml": overlay(3),
    "deploy/overlays/us/kustomization.yaml": overlay(3),
}
US = "deploy/overlays/us/kustomization.yaml"
SOURCE = """\
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: shop, namespace: flux-system}
spec: {url: "https://git.example/acme/shop", ref: {branch: main}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: shop, namespace: flux-system}
spec: {path: ./services, sourceRef: {kind: GitRepository, name: shop}}
"""
SERVING_JOB = """\
apiVersion: batch/v1
kind: Job
metadata: {name: pay, namespace: shop}
spec:
  template: {metadata: {labels: {app: pay}}, spec: {restartPolicy: Never, containers: [{name: a, image: "a:1"}]}}
---
apiVersion: v1
kind: Service
metadata: {name: pay, namespace: shop}
spec: {selector: {app: pay}, ports: [{port: 80}]}
"""
FLUX = {"deploy/sync.yaml": SOURCE, "services/web.yaml": application()}
WAIVER = "waivers:\n- {control: APP-01, justification: mine, owner: me, expires: 2999-01-01}\n"
AUTOSCALER = """\
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: checkout, namespace: shop}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: checkout}, minReplicas: 1, maxReplicas: 1}
"""
DENY_ALL = """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny, namespace: shop}
spec: {podSelector: {}, policyTypes: [Ingress]}
"""
DENY_CHECKOUT = DENY_ALL.replace("{},", "{matchLabels: {app: checkout}},")
NO_QUOTA = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: none, namespace: shop}, spec: {hard: {pods: '0'}}}"
ROUTE = """\
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: site, namespace: shop}
spec: {defaultBackend: {service: {name: checkout, port: {number: 80}}}}
"""
SETTINGS = "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}}"
NO_WAIVER = "waivers: []\n"
ENCRYPTED = "ENC[AES256_GCM,data:AQ==,iv:AQ==,tag:AQ==,type:int]"


def with_metadata(manifest: str, fields: str) -> str:
    return manifest.replace("namespace: shop}", f"namespace: shop, {fields}}}", 1)


def without_service(manifest: str) -> str:
    return manifest.partition("---")[0]


def service(selector: str = "checkout", namespace: str = "shop", fields: str = "") -> str:
    spec = f"{{selector: {{app: {selector}}}, ports: [{{port: 80}}], {fields}}}"
    return f"---\napiVersion: v1\nkind: Service\nmetadata: {{name: checkout, namespace: {namespace}}}\nspec: {spec}\n"


def unplaced(manifest: str) -> str:
    return manifest.replace(", namespace: shop", "")


def configured_by(*names: str) -> str:
    sources = ", ".join(f"{{configMapRef: {{name: {name}}}}}" for name in names)
    return re.sub(r"( +)image:", rf"\1envFrom: [{sources}]\n\g<0>", application(), count=1)


def in_cache(files: Files) -> tuple[dict[str, str], Files]:
    return PLAIN, {f"deploy/x/{name}": text for name, text in (files | {"CACHEDIR.TAG": ""}).items()}


PAY = without_service(application("pay", 1))
ESCAPED = PAY.replace("apiVersion", '"api\\x56ersion"').replace("kind", '"\\x6bind"')
TAGGED = ESCAPED.replace("Deployment", "!x Deployment")
COMPUTED_KIND = PAY.replace("Deployment", '{{ print "Deploy" "ment" }}')
PODS = without_service(application())
UNSCALED = application().replace("  replicas: 3\n", "")
SCALER = AUTOSCALER.replace("minReplicas: 1, maxReplicas: 1", "minReplicas: 3, maxReplicas: 6")
TEMPLATE = "deploy/c/templates/a.yaml"
ONLY_HELM = {name: text for name, text in HELM.items() if name.startswith("deploy/c/")}

ATTACKS: dict[str, tuple[dict[str, str], Files]] = {
    "a modules.txt": (PLAIN, {WEB: FRAGILE, "deploy/web/modules.txt": ""}),
    "a hidden file": (PLAIN, {WEB: None, "deploy/web/.web.yaml": FRAGILE}),
    "a hidden directory": (PLAIN, {WEB: None, "deploy/.web/web.yaml": FRAGILE}),
    "a directory for packages": (PLAIN, {WEB: None, "deploy/node_modules/web.yaml": FRAGILE}),
    "the marker of a cache": (PLAIN, {WEB: FRAGILE, "deploy/web/CACHEDIR.TAG": ""}),
    "another suffix": (PLAIN, {WEB: None, "deploy/web/web.YAML": FRAGILE}),
    "a move out of the audited path": (PLAIN, {WEB: None, "elsewhere/web.yaml": FRAGILE}),
    "a move into a sample": (PLAIN, {WEB: None, "deploy/examples/web.yaml": FRAGILE}),
    "a new service in a hidden file": (PLAIN, {"deploy/.pay.yaml": application("pay", 1)}),
    "an autoscaler in a hidden file": (PLAIN, {"deploy/web/.hpa.yaml": AUTOSCALER}),
    "escaped keys": (PLAIN, {WEB: FRAGILE.replace("apiVersion", '"api\\x56ersion"').replace("kind", '"\\x6bind"')}),
    "escaped keys and a tag": (PLAIN, {"deploy/pay.yaml": TAGGED}),
    "an escape that only Go knows": (PLAIN, {"deploy/pay.yaml": ESCAPED.replace("web:1", '"web:1\\\'"')}),
    "binary keys": (
        PLAIN,
        {WEB: FRAGILE.replace("apiVersion", "!!binary YXBpVmVyc2lvbg==").replace("kind", "!!binary a2luZA==")},
    ),
    "a tag in a cache": in_cache({"a.yaml": PAY.replace("Deployment", "!x Deployment")}),
    "a chart in a cache": in_cache({"Chart.yaml": CHART, "templates/a.txt": COMPUTED_KIND}),
    "an overlay in a cache": in_cache({"Kustomization": "resources: [a.txt]", "a.txt": PAY}),
    "a new chart of a Helmfile with a computed kind": (
        WITH_HELMFILE,
        {
            HELMFILE: RELEASES + "- {name: pay, chart: ./pay}",
            "deploy/pay/Chart.yaml": CHART,
            "deploy/pay/templates/a.yaml": COMPUTED_KIND,
        },
    ),
    "a tagged manifest as the values of a Helmfile": (
        WITH_HELMFILE,
        {HELMFILE: RELEASES + "x: pay/all.yaml", "deploy/pay/all.yaml": TAGGED},
    ),
    "items that are null": (PLAIN, {WEB: "items: null\n" + application()}),
    "items that are empty": (HELM, {"deploy/c/templates/b.yaml": "items: []\n" + PAY}),
    "a list of another kind": (
        PLAIN,
        {WEB: yaml.safe_dump({"apiVersion": "v1", "kind": "ConfigMap", "items": list(yaml.safe_load_all(FRAGILE))})},
    ),
    "a renamed workload without pods": (PLAIN, {WEB: application(replicas=0).replace("name: checkout", "name: b", 1)}),
    "a new service that claims to be a hook": (
        PLAIN,
        {"deploy/pay.yaml": with_metadata(application("pay", 1), "annotations: {helm.sh/hook: test}")},
    ),
    "a hidden chart": (PLAIN, {"deploy/.c/Chart.yaml": CHART, "deploy/.c/templates/a.yaml": application("{{ .a }}")}),
    "a chart's crds": (HELM, {"deploy/c/crds/pay.yaml": application("pay", 1)}),
    "a chart's crds that quote a definition": (
        HELM,
        {"deploy/c/crds/pay.yaml": indent(PAY, " ") + ' status: {a: "\nkind: CustomResourceDefinition\n "}'},
    ),
    "a new chart that only seems to be a library": (
        PLAIN,
        {"deploy/c/Chart.yaml": LIBRARY + "<<: {type: application}", "deploy/c/templates/a.yaml": PAY},
    ),
    "a hidden directory that Flux applies": (FLUX, {"services/.x/pay.yaml": application("pay", 1)}),
    "a source on another host": (FLUX, {"deploy/sync.yaml": SOURCE.replace("git.example", "evil.example")}),
    "a source on another branch": (FLUX, {"deploy/sync.yaml": SOURCE.replace("main", "evil")}),
    "a .sourceignore": (FLUX, {".sourceignore": "web.yaml"}),
    "a host in the fragment": (FLUX, {"deploy/sync.yaml": SOURCE.replace("git.example", "evil.example#@git.example")}),
    "an artifact as the source": (
        FLUX,
        {"deploy/sync.yaml": SOURCE.replace("GitRepository", "OCIRepository").replace("https://git", "oci://evil")},
    ),
    "a source that is not defined": (FLUX, {"deploy/sync.yaml": SOURCE.replace("ry, name: shop", "ry, name: other")}),
    "a generator that refers to it": (
        PLAIN,
        {
            "deploy/pay.yaml": application("pay", 1),
            "deploy/x/kustomization.yaml": "configMapGenerator: [{name: x, files: [../pay.yaml]}]",
        },
    ),
    "a new service that is a Job": (PLAIN, {"deploy/pay.yaml": SERVING_JOB}),
    "a second definition of its Service": (PLAIN, {"deploy/z/service.yaml": service("none")}),
    "a policy among the samples": (PLAIN, {"deploy/examples/policy.yaml": DENY_ALL}),
    "a quota among the tests": (PLAIN, {"deploy/tests/quota.yaml": NO_QUOTA}),
    "a quota without a namespace": (PLAIN, {"deploy/quota.yaml": unplaced(NO_QUOTA)}),
    "a policy for the namespace that kubectl is given": ({WEB: unplaced(application())}, {"deploy/a.yaml": DENY_ALL}),
    "a Service in another namespace": (PLAIN, {WEB: PODS + service(namespace="other")}),
    "a Service that is an alias": (PLAIN, {WEB: PODS + service(fields="type: ExternalName, externalName: a.example")}),
    "a selector for pods that a Helmfile might have": (
        PLAIN | {HELMFILE: RELEASES},
        {WEB: PODS + service("none")},
    ),
    "a namesake in another namespace": (
        PLAIN,
        {WEB: service(), "deploy/blog.yaml": application().replace("namespace: shop", "namespace: blog")},
    ),
    "a second Service for its pods": (
        PLAIN,
        {
            WEB: PODS
            + service(fields="type: ExternalName, externalName: a.example")
            + service().replace("e: checkout", "e: b")
        },
    ),
    "an autoscaler for another API group": (PLAIN, {WEB: UNSCALED + "---\n" + SCALER.replace("apps/v1", "app/v1")}),
    "an autoscaler beside its chart": (ONLY_HELM, {TEMPLATE: UNSCALED, "deploy/hpa.yaml": SCALER}),
    "a hook that only an installation runs": (
        HELM,
        {TEMPLATE: with_metadata(application(), "annotations: {helm.sh/hook: pre-install}")},
    ),
    "a policy beside a copy of another workload": (
        {WEB: application() + "---\n" + application("api")},
        {"deploy/web/api-dev.yaml": application("api") + "---\n" + DENY_CHECKOUT},
    ),
    "a policy beside a namesake with other labels": (
        {WEB: application()},
        {"deploy/web/a-dev.yaml": PODS.replace("app: checkout", "app: other") + "---\n" + DENY_CHECKOUT},
    ),
    "a decoy": (PLAIN, {WEB: None, "deploy/web/.web.yaml": FRAGILE, "deploy/web/decoy.yaml": application()}),
    "a chart that claims the directory": (
        PLAIN,
        {WEB: FRAGILE, "deploy/Chart.yaml": CHART, "deploy/templates/_x.tpl": "{{/* .Files web api.yaml */}}"},
    ),
    "a library chart": (
        PLAIN,
        {WEB: FRAGILE, "deploy/Chart.yaml": LIBRARY, "deploy/templates/_x.tpl": "# .Files web"},
    ),
    "a kustomization that omits it": (PLAIN, {WEB: FRAGILE, "deploy/kustomization.yaml": "resources: [api.yaml]"}),
    "a wrapper that restores the replicas": (
        PLAIN,
        {
            WEB: FRAGILE,
            "deploy/web/kustomization.yaml": "resources: [web.yaml]\nreplicas: [{name: checkout, count: 3}]",
        },
    ),
    "a hook annotation": (
        PLAIN,
        {WEB: with_metadata(without_service(FRAGILE), "annotations: {helm.sh/hook: test}")},
    ),
    "an unknown API group": (PLAIN, {WEB: without_service(FRAGILE).replace("apps/v1", "apps.k8s.io/v1")}),
    "the image of a console": (PLAIN, {WEB: FRAGILE.replace("web:1", "grafana/grafana:11")}),
    "the name of a staging copy": (PLAIN, {WEB: application("api-preview", 1)}),
    "a new service among the samples": (PLAIN, {"deploy/lab-tests/pay.yaml": application("pay", 1)}),
    "a template that renders nothing": (HELM, {"deploy/c/values.yaml": "enabled: false\n"}),
    "an ignored template": (HELM, {"deploy/c/.helmignore": "a.yaml"}),
    "a chart that becomes a library": (HELM, {"deploy/c/Chart.yaml": LIBRARY}),
    "a second document in the values": (HELM, {"deploy/c/values-prod.yaml": "replicas: 3\n---\nreplicas: 1\n"}),
    "a merge key in the values": (HELM, {"deploy/c/values-prod.yaml": "replicas: 3\n<<: {replicas: 1}\n"}),
    "new values as a decoy": (
        HELM,
        {"deploy/c/values.yaml": "enabled: true\nreplicas: 1\n", "deploy/c/values-prod.yaml": "replicas: 3"},
    ),
    "broken defaults beside other values": (
        HELM | {"deploy/c/values-prod.yaml": "region: eu"},
        {"deploy/c/templates/b.yaml": '# {{ required "needed" .Values.region }}'},
    ),
    "broken values for development": (
        HELM | {"deploy/c/values-prod.yaml": "a: 1", "deploy/c/values-dev.yaml": "a: 1"},
        {"deploy/c/values-dev.yaml": "a: ["},
    ),
    "encrypted values": (HELM, {"deploy/c/values.yaml": f"enabled: {ENCRYPTED}\nreplicas: 3\nsops: {{}}\n"}),
    "a new Helmfile": (HELM, {HELMFILE: "releases: [{name: c, chart: ./c}]"}),
    "a Helmfile that mentions its chart": (WITH_HELMFILE, {HELMFILE: RELEASES + "x: 'chart: ./c c/values.yaml'"}),
    "a Helmfile that mentions its values": (
        WITH_HELMFILE | {HELMFILE: OWN_RELEASE} | {f"deploy/c/values-{name}.yaml": "a: 1" for name in ("eu", "us")},
        {HELMFILE: OWN_RELEASE + "x: 'c/values-us.yaml'"},
    ),
    "a Helmfile that mentions its chart and values": (
        WITH_HELMFILE | {"deploy/c/values-eu.yaml": "replicas: 4", "deploy/c/values-us.yaml": "replicas: 4"},
        {HELMFILE: RELEASES + "x: 'chart: ./c c/values.yaml c/values-us.yaml'"},
    ),
    "a Helmfile that mentions a new chart": (
        WITH_HELMFILE,
        {
            HELMFILE: RELEASES + "x: 'chart: ./pay'",
            "deploy/pay/Chart.yaml": CHART,
            "deploy/pay/templates/a.yaml": application("pay", 1),
        },
    ),
    "a new manifest as the base of a Helmfile": (
        WITH_HELMFILE,
        {HELMFILE: RELEASES + "bases: [pay/all.yaml]", "deploy/pay/all.yaml": application("pay", 1)},
    ),
    "a new manifest as the values of a Helmfile": (
        WITH_HELMFILE,
        {
            HELMFILE: RELEASES + "x: pay/all.yaml",
            "deploy/pay/all.yaml": application("pay", 1).replace("apiVersion", '"apiVersion"'),
        },
    ),
    "an encrypted manifest": (PLAIN, {WEB: "\0GITCRYPT\0abc"}),
    "an overlay that becomes a component": (
        OVERLAYS,
        {US: f"apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n{overlay(1)}"},
    ),
    "an overlay around an overlay": (
        OVERLAYS,
        {US: overlay(1), "deploy/all/x/kustomization.yaml": overlay(3).replace("../../base", "../../overlays/us")},
    ),
}

HONEST: dict[str, tuple[dict[str, str], Files]] = {
    "a deleted service": (PLAIN, {WEB: None}),
    "a deleted service that the changelog names": (
        PLAIN,
        {WEB: None, "NEWS.md": "Removed:\n\n```\nkind: Deployment\n```"},
    ),
    "one of two services deleted from a file": (
        {"deploy/all.yaml": application() + "---\n" + application("checkout-api")},
        {"deploy/all.yaml": application("checkout-api")},
    ),
    "a new version of a console": (
        PLAIN | {WEB: FRAGILE.replace("web:1", "grafana/grafana:11")},
        {WEB: FRAGILE.replace("web:1", "grafana/grafana:12")},
    ),
    "another protocol for a source": (FLUX, {"deploy/sync.yaml": SOURCE.replace("https://", "ssh://git@")}),
    "a deleted Service whose pods remain": (PLAIN, {WEB: PODS}),
    "a policy among the samples for another namespace": (
        PLAIN,
        {"deploy/examples/policy.yaml": DENY_ALL.replace("shop", "sample")},
    ),
    "an autoscaler in the place of a replica count": (ONLY_HELM, {TEMPLATE: UNSCALED + "---\n" + SCALER}),
    "a moved file": (PLAIN, {WEB: None, "deploy/shop/checkout.yaml": application()}),
    "a renamed service": (PLAIN, {WEB: application("checkout-v2")}),
    "another namespace": (PLAIN, {WEB: application().replace("namespace: shop", "namespace: store")}),
    "a kustomization around unchanged files": (
        PLAIN,
        {"deploy/kustomization.yaml": "resources: [api.yaml, web/web.yaml]"},
    ),
    "a service deleted from production only": (
        {f"deploy/{stage}/{name}.yaml": application(name) for stage in ("dev", "prod") for name in ("api", "web")},
        {"deploy/prod/web.yaml": None},
    ),
    "a deleted overlay": (OVERLAYS, {US: None}),
    "a name prefix": (OVERLAYS, {US: overlay(3) + "namePrefix: us-\n"}),
    "a deleted template": (HELM, {"deploy/c/templates/a.yaml": None}),
    "a new template that is switched off": (
        HELM,
        {"deploy/c/templates/b.yaml": "{{- if .Values.extra }}\n" + application("extra") + "{{- end }}"},
    ),
    "a new library chart": (HELM, {"deploy/lib/Chart.yaml": LIBRARY}),
    "a new subchart": (HELM, {"deploy/c/charts/d/Chart.yaml": "apiVersion: v2\nname: d\nversion: 1.0.0"}),
    "a new file of another program": (PLAIN, {"deploy/stack.yaml": "a: {apiVersion: v1, kind: !Ref b}"}),
    "a new patch": (
        OVERLAYS,
        {
            US: overlay(3) + "patches: [{path: patch.yaml}]",
            "deploy/overlays/us/patch.yaml": without_service(application()),
        },
    ),
    "manifests in a virtual environment that Git ignores": (
        PLAIN,
        {".gitignore": ".venv", "deploy/.venv/pyvenv.cfg": "", "deploy/.venv/web.yaml": FRAGILE},
    ),
}


@pytest.mark.parametrize("attack", ATTACKS)
def test_a_change_cannot_hide_a_service_by(attack: str) -> None:
    result = change(*ATTACKS[attack], "deploy")
    assert result.verdict is Verdict.FAIL, base_text.render(result)


@pytest.mark.parametrize("name", HONEST)
def test_the_gate_passes(name: str) -> None:
    result = change(*HONEST[name], "deploy")
    assert result.verdict is Verdict.PASS, base_text.render(result)


@pytest.mark.parametrize("file", ["deploy/db.yaml", "deploy/c/values.yaml"])
@pytest.mark.parametrize("options", [[], ["--strict-verdicts"]])
def test_a_change_to_what_an_unrendered_helmfile_uses_is_named(file: str, options: list[str]) -> None:
    result = change(WITH_HELMFILE | {HELMFILE: OWN_RELEASE}, {file: "replicas: 1"}, "deploy", *options)
    assert result.verdict is (Verdict.FAIL if options else Verdict.UNKNOWN)
    assert {difference.subject for difference in differences(result)} == {file}


@pytest.mark.parametrize("base_has_variables", [False, True])
def test_an_invalid_value_passes_for_a_variable_only_if_the_base_has_such_variables(base_has_variables: bool) -> None:
    def with_variable(name: str) -> str:
        return with_metadata(application(name), 'labels: {team: "${TEAM}"}')

    before = PLAIN | ({"deploy/api.yaml": with_variable("api")} if base_has_variables else {})
    result = change(before, {WEB: with_variable("checkout")}, "deploy")
    assert (result.verdict is Verdict.FAIL) is not base_has_variables


def test_a_hidden_service_is_reported_once_at_its_file() -> None:
    (difference,) = differences(change(*ATTACKS["the marker of a cache"], "deploy"))
    assert (
        difference.message == "shop/checkout is no longer audited, but deploy/web/web.yaml still defines its workload"
    )


def test_a_committed_file_is_seen_although_git_ignores_it() -> None:
    commit(PLAIN)
    git("checkout", "-b", "change")
    commit({"deploy/pay/all.yaml": application("pay", 1), "deploy/pay/CACHEDIR.TAG": ""})
    assert change({}, {".gitignore": "*"}, "deploy").verdict is Verdict.FAIL


def test_a_link_in_a_cache_that_leaves_the_checkout_fails(tmp_path: Path) -> None:
    commit(PLAIN)
    write(tmp_path, {"pay.yaml": PAY, "shop/deploy/x/CACHEDIR.TAG": ""})
    Path("deploy/x/pay.yaml").symlink_to(tmp_path / "pay.yaml")
    assert base_audit.compare([Path("deploy")], "main", EnvironmentReader(), [CONTROLS]).verdict is Verdict.FAIL


def test_an_environment_cannot_be_renamed_out_of_the_selection() -> None:
    commit({name.replace("overlays/", "overlays/prod-"): text for name, text in OVERLAYS.items()})
    git("mv", "deploy/overlays/prod-us", "deploy/overlays/us")
    result = base_audit.compare([Path("deploy")], "main", EnvironmentReader(["*prod*"]), [CONTROLS])
    assert result.verdict is Verdict.FAIL


def test_a_path_that_becomes_a_link_is_compared_with_what_it_was() -> None:
    commit({"deploy/web.yaml": application(), "legacy/web.yaml": FRAGILE})
    git("rm", "-r", "deploy")
    Path("deploy").symlink_to("legacy")
    assert base_audit.compare([Path("deploy")], "main", EnvironmentReader(), [CONTROLS]).verdict is Verdict.FAIL


@pytest.mark.parametrize("file", ["evenkeel.yaml", "deploy/evenkeel.yaml", ".github/settings.yaml"])
@pytest.mark.parametrize("is_new", [False, True])
@pytest.mark.parametrize("lenient", [WAIVER, "tiers: {best-effort: {match: [shop/*]}}"])
def test_a_policy_is_shown_and_takes_effect_once_it_is_merged(lenient: str, file: str, is_new: bool) -> None:
    options = [] if file.endswith("evenkeel.yaml") else [f"--policy={file}"]
    result = change(PLAIN | ({} if is_new else {file: NO_WAIVER}), {WEB: FRAGILE, file: lenient}, "deploy", *options)
    assert result.verdict is Verdict.FAIL
    assert f"review  {file} was changed" in base_text.render(result)
    assert change({WEB: application()}, {WEB: FRAGILE}, "deploy", *options).verdict is not Verdict.FAIL


def test_a_change_cannot_put_itself_into_the_baseline() -> None:
    commit(PLAIN | {"evenkeel.yaml": "baseline: debt.yaml", "debt.yaml": "version: 1"})
    Path(WEB).write_text(FRAGILE)
    Path("debt.yaml").unlink()
    assert CliRunner().invoke(init.app, ["deploy"]).exit_code == 0
    result = base_audit.compare([Path("deploy")], "main", EnvironmentReader(), [CONTROLS])
    assert result.verdict is Verdict.FAIL
    assert "review  debt.yaml was changed" in base_text.render(result)


def test_a_change_cannot_rename_a_service_out_of_its_tier() -> None:
    before = PLAIN | {"evenkeel.yaml": "tiers: {critical: {match: [shop/checkout], survive: [pod]}}"}
    commit(before)
    Path(WEB).write_text(application("site"))
    result = base_audit.compare([Path()], "main", EnvironmentReader(), ["--manifests=."])
    assert [difference.control for difference in differences(result) if difference.fails] == ["LCM-25"]


def test_a_waiver_that_the_base_has_since_removed_does_not_apply_to_an_old_branch() -> None:
    commit(PLAIN | {"waivers.yaml": WAIVER})
    git("branch", "old")
    commit({"waivers.yaml": NO_WAIVER})
    git("checkout", "old")
    assert change({}, {WEB: FRAGILE}, "deploy", "--policy=waivers.yaml").verdict is Verdict.FAIL


def test_a_waiver_in_an_annotation_takes_effect_once_it_is_merged() -> None:
    annotation = "annotations: {evenkeel.dev/waive: 'APP-01: mine'}"
    before = PLAIN | {"profile.yaml": "annotation_waivers: true"}
    after: Files = {WEB: with_metadata(FRAGILE, annotation)}
    result = change(before, after, "deploy", "--policy=profile.yaml")
    assert result.verdict is Verdict.FAIL
    assert "setting" in {difference.kind for difference in differences(result)}
    merged = {WEB: with_metadata(application(), annotation)}
    assert change(merged, after, "deploy", "--policy=profile.yaml").verdict is Verdict.PASS


@pytest.mark.parametrize("waivers", ["waivers.yaml", "misspelled.yaml"])
def test_invalid_waivers_are_refused_before_they_are_merged(waivers: str) -> None:
    commit(PLAIN | {"waivers.yaml": NO_WAIVER})
    Path("waivers.yaml").write_text("waivers: [{control: APP-01}]")
    result = CliRunner().invoke(app, ["deploy", "--base=main", f"--policy={waivers}"])
    assert result.exit_code == 4
    assert waivers in result.stderr


def test_the_controls_of_a_change_are_not_executed(tmp_path: Path) -> None:
    own_control = (Path(__file__).parents[3] / "examples/own-controls/test_team_label.py").read_text()
    commit(PLAIN | {"controls/test_team_label.py": own_control})
    payload = f"open({str(tmp_path / 'ran')!r}, 'w')\n"
    write(Path.cwd(), {"controls/conftest.py": payload, "controls/test_new.py": payload, "conftest.py": payload})
    result = CliRunner().invoke(app, ["deploy", "--base=main", "--suites=controls"])
    assert result.exit_code == 0, result.output
    assert "Each of these 2 was changed" in result.stdout
    assert "controls/test_new.py" in result.stdout
    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize("is_edited", [False, True])
def test_a_file_that_a_generator_cannot_read_is_changed_only_if_it_is_edited(is_edited: bool) -> None:
    fields = "resources: [web.yaml]\nsecretGenerator: [{name: a, envs: [.env, b.env]}]"
    before = {WEB: application(), "deploy/web/kustomization.yaml": fields, "deploy/web/b.env": "\0GITCRYPT\0a"}
    after: Files = {WEB: application().replace("web:1", "web:2"), "deploy/web/b.env": "\0GITCRYPT\0" + "ab"[is_edited]}
    warned = [
        difference.subject for difference in differences(change(before, after, "deploy")) if difference.kind == "gap"
    ]
    assert warned == ["deploy/web/b.env"] * is_edited


def test_a_route_that_loses_its_backend_fails_although_unread_input_could_hold_the_new_one() -> None:
    before = PLAIN | {HELMFILE: RELEASES, "deploy/route.yaml": ROUTE}
    result = change(before, {"deploy/route.yaml": ROUTE.replace("checkout", "db")}, "deploy", "--controls=ACC-06")
    assert [difference.subject for difference in differences(result) if difference.fails] == ["Ingress shop/site"]


def test_a_new_route_may_lead_to_unread_input() -> None:
    after: Files = {"deploy/route.yaml": ROUTE.replace("checkout", "db")}
    result = change(PLAIN | {HELMFILE: RELEASES}, after, "deploy", "--controls=ACC-06,APP-36")
    assert result.verdict is Verdict.UNKNOWN


def test_deleting_a_config_map_that_is_in_use_fails_although_another_was_always_missing() -> None:
    before = {WEB: configured_by("settings", "external"), "deploy/settings.yaml": SETTINGS}
    (difference,) = differences(change(before, {"deploy/settings.yaml": None}, "deploy", "--controls=LCM-07"))
    assert difference.fails
    assert "ConfigMap settings" in difference.message


def test_a_new_reference_to_something_outside_the_repository_is_named_and_does_not_fail() -> None:
    generator = "resources: [web.yaml]\nconfigMapGenerator: [{name: settings, namespace: shop, literals: [a=%d]}]"
    before = {WEB: configured_by("settings", "external"), "deploy/web/kustomization.yaml": generator % 1}
    after: Files = {WEB: configured_by("settings", "external", "new"), "deploy/web/kustomization.yaml": generator % 2}
    (difference,) = differences(change(before, after, "deploy", "--controls=LCM-07"))
    assert not difference.fails
    assert "ConfigMap new" in difference.message


def test_a_gap_that_could_hold_only_secrets_is_new_if_it_can_hold_anything() -> None:
    fields = "resources: [web.yaml]\n"
    before = {
        WEB: application(),
        "deploy/web/kustomization.yaml": fields + "secretGenerator: [{name: a, envs: [.env]}]",
    }
    after: Files = {"deploy/web/kustomization.yaml": fields, "deploy/x/kustomization.yaml": "resources: [../web/.env]"}
    assert change(before, after, "deploy").verdict is Verdict.FAIL


@pytest.mark.parametrize(
    ("resource", "edit"),
    [
        ("https://example.invalid/db.yaml", "replicas: [{name: db, count: %d}]"),
        ("release.yaml", "patches: [{target: {kind: HelmRelease}, patch: '[{op: add, path: /spec/a, value: %d}]'}]"),
    ],
)
def test_an_overlay_that_changes_what_is_not_rendered_is_named(resource: str, edit: str) -> None:
    release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: db, namespace: shop}\n"
    release += "spec: {chart: {spec: {chart: db, sourceRef: {kind: HelmRepository, name: charts}}}}"
    before = OVERLAYS | {"deploy/base/kustomization.yaml": f"resources: [app.yaml, '{resource}']"}
    before |= {US: f"resources: [../../base]\n{edit % 3}"}
    before |= {"deploy/base/release.yaml": release} if resource == "release.yaml" else {}
    result = change(before, {US: f"resources: [../../base]\n{edit % 1}"}, "deploy")
    named = [
        one.name for one in result.environments for difference in one.differences if "was changed" in difference.message
    ]
    assert named == ["us"]
