"""The way to a Service: network policies let its clients through, and its certificates are valid.

A *break* is something that keeps requests from reaching a Service. `report_breaks` records it as a finding, or as
unknown if it is only possible.
"""

from __future__ import annotations

from evenkeel.audit.access.breaks import report_breaks
from evenkeel.audit.fixtures import Expect, Profile, Services, Snapshot, control
from evenkeel.kube.objects.credentials import Certificate
from evenkeel.kube.objects.policy import NetworkPolicy
from evenkeel.model.reachability.entries import routed_requests
from evenkeel.model.reachability.hops.certificate import check_certificate, check_issued_for_host
from evenkeel.model.reachability.policies import Policies
from evenkeel.model.simulation.builders.model import request_paths


@control(
    "ACC-13",
    "NetworkPolicies let routes and callers reach their Services, and pods reach DNS",
    severity="high",
    reason="A connection that no rule allows times out, although all pods are Ready.",
    remedy="Add a rule for the client and the pod's port, which is the Service's targetPort. Select a namespace by "
    "kubernetes.io/metadata.name, and allow UDP and TCP port 53 to kube-system. If the caller does not need the "
    "Service, declare that.",
    source="Kubernetes: Network Policies",
)
def test_network_policies_allow_requests(
    services: Services, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """Each route, load balancer, node port and caller of a Service must be allowed to reach one of the Service's ports.
    Both the egress rules of the client and the ingress rules of the Service's pods must allow the connection. A Service
    without known clients must allow some client. Pods that call others must be allowed to reach cluster DNS. Between
    pods in Istio's ambient mode, the port is 15008. The result is unknown if the rules admit only some clients and the
    ingress controller is not in the input, if only a shared ConfigMap suggests the call, or if a policy of Cilium or
    Calico, or an AdminNetworkPolicy, could change the outcome.
    """
    for policy in services.list_objects(NetworkPolicy):
        expect(policy, True)
    if snapshot.derive(Policies).exist:
        breaks = request_paths(snapshot, profile).breaks_of("ACC-13")
        report_breaks(expect, (problem for problem in breaks if profile.in_scope(problem.subject.namespace)))


@control(
    "ACC-14",
    "cert-manager's certificates are valid, and are renewed on time",
    severity="high",
    live=True,
    reason="Clients refuse an expired certificate. A Certificate stays Ready while its renewal hangs.",
    remedy="Run `cmctl status certificate NAME`, and repair the issuer, order or challenge that it waits for.",
    source="cert-manager: Certificate resource",
)
def test_certificates_are_renewed(services: Services, snapshot: Snapshot, expect: Expect) -> None:
    """At the time of the snapshot, a Certificate must not be past its status.notAfter, more than an hour past its
    status.renewalTime, or have been not Ready for more than an hour. Secrets are not read, so certificates that
    cert-manager does not manage are not checked. The result is unknown if a route's Certificate is for other hosts, or
    is still being issued.
    """
    for certificate in services.list_objects(Certificate):
        found = check_certificate(snapshot, certificate)
        expect(certificate, True)
        report_breaks(expect, [found] if found else [])
    # These breaks are only possible, because the proxy may fall back on a default certificate for the host.
    targets = (request.route for request in snapshot.derive(routed_requests) if request.route)
    possible_breaks = (problem for target in targets for problem in check_issued_for_host(snapshot, target))
    report_breaks(
        expect, (problem for problem in possible_breaks if services.profile.in_scope(problem.subject.namespace))
    )
