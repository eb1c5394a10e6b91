"""examples/mesh works as documented in a real Istio mesh, and keeps serving while istiod is down."""

from __future__ import annotations

import time
import urllib.request
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.experiment import runner
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.istio import NAMESPACE as CONTROL_PLANE
from tests.lab.example import continuous_requests, running, status
from tests.lab.situations.mutations import rewritten

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="platform")]

EXAMPLE = Path(__file__).parents[2] / "examples" / "mesh" / "shop.yaml"
NODE_PORT = 30111
SHOP = "/apis/apps/v1/namespaces/shop/deployments"
READY_S = 120.0


@pytest.fixture(scope="module")
def shop(lab: Lab) -> Iterator[tuple[SystemAccess, str]]:
    """The example in the mesh, and the URL of its gateway."""
    with running(lab, "istio", EXAMPLE, missing) as access:
        yield access, f"http://{access.address(NODE_PORT)}"


def missing(access: SystemAccess) -> list[str]:
    found = [
        problem
        for name in ("shop-v1", "shop-v2", "gateway")
        for problem in readiness.workload_missing(access.rest, f"{SHOP}/{name}")
    ]
    return found or ([] if status(f"http://{access.address(NODE_PORT)}/hostname") == 200 else ["the gateway's route"])


def version(url: str, **headers: str) -> str:
    """Which version answered: the pods of shop-v1 are called shop-v1-…"""
    request = urllib.request.Request(f"{url}/hostname", headers=headers)
    with urllib.request.urlopen(request, timeout=3) as answer:
        return str(answer.read().decode()).split("-")[1]


def test_requests_are_split_by_weight_and_by_header(shop: tuple[SystemAccess, str]) -> None:
    _, url = shop
    seen = Counter(version(url) for _ in range(400))
    assert 40 <= seen["v2"] <= 120, "80 of 400 expected; outside of this by chance once in a million times"
    assert {version(url, **{"x-user": "tester"}) for _ in range(20)} == {"v2"}


def test_mesh_rejects_unauthorized_requests(shop: tuple[SystemAccess, str]) -> None:
    """The API server has no certificate of the mesh: it reaches the gateway's pods, and not the shop's."""
    access, url = shop
    assert status(f"{url}/hostname", "POST") == 403
    pods = access.rest.items("/api/v1/namespaces/shop/pods", Pod, {"labelSelector": "app=shop"})
    for pod in pods:
        with pytest.raises(RestError):
            access.rest.request("GET", f"/api/v1/namespaces/shop/pods/{pod.name}:8080/proxy/hostname")


def test_gateway_enforces_its_rate_limit(lab: Lab, shop: tuple[SystemAccess, str]) -> None:
    """Five a second for each of its pods, so that a test can send more."""
    access, url = shop
    limit = "/apis/networking.istio.io/v1alpha3/namespaces/shop/envoyfilters/limit"
    with rewritten(limit, ("1000", "5"))(lab, access.rest):
        for _ in attempts(READY_S, every_s=1.0):
            seen = Counter(status(f"{url}/hostname") for _ in range(50))
            if seen[429]:
                break
    assert seen.keys() == {200, 429}, seen


def test_failing_endpoint_is_ejected_and_restored(lab: Lab, shop: tuple[SystemAccess, str], tmp_path: Path) -> None:
    _, url = shop
    settings = runner.settings_for(
        lab,
        allow_disruption=True,
        accept_outage=True,
        run_directory=str(tmp_path),
        app="Deployment/shop/shop-v1",
        app_url=f"{url}/hostname",
    )
    try:
        result = runner.run("endpoint-failure", settings)
    finally:
        runner.clean_up(settings)
    assert result.verdict == "pass", result.reason
    assert any(step.event == "endpoint-taken-back" for step in result.phases)


def test_traffic_continues_while_istiod_is_down(shop: tuple[SystemAccess, str]) -> None:
    """Both istiods are killed at once; requests go on until both are Ready again."""
    access, url = shop
    with continuous_requests(f"{url}/hostname") as responses:
        path = f"/api/v1/namespaces/{CONTROL_PLANE}/pods"
        killed = access.rest.items(path, Pod, {"labelSelector": "app=istiod"})
        for pod in killed:
            access.rest.delete(f"{path}/{pod.name}", body={"gracePeriodSeconds": 0})
        time.sleep(1)
        istiod = f"/apis/apps/v1/namespaces/{CONTROL_PLANE}/deployments/istiod"
        readiness.wait_for("istiod", lambda: readiness.workload_missing(access.rest, istiod), READY_S)
    assert len(killed) == 2
    assert responses.keys() == {200}, responses
    assert responses.total() > 50
