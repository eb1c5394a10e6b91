"""Every control gives the pods of each kind of workload the findings that it gives them in a Deployment.

The inputs are the cases of all controls, with each Deployment turned into another kind, so a new control is covered.
"""

from __future__ import annotations

import copy
import dataclasses
import re
from collections.abc import Callable, Iterator

import msgspec
import pytest

from evenkeel.audit import catalogue
from evenkeel.base import profile
from evenkeel.kube.kinds import by_api, by_model
from evenkeel.kube.snapshot.views import template_owners
from tests.audit.controls import case_file
from tests.audit.controls.arguments import evaluate_alone
from tests.audit.controls.case_file import Case, Manifest
from tests.audit.controls.test_mutants import evaluate_case
from tests.model.impact.clusters import container, shop_object, snapshot, web

CONTROLS = catalogue.all_controls()


def rollout(deployment: Manifest) -> Iterator[Manifest]:
    strategy = {"canary": deployment["spec"].get("strategy", {}).get("rollingUpdate", {})}
    if deployment["spec"].get("strategy", {}).get("type") == "Recreate":
        strategy = {"canary": {"maxUnavailable": "100%", "maxSurge": 0}}
    spec = deployment["spec"] | {"strategy": strategy}
    yield deployment | {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "spec": spec}


def rollout_with_lent_template(deployment: Manifest) -> Iterator[Manifest]:
    (own,) = rollout(deployment)
    reference = {"apiVersion": "apps/v1", "kind": "Deployment", "name": deployment["metadata"]["name"]}
    spec = {name: value for name, value in own["spec"].items() if name != "template"}
    yield own | {"spec": spec | {"workloadRef": reference}}
    yield deployment | {"spec": deployment["spec"] | {"replicas": 0}}


def deployment_config(deployment: Manifest) -> Iterator[Manifest]:
    strategy = deployment["spec"].get("strategy", {})
    bounds = {"maxSurge": "25%", "maxUnavailable": "25%"} | strategy.get("rollingUpdate", {})
    spec = deployment["spec"] | {"strategy": {"type": strategy.get("type", "Rolling"), "rollingParams": bounds}}
    yield deployment | {"apiVersion": "apps.openshift.io/v1", "kind": "DeploymentConfig", "spec": spec}


def knative_service(deployment: Manifest) -> Iterator[Manifest]:
    template = deployment["spec"]["template"]
    annotations = {"autoscaling.knative.dev/min-scale": str(deployment["spec"].get("replicas", 1))}
    annotations |= template["metadata"].get("annotations", {})
    spec = {"template": template | {"metadata": template["metadata"] | {"annotations": annotations}}}
    yield deployment | {"apiVersion": "serving.knative.dev/v1", "kind": "Service", "spec": spec}


type Conversion = Callable[[Manifest], Iterator[Manifest]]
KINDS: dict[Conversion, str] = {
    rollout: "Rollout",
    rollout_with_lent_template: "Rollout",
    deployment_config: "DeploymentConfig",
    knative_service: "Knative Service",
}


def converted(case: Case, convert: Conversion) -> Case:
    """Return the case with another kind in the place of each Deployment, also where other objects refer to one."""
    objects: list[Manifest] = []
    for manifest in copy.deepcopy(case.objects()):
        references = [*manifest["metadata"].get("ownerReferences", ())]
        if target := (manifest.get("spec") or {}).get("scaleTargetRef"):
            references.append(target)
        for reference in references:
            if reference.get("kind", "Deployment") == "Deployment":
                reference["kind"] = KINDS[convert]
        objects += convert(manifest) if manifest["kind"] == "Deployment" else [manifest]
    return dataclasses.replace(case, spec=msgspec.structs.replace(case.spec, objects=objects, change={}, add=[]))


def findings(case: Case) -> tuple[str, list[tuple[str, str]]]:
    """Return the verdict, and the object and field of each finding, without what differs between kinds."""
    outcome = evaluate_case(case, CONTROLS[case.control])
    assert outcome.error is None, outcome.error
    kinds = "|".join(KINDS.values())
    return outcome.verdict, sorted(
        (re.sub(f"^({kinds}) ", "Deployment ", finding.object), re.sub(r"(?<=^spec\.strategy).*", "", finding.path))
        for finding in outcome.findings
    )


NOT_ABOUT_PODS = (
    "APP-01/unknown-wrongly-typed",  # a resource that can't be decoded is unknown in the matrix
    "APP-23/fails-no-target",  # a custom resource that the manifests lack is unknown
    *("APP-33/passes-all-of-it", "APP-33/fails-contradictions", "APP-33/fails-names", "APP-33/fails-no-selector"),
    *("APP-33/fails-selector", "APP-33/fails-versions", "APP-33/fails-wrong-type", "APP-33/unknown-variable-in-a"),
    "LCM-21/",
)
"""The beginnings of the cases about a Deployment's own schema, or its last-applied configuration."""
DECIDED_BY_KNATIVE = (
    *("APP-01/", "APP-09/", "APP-10/", "APP-11/", "APP-12/", "APP-19/", "APP-23/", "APP-31/", "APP-34/", "ACC-41/"),
    *("APP-101/", "APP-102/", "APP-103/"),  # the HA core takes a Deployment
    *("APP-04/", "APP-20/", "APP-21/", "APP-33/"),
    *("ACC-01/", "ACC-06/", "APP-15/", "LCM-22/"),  # it may create any Service and pod label
)
"""Knative scales and updates its pods, probes and drains them, and has a schema of its own."""
CASES = [
    case
    for case in case_file.read_all()
    if any(manifest.get("kind") == "Deployment" for manifest in case.objects())
    and not str(case).startswith(NOT_ABOUT_PODS)
]


