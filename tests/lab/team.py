"""What makes the lab resemble a shared cluster: somebody else's broken workload, and accounts with few rights."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.kube.clusters.cluster import Cluster
from tests.staging.namespace import Staging

UNRELATED = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: unrelated}
spec:
  selector: {matchLabels: {app: unrelated}}
  template:
    metadata: {labels: {app: unrelated}}
    spec:
      nodeSelector: {example.com/pool: absent}
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: app
          image: localhost/absent:1
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {cpu: 10m, memory: 16Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
"""


@contextmanager
def broken_workload(cluster: Cluster, namespace: str) -> Iterator[None]:
    """Keep a Deployment in an existing namespace whose pod stays Pending, and so takes no CPU time."""
    kubectl = Staging(cluster, namespace, Path()).kubectl
    kubectl("apply", manifest=UNRELATED)
    try:
        yield
    finally:
        kubectl("delete", "--ignore-not-found", "--cascade=foreground", manifest=UNRELATED)


@contextmanager
def editor(cluster: Cluster, namespace: str, directory: Path) -> Iterator[Settings]:
    """Yield the settings of an account that has only `edit` in an existing namespace."""
    team = Staging(cluster, namespace, directory)
    settings = Settings(cluster="kubeconfig", context="staging", context_named_by_user=True, allow_disruption=True)
    try:
        team.use_role("edit")
        yield replace(settings, kubeconfig=str(team.team_kubeconfig), namespace=namespace, profile="lab")
    finally:
        team.kubectl("delete", "--ignore-not-found", "serviceaccount,rolebinding", "team")


@contextmanager
def disruptor(cluster: Cluster, namespace: str, directory: Path) -> Iterator[list[str]]:
    """Yield the options that select an account with the documented role for all faults on an existing namespace.

    It may also use the relay of a journey's address, which that role does not allow.
    """
    team = Staging(cluster, namespace, directory)
    with team.cleanup:
        account = team.use_printed_role(f"--fault all -n {namespace}")
        team.kubectl("create", "role", "relay", "-nevenkeel", "--verb=create,get", "--resource=pods/exec")
        team.kubectl("create", "rolebinding", "relay", "-nevenkeel", "--role=relay", f"--serviceaccount={account}")
        yield team.options


def options(settings: Settings) -> list[str]:
    """Return the options of `evenkeel` and `pytest` that select the account of `editor`."""
    return [
        f"--{name}={getattr(settings, name)}" for name in ("cluster", "kubeconfig", "context", "namespace", "profile")
    ]
