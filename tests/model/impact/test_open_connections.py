"""The matrix says that its durations hold for gRPC clients only if they notice a silent server."""

from __future__ import annotations

from typing import Any

import pytest

from tests.model.dependencies.objects import deployment, service
from tests.model.impact.clusters import estimate_matrix


@pytest.mark.parametrize(
    ("port", "variable", "is_assumed"),
    [
        ({"name": "grpc"}, "STOCK_ADDR", True),
        ({"name": "tcp-grpc"}, "STOCK_ADDR", True),
        ({"name": "api", "appProtocol": "grpc"}, "STOCK_ADDR", True),
        ({"name": "http"}, "STOCK_ADDR", False),
        ({"name": "grpc"}, "OTEL_EXPORTER_OTLP_ENDPOINT", False),
    ],
)
def test_keepalive_is_assumed_for_a_needed_grpc_service(port: dict[str, Any], variable: str, is_assumed: bool) -> None:
    stock = [deployment("stock"), service("stock", ports=[{"port": 5000, **port}])]
    matrix = estimate_matrix(deployment("web", {variable: "stock:5000"}), service("web"), *stock, live=False)
    assert any("keepalive" in line and "shop/stock" in line for line in matrix.assumed_defaults) == is_assumed
