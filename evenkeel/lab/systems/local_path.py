"""Local Path Provisioner: makes a volume for each claim, a directory of the node on which its pod is to run."""

from __future__ import annotations

from evenkeel.lab.artifacts.extras import packages, program
from evenkeel.lab.artifacts.products import Binary, Product
from evenkeel.lab.systems.system import Addition

PROGRAM = "local-path-provisioner"
PRODUCT = Product("local-path", (Binary(PROGRAM, f"github.com/rancher/{PROGRAM}"),))
SYSTEM = Addition(
    name="local-path",
    title="Local Path Provisioner",
    purpose="storage",
    images=(
        program.of_go(f"docker.io/rancher/{PROGRAM}:v0.0.37", PRODUCT, PROGRAM),
        packages.image("localhost/shell:1", [], user=("root", 0)),  # makes and removes the directories
    ),
)
