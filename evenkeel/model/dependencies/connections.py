"""Works out from a configured address how a client connects: its port, its kind of host name and its protocol."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from evenkeel.base.result.dependencies import OTHER_PORT, Call
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Container
from evenkeel.model.dependencies.addresses import Mention, key_words
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.settings import Setting

WEB_PORTS = {"http": 80, "https": 443, "ws": 80, "wss": 443}
MULTIPLEXED = frozenset({"grpc", "grpcs", "h2c", "http2"})
PortSettings = Mapping[tuple[str, ...], int]
"""The numbers in variables such as `DB_PORT`, by the other words of their names."""
_LOOKUP = re.compile(r"\b(?:nslookup|getent|dig)\b")


def port_settings(settings: Sequence[Setting]) -> PortSettings:
    """Return the ports that are set separately from their hosts, keyed by the words before "port" in the key."""
    numbers = (
        (key_words(setting.key), setting.text)
        for setting in settings
        if len(setting.text) < 6 and setting.text.isdecimal()
    )
    return {words[:-1]: int(text) for words, text in numbers if len(words) > 1 and words[-1] == "port"}


def read_call(
    inventory: Inventory,
    component: Component,
    container: Container,
    setting: Setting,
    mention: Mention,
    service: Service,
    ports: PortSettings,
) -> Call:
    """Return how the container connects to the Service that a setting names. `mention` is that name in the setting.

    The port is the one after the host, or else that of a sibling variable (`DB_PORT` for `DB_HOST`), or else the
    default of the URL's scheme. It is 0 if none of these applies, and `OTHER_PORT` if the Service is not known to have
    it.
    """
    if mention.host in inventory.services.ingress_by_host or setting.field.startswith("annotation "):
        return Call(setting.field)  # a proxy makes the connection
    known_ports = {
        number for service_port in service.spec.ports or () for number in (service_port.port, service_port.target)
    }
    if service.headless:  # its clients connect directly to the pods, on any of their ports
        containers = (
            server_container
            for server in inventory.behind(service)
            for server_container in server.spec.running_containers
        )
        known_ports.update(
            port.container_port for server_container in containers for port in server_container.ports or ()
        )
    # A number that follows the host after a space, as in `db 5432`, counts only if it is a known port.
    if mention.has_colon or (mention.port in known_ports and not mention.scheme):
        port = mention.port
    else:
        # In a file, the host of a URL may be the name of an upstream, which has its own port.
        default = WEB_PORTS.get(mention.scheme, 0) if mention.omits_port and not setting.file else 0
        port = ports.get(key_words(setting.key)[:-1], default)
    return Call(
        setting.field,
        port if not port or port in known_ports else OTHER_PORT,
        certain=mention.has_colon and mention.certain and not (setting.file or setting.config_map),
        cluster_name=mention.host not in inventory.services.by_address and _is_looked_up(component, container, mention),
        multiplexed=mention.scheme in MULTIPLEXED,
        lookup_only=not (port or mention.scheme or setting.file) and _LOOKUP.search(setting.text) is not None,
    )


def is_host_alias(component: Component, host: str) -> bool:
    """Return whether the pod's hosts file has the name."""
    return any(host in (alias.hostnames or ()) for alias in component.spec.host_aliases or ())


def _is_looked_up(component: Component, container: Container, mention: Mention) -> bool:
    """Return whether the container resolves the host through cluster DNS.

    It does not if the host is one of the pod's host aliases, or if the container uses the kubelet's variable
    `NAME_SERVICE_HOST`. That variable counts as a mention of the Service's name, but it holds the Service's IP address.
    """
    variable = f"{mention.host.upper().replace('-', '_')}_SERVICE_HOST"
    texts = (*(container.command or ()), *(container.args or ()), *(env_var.value for env_var in container.env or ()))
    return not is_host_alias(component, mention.host) and not any(variable in text for text in texts)
