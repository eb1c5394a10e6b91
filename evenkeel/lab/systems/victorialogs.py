"""VictoriaLogs with two stores, and an agent on each node that sends the containers' logs to both."""

from __future__ import annotations

from evenkeel.artifacts.products import Binary, Product
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import System

PROGRAMS = ("victoria-logs", "vlagent")
PRODUCT = Product(
    "victorialogs",
    tuple(Binary(name, f"github.com/VictoriaMetrics/VictoriaLogs/app/{name}") for name in PROGRAMS),
)
SYSTEM = System(
    name="victorialogs",
    title="VictoriaLogs ×2 with an agent on each node",
    purpose="logs",
    images=tuple(program.from_go(f"docker.io/victoriametrics/{name}:v1.52.2", PRODUCT, name) for name in PROGRAMS),
    runs_on_control_plane=True,
    node_port=30109,
    url="http://{address}",
)
