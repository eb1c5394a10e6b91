"""Where KEDA finds Prometheus on a cluster whose provider has none."""

from __future__ import annotations

from types import SimpleNamespace
from typing import cast

import pytest

from evenkeel.base import profile
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.load import keda
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.load_block import LoadTestError

pytestmark = pytest.mark.integration


def test_pods_get_the_in_cluster_url_and_never_that_of_the_runner(settings: Settings) -> None:
    def url_with(**keys: str) -> str:
        policy = profile.from_dict({"prometheus": {"url": "http://127.0.0.1:9090", **keys}})
        return keda.prometheus_url(cast(LoadContext, SimpleNamespace(cluster=settings.open_cluster(), profile=policy)))

    assert url_with(in_cluster_url="http://prometheus.monitoring") == "http://prometheus.monitoring"
    with pytest.raises(LoadTestError):
        url_with()
