"""Checks the TLS certificates of entry points and pods, using cert-manager's Certificates. Secrets are never read.

A break is a problem that makes requests fail without any disruption. A `target` is a route's reference to a Service.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.objects.credentials import Certificate
from evenkeel.kube.objects.gateway_api import Gateway, Listener, Route
from evenkeel.kube.objects.networking import Ingress
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.references import env_references, generated_secrets, mounted_references, references
from evenkeel.kube.snapshot.views.routes import RouteTarget
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.kube.unstructured import condition, text, texts
from evenkeel.model.dependencies.inventory import Component, inventory_of
from evenkeel.model.reachability.entries import routed_requests
from evenkeel.model.reachability.ingress_controller import default_certificate
from evenkeel.model.reachability.request import Break, Certainty, Request

ISSUANCE_S = 3600
"""How long issuing a certificate may take before it counts as stuck. cert-manager's first retry is after an hour."""
_DAY_S = 86_400
_ISSUING_ANNOTATIONS = frozenset({"cert-manager.io/issuer", "cert-manager.io/cluster-issuer", "kubernetes.io/tls-acme"})
SecretKey = tuple[str, str]


def check_request(snapshot: Snapshot, request: Request) -> list[Break]:
    """Return what is wrong with the certificates of the request's route."""
    if request.route is None:
        return []
    checks = (_check_expiry, check_issued_for_host, check_secret_name, check_default_certificate)
    return [found for check in checks for found in check(snapshot, request.route)]


def check_workload(snapshot: Snapshot, component: Component) -> list[Break]:
    """Return a break for each expired Certificate whose Secret the pods use.

    The break is likely but not certain, because the snapshot does not show whether the pods present the certificate, or
    whether their peers verify it.
    """
    if not snapshot.live or not (expired := snapshot.derive(_expired_by_secret)):
        return []
    containers = component.spec.running_containers
    used = [reference for container in containers for _, _, reference in mounted_references(container, component.spec)]
    used += (reference for container in containers for reference in env_references(container))
    secrets = sorted(
        {(component.namespace, reference.name) for reference in used if reference.kind is Secret} & expired.keys()
    )
    return [
        replace(found, what=f"{found.what}, and {component.reference} uses its Secret", certainty=Certainty.LIKELY)
        for found in (expired[secret] for secret in secrets)
    ]


def _check_expiry(snapshot: Snapshot, target: RouteTarget) -> list[Break]:
    """Return a break for each expired Certificate of the route. They are partial if it also has another TLS Secret."""
    if not snapshot.live or not (expired := snapshot.derive(_expired_by_secret)):
        return []
    secrets = list(_secrets(snapshot, target))
    partial = any(secret not in expired for secret in secrets)
    return [replace(expired[secret], partial=partial) for secret in secrets if secret in expired]


def check_secret_name(snapshot: Snapshot, target: RouteTarget) -> list[Break]:
    """Return a break if the route seems to name the wrong TLS Secret.

    This is the case if there is no sign that the named Secret exists, while a Certificate for the route's host is
    stored in a Secret that nothing uses. The break is likely but not certain, because someone may have created the
    Secret by hand. No break is found if a saved snapshot has redacted the Certificate's hosts.
    """
    unused = snapshot.derive(_unused_certificates)
    secrets = list(_secrets(snapshot, target)) if unused and target.host else []
    if not secrets or any(_may_exist(snapshot, secret) for secret in secrets):
        return []
    route = target.route
    gateways = [gateway for gateway, _ in _listeners(snapshot, route)] if isinstance(route, Route) else []
    if any(_ISSUING_ANNOTATIONS & resource.annotations.keys() for resource in (route, *gateways)):
        return []  # cert-manager creates a Certificate for the Secret
    namespace, name = secrets[0]
    for certificate in (candidate for candidate in unused if candidate.namespace == namespace):
        hosts = certificate.spec.get("dnsNames")
        if isinstance(hosts, list) and any(host and _covers(str(host), target.host.split(",")) for host in hosts):
            issued = text(certificate.spec, "secretName")
            found = Break(
                subject=route,
                code=CauseCode.WRONG_TLS_SECRET,
                control="ACC-06",
                what=f"uses TLS Secret {name}, but {certificate.reference} for its host is stored in {issued}",
                remedy=f"Name Secret {issued} in the TLS settings",
                certainty=Certainty.LIKELY,
                path=target.path,
                value=name,
                target=name,
            )
            return [found]
    return []


