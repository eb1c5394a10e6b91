"""Resolves host names and cluster IPs to Services, as a pod's resolver would."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from evenkeel.kube.objects.networking import Ingress, Service

MAX_ALIAS_DEPTH = 8  # ExternalName Services can form a cycle


class ServiceDirectory:
    """The Services of a snapshot by name, by cluster IP and by the hosts of their Ingresses."""

    def __init__(self, services: Sequence[Service], ingresses: Sequence[Ingress] = ()) -> None:
        self.by_key = {service.key: service for service in services}
        self.names = frozenset(name for _, name in self.by_key)
        self.by_address = {
            address: service for service in services if service.spec.cluster_ip for address in service.addresses
        }
        self.ingress_by_host: dict[str, Ingress] = {}
        for ingress, host, name in _routed_hosts(ingresses):
            if host not in self.by_address and (service := self.by_key.get((ingress.namespace, name))):
                self.by_address[host] = service
                self.ingress_by_host[host] = ingress

    def resolve(self, host: str, namespace: str) -> Service | None:
        """Return the Service that a lower-case host means to a pod in `namespace`, or None.

        The host is a cluster IP, the host of an Ingress, or `[pod.]name[.namespace[.svc[.cluster-domain]]]`.

        Source: Kubernetes documentation, "DNS for Services and Pods".
        """
        if "." not in host:
            return self.by_key.get((namespace, host))
        if host in self.by_address:
            return self.by_address[host]
        labels = host.split(".")
        if "svc" in labels[2:4]:
            end = labels.index("svc", 2)
            name, service_namespace = labels[end - 2 : end]
            return self.by_key.get((service_namespace, name)) or self._without_namespace(name, namespace)
        if len(labels) == 2:
            return self.by_key.get((labels[1], labels[0])) or self._of_pod(namespace, labels[1], labels[0])
        return self._of_pod(labels[2], labels[1], labels[0]) if len(labels) == 3 else None

    def search(self, host: str, namespace: str, domains: Iterable[str]) -> Service | None:
        """Return the Service that the host resolves to, trying the host itself and then each search domain."""
        hosts = (host, *(f"{host}.{domain.lower().rstrip('.')}" for domain in domains))
        return next(filter(None, (self.resolve(candidate, namespace) for candidate in hosts)), None)

    def by_reference(self, reference: str) -> Service | None:
        """Return the Service with this reference, such as `Service shop/db`, or None."""
        kind, _, path = reference.partition(" ")
        namespace, _, name = path.partition("/")
        return self.by_key.get((namespace, name)) if kind == "Service" else None

    def existing(self, keys: Iterable[tuple[str, str]]) -> list[Service]:
        """Return the distinct Services that these (namespace, name) pairs lead to, with aliases followed."""
        services = (self.follow_aliases(self.by_key.get(key)) for key in keys)
        return list({service.key: service for service in services if service is not None}.values())

    def follow_aliases(self, service: Service | None) -> Service | None:
        """Return the Service at the end of a chain of ExternalName Services, or None if that leaves the cluster."""
        for _ in range(MAX_ALIAS_DEPTH):
            if service is None or service.spec.type != "ExternalName":
                return service
            service = self.resolve(service.spec.external_name.lower().rstrip("."), service.namespace)
        return None

    def _of_pod(self, namespace: str, name: str, pod_name: str) -> Service | None:
        """Return the Service under which a StatefulSet's pod, such as `db-0`, has a DNS name."""
        service = self.by_key.get((namespace, name))
        has_ordinal = pod_name.rpartition("-")[2].isdigit()
        return service if has_ordinal else None

    def _without_namespace(self, name: str, client_namespace: str) -> Service | None:
        """Return the Service of a manifest without a namespace, which may be applied to the one that a host names."""
        service = self.by_key.get((client_namespace, name))
        return service if service is not None and service.unplaced else None


def _routed_hosts(ingresses: Iterable[Ingress]) -> list[tuple[Ingress, str, str]]:
    """Return the Ingress, host and Service name of each path. The shortest come first, and so stand for their host."""
    paths = [
        (len(path.path), ingress, rule.host, path.backend.service.name)
        for ingress in ingresses
        for rule in ingress.spec.rules or ()
        if rule.http is not None and "." in rule.host
        for path in rule.http.paths or ()
        if path.backend.service is not None
    ]
    return [path[1:] for path in sorted(paths, key=lambda path: path[0])]


def is_cluster_host(host: str) -> bool:
    """Return whether the host can only be a Service's name, because `svc` follows a name and a namespace."""
    return "svc" in host.split(".", 4)[2:4] and host.endswith((".svc", ".local"))
