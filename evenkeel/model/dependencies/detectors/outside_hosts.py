"""Finds the addresses outside the cluster in variables and arguments, where a NetworkPolicy could block them."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network

from evenkeel.base.result.dependencies import OTHER_PORT, OutsideCall
from evenkeel.kube.objects.policy import NetworkPolicy
from evenkeel.model.dependencies import telemetry
from evenkeel.model.dependencies.addresses import is_address_key, key_words
from evenkeel.model.dependencies.connections import WEB_PORTS, is_host_alias, port_settings
from evenkeel.model.dependencies.detectors.configuration import BROWSER_WORDS, NOT_CALLED_WORDS
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.settings import MAX_EXPANDED_LENGTH, Setting, container_settings

_DEFAULT_PORTS = WEB_PORTS | {"postgres": 5432, "postgresql": 5432, "mysql": 3306, "redis": 6379, "mongodb": 27017}
_ADDRESS = re.compile(
    r"(?:(?P<scheme>[a-z][a-z0-9+:]*+)//(?:[^\s/]*@)?)?(?P<host>[a-z0-9][a-z0-9.-]*+)(?::(?P<port>\d{1,5}+))?"
    r"(?:[/?,;][^\s@]*+)?"
)
_PUBLIC_SUFFIXES = (".com", ".net", ".org", ".io")
_IGNORED_WORDS = NOT_CALLED_WORDS | BROWSER_WORDS | {"no"}
_Networks = Mapping[str, IPv4Network | IPv6Network]


def detect(inventory: Inventory) -> Iterator[OutsideCall]:
    """Yield the distinct calls to outside hosts of each serving workload in a namespace that restricts egress."""
    port_ranges, networks = _egress_rules(inventory)
    restricted = [
        component for component in inventory.components if component.serves and component.namespace in port_ranges
    ]
    config_map_users = Counter(
        (component.namespace, name) for component in restricted for name in _whole_config_maps(component)
    )
    for component in restricted:
        namespace = component.namespace
        calls = _calls(inventory, component, port_ranges[namespace], networks[namespace], config_map_users)
        yield from dict.fromkeys(calls)


def _egress_rules(inventory: Inventory) -> tuple[Mapping[str, Sequence[range]], Mapping[str, _Networks]]:
    """Return the port ranges and the IP networks that egress NetworkPolicies name, each by namespace.

    Every namespace with such a policy is a key of the port ranges, even if the policy names no port.
    """
    port_ranges: dict[str, list[range]] = defaultdict(list)
    networks: dict[str, dict[str, IPv4Network | IPv6Network]] = defaultdict(dict)
    # `list_objects` would report unreadable NetworkPolicies as a gap in the graph, although they hide no dependency.
    for policy in inventory.snapshot.objects.get(NetworkPolicy, ()):
        if isinstance(policy, NetworkPolicy) and "Egress" in policy.spec.directions:
            ports = (port for rule in policy.spec.egress or () for port in rule.ports or ())
            port_ranges[policy.namespace] += (
                range(port.port, (port.end_port or port.port) + 1) for port in ports if isinstance(port.port, int)
            )
            blocks = (peer.ip_block for rule in policy.spec.egress or () for peer in rule.to or () if peer.ip_block)
            for cidr in (cidr for block in blocks for cidr in (block.cidr, *(block.except_ or ()))):
                with suppress(ValueError):
                    networks[policy.namespace][cidr] = ip_network(cidr, strict=False)
    return port_ranges, networks


def all_calls(inventory: Inventory) -> Iterator[OutsideCall]:
    """Yield the calls of every workload and Job, whether or not a NetworkPolicy applies to it."""
    for component in inventory.components:
        yield from _calls(inventory, component, port_ranges=(), networks={}, users=Counter())


def is_outside_address(inventory: Inventory, namespace: str, key: str, value: str) -> bool:
    """Return whether a value with that key leads the pods of a namespace out of the cluster."""
    address = _ADDRESS.fullmatch(value.strip().lower()) if len(value) <= MAX_EXPANDED_LENGTH else None
    if address is None or not (address["scheme"] or is_address_key(key)):
        return False
    return _is_outside(inventory, namespace, address["host"])


def _whole_config_maps(component: Component) -> set[str]:
    sources = (source for container in component.spec.running_containers for source in container.env_from or ())
    return {source.config_map_ref.name for source in sources if source.config_map_ref is not None}


def _calls(
    inventory: Inventory,
    component: Component,
    port_ranges: Sequence[range],
    networks: _Networks,
    users: Counter[tuple[str, str]],
) -> Iterator[OutsideCall]:
    """Yield a call for each variable or argument of the component whose whole value is an address outside the cluster.

    `port_ranges` and `networks` are those in the namespace's egress rules. A call records which of them match, in place
    of the address itself. `users` counts the workloads that load each ConfigMap as a whole, by namespace and name.
    """
    for container in (*(component.spec.containers or ()), *(component.spec.init_containers or ())):
        found = container_settings(inventory.snapshot, component, container)
        settings = [
            setting for setting in found if isinstance(setting, Setting) and len(setting.text) <= MAX_EXPANDED_LENGTH
        ]
        ports = port_settings(settings)
        has_proxy = any(setting.key.lower() in ("http_proxy", "https_proxy") and setting.text for setting in settings)
        for setting in settings:
            key, text = setting.key, setting.text.strip().lower()
            if text.startswith("-"):  # an argument such as --db-host=example.com
                key, _, text = text.partition("=")
            words = key_words(key)
            if not (address := _ADDRESS.fullmatch(text)) or setting.file or not _is_called(component, words):
                continue
            scheme = (address["scheme"] or "").rstrip(":").rpartition(":")[2]
            may_be_link = not scheme or scheme in WEB_PORTS
            if may_be_link and not is_address_key(key):
                continue  # a web address may only be shown to users, unless its key says otherwise
            if has_proxy and scheme in WEB_PORTS and "proxy" not in words:
                continue  # the pod connects to the HTTP proxy instead
            if _is_outside(inventory, component.namespace, address["host"]):
                port = int(address["port"] or ports.get(words[:-1], _DEFAULT_PORTS.get(scheme, 0)))
                by_name = not (address["host"][-1].isdigit() or is_host_alias(component, address["host"]))
                yield OutsideCall(
                    component.reference,
                    setting.field,
                    _as_named(port, port_ranges),
                    by_name,
                    may_be_link,
                    shared=users[component.namespace, setting.config_map] > 1,
                    within=_within(address["host"], networks),
                )


def _within(host: str, networks: _Networks) -> tuple[str, ...] | None:
    """Return the ranges that hold an IP address, or None if the host is a name."""
    try:
        address = ip_address(host)
    except ValueError:
        return None
    return tuple(cidr for cidr, network in networks.items() if address in network)


def _is_called(component: Component, words: Sequence[str]) -> bool:
    return _IGNORED_WORDS.isdisjoint(words) and not telemetry.is_telemetry(component.object.name, frozenset(words))


def _is_outside(inventory: Inventory, namespace: str, host: str) -> bool:
    """Return whether the host is outside the cluster. For an ExternalName Service, its target is judged.

    An IP address counts unless it is a Service's, a loopback address or unspecified. A name must have a common public
    suffix or at least three labels. Names such as `db.prod` and `db-0.db.prod` don't count, because they may belong to
    a Service that the input lacks.
    """
    if service := inventory.services.resolve(host, namespace):
        if service.spec.type != "ExternalName" or inventory.services.follow_aliases(service):
            return False
        host = service.spec.external_name.lower()
    try:
        address = ip_address(host)
    except ValueError:
        labels = host.rstrip(".").split(".")
        may_be_pod = len(labels) == 3 and labels[0].rpartition("-")[2].isdigit()
        return host.endswith(_PUBLIC_SUFFIXES) or (len(labels) > 2 and "svc" not in labels and not may_be_pod)
    return not (address.is_loopback or address.is_unspecified)


def _as_named(port: int, port_ranges: Sequence[range]) -> int:
    """Return the first port of the narrowest NetworkPolicy port range that contains `port`.

    The result is `OTHER_PORT` if no range contains the port, and 0 if `port` is 0. This way, a saved snapshot only
    reveals port numbers that the policies already contain.
    """
    covering = min((port_range for port_range in port_ranges if port in port_range), key=len, default=None)
    return port and (covering.start if covering else OTHER_PORT)
