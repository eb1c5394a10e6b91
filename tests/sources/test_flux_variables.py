"""Flux's variable substitution, and the values that can't be known from a repository."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from evenkeel.sources import unresolved
from evenkeel.sources.gitops.flux_envsubst import expand
from evenkeel.sources.gitops.flux_helm_release import release_name
from evenkeel.sources.gitops.flux_substitution import read_variables, substitute
from evenkeel.sources.gitops.flux_values import Values, read_values
from evenkeel.sources.gitops.installer import Context, MissingReferenceError
from evenkeel.sources.model import Document, Location, Rendered, SourceError
from evenkeel.sources.repository import Repository

ENCRYPTED = "ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]"
FROM_SECRET = "{substituteFrom: [{kind: Secret, name: vars}]}"


def document(kind: str, name: str, fields: str, api_version: str = "v1") -> Document:
    content = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}} | yaml.safe_load(fields)
    return Document(content, Location(Path("/repository/all.yaml")))


def context(*documents: Document, final: bool = True) -> Context:
    return Context(Repository(Path("/repository")), documents, final)


def deploy(fields: str, post_build: str, *others: Document) -> Rendered:
    variables = read_variables(
        document("Kustomization", "apps", f"spec: {{postBuild: {post_build}}}"), context(*others)
    )
    built = Rendered([document("Deployment", "web", fields, "apps/v1")])
    return unresolved.withhold_undecidable(substitute(built, variables))


def spec_of(rendered: Rendered) -> Any:
    return rendered.documents[0].content["spec"]


def values_of(spec: str, *others: Document) -> Values:
    return read_values(document("HelmRelease", "web", f"spec: {spec}"), context(*others))


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("${v} $v $${v} $$", "a.b.c $v ${v} $"),
        ("${unset}|${unset:=d}|${unset:-d}|${v:=d}", "|d|d|a.b.c"),
        ("${unset:=${v}-x}", "a.b.c-x"),
        ("${v:2} ${v:0:3} ${#v}", "b.c a.b 5"),
        ("${v/./-} ${v//./-} ${v/#a/x} ${v/%c/x}", "a-b.c a-b-c x.b.c a.b.x"),
        ("${v#*.} ${v##*.} ${v%.*} ${v%%.*}", "b.c c a.b a"),
        ("${v^} ${v^^}", "A.b.c A.B.C"),
        ("{a} ${", "{a} ${"),
    ],
)
def test_expressions_expand_as_in_flux(expression: str, expected: str) -> None:
    assert expand(expression, lambda name: "a.b.c" if name == "v" else "") == expected


def test_expansion_is_limited() -> None:
    with pytest.raises(SourceError, match="too much text"):
        expand("${v//a/" * 8 + "a" + "}" * 8, lambda _: "a" * 100)


def test_a_quoted_variable_becomes_a_number() -> None:
    assert spec_of(deploy('spec: {replicas: "${COUNT}"}', "{substitute: {COUNT: '3'}}")) == {"replicas": 3}


def test_inline_variables_override_later_sources_which_override_earlier_ones() -> None:
    first = document("ConfigMap", "first", "data: {A: '1', B: '1', C: '1'}")
    second = document("Secret", "second", "data: {B: Mg==, C: Mg==}")
    sources = "[{kind: ConfigMap, name: first}, {kind: Secret, name: second}]"
    post_build = f"{{substitute: {{C: '3'}}, substituteFrom: {sources}}}"
    assert spec_of(deploy("spec: {replicas: '${A}${B}${C}'}", post_build, first, second)) == {"replicas": 123}


@pytest.mark.parametrize("field", ["labels", "annotations"])
def test_an_object_can_opt_out(field: str) -> None:
    fields = f"metadata: {{{field}: {{kustomize.toolkit.fluxcd.io/substitute: disabled}}}}\nspec: {{note: '${{A}}'}}"
    assert spec_of(deploy(fields, "{substitute: {A: a}}")) == {"note": "${A}"}


@pytest.mark.parametrize(
    "secrets",
    [[], [document("Secret", "vars", f"stringData: {{A: '{ENCRYPTED}'}}")]],
    ids=["absent", "encrypted"],
)
def test_an_unknown_variable_costs_the_workload_only_if_availability_depends_on_it(secrets: list[Document]) -> None:
    pod = "spec: {{template: {{spec: {}}}}}".format
    harmless = deploy(pod("{containers: [{name: a, env: [{name: H, value: 'a.${A}'}]}]}"), FROM_SECRET, *secrets)
    assert (len(harmless.documents), harmless.gaps) == (1, [])
    port = pod("{containers: [{name: a, ports: [{containerPort: '${A}'}]}]}")
    for fields in ("spec: {replicas: '${A}'}", pod("{nodeSelector: {zone: 'eu-${A}'}}"), port):
        decisive = deploy(fields, FROM_SECRET, *secrets)
        assert (decisive.documents, [gap.reason for gap in decisive.gaps]) == ([], [unresolved.REASON])


def test_a_default_that_an_absent_secret_may_override_is_used_beside_a_gap() -> None:
    rendered = deploy("spec: {replicas: '${N:=2}'}", FROM_SECRET)
    assert spec_of(rendered) == {"replicas": 2}
    assert [gap.name for gap in rendered.gaps] == ["Deployment web"]


@pytest.mark.parametrize(
    "secret",
    [
        document("Secret", "vars", f"stringData: {{A: '{ENCRYPTED}'}}"),
        document("SealedSecret", "vars", "spec: {encryptedData: {A: x}}"),
        document("ExternalSecret", "other", "spec: {target: {name: vars}, data: [{secretKey: A}]}"),
    ],
)
def test_a_default_is_certain_when_the_keys_of_the_secret_are_known(secret: Document) -> None:
    rendered = deploy("spec: {replicas: '${N:=2}'}", FROM_SECRET, secret)
    assert (spec_of(rendered), rendered.gaps) == ({"replicas": 2}, [])


def test_the_text_of_a_secret_is_never_substituted() -> None:
    secret = document("Secret", "vars", "stringData: {A: hunter2}")
    assert "hunter2" not in repr(deploy("spec: {note: '${A} ${A:=x} ${A:0:7}'}", FROM_SECRET, secret))


def test_a_source_of_variables_is_awaited() -> None:
    kustomization = document("Kustomization", "apps", f"spec: {{postBuild: {FROM_SECRET}}}")
    with pytest.raises(MissingReferenceError):
        read_variables(kustomization, context(final=False))


@pytest.mark.parametrize(
    ("spec", "is_gap"),
    [
        ("{valuesFrom: [{kind: Secret, name: absent}]}", True),
        ("{valuesFrom: [{kind: Secret, name: absent, optional: true}]}", False),
        ("{valuesFrom: [{kind: Secret, name: sops, optional: true}]}", True),
        ("{valuesFrom: [{kind: Secret, name: sops, targetPath: auth.password}]}", False),
        ("{valuesFrom: [{kind: Secret, name: sops, targetPath: server.replicas}]}", True),
        ("{values: {ingress: {hosts: ['a.${DOMAIN}']}, env: {TZ: '${TZ}'}, loadBalancerIP: '${IP}'}}", False),
        ("{values: {replicaCount: '${N}'}}", True),
        ("{values: {server: {ha: '${HA}'}}}", True),
        ("{values: {ingress: {enabled: '${ON}'}}}", True),
    ],
)
def test_unknown_helm_values_are_a_gap_unless_they_are_harmless(spec: str, is_gap: bool) -> None:
    secret = document("Secret", "sops", f"stringData: {{values.yaml: '{ENCRYPTED}'}}")
    assert bool(values_of(spec, secret).unknown) is is_gap


def test_credentials_in_helm_values_from_a_secret_are_overwritten() -> None:
    secret = document("Secret", "plain", "stringData: {values.yaml: '{replicas: 2, password: hunter2}'}")
    values = values_of("{valuesFrom: [{kind: Secret, name: plain}]}", secret)
    assert values.layers[0] == {"replicas": 2, "password": "xxxxxxx"}


def test_the_release_name_defaults_to_the_target_namespace_and_the_name() -> None:
    assert release_name(document("HelmRelease", "web", "spec: {targetNamespace: shop}")) == "shop-web"
    assert release_name(document("HelmRelease", "web", "spec: {targetNamespace: shop, releaseName: a}")) == "a"
    long = document(
        "HelmRelease", "with-a-nice-object-name", "spec: {targetNamespace: a-very-lengthy-target-namespace}"
    )
    assert release_name(long) == "a-very-lengthy-target-namespace-with-a-n-97af5d7f41f3"
