"""Jaeger with two trace stores. The collectors send each span to both."""

from __future__ import annotations

from evenkeel.artifacts.products import Binary, Product
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import System

PRODUCT = Product("jaeger", (Binary("jaeger", "github.com/jaegertracing/jaeger/cmd/jaeger"),))
SYSTEM = System(
    name="jaeger",
    title="Jaeger ×2 with collectors ×2",
    purpose="traces",
    images=(program.from_go("docker.io/jaegertracing/jaeger:v1.75.0", PRODUCT, "jaeger"),),
    node_port=30110,
    url="http://{address}",
)
