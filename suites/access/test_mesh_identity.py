"""Identity in the mesh: mutual TLS, and which callers are allowed."""

from __future__ import annotations

import re

from evenkeel.audit.access.mesh_installation import installed_components
from evenkeel.audit.fixtures import Expect, Mesh, Profile, Snapshot, Workloads, control
from evenkeel.kube.objects.base import with_field_paths
from evenkeel.kube.objects.cluster import ConfigMap, Namespace
from evenkeel.kube.objects.istio import AuthorizationPolicy, PeerAuthentication
from evenkeel.kube.objects.rbac import ServiceAccount
from evenkeel.kube.snapshot.namespace_coverage import covers_namespace
from evenkeel.kube.snapshot.unread import POD_SOURCES

_PRINCIPAL = re.compile(r"^([^/]+)/ns/([^/]+)/sa/([^/]+)$")


@control(
    "ACC-29",
    "Mutual TLS is required in the whole mesh",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Where it is not STRICT, anyone in the network can call a service in plain text, without an identity.",
    remedy="Create a PeerAuthentication named default with mode STRICT and without a selector in the mesh's root "
    "namespace; or set the policy's mesh.mtls to namespace, and create one in each namespace.",
)
def test_strict_mutual_tls(mesh: Mesh, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """A PeerAuthentication without a selector in the policy's `mesh.root_namespace` must have mode STRICT. If the
    policy's `mesh.mtls` is namespace, each namespace with meshed workloads must have one instead. Without that setting,
    a STRICT PeerAuthentication for a single namespace is a finding if the root namespace has none. PERMISSIVE or
    DISABLE for a namespace, a workload or a port is always a finding. The result is unknown for manifests that contain
    neither the root namespace nor any STRICT PeerAuthentication.
    """
    if not mesh.is_in_use:
        expect.not_applicable("no service mesh was found")
    policies = snapshot.list_objects(PeerAuthentication)
    root = profile.mesh.root_namespace
    for policy in policies:
        if profile.in_scope(policy.namespace) or policy.namespace == root:
            ports = policy.typed_spec.port_level_mtls or {}
            modes = {"spec.mtls.mode": ("", policy.mode)}
            modes |= {f"spec.portLevelMtls[{port}].mode": (f"port {port} ", tls.mode) for port, tls in ports.items()}
            for path, (detail, mode) in modes.items():
                message = f"{detail}allows unencrypted traffic: the mTLS mode is {mode}"
                expect(policy, mode not in ("PERMISSIVE", "DISABLE"), message, path=path, value=mode)
    strict = {policy.namespace: policy for policy in policies if policy.namespace_wide and policy.mode == "STRICT"}
    missing = "no PeerAuthentication with mode STRICT"
    if root in strict:
        return
    if profile.mesh.mtls == "namespace":
        for namespace in sorted({workload.namespace for workload in mesh.sidecar_workloads()}):
            expect(f"Namespace {namespace}", namespace in strict, f"has {missing}", path="spec.mtls.mode")
        return
    # The whole mesh must be STRICT, but the root namespace has no such policy. `broken=False` lets this be advice.
    for namespace, policy in strict.items():
        message = f"covers only namespace {namespace}: the root namespace {root} has {missing}"
        expect.present(
            policy,
            False,
            message,
            path="metadata.namespace",
            value=namespace,
            broken=False,
            kinds=[PeerAuthentication],
            namespaces=[root],
        )
    if not strict and covers_namespace(snapshot, root):
        expect.present(
            "mesh",
            False,
            f"the root namespace {root} has {missing}",
            path="spec.mtls.mode",
            broken=False,
            kinds=[PeerAuthentication],
            namespaces=[root],
        )
    elif not strict:
        detail = "where a PeerAuthentication for the whole mesh would be"
        expect.uncertain("mesh", f"these manifests don't describe the root namespace {root}, {detail}")


@control(
    "ACC-30",
    "The principals that AuthorizationPolicies name exist",
    severity="medium",
    cluster_wide=True,
    reason="If a policy allows only a caller that doesn't exist, its workload refuses all requests.",
    remedy="Name the caller's namespace and service account: cluster.local/ns/NAMESPACE/sa/ACCOUNT.",
)
def test_principals_exist(mesh: Mesh, workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Each exact principal in the sources of an AuthorizationPolicy in scope must have the form
    DOMAIN/ns/NAMESPACE/sa/NAME and name an existing ServiceAccount. The account default always exists. In manifests, an
    account also counts as existing if a workload runs as it, or if an IstioOperator creates it for a gateway. On a
    cluster, each exact namespace must exist too. Patterns with * and other trust domains are skipped, and so are
    namespaces that the manifests don't describe.
    """
    accounts = {account.key for account in snapshot.list_objects(ServiceAccount)}
    if not snapshot.live:
        accounts |= {
            (workload.namespace, workload.spec.effective_service_account) for workload in workloads.in_all_namespaces()
        }
        for component in installed_components(snapshot):
            accounts.add(
                (str(component.subject.spec.get("namespace") or "istio-system"), f"{component.name}-service-account")
            )
    for policy in mesh.list_objects(AuthorizationPolicy):
        for rule_path, rule in with_field_paths("spec.rules", policy.typed_spec.rules):
            for path, origin in with_field_paths(f"{rule_path}.from", rule.from_):
                for principal in origin.source.principals or ():
                    if "*" not in principal:
                        _check_principal(policy, f"{path}.source.principals", principal, accounts, mesh, expect)
                for namespace in origin.source.namespaces or ():
                    if "*" not in namespace and snapshot.live:
                        exists = snapshot.get_object(Namespace, "", namespace)
                        message = f"a rule refers to source namespace {namespace}, which does not exist"
                        expect.present(
                            policy,
                            exists,
                            message,
                            path=f"{path}.source.namespaces",
                            value=namespace,
                            kinds=[Namespace],
                        )


def _check_principal(
    policy: AuthorizationPolicy, path: str, principal: str, accounts: set[tuple[str, str]], mesh: Mesh, expect: Expect
) -> None:
    """Check that the principal is well formed and names one of `accounts`, which holds (namespace, name) pairs."""
    match = _PRINCIPAL.match(principal)
    if match is None:
        message = f"{principal} does not have the form DOMAIN/ns/NAMESPACE/sa/NAME"
        expect(policy, False, message, path=path, value=principal)
        return
    domain, namespace, account = match.groups()
    if domain not in ("cluster.local", _trust_domain(mesh)):
        expect.note(f"{policy.reference}: {principal} belongs to another mesh and was not checked")
    elif not covers_namespace(mesh.snapshot, namespace):
        expect.note(f"{policy.reference}: {principal} was not checked: these manifests don't describe its namespace")
    else:
        exists = (namespace, account) in accounts or (account == "default" and not mesh.snapshot.live)
        message = f"a rule refers to ServiceAccount {namespace}/{account}, which does not exist"
        expect.present(
            policy,
            exists,
            message,
            path=path,
            value=principal,
            kinds=[ServiceAccount, *POD_SOURCES],
            namespaces=[namespace],
        )


def _trust_domain(mesh: Mesh) -> str:
    """Return the trust domain from the mesh's ConfigMap, or "" if it sets none."""
    config = mesh.snapshot.get_object(ConfigMap, mesh.profile.mesh.root_namespace, "istio")
    settings = ((config.data if config is not None else None) or {}).get("mesh", "")
    match = re.search(r"^trustDomain:\s*[\"']?([^\s\"']+)", settings, re.MULTILINE)
    return match[1] if match else ""
