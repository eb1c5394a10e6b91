"""Reads the clusters that are registered with Argo CD, and names the destinations of Applications.

Source: Argo CD documentation, "Declarative Setup", "Clusters".
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from evenkeel.kube.unstructured import mapping, text
from evenkeel.sources.gitops.flux_data import stored_data
from evenkeel.sources.gitops.installer import Context, MissingReferenceError
from evenkeel.sources.model import Document, Manifest, SourceError

_TYPE_LABEL = "argocd.argoproj.io/secret-type"
_LOCAL_ADDRESS = re.compile(r"kubernetes\.default(\.svc(\.cluster\.local)?)?(:443)?")
# Where Secrets, SealedSecrets and ExternalSecrets have the metadata of the Secret.
_METADATA_PATHS = ("metadata", "spec.template.metadata", "spec.target.template.metadata")


@dataclass(frozen=True)
class Cluster:
    """A registered cluster, without its credentials. The name and server are empty if they are encrypted."""

    name: str
    server: str
    project: str = ""
    metadata: Manifest = field(default_factory=dict)

    @property
    def is_local(self) -> bool:
        """Whether Argo CD itself runs in this cluster."""
        return _LOCAL_ADDRESS.fullmatch(_address(self.server)) is not None


IN_CLUSTER = Cluster("in-cluster", "https://kubernetes.default.svc")


def registered_clusters(context: Context) -> list[Cluster]:
    """Return the clusters whose Secrets have been rendered."""
    return [
        _read_cluster(document, mapping(document.content, path))
        for document in context.documents
        if document.kind.endswith("Secret")
        for path in _METADATA_PATHS
        if mapping(document.content, f"{path}.labels").get(_TYPE_LABEL) == "cluster"
    ]


def destination_name(destination: Manifest, context: Context) -> str:
    """Return one name for a cluster, whether it is given by name or by URL. It is empty for Argo CD's own cluster.

    Raises:
        MissingReferenceError: The Secret of the cluster may yet be rendered.
        SourceError: The destination still has a template parameter.
    """
    wanted = Cluster(text(destination, "name"), text(destination, "server"))
    address = _address(wanted.server)
    if "{{" in wanted.name + wanted.server:
        raise SourceError("its destination has a parameter that no generator sets; correct the template")
    if wanted.is_local or not (wanted.name or address) or wanted.name == IN_CLUSTER.name:
        return ""
    for cluster in registered_clusters(context):
        is_wanted = (_address(cluster.server) == address) if address else (cluster.name == wanted.name)
        if is_wanted:
            return "" if cluster.is_local else cluster.name or address
    if not context.final:  # unless this is the last attempt, the caller retries when more objects are rendered
        raise MissingReferenceError("the Secret of its cluster is not in the input")
    return wanted.name or address


def _read_cluster(document: Document, metadata: Manifest) -> Cluster:
    entries = stored_data(document).entries if document.kind == "Secret" else {}
    name, server, project = (entries.get(key) or "" for key in ("name", "server", "project"))
    return Cluster(name, server, project, {key: mapping(metadata, key) for key in ("labels", "annotations")})


def _address(server: str) -> str:
    """Return a URL without its scheme, credentials and query."""
    return server.rpartition("://")[2].rpartition("@")[2].partition("?")[0].rstrip("/")
