"""Local Path Provisioner, which backs each claim with a directory on the node of its pod."""

from __future__ import annotations

from evenkeel.artifacts.products import Binary, Product
from evenkeel.lab.artifacts.extras import packages, program
from evenkeel.lab.systems.system import Component

PROGRAM = "local-path-provisioner"
PRODUCT = Product("local-path", (Binary(PROGRAM, f"github.com/rancher/{PROGRAM}"),))
SYSTEM = Component(
    name="local-path",
    title="Local Path Provisioner",
    purpose="storage",
    images=(
        program.from_go(f"docker.io/rancher/{PROGRAM}:v0.0.37", PRODUCT, PROGRAM),
        packages.image("localhost/shell:1", [], user=("root", 0)),  # creates and deletes the directories
    ),
)
