"""The autoscalers of Evenkeel's own cluster don't scale during its faults."""

from __future__ import annotations

from unittest.mock import Mock

import msgspec

from evenkeel.kube.clusters.kind import autoscalers
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler


def test_an_autoscaler_gets_its_own_policies_back_after_a_pause() -> None:
    spec = {"maxReplicas": 4, "behavior": {"scaleDown": {"selectPolicy": "Min"}}}
    scaler = msgspec.convert({"metadata": {"name": "web", "namespace": "shop"}, "spec": spec}, HorizontalPodAutoscaler)
    rest = Mock(items=lambda *_: [scaler])

    def policies() -> list[str]:
        _, patch = rest.merge.call_args.args
        return [patch["spec"]["behavior"][direction]["selectPolicy"] for direction in ("scaleUp", "scaleDown")]

    with autoscalers.paused(rest) as names:
        assert (names, policies()) == (["shop/web"], ["Disabled", "Disabled"])
    assert policies() == ["Max", "Min"]
