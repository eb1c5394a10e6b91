"""Prometheus ×2, in the cluster: both see the same and send the same alerts. The lab's own one watches from outside."""

from __future__ import annotations

from evenkeel.lab.artifacts.conda import Package
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Addition

# Debian's can't ask Kubernetes for pods.
PACKAGE = Package(
    name="prometheus", version="2.34.0", sha256="8fa3d0b91d722c2e98ce9f74f497f9e5a7134f60cd9454766a84bd887b948954"
)
SYSTEM = Addition(
    name="prometheus",
    title="Prometheus ×2",
    purpose="monitoring",
    images=(program.of_conda(f"quay.io/prometheus/prometheus:v{PACKAGE.version}", PACKAGE, "prometheus"),),
    needs=("alertmanager",),
)