def check_default_certificate(snapshot: Snapshot, target: RouteTarget) -> list[Break]:
    """Return a break if an Ingress relies on its controller's default certificate, which does not cover its host.

    The break is likely but not certain, because a load balancer in front may present a certificate of its own.
    """
    route, by_secret = target.route, snapshot.derive(_certificates_by_secret)
    if not by_secret or not isinstance(route, Ingress) or {name for _, name in _secrets(snapshot, target)} != {""}:
        return []
    certificates = by_secret.get(default_certificate(snapshot, route) or ("", ""), [])
    if not certificates or any(_may_be_for(certificate, [target.host]) for certificate in certificates):
        return []
    found = Break(
        subject=route,
        code=CauseCode.CERTIFICATE_FOR_OTHER_HOST,
        control="ACC-06",
        what=f"names no TLS Secret, and the default, {certificates[0].reference}, is not for {target.host}",
        remedy="Add the host to that Certificate's dnsNames, or name a Secret in the TLS settings",
        certainty=Certainty.LIKELY,
        path="spec.tls",
        target=target.host,
    )
    return [found]


def _may_exist(snapshot: Snapshot, secret: SecretKey) -> bool:
    """Return whether the Secret is in the snapshot, is generated by something in it, or has no name."""
    if not secret[1] or secret in snapshot.derive(generated_secrets):  # without a name, the default one is served
        return True
    with suppress(Unreadable):
        return snapshot.get_object(Secret, *secret) is not None
    return False


def _unused_certificates(snapshot: Snapshot) -> list[Certificate]:
    """Return the Certificates whose Secret no route and no pod refers to, or none if that can't be told."""
    with suppress(Unreadable):
        if certificates := snapshot.list_objects(Certificate):
            snapshot.derive(generated_secrets)  # raises `Unreadable` here, and not later in `_may_exist`
            routes = (request.route for request in snapshot.derive(routed_requests) if request.route)
            used = {secret for route in routes for secret in _secrets(snapshot, route)}
            for workload in snapshot.derive(all_workloads):
                used.update(
                    (workload.namespace, reference.name)
                    for reference in references(workload)
                    if reference.kind is Secret
                )
            return [
                certificate
                for certificate in certificates
                if (certificate.namespace, text(certificate.spec, "secretName")) not in used
            ]
    return []


def check_issued_for_host(snapshot: Snapshot, target: RouteTarget) -> list[Break]:
    """Return possible breaks if every Certificate of the route is either not issued or only valid for other hosts.

    Nothing is returned if one of the route's TLS Secrets does not belong to a Certificate. The breaks are only
    possible, because the proxy may fall back on a default certificate that covers the host.
    """
    by_secret = snapshot.derive(_certificates_by_secret)
    secrets = list(_secrets(snapshot, target)) if by_secret else []
    if any(secret not in by_secret for secret in secrets):
        return []
    doubts = []
    for certificate in (candidate for secret in secrets for candidate in by_secret[secret]):
        status = certificate.status
        if snapshot.live and "notAfter" not in status and text(condition(status, "Ready"), "status") == "False":
            code, what = CauseCode.CERTIFICATE_NOT_RENEWED, _not_ready(certificate)
        elif not _may_be_for(certificate, target.host.split(",")):
            code = CauseCode.CERTIFICATE_FOR_OTHER_HOST
            what = f"its dnsNames do not include {target.host}, for which {target.route.reference} uses it"
        else:
            return []
        doubts.append(Break(subject=certificate, code=code, control="ACC-14", what=what, certainty=Certainty.POSSIBLE))
    return doubts


def _may_be_for(certificate: Certificate, hosts: Sequence[str]) -> bool:
    """Return whether the Certificate may be valid for one of the hosts. This is assumed if a name is unknown.

    In a certificate, a wildcard stands for exactly one DNS label.

    Source: RFC 9525, section 6.3.
    """
    names = [name.lower() for name in (*texts(certificate.spec, "dnsNames"), text(certificate.spec, "commonName"))]
    if not any(names) or any(is_redacted(name) or is_placeholder(name) for name in (*names, *hosts)):
        return True
    return any(host[:1] in ("", "*") or host in names or f"*.{host.partition('.')[2]}" in names for host in hosts)


def _certificates_by_secret(snapshot: Snapshot) -> dict[SecretKey, list[Certificate]]:
    by_secret: dict[SecretKey, list[Certificate]] = {}
    for certificate in snapshot.derive(inventory_of).snapshot.list_objects(Certificate):
        by_secret.setdefault((certificate.namespace, text(certificate.spec, "secretName")), []).append(certificate)
    return by_secret


