"""Two Prometheus replicas in the cluster, which scrape the same targets and send the same alerts.

They are separate from the lab's own Prometheus, which runs outside the nodes.
"""

from __future__ import annotations

from evenkeel.artifacts.conda import Package
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Component

# Debian's build has no Kubernetes service discovery.
PACKAGE = Package(
    name="prometheus", version="2.34.0", sha256="8fa3d0b91d722c2e98ce9f74f497f9e5a7134f60cd9454766a84bd887b948954"
)
SYSTEM = Component(
    name="prometheus",
    title="Prometheus ×2",
    purpose="monitoring",
    images=(program.from_conda(f"quay.io/prometheus/prometheus:v{PACKAGE.version}", PACKAGE, "prometheus"),),
    depends_on=("alertmanager",),
)
