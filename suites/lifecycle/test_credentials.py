"""Credentials and permissions: a stolen credential gives little access, and not for long."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, View, Workloads, control
from evenkeel.audit.lifecycle import access_keys, access_rights
from evenkeel.kube.snapshot.snapshot import Unreadable


@control(
    "LCM-05",
    "No Secret holds a token that never expires or a cluster's credentials, and no workload is cluster-admin",
    severity="high",
    advice=True,
    reason="An attacker who gets into a pipeline or a pod can use all its credentials for as long as they are valid.",
    remedy="Use short-lived tokens (TokenRequest, OIDC), let clusters pull their applications, and list verbs and "
    "resources in roles instead of *.",
)
def test_no_long_lived_credentials_or_cluster_admins(workloads: Workloads, expect: Expect) -> None:
    """No Secret in scope may hold a service account token (recognised by its type or the annotation
    kubernetes.io/service-account.name). None may hold the credentials of a cluster (recognised by the labels of Argo CD
    and KubeVela, and by the names in `lifecycle.cluster_keys`), unless they are rotated or belong to a cluster that
    this one provisions. No service account of a workload may be bound, directly or through a group, to cluster-admin or
    to a rule that can write every resource (`*`) of all API groups, or of a group that allows privilege escalation
    (core, apps, batch, extensions, rbac.authorization.k8s.io, admissionregistration.k8s.io). Waive this for a tool that
    deploys applications, such as Argo CD or Flux. A role that is not in the manifests is unknown.
    """
    _check_secrets(workloads, expect)
    checked_accounts: set[tuple[str, str]] = set()
    for workload in workloads.all():
        account = (workload.namespace, workload.spec.effective_service_account)
        bindings = access_rights.unrestricted_bindings(workload)
        expect(workload, True)
        account_name = f"service account {'/'.join(account)} (of {workload.reference})"
        if account in checked_accounts:
            continue
        for binding, path, value, granted in bindings:
            if granted:  # what the role may write; empty if the role was not found
                message = f"{account_name} may write {granted}: {value}"
                expect(binding, False, message, path=path, value=value)
            else:
                expect.uncertain(binding, f"binds {account_name} to {value}, which is not in these manifests")
        checked_accounts.add(account)


def _check_secrets(view: View, expect: Expect) -> None:
    """Report the Secrets that hold a service account token without an expiry, or the credentials of a cluster."""
    try:
        for secret in access_keys.long_lived_tokens(view):
            account = secret.annotations.get(access_keys.SERVICE_ACCOUNT_ANNOTATION, "")
            message = f"holds a token of service account {account or '?'} that never expires"
            expect(
                secret,
                False,
                message,
                path=f"metadata.annotations[{access_keys.SERVICE_ACCOUNT_ANNOTATION}]",
                value=account,
            )
        for secret, path in access_keys.cluster_credentials(view):
            if not view.profile.in_scope(secret.namespace):
                continue
            if access_keys.CLUSTER_API_LABEL in secret.labels:
                expect.note(f"accepted: {secret.reference} holds the credentials of a cluster that this one provisions")
            else:
                expect(
                    secret, False, "holds credentials for access to a Kubernetes cluster", path=path, value=secret.name
                )
    except Unreadable as error:
        expect.uncertain("Secrets", str(error), error.reason.code)
