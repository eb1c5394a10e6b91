"""`--app` names a Deployment, a StatefulSet or a Service, and several of them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec
import pytest

from evenkeel.chaos.context.application import Application, parse, resolve
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)


WEB = Application("Deployment", "reference", "web")
DB = "/apis/apps/v1/namespaces/reference/statefulsets/db"
SERVICE = "/api/v1/namespaces/reference/services/all"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("shop/cart", ["Deployment shop/cart"]),
        ("deployment/shop/cart", ["Deployment shop/cart"]),
        ("StatefulSet/shop/db", ["StatefulSet shop/db"]),
        ("service/shop/web", ["Service shop/web"]),
        ("shop/cart, statefulset/shop/db", ["Deployment shop/cart", "StatefulSet shop/db"]),
        ("shop/cart,shop/cart", ["Deployment shop/cart"]),
    ],
)
def test_an_application_is_named_by_kind_namespace_and_name(text: str, expected: list[str]) -> None:
    assert [str(application) for application in parse(text)] == expected


@pytest.mark.parametrize("text", ["", "cart", "cronjob/shop/report", "a/b/c/d", "shop/", "/cart", "shop/cart,db"])
def test_invalid_application_is_rejected_with_the_expected_format(text: str) -> None:
    with pytest.raises(ValueError, match="write NAMESPACE/NAME"):
        parse(text)


def stateful_set(replicas: int = 0, **labels: str) -> dict[str, Any]:
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}}}
    return {"metadata": {"name": "db"}, "spec": spec}


@pytest.fixture
def rest(api: FakeApi, tmp_path: Path) -> Rest:
    return Rest.for_cluster(KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake"))


def test_service_resolves_to_the_workload_whose_pods_it_selects(api: FakeApi, rest: Rest) -> None:
    api.objects[DB] = stateful_set(app="db")
    api.objects[SERVICE] = {"metadata": {"name": "all"}, "spec": {"selector": {"app": "web"}}}
    resolved = resolve(rest, *parse("service/reference/all"))
    assert (str(resolved), resolved.service) == (str(WEB), "all")


def test_application_needs_read_permissions_only_for_its_kind() -> None:
    assert parse("statefulset/shop/db")[0].permissions == (Permission("get", "statefulsets", "apps", "shop"),)
    assert Permission("list", "deployments", "apps", "shop") in parse("service/shop/web")[0].permissions


def test_faults_hit_the_first_of_several_beside_an_unhealthy_one(api: FakeApi, settings: Settings) -> None:
    api.objects[DB] = stateful_set(1, app="db")
    both = msgspec.structs.replace(settings, app="reference/web,statefulset/reference/db")
    assert "Pod reference/web-0" in runner.plan("pod-kill", both).planned_action
    result = runner.run("pod-kill", both)
    assert (result.verdict, result.unprobed) == ("unknown", ["StatefulSet reference/db"])
    assert f"DELETE {PODS}/web-0" in api.changed
