"""Infers that a workload needs the Services whose addresses are in its variables, arguments and ConfigMaps.

A gap is a note in the dependency graph that says why dependencies may be missing.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from evenkeel.base.result.dependencies import Call, Edge, Labels
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.views.services import POD_NAME_LABEL, selects_single_pod
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.model.dependencies import addresses, connections, telemetry
from evenkeel.model.dependencies.addresses import Mention
from evenkeel.model.dependencies.controllers import Controllers
from evenkeel.model.dependencies.data_stores import is_backing_service
from evenkeel.model.dependencies.detections import Detection, Gap, ProxyRoute
from evenkeel.model.dependencies.hosts import is_cluster_host
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.settings import TOO_LARGE, Setting, annotation_settings, container_settings
from evenkeel.model.dependencies.text_search import TextSearch
from evenkeel.model.software.traits import Trait, has_trait

MAX_ADDRESSES_PER_WORKLOAD = 500
MAX_SEARCH_DOMAINS = 32
MIN_DIRECTORY_SIZE = 3
"""A ConfigMap that names this many of its own users is a directory of services, not a list of what each one calls."""

NOT_CALLED_WORDS = frozenset(
    {"cors", "origins", "allowed", "allow", "whitelist", "allowlist", "trusted", "listen", "bind", "advertise"}
    | {"advertised", "audience", "audiences", "san", "sans", "sni", "noproxy", "referer"}
)
"""Words of keys whose hosts are never connected to, as in `ALLOWED_HOSTS`."""
BROWSER_WORDS = frozenset({"public", "redirect", "callback", "origin", "link", "browser", "return"})
"""Words of keys whose URLs are usually handed to a browser."""
ROUTING_WORDS = frozenset({"pass", "upstream", "upstreams", "backend", "backends", "reverse", "routes", "clusters"})
PROXY_IMAGES = frozenset(
    {"nginx", "nginx-unprivileged", "openresty", "envoy", "haproxy", "traefik", "caddy", "krakend"}
)

COORDINATOR_WORDS = frozenset({"master", "masters", "manager", "discovery", "configsvr"})

INIT_CONTAINER = "init container"
TELEMETRY = "telemetry"
UNKNOWN_SERVICE = "addresses name Services that were not found"
DIRECTORY = "shared ConfigMaps don't show which of their users call each other, so declare those dependencies"


class Address(NamedTuple):
    """A Service that a setting of a container names."""

    container: Container
    setting: Setting
    mention: Mention
    service: Service
    call: Call


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield an edge (a dependency) from each workload to each Service that its configuration names as an address.

    If the address is the host of an Ingress, the workload also depends on the ingress controller. A gap is yielded
    wherever dependencies may have been missed. All addresses are collected first, because the meaning of an address in
    a ConfigMap depends on the other workloads that use it.
    """
    search = TextSearch(inventory.services)
    controllers = Controllers(inventory)
    addresses_by_component: dict[Component, list[Address]] = defaultdict(list)
    for component in inventory.components:
        for found in _addresses(inventory, component, search):
            if isinstance(found, Gap):
                yield found
                continue
            if len(addresses_by_component[component]) == MAX_ADDRESSES_PER_WORKLOAD:
                yield Gap(TOO_LARGE, component.reference)
                break
            addresses_by_component[component].append(found)

    shared = _shared_config_maps(inventory, addresses_by_component)
    for component, component_addresses in addresses_by_component.items():
        stateful_sets = _stateful_sets_of_members(inventory, component_addresses)
        for address, labels in zip(component_addresses, _target_labels(inventory, component_addresses), strict=True):
            # A client that knows the Services of several pods of a StatefulSet depends on it as a whole.
            target = stateful_sets.get(address.service.key) or address.service.reference
            config_map = shared.get((component.namespace, address.setting.config_map))
            if _is_peer_without_data(inventory, component, address.service):
                continue
            ingress = inventory.services.ingress_by_host.get(address.mention.host)
            proxies = controllers.of_ingress(ingress) if ingress is not None else None
            for edge_target in (target, *(proxies.targets if proxies is not None else ())):
                yield from _edge(component, address, edge_target, labels, config_map)


