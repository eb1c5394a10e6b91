"""Names the NetworkPolicy rules that the probe pods need.

Source: Kubernetes documentation, "Network Policies".
"""

from __future__ import annotations

import yaml

from evenkeel.chaos.clients.probes.client import LABELS
from evenkeel.chaos.safety import run_namespace
from evenkeel.kube.clusters.cluster import Cluster

NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name"


def ingress_rule(cluster: Cluster) -> str:
    """Return an entry of a NetworkPolicy's `ingress` that admits the probe pods and nothing else, as a line of YAML."""
    peer = {
        "namespaceSelector": {"matchLabels": {NAMESPACE_NAME_LABEL: run_namespace.namespace(cluster)}},
        "podSelector": {"matchLabels": dict(LABELS)},
    }
    return yaml.safe_dump({"from": [peer]}, default_flow_style=True, width=float("inf")).strip()


def advice(cluster: Cluster) -> str:
    """Return the sentences that say what to do when a target never responds to the probe pods."""
    sentences = [f"If a NetworkPolicy blocks the probe pods, add this ingress rule to it: {ingress_rule(cluster)}"]
    if cluster.confined_to:  # a default deny of that namespace also selects the probe pods
        sentences.append("Also allow egress from those pods to the Services and to DNS")
    return ". ".join([*sentences, "Or leave out what they can't reach, with `inside` in the policy"])
