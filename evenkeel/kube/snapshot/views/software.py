"""Identifies the software that a workload runs by its images, and reads its configuration."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.references import references
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads

_SHELL_PREFIX = re.compile(r"^(/[\w/]+/)?(ba)?sh -\w*c ")
_STATEMENT_SEPARATOR = re.compile(r"[;&|\n]+")
_ENDLESS_WAIT = re.compile(r"(exec )?(sleep (inf(inity)?|\d{4,}|\d+d)|tail -f /dev/null)")
_SIGNAL_HANDLING = re.compile(r"((trap|wait|echo)( .*)?|\w+=\$!)?")
_CLIENT_PROGRAM = re.compile(
    r"connect-(mirror-maker|distributed|standalone)|kafka-(mirror-maker|console-\w+|\w+-perf-test|verifiable-\w+|topics|"
    r"consumer-groups|configs|acls)|(redis|valkey)-(cli|benchmark)|psql|pgbench|pg_dump(all)?|mysql(dump)?|"
    r"mariadb(-dump)?|mongo(sh|dump)?|etcdctl|rabbitmqadmin|\w+[-_]exporter"
)
"""The clients that come in the image of a data store."""
_BACKGROUND_JOB = re.compile(r"(?<![&>])&(?![&>])|daemon|--fork|\bstart\b")


@lru_cache(maxsize=65_536)
def image_name(image: str) -> str:
    """Return the last path segment of an image, without tag or digest: `redis` for `example.com/bitnami/redis:7`."""
    return image.partition("@")[0].rpartition("/")[2].partition(":")[0]


def program_name(container: Container) -> str:
    """Return the name of the program that the container runs, which is usually the short name of its image.

    There are two exceptions. A container that runs only a client from a server's image, such as `redis-cli`, gets the
    client's name. A Kafka image that starts ZooKeeper gets `zookeeper`.
    """
    if client := _client_name(container):
        return client
    name = image_name(container.image)
    runs_zookeeper = "kafka" in name and any("zookeeper-server-start" in word for word in container.command_words)
    return "zookeeper" if runs_zookeeper else name


def _client_name(container: Container) -> str:
    """Return the client that the container's command ends with, or "" if it has none or may also start a server."""
    script = _SHELL_PREFIX.sub("", " ".join([*(container.command or ()), *(container.args or ())]))
    if not script or _BACKGROUND_JOB.search(script):
        return ""
    last_statement = _STATEMENT_SEPARATOR.split(script.replace("\\\n", " ").strip())[-1]
    executable = last_statement.strip().removeprefix("exec ").partition(" ")[0]
    name = executable.rpartition("/")[2].removesuffix(".sh")
    return name if _CLIENT_PROGRAM.fullmatch(name) else ""


def is_idle(container: Container) -> bool:
    """Return whether a container only waits, as a shell for `kubectl exec` does, instead of running its software."""
    script = _SHELL_PREFIX.sub("", " ".join([*(container.command or ()), *(container.args or ())]))
    statements = [statement.strip() for statement in _STATEMENT_SEPARATOR.split(script)]
    work = [statement for statement in statements if not _SIGNAL_HANDLING.fullmatch(statement)]
    return bool(work) and all(map(_ENDLESS_WAIT.fullmatch, work))


@dataclass(frozen=True)
class Software:
    """A workload and its container that runs some software. `path` is the container's field path in the object."""

    workload: Workload
    container: Container
    path: str

    @property
    def name(self) -> str:
        """The short name of the container's image."""
        return image_name(self.container.image)

    @property
    def files(self) -> str:
        """The contents of all ConfigMaps that the workload uses, joined into one text."""
        return "\n".join(content for _, _, content in config_map_entries(self.workload))

    def env(self, *names: str) -> str | None:
        """Return the literal value of the first of these environment variables that is set, or None."""
        values = {variable.name: variable.value for variable in self.container.env or ()}
        return next((values[name] for name in names if name in values), None)


def images(snapshot: Snapshot) -> frozenset[str]:
    """Return the short names of all images in the snapshot, so that absent software is ruled out quickly."""
    containers = (container for workload in snapshot.derive(all_workloads) for _, container in workload.containers)
    return frozenset(program_name(container) for container in containers)


def find_by_image(workloads: Sequence[Workload], names: Collection[str]) -> list[Software]:
    """Return each workload with a container whose short image name is in `names`.

    Jobs, CronJobs and workloads that are scaled to zero are skipped.
    """
    first = next(iter(workloads), None)
    if first is None or first.snapshot.derive(images).isdisjoint(names):
        return []
    matches = []
    for workload in workloads:
        if workload.kind in ("Job", "CronJob") or workload.scaled_to_zero:
            continue
        for path, container in workload.containers:
            if program_name(container) in names:
                matches.append(Software(workload, container, path))
                break
    return matches


def find_without_operator(workloads: Sequence[Workload], names: Collection[str]) -> list[Software]:
    """Return the results of `find_by_image` that are replicated workloads without an operator."""
    return [s for s in find_by_image(workloads, names) if s.workload.replicated and not s.workload.has_operator]


def config_map_names(workload: Workload) -> set[str]:
    """Return the names of the ConfigMaps that the workload's pods use."""
    return {reference.name for reference in references(workload) if reference.kind is ConfigMap}


def config_map_entries(workload: Workload) -> Iterator[tuple[ConfigMap, str, str]]:
    """Yield the ConfigMap, key and value for each entry of the ConfigMaps that the workload uses."""
    for name in sorted(config_map_names(workload)):
        config_map = workload.snapshot.get_object(ConfigMap, workload.namespace, name)
        if config_map is not None:
            yield from ((config_map, key, text) for key, text in (config_map.data or {}).items())


def configuration_text(workload: Workload) -> str:
    """Return the workload's ConfigMap contents, image names, command lines and variable names as one text."""
    parts = [content for _, _, content in config_map_entries(workload)]
    for container in workload.spec.running_containers:
        parts += [
            image_name(container.image),
            *container.command_words,
            *(variable.name for variable in container.env or ()),
        ]
    return "\n".join(parts)


def setting(text: str, name: str) -> str | None:
    """Return the value of the last uncommented line `name value`, `name = value` or `name: value`, or None."""
    pattern = re.compile(rf"^[ \t]*{re.escape(name)}(?:[ \t]*[=:]|[ \t])[ \t]*[\"']?([^\s\"'#]+)", re.MULTILINE)
    values = pattern.findall(text)
    return values[-1] if values else None