def _shared_config_maps(
    inventory: Inventory, addresses_by_component: dict[Component, list[Address]]
) -> dict[tuple[str, str], SharedConfigMap]:
    """Return the ConfigMaps with addresses that several workloads load as a whole, by namespace and name."""
    users: dict[tuple[str, str], set[Component]] = defaultdict(set)
    for component, component_addresses in addresses_by_component.items():
        for address in component_addresses:
            if address.setting.config_map:
                users[component.namespace, address.setting.config_map].add(component)
    shared = {key: SharedConfigMap(inventory, components) for key, components in users.items() if len(components) > 1}
    for component, component_addresses in addresses_by_component.items():
        for address in component_addresses:
            if config_map := shared.get((component.namespace, address.setting.config_map)):
                config_map.add(address)
    return shared


def _is_peer_without_data(inventory: Inventory, member: Component, service: Service) -> bool:
    """Return whether `member` has its own volumes, and the Service leads only to pods of its product that have none.

    Some data stores list their routers or ingest nodes among their peers, but keep working without them, so such an
    address is no dependency. A Service whose name suggests a coordinator, such as a master, is not treated that way.
    """
    if not _has_own_volumes(member) or not COORDINATOR_WORDS.isdisjoint(addresses.key_words(service.name)):
        return False
    product = _main_image(member)
    if not has_trait(product, Trait.HAS_ROUTERS):
        return False
    peers = inventory.behind(service)
    return bool(peers) and all(_main_image(peer) == product and not _has_own_volumes(peer) for peer in peers)


def _has_own_volumes(component: Component) -> bool:
    return isinstance(component.object, StatefulSet) and bool(component.object.spec.volume_claim_templates)


def _main_image(component: Component) -> str:
    return next((image_name(container.image) for container in component.spec.containers or ()), "")


def _target_labels(inventory: Inventory, found: Sequence[Address]) -> Iterator[Labels]:
    """Yield, for each address, the label of the single pod that it names, such as `db-0`, or no labels.

    An address gets no labels if it names a whole Service, or if it belongs to a list of several pods. Settings whose
    keys differ only in a number count as one list, and so do all the files of a container.
    """
    members = [_member(inventory, address) for address in found]
    list_keys = [
        (address.service.key, address.container.name, addresses.key_words(address.setting.key)) for address in found
    ]
    lists: dict[object, set[str]] = defaultdict(set)
    for key, member in zip(list_keys, members, strict=True):
        if member:
            lists[key].add(member)
    for key, member in zip(list_keys, members, strict=True):
        yield ((POD_NAME_LABEL, member),) if member and len(lists[key]) == 1 else ()


def _member(inventory: Inventory, address: Address) -> str:
    """Return the name of the Service's pod that the address begins with, or an empty string."""
    name = address.mention.host.partition(".")[0]
    owner_name, _, ordinal = name.rpartition("-")
    if name == address.service.name or not ordinal.isdigit():
        return ""
    return (
        name
        if any(component.object.name in (owner_name, name) for component in inventory.behind(address.service))
        else ""
    )


def _stateful_sets_of_members(inventory: Inventory, found: Sequence[Address]) -> dict[tuple[str, str], str]:
    """Map the Services of single pods to their StatefulSet's reference, if the client knows several of its pods.

    Such a list, as of brokers or sentinels, exists so that the client can do without any one of them.
    """
    members: dict[str, set[tuple[str, str]]] = defaultdict(set)
    for address in found:
        if selects_single_pod(address.service):
            for backend in inventory.behind(address.service):
                members[backend.reference].add(address.service.key)
    return {key: reference for reference, keys in members.items() if len(keys) > 1 for key in keys}


class SharedConfigMap:
    """A ConfigMap whose keys several workloads all get, although each may use only some."""

    def __init__(self, inventory: Inventory, users: set[Component]) -> None:
        self.has_several_servers = sum(user.serves for user in users) > 1  # a migration Job uses what its server does
        self._user_names = {user.object.name for user in users}
        applications = [user for user in users if not is_backing_service(user)]
        self._user_services = {service.key for user in applications for service in inventory.services_of(user)}
        self._named_users: set[tuple[str, str]] = set()

    def add(self, address: Address) -> None:
        """Record an address that the ConfigMap gives to one of its users."""
        if address.service.key in self._user_services and not self._file_owner(address):
            self._named_users.add(address.service.key)

    def is_ignored(self, user: Component, address: Address) -> bool:
        """Return whether the address is in a file for another user, or the user is a data store."""
        owner = self._file_owner(address)
        return owner not in ("", user.object.name) or is_backing_service(user)

    def is_directory_entry(self, address: Address) -> bool:
        """Return whether the address is one of a list in which the users name each other."""
        return len(self._named_users) >= MIN_DIRECTORY_SIZE and address.service.key in self._named_users

    def _file_owner(self, address: Address) -> str:
        """Return the name of the user that the address's file is named after, or an empty string."""
        stem = address.setting.file.partition(".")[0]
        return stem if stem in self._user_names else ""


