"""Identity in the mesh: mutual TLS, and which callers are allowed."""

from __future__ import annotations

import re

from evenkeel.audit.access.mesh_installation import parts
from evenkeel.audit.nouns import Expect, Mesh, Profile, Snapshot, Workloads, control
from evenkeel.kube.objects.base import numbered
from evenkeel.kube.objects.cluster import ConfigMap, Namespace
from evenkeel.kube.objects.istio import AuthorizationPolicy, PeerAuthentication
from evenkeel.kube.objects.rbac import ServiceAccount
from evenkeel.snapshot.sight import in_sight

_PRINCIPAL = re.compile(r"^([^/]+)/ns/([^/]+)/sa/([^/]+)$")


@control(
    "ACC-29",
    "Mutual TLS is required in the whole mesh",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Where it is not STRICT, anyone in the network can call a service in plain text, without an identity.",
    remedy="Create a PeerAuthentication named default with mode STRICT and without a selector in the mesh's root "
    "namespace; or set the profile's mesh.mtls to namespace, and create one in each namespace.",
    source="S3-18",
)
def test_strict_mutual_tls(mesh: Mesh, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """A PeerAuthentication without selector in the profile's `mesh.root_namespace` has mode STRICT. If the profile's
    `mesh.mtls` is namespace, each namespace with meshed workloads has one instead; otherwise one for a single namespace
    is a finding where the root namespace has none. PERMISSIVE or DISABLE for a namespace, a workload or a port is
    always a finding. Unknown for manifests without the root namespace and without any PeerAuthentication that is
    STRICT.
    """
    if not mesh.present:
        expect.not_applicable("there is no mesh here")
    everything, root = snapshot.of(PeerAuthentication), profile.mesh.root_namespace
    for each in everything:
        if profile.in_scope(each.namespace) or each.namespace == root:
            ports = each.declared.port_level_mtls or {}
            modes = {"spec.mtls.mode": ("", each.mode)}
            modes |= {f"spec.portLevelMtls[{port}].mode": (f"port {port} ", tls.mode) for port, tls in ports.items()}
            for path, (where, mode) in modes.items():
                message = f"{where}allows plain text: mode {mode}"
                expect(each, mode not in ("PERMISSIVE", "DISABLE"), message, path=path, value=mode)
    strict = {each.namespace: each for each in everything if each.of_namespace and each.mode == "STRICT"}
    lacking = "no PeerAuthentication with mode STRICT"
    if root in strict:
        return
    if profile.mesh.mtls == "namespace":
        for namespace in sorted({workload.namespace for workload in mesh.meshed()}):
            expect(f"Namespace {namespace}", namespace in strict, f"has {lacking}", path="spec.mtls.mode")
        return
    for namespace, each in strict.items():
        message = f"covers only namespace {namespace}: the root namespace {root} has {lacking}"
        expect(each, False, message, path="metadata.namespace", value=namespace)
    if not strict and in_sight(snapshot, root):
        expect("mesh", False, f"the root namespace {root} has {lacking}", path="spec.mtls.mode")
    elif not strict:
        where = "where a PeerAuthentication for the whole mesh would be"
        expect.uncertain("mesh", f"these manifests don't describe the root namespace {root}, {where}")


@control(
    "ACC-30",
    "The principals that AuthorizationPolicies name exist",
    severity="medium",
    cluster_wide=True,
    reason="If a policy allows only a caller that doesn't exist, its workload refuses all requests.",
    remedy="Name the caller's namespace and service account: cluster.local/ns/NAMESPACE/sa/ACCOUNT.",
    source="S3-19",
)
def test_principals_exist(mesh: Mesh, workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Each exact principal in the sources of an AuthorizationPolicy in scope has the form DOMAIN/ns/NAMESPACE/sa/NAME
    and names a ServiceAccount that exists (default always does; in manifests also one that a workload runs as, or that
    an IstioOperator makes for a gateway). Each exact namespace exists too. Patterns with * and other trust domains are
    left out, and in manifests also namespaces that they don't describe.
    """
    known = {account.key for account in snapshot.of(ServiceAccount)}
    if not snapshot.live:
        known |= {(w.namespace, w.spec.account) for w in workloads.everywhere()}
        for part in parts(snapshot):
            known.add((str(part.subject.spec.get("namespace") or "istio-system"), f"{part.name}-service-account"))
    for policy in mesh.of(AuthorizationPolicy):
        for place, rule in numbered("spec.rules", policy.declared.rules):
            for path, origin in numbered(f"{place}.from", rule.from_):
                for principal in origin.source.principals or ():
                    if "*" not in principal:
                        _principal(policy, f"{path}.source.principals", principal, known, mesh, expect)
                for namespace in origin.source.namespaces or ():
                    if "*" not in namespace and snapshot.live:
                        exists = snapshot.named(Namespace, "", namespace)
                        message = f"there is no namespace {namespace}"
                        expect(policy, exists, message, path=f"{path}.source.namespaces", value=namespace)


def _principal(
    policy: AuthorizationPolicy, path: str, principal: str, known: set[tuple[str, str]], mesh: Mesh, expect: Expect
) -> None:
    match = _PRINCIPAL.match(principal)
    if match is None:
        message = f"{principal} does not have the form DOMAIN/ns/NAMESPACE/sa/NAME"
        expect(policy, False, message, path=path, value=principal)
        return
    domain, namespace, account = match.groups()
    if domain not in ("cluster.local", _trust_domain(mesh)):
        expect.note(f"{policy.reference}: {principal} belongs to another mesh and was not checked")
    elif not in_sight(mesh.snapshot, namespace):
        expect.note(f"{policy.reference}: {principal} was not checked: these manifests don't describe its namespace")
    else:
        there = (namespace, account) in known or (account == "default" and not mesh.snapshot.live)
        message = f"there is no ServiceAccount {namespace}/{account}"
        expect(policy, there, message, path=path, value=principal)


def _trust_domain(mesh: Mesh) -> str:
    """From the mesh's ConfigMap; empty where it says nothing."""
    config = mesh.snapshot.named(ConfigMap, mesh.profile.mesh.root_namespace, "istio")
    settings = ((config.data if config is not None else None) or {}).get("mesh", "")
    match = re.search(r"^trustDomain:\s*[\"']?([^\s\"']+)", settings, re.MULTILINE)
    return match[1] if match else ""
