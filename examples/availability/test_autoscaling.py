"""Load without a fault. The cluster needs metrics-server."""

import pytest

from evenkeel.testing import eventually


@pytest.mark.parametrize("web", [{"autoscaling": True}], indirect=True, ids=["hpa"])
def test_load_adds_replicas(chaos, web):
    assert web.ready_replicas() == 1
    with chaos.locust("locustfile.py", host=web.url, users=10, spawn_rate=10) as load:
        eventually(lambda: web.ready_replicas() > 1, within_s=90)
    assert load.request("GET /products").success_rate > 0.99
    assert load.request("GET /search").p50_s < 0.5
