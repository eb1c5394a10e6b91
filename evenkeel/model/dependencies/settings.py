"""Lists the texts that configure a container: its variables, arguments, probes and mounted ConfigMap files."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.pod import Container, EnvVar, NamedReference, Volume
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies import telemetry
from evenkeel.model.dependencies.addresses import is_address_key, key_words
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.inventory import Component

MAX_EXPANDED_LENGTH = 1_000
"""Longer values are not substituted for a variable, so that variables that refer to each other can't explode."""
MAX_EXPANSIONS = 50
MAX_CONFIG_MAP_KEYS = 2_000
GENERATED_CONFIG_MAPS = ("kube-root-ca.crt", "openshift-service-ca.crt", "istio-ca-root-cert")
CONSUL_UPSTREAMS = "consul.hashicorp.com/connect-service-upstreams"
TOO_LARGE = "configuration was too large to be searched completely for addresses"
ADDRESS_IN_SECRET = "Secrets are not read, so declare the dependencies whose addresses they hold"
MISSING_CONFIG_MAP = "addresses in ConfigMaps that were not found are unknown"

_VARIABLE = re.compile(r"\$(?:\(([\w.-]++)\)|\{(\w++)\}|(\w++))")
_FLAG = re.compile(r"--?[A-Za-z][\w.-]*")


class Setting(NamedTuple):
    """A text that a container reads. `key` is the variable or flag that it is the value of, and is empty for a file.

    `field` locates it for a reader. `config_map` is set if the container gets all of that ConfigMap's keys, and so may
    not use this one. `file` is the ConfigMap key of a mounted file.
    """

    field: str
    key: str
    text: str
    config_map: str = ""
    file: str = ""


def container_settings(snapshot: Snapshot, component: Component, container: Container) -> Iterator[Setting | Gap]:
    """Yield the container's settings with variables expanded, and a gap for each that can't be read.

    Source: Kubernetes documentation, "Define Dependent Environment Variables".
    """
    variables: dict[str, Setting] = {}
    for source in container.env_from or ():
        if source.config_map_ref is not None:
            name = source.config_map_ref.name
            yield from _config_map_gaps(snapshot, component, source.config_map_ref)
            for key, text in islice(_data(snapshot, component, name).items(), MAX_CONFIG_MAP_KEYS):
                variable_name = source.prefix + key
                variables[variable_name] = Setting(f"env {variable_name} (ConfigMap {name})", variable_name, text, name)
    for variable in container.env or ():
        if variable.value_from is None:
            text = _expand(variable.value, variables)
            variables[variable.name] = Setting(f"env {variable.name}", variable.name, text)
            continue
        variables[variable.name] = _referenced_variable(snapshot, component, variable)
        if variable.value_from.config_map_key_ref is not None:
            yield from _config_map_gaps(snapshot, component, variable.value_from.config_map_key_ref)
        elif variable.value_from.secret_key_ref is not None and _may_hold_address(variable.name):
            yield Gap(ADDRESS_IN_SECRET, f"{component.reference} env {variable.name}")
    yield from variables.values()
    if container.command or container.args:
        yield from _arguments(container, variables)
    yield from _probes(container, variables)
    if container.volume_mounts:
        yield from _mounted_files(snapshot, component, container)


def _may_hold_address(variable_name: str) -> bool:
    words = key_words(variable_name)
    if "webhook" in words or not telemetry.KEY_WORDS.isdisjoint(words):
        return False
    return is_address_key(variable_name) or "connection" in variable_name.lower()


def _referenced_variable(snapshot: Snapshot, component: Component, variable: EnvVar) -> Setting:
    """Return a variable that has `valueFrom`. Its text is empty if the value is unknown.

    The value is taken to be the pod's namespace if it comes from `metadata.namespace`, or if it can't be read, as from
    a Secret, and the variable is named like a namespace.
    """
    source = variable.value_from
    if source is not None and source.config_map_key_ref is not None:
        reference = source.config_map_key_ref
        text = _data(snapshot, component, reference.name).get(reference.key, "")
        return Setting(f"env {variable.name} (ConfigMap {reference.name})", variable.name, text)
    if source is not None and source.field_ref is not None:
        is_namespace = source.field_ref.field_path == "metadata.namespace"
    else:
        is_namespace = variable.name.upper().endswith(("NAMESPACE", "_NS"))
    return Setting(f"env {variable.name}", variable.name, component.namespace if is_namespace else "")