def _addresses(inventory: Inventory, component: Component, search: TextSearch) -> Iterator[Address | Gap]:
    """Yield each address of a Service in the variables, arguments and files of the component's containers.

    A mention of a Service's name counts if its context shows that it is an address, or if one of the Service's ports
    follows it. A gap is yielded for a setting that cannot be searched, and for an address whose Service does not exist.
    """
    dns_config = component.spec.dns_config
    domains = (dns_config.searches or [])[:MAX_SEARCH_DOMAINS] if dns_config is not None else []
    annotations = annotation_settings(component)  # an iterator, so only the first container gets them
    for container in (*(component.spec.containers or ()), *(component.spec.init_containers or ())):
        if search.is_exhausted:
            yield Gap(TOO_LARGE, component.reference)
            return
        settings = [*container_settings(inventory.snapshot, component, container), *annotations]
        ports = None  # the variables such as DB_PORT, which are read only if an address is found
        for setting in settings:
            if isinstance(setting, Gap):
                yield setting
                continue
            mentions, is_complete = search.search(setting.key, setting.text)
            if not is_complete:
                yield Gap(TOO_LARGE, f"{component.reference} {setting.field}")
            for mention in mentions:
                if _is_never_called(mention):
                    continue
                named = inventory.services.search(mention.host, component.namespace, domains)
                service = inventory.services.follow_aliases(named)
                if service is None and (gap := _missing_service(inventory, component, setting, mention, named)):
                    yield gap
                elif service is not None and (mention.certain or _has_port(service, mention.port)):
                    if ports is None:
                        ports = connections.port_settings(
                            [setting for setting in settings if isinstance(setting, Setting)]
                        )
                    call = connections.read_call(inventory, component, container, setting, mention, service, ports)
                    yield Address(container, setting, mention, service, call)


def _own_context(mention: Mention) -> frozenset[str]:
    """Return the words of the keys without those of the host: `PUBLIC_API_URL` is an ordinary key for `public-api`."""
    return mention.context.difference(addresses.key_words(mention.host))


def _is_never_called(mention: Mention) -> bool:
    context = _own_context(mention)
    return not NOT_CALLED_WORDS.isdisjoint(context) or ("proxy" in context and not context.isdisjoint(("no", "non")))


def _missing_service(
    inventory: Inventory, component: Component, setting: Setting, mention: Mention, alias: Service | None
) -> Gap | None:
    """Return a gap if the address is meant for a Service that was not found, and otherwise None.

    If the address names an ExternalName Service, that is the `alias`, and its target is judged instead. A host is meant
    for a Service if it has the form `db.shop.svc`, or if it is a short name, as in `db:5432`, that a Service in another
    namespace has.

    The gap includes an unresolved dependency, which makes the caller's outages unknown, only if the Service is really
    absent and the workload probably calls it. Manifests may be partial, so there a Service counts as absent only if the
    address points into the caller's namespace, while a Service of that name is in another one.
    """
    host = alias.spec.external_name.lower().rstrip(".") if alias else mention.host
    name, _, domain = host.partition(".")
    has_namesake = name in inventory.services.names and not component.object.unplaced
    is_short_name = not domain and has_namesake and bool(mention.scheme or mention.has_colon) and not setting.file
    means_service = is_cluster_host(host) or (is_short_name and mention.certain)
    if not means_service or host.startswith("kubernetes.default."):
        return None
    if telemetry.is_telemetry("", mention.context) or (alias and inventory.services.resolve(host, alias.namespace)):
        return None
    is_absent = inventory.snapshot.live or (has_namesake and domain.partition(".")[0] in ("", component.namespace))
    is_called = not setting.file and BROWSER_WORDS.isdisjoint(_own_context(mention))
    edge = Edge(component.reference, f"the Service in {setting.field}", Strength.HARD, "no Service has that address")
    return Gap(UNKNOWN_SERVICE, f"{component.reference} {setting.field}", (edge,) if is_absent and is_called else ())


