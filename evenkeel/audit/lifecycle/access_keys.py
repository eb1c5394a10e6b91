"""Finds Secrets with long-lived credentials: service account tokens, and the credentials of whole clusters.

They are recognised by their names and labels, because the data of Secrets is never read.
"""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase

from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.snapshot.snapshot import View

SERVICE_ACCOUNT_ANNOTATION = "kubernetes.io/service-account.name"
TOKEN_TYPE = "kubernetes.io/service-account-token"
CLUSTER_CREDENTIAL_LABELS = {
    "argocd.argoproj.io/secret-type": ("cluster",),
    "cluster.core.oam.dev/cluster-credential-type": (),
}
"""The labels, with their values, that mark Argo CD's and KubeVela's cluster credentials. No values means any."""
ROTATED_TOKEN_LABEL = "authentication.open-cluster-management.io/is-managed-serviceaccount"
CLUSTER_API_LABEL = "cluster.x-k8s.io/cluster-name"
OCM_AGENT_SECRETS = ("hub-kubeconfig", "bootstrap-hub-kubeconfig")  # the agent rotates these itself


def long_lived_tokens(view: View) -> list[Secret]:
    """Return the Secrets that hold service account tokens, which never expire, except those that are rotated.

    Source: Kubernetes documentation, "Service Accounts".
    """
    secrets = [secret for secret in view.list_objects(Secret) if secret.labels.get(ROTATED_TOKEN_LABEL) != "true"]
    return [
        secret for secret in secrets if SERVICE_ACCOUNT_ANNOTATION in secret.annotations or secret.type == TOKEN_TYPE
    ]


def cluster_credentials(view: View) -> Iterator[tuple[Secret, str]]:
    """Yield each Secret, of any namespace, that holds a cluster's credentials, and the field path that shows this.

    Secrets that their creator rotates are excluded.
    """
    for secret in view.snapshot.list_objects(Secret):
        if secret.labels.get(ROTATED_TOKEN_LABEL) == "true" or secret.name.startswith(OCM_AGENT_SECRETS):
            continue
        label = next(
            (
                key
                for key, values in CLUSTER_CREDENTIAL_LABELS.items()
                if key in secret.labels and (not values or secret.labels[key] in values)
            ),
            "",
        )
        if label:
            yield secret, f"metadata.labels[{label}]"
        elif any(fnmatchcase(secret.name, glob) for glob in view.profile.lifecycle.cluster_keys):
            yield secret, "metadata.name"