def _expand(text: str, variables: Mapping[str, Setting]) -> str:
    """Substitute `$(NAME)` as the kubelet does, and `$NAME` and `${NAME}` as a shell does."""
    if "$" not in text:
        return text

    def value(match: re.Match[str]) -> str:
        name = match[1] or match[2] or match[3]
        if name in variables:
            return variables[name].text if 0 < len(variables[name].text) <= MAX_EXPANDED_LENGTH else match[0]
        if name.endswith("_SERVICE_HOST"):  # the kubelet sets it for each Service of the namespace
            return name.removesuffix("_SERVICE_HOST").lower().replace("_", "-")
        return match[0]

    return _VARIABLE.sub(value, text, count=MAX_EXPANSIONS)


def _arguments(container: Container, variables: Mapping[str, Setting]) -> Iterator[Setting]:
    """Yield each word of the command and arguments. In `--host db`, the word `db` gets the flag `--host` as its key."""
    flag = ""
    for field, arguments in (("command", container.command), ("args", container.args)):
        for index, argument in enumerate(arguments or ()):
            key = "" if argument.startswith("-") else flag
            yield Setting(f"{field}[{index}] of container {container.name}", key, _expand(argument, variables))
            flag = argument if _FLAG.fullmatch(argument) else ""


def _probes(container: Container, variables: Mapping[str, Setting]) -> Iterator[Setting]:
    for name, probe in (("readinessProbe", container.readiness_probe), ("livenessProbe", container.liveness_probe)):
        if probe is not None and probe.exec is not None:
            command = " ".join(probe.exec.command or ())
            yield Setting(f"{name} of container {container.name}", "", _expand(command, variables))
        elif probe is not None and probe.http_get is not None and probe.http_get.host:
            yield Setting(f"{name} of container {container.name}", "host", probe.http_get.host)


def annotation_settings(component: Component) -> Iterator[Setting]:
    """Yield the pod annotations from which an injected proxy takes its upstreams."""
    if upstreams := (component.pod_metadata.annotations or {}).get(CONSUL_UPSTREAMS):
        yield Setting(f"annotation {CONSUL_UPSTREAMS}", "upstreams", upstreams)


def _mounted_files(snapshot: Snapshot, component: Component, container: Container) -> Iterator[Setting | Gap]:
    """Yield each ConfigMap entry that the container mounts as a file, and a gap for each ConfigMap that can't be read.

    A volume's `items` select entries and give them paths; without `items`, each entry's path is its key. A mount with a
    `subPath` gets only the entries at or below that path.
    """
    volumes = {volume.name: volume for volume in component.spec.volumes or ()}
    for mount in container.volume_mounts or ():
        for reference in _config_maps(volumes.get(mount.name)):
            yield from _config_map_gaps(snapshot, component, reference)
            data = _data(snapshot, component, reference.name)
            default_keys = [mount.sub_path] if mount.sub_path else islice(data, MAX_CONFIG_MAP_KEYS)
            keys_by_path = {item.path: item.key for item in reference.items or ()} or {key: key for key in default_keys}
            is_whole = not reference.items and not mount.sub_path
            for path, key in keys_by_path.items():
                if key in data and (not mount.sub_path or f"{path}/".startswith(f"{mount.sub_path}/")):
                    field = f"file {key} (ConfigMap {reference.name})"
                    yield Setting(field, "", data[key], reference.name if is_whole else "", key)


def _config_maps(volume: Volume | None) -> list[NamedReference]:
    if volume is None:
        return []
    sources = volume.projected.sources if volume.projected else None
    references = [volume.config_map, *(source.config_map for source in sources or ())]
    return [reference for reference in references if reference is not None]


def _data(snapshot: Snapshot, component: Component, name: str) -> Mapping[str, str]:
    config_map = snapshot.get_object(ConfigMap, component.namespace, name)
    return (config_map.data if config_map is not None else None) or {}


def _config_map_gaps(snapshot: Snapshot, component: Component, reference: NamedReference) -> Iterator[Gap]:
    config_map = snapshot.get_object(ConfigMap, component.namespace, reference.name)
    if config_map is None:
        if not reference.optional and reference.name not in GENERATED_CONFIG_MAPS:
            yield Gap(MISSING_CONFIG_MAP, f"{component.namespace}/{reference.name}")
    elif len(config_map.data or ()) > MAX_CONFIG_MAP_KEYS:
        yield Gap(TOO_LARGE, config_map.reference)