def check_certificate(snapshot: Snapshot, certificate: Certificate) -> Break | None:
    """Return what is wrong with a Certificate at the time of the snapshot: it is expired, overdue or not Ready.

    A Certificate stays Ready while its renewal hangs, so the dates are checked first. A renewal counts as stuck once it
    is overdue by more than `ISSUANCE_S`, or by more than the time that is left until the expiry. A Certificate that is
    not Ready also gets `ISSUANCE_S` to be issued, unless an attempt has already failed.

    Source: cert-manager documentation, "Certificate resource" and the API reference of CertificateStatus.
    """
    status = certificate.status
    # An age is negative if the time is in the future, and None if it is unknown.
    expired_s = snapshot.age_s(status.get("notAfter"))
    overdue_s = snapshot.age_s(status.get("renewalTime"))
    ready = condition(status, "Ready")
    unready_s = snapshot.age_s(ready.get("lastTransitionTime"))
    code = CauseCode.CERTIFICATE_NOT_RENEWED
    if expired_s is not None and expired_s >= 0:
        code, path, what = CauseCode.CERTIFICATE_EXPIRED, "status.notAfter", f"expired {_duration(expired_s)} ago"
    elif overdue_s is not None and (overdue_s > ISSUANCE_S or overdue_s > -(expired_s or -ISSUANCE_S)):
        expiry = f", and it expires in {_duration(-expired_s)}" if expired_s is not None else ""
        path, what = "status.renewalTime", f"its renewal is {_duration(overdue_s)} overdue{expiry}"
    elif text(ready, "status") == "False" and (
        unready_s is None or unready_s > ISSUANCE_S or "lastFailureTime" in status
    ):
        path, what = "status.conditions", _not_ready(certificate)
    else:
        return None
    return Break(
        subject=certificate,
        code=code,
        control="ACC-14",
        what=what,
        summary=f"{certificate.reference} has expired",
        remedy=f"See why it is not issued: cmctl status certificate -n {certificate.namespace} {certificate.name}",
        path=path,
    )


def _not_ready(certificate: Certificate) -> str:
    ready = condition(certificate.status, "Ready")
    what = "is not Ready" if "notAfter" in certificate.status else "is not Ready, and has not been issued"
    return ": ".join(filter(None, (what, text(ready, "message") or text(ready, "reason"))))


def _duration(seconds: float) -> str:
    if seconds >= 2 * _DAY_S:
        return f"{seconds // _DAY_S:.0f} days"
    return f"{seconds // 3600:.0f} h" if seconds >= 3600 else f"{seconds // 60:.0f} min"


def _expired_by_secret(snapshot: Snapshot) -> dict[SecretKey, Break]:
    """Return the break for each Secret whose Certificates have all expired, by the Secret's namespace and name."""
    expired = {}
    valid = set()
    for certificate in snapshot.list_objects(Certificate):
        secret = certificate.namespace, text(certificate.spec, "secretName")
        found = check_certificate(snapshot, certificate)
        if found is not None and found.code is CauseCode.CERTIFICATE_EXPIRED:
            expired[secret] = found
        else:
            valid.add(secret)
    return {secret: found for secret, found in expired.items() if secret not in valid}


def _secrets(snapshot: Snapshot, target: RouteTarget) -> Iterator[SecretKey]:
    """Yield the namespace and name of each TLS Secret for the route's host. The name is empty if the route gives none.

    Listeners for plain HTTP are ignored, because beside HTTPS they usually only redirect.
    """
    route = target.route
    if isinstance(route, Ingress):
        for tls in route.spec.tls or ():
            if not tls.hosts or not target.host or any(_covers(host, [target.host]) for host in tls.hosts):
                yield route.namespace, tls.secret_name or ""
    elif isinstance(route, Route):
        for gateway, listener in _listeners(snapshot, route):
            for reference in (listener.tls.certificate_refs or ()) if listener.tls is not None else ():
                yield reference.namespace or gateway.namespace, reference.name
    elif isinstance(route, CustomResource):
        secret = text(route.spec, "tls.secretName") or text(route.spec, "virtualhost.tls.secretName")
        namespace, _, name = secret.rpartition("/")
        yield namespace or route.namespace, name


def _listeners(snapshot: Snapshot, route: Route) -> Iterator[tuple[Gateway, Listener]]:
    for parent in route.spec.parent_refs or ():
        gateway = snapshot.get_object(Gateway, parent.namespace or route.namespace, parent.name)
        if gateway is None:
            continue
        for listener in gateway.spec.listeners or ():
            is_named = parent.section_name in ("", listener.name) and parent.port in (None, listener.port)
            if is_named and _covers(listener.hostname, route.spec.hostnames or ()):
                yield gateway, listener


def _covers(pattern: str, hosts: Sequence[str]) -> bool:
    """Return whether a host name, which may be empty or begin with `*.`, applies to one of the hosts."""
    is_wildcard = pattern.startswith("*.")
    return not pattern or not hosts or any(h == pattern or (is_wildcard and h.endswith(pattern[1:])) for h in hosts)
