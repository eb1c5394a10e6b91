"""The memory that containers use is compared with their limits."""

from __future__ import annotations

import pytest

from tests.model.impact.clusters import shop_object
from tests.model.impact.test_request_path import SERVER, findings
from tests.model.simulation.builders import app, nodes


@pytest.mark.parametrize(("used", "count"), [("122Mi", 1), ("90Mi", 0)])
@pytest.mark.parametrize("kind", ["PodMetrics", "HorizontalPodAutoscaler"])
def test_memory_usage_near_the_limit_is_advice(kind: str, used: str, count: int) -> None:
    main = SERVER | {"resources": {"requests": {"cpu": "100m"}, "limits": {"memory": "128Mi"}}}
    if kind == "PodMetrics":
        containers = [{"name": main["name"], "usage": {"memory": used}}]
        source = shop_object(kind, "web-1", "metrics.k8s.io/v1beta1") | {"containers": containers}
    else:
        spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 4}
        metric = {"type": "Resource", "resource": {"name": "memory", "current": {"averageValue": used}}}
        source = shop_object(kind, "web", "autoscaling/v2", spec=spec, status={"currentMetrics": [metric]})
    found = findings("APP-22", *nodes("a1 b1"), *app("web", "a1 b1", {"containers": [main]}), source, live=True)
    assert [(finding.minor, "95%" in finding.message) for finding in found] == [(True, True)] * count