def _has_port(service: Service, port: int) -> bool:
    """Return whether clients can connect to the Service on this port.

    Clients of a headless Service connect directly to its pods, so any port from 80 up is accepted for such a Service.
    """
    ports = service.spec.ports or ()
    return any(port in (service_port.port, service_port.target) for service_port in ports) or (
        service.headless and port >= 80
    )


def _edge(
    component: Component, address: Address, target: str, labels: Labels, shared: SharedConfigMap | None
) -> Iterator[Detection]:
    """Yield the dependency of the component on `target` that an address shows, unless it is to be ignored.

    `target` is the address's Service, or the StatefulSet or ingress controller that the address leads to. `labels`
    limits the dependency to one pod. `shared` is set if the address is in a ConfigMap that other workloads load too.

    The edge is soft if there is a reason to think that running pods serve without the target, and otherwise inferred.
    An inferred edge from a reverse proxy's configuration file is yielded as a `ProxyRoute`.
    """
    container, setting, mention, service, call = address
    call = replace(call, shared=shared is not None and shared.has_several_servers)
    calls = (call,) if target == service.reference else ()
    if component.is_behind(service) or (shared is not None and shared.is_ignored(component, address)):
        return
    soft_reason = _soft_reason(component, address)
    if not soft_reason and shared is not None and shared.is_directory_entry(address):
        soft_reason = "a shared list of services"
        yield Gap(DIRECTORY, f"{component.namespace}/{setting.config_map}")
    # Only the Service's own name and port are quoted, because the text around them may be a credential.
    name = service.name if service.namespace == component.namespace else f"{service.name}.{service.namespace}"
    port = (
        f":{mention.port}"
        if any(service_port.port == mention.port for service_port in service.spec.ports or ())
        else ""
    )
    evidence = f"{component.reference}: {setting.field} names {name}{port}"
    if soft_reason:
        # `at_start` means that new pods start only while the target is up. That is not assumed for an init container
        # that gets all variables of a ConfigMap, because it probably uses few of them.
        at_start = soft_reason == INIT_CONTAINER and bool(setting.file or not setting.config_map)
        evidence = f"{evidence} ({soft_reason})"
        edge = Edge(component.reference, target, Strength.SOFT, evidence, target_labels=labels, at_start=at_start)
        yield replace(edge, may_be_unused=soft_reason != TELEMETRY, calls=calls if at_start else ())
        return
    edge = Edge(component.reference, target, Strength.INFERRED, evidence, target_labels=labels, calls=calls)
    is_route = image_name(container.image) in PROXY_IMAGES or not ROUTING_WORDS.isdisjoint(mention.context)
    yield ProxyRoute(edge) if setting.file and is_route else edge


def _soft_reason(component: Component, address: Address) -> str:
    """Return why running pods keep serving without the Service, or an empty string if they probably don't."""
    container = address.container
    context = address.mention.context
    if telemetry.is_telemetry(component.object.name, context):
        return TELEMETRY
    if not BROWSER_WORDS.isdisjoint(_own_context(address.mention)) and context.isdisjoint(("backend", "upstream")):
        return "a URL for browsers"
    is_init = any(init_container is container for init_container in component.spec.init_containers or ())
    runs_once = is_init and container.restart_policy != "Always"
    return INIT_CONTAINER if runs_once and not _is_template(component, address) else ""


def _is_template(component: Component, address: Address) -> bool:
    """Return whether an init container probably copies the address's file to a volume that the application reads."""
    if not address.setting.file or address.setting.file.endswith((".sh", ".py")):
        return False
    empty_dirs = {volume.name for volume in component.spec.volumes or () if volume.empty_dir is not None}
    mounted_by_app = {
        mount.name for container in component.spec.containers or () for mount in container.volume_mounts or ()
    }
    return any(
        mount.name in empty_dirs and mount.name in mounted_by_app for mount in address.container.volume_mounts or ()
    )
