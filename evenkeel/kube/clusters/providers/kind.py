"""`--cluster kind`: a cluster of containers on this machine."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.clusters import kind
from evenkeel.kube.clusters.kind.kind import find, provision
from evenkeel.kube.clusters.provider import Provider

PROVIDER = Provider(
    description="a kind cluster",
    open=find,
    profile="kind",
    waivers=Path(kind.__path__[0], "waivers.yaml"),
    provision=provision,
)