def is_cluster(case: Case) -> bool:
    return CONTROLS[case.control].live or case.spec.taken is not None


@pytest.mark.parametrize("case", CASES, ids=str)
def test_pods_get_the_findings_that_they_get_in_a_deployment(case: Case) -> None:
    expected = findings(case)
    assert findings(converted(case, rollout)) == expected
    assert findings(converted(case, rollout_with_lent_template)) == expected
    if not is_cluster(case):  # there, the other kinds create built-in workloads
        assert findings(converted(case, deployment_config)) == expected


@pytest.mark.parametrize(
    "case",
    [c for c in CASES if c.verdict == "fail" and not is_cluster(c) and not str(c).startswith(DECIDED_BY_KNATIVE)],
    ids=str,
)
def test_pods_of_a_knative_service_fail_what_they_fail_in_a_deployment(case: Case) -> None:
    assert set(findings(converted(case, knative_service))[1]) >= set(findings(case)[1])


def test_every_kind_that_runs_a_pod_template_is_tried() -> None:
    resources = [each for convert in KINDS for each in convert(web(2)[0]) if each["kind"] != "Deployment"]
    tried = {by_api(resource["apiVersion"], resource["kind"]) for resource in resources}
    assert tried == set(map(by_model, template_owners.DESCRIBERS))


def failing(*objects: Manifest, live: bool = False) -> dict[str, set[str]]:
    """Return the objects that each control about applications fails, apart from minor findings."""
    state, kubeadm = snapshot(*objects, live=live), profile.load("kubeadm")
    standard = (
        control for control in CONTROLS.values() if control.set == "standard" and control.layer == "application"
    )
    outcomes = [evaluate_alone(control, state, kubeadm) for control in standard]
    assert not [outcome.error for outcome in outcomes if outcome.error]
    found = {each.control.id: {finding.object for finding in each.findings if not finding.minor} for each in outcomes}
    return {control: references for control, references in found.items() if references}


def test_what_knative_adds_to_a_pod_is_not_missed() -> None:
    resources = {"requests": {"cpu": "100m"}, "limits": {"memory": "64Mi"}}
    probes = {"readinessProbe": {"httpGet": {"path": "/ready"}}, "livenessProbe": {"httpGet": {"path": "/live"}}}
    pods = {"containers": [{"image": "registry.example/web:1", "resources": resources, **probes}]}
    service = shop_object("Service", "web", "serving.knative.dev/v1", spec={"template": {"spec": pods}})
    assert failing(service).keys() == {"APP-36"}, "only the matrix objects, to its single pod"


def test_an_image_that_a_trigger_replaces_is_neither_invalid_nor_unpinned() -> None:
    (config,) = deployment_config(web(2, spec={"containers": [{"name": "web"}]})[0])
    change = {"containerNames": ["web"], "from": {"kind": "ImageStreamTag", "name": "web:latest"}}
    assert "APP-33" in failing(config)
    config["spec"]["triggers"] = [{"type": "ImageChange", "imageChangeParams": change}]
    assert failing(config).keys().isdisjoint({"APP-28", "APP-33"})


def test_a_service_may_select_the_labels_that_a_rollout_adds() -> None:
    deployment, service = web(2)
    (resource,) = rollout(deployment)
    resource["spec"]["strategy"]["canary"]["stableMetadata"] = {"labels": {"track": "stable"}}
    service["spec"]["selector"] = {"app": "web", "track": "stable"}
    state = snapshot(resource, service, live=False)
    assert evaluate_alone(CONTROLS["ACC-01"], state, profile.load("kubeadm")).verdict == "pass"


def test_in_a_cluster_a_deployment_config_is_checked_through_its_replication_controller() -> None:
    template = web(2, spec={"containers": [container(probed=False)]})[0]["spec"]["template"]
    controllers = [
        shop_object("ReplicationController", name, spec={"replicas": replicas, "template": template})
        for name, replicas in (("web-1", 0), ("web-2", 2))
    ]
    for controller in controllers:
        owner = {"apiVersion": "apps.openshift.io/v1", "kind": "DeploymentConfig", "name": "web", "controller": True}
        controller["metadata"]["ownerReferences"] = [owner]
    found = failing(*controllers, web(2)[1], live=True)
    assert found["APP-04"] == found["APP-22"] == {"ReplicationController shop/web-2"}
    assert "APP-34" not in found


def test_in_a_cluster_a_deployment_that_lends_its_template_is_checked_while_it_has_pods() -> None:
    resource, lender = rollout_with_lent_template(web(2)[0])
    assert failing(resource, lender, live=True)["APP-22"] == {"Rollout shop/web"}
    lender["spec"]["replicas"] = 2
    assert failing(resource, lender, live=True)["APP-22"] == {"Rollout shop/web", "Deployment shop/web"}
