"""Recognizes programs that go wrong if two of them run, although their manifests show no stored data."""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.views.shutdown import container_settings
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software.traits import Trait, has_trait

_TASK_NAME = re.compile(
    r"(^|[-_.])((celery)?beat|cron(d|jobs?|tab)?|clock(work)?|scheduler|singleton|bot|poller|migrat(e|or|ions?)|"
    r"outbox|compact(or)?|seed(er)?|load-?(gen(erator)?|test(er)?)|traffic-?gen(erator)?|locust|k6)($|[-_.])"
)
_CLIENT_NAME = re.compile(r"[-_.](api|ui|web|frontend|dashboard|webhook|exporter|proxy)$")
_TASK_COMMAND = re.compile(
    r"\bcelery\b[^\n;&|]*\s(beat|-B|--beat)(?!\S)|"
    r"(?<![\w.-])(crond?|supercronic|rqscheduler|clockwork|schedule:(work|run)|run_?(ap)?scheduler)(?![\w./:=-])"
)
_BOT_NAME = re.compile(r"((?<!ro)bots?|(^|[-_.])(discord|telegram|slack|irc))($|[-_.])")
_BOT_TOKEN = re.compile(r"(^|_)(BOT|DISCORD|TELEGRAM|SLACK_APP)_TOKEN$")
_MIGRATION_COMMAND = re.compile(r"\b(migrate|alembic upgrade|flyway|liquibase)\b.*\b(sleep inf|tail -f)", re.DOTALL)
_STORE_SETTING = re.compile(r"(stor(e|age)|session|persistence|database|db)([-_.]\w+)?$", re.IGNORECASE)
_IN_MEMORY = re.compile(r"(in[-_]?)?mem(ory)?|:memory:", re.IGNORECASE)
_DEVICE = re.compile(r"/dev/(tty\w|serial|bus/usb|video|snd|dvb|sd[a-z]|disk)")
_ADDRESS_ANNOTATIONS = ("cni.projectcalico.org/ipAddrs", "cni.projectcalico.org/ipAddrsNoIpam")
_NETWORKS_ANNOTATION = "k8s.v1.cni.cncf.io/networks"
_FIXED_ADDRESS = re.compile(r'"(ips|mac)"')


def single_instance_sign(workload: Workload) -> str:
    """Return a reason to think that only one pod may run, as a clause such as "it runs crond", or "" if there is none.

    The result is a guess. It keeps a second pod from being suggested, and never judges one that exists.
    """
    return next(_signs(workload), "")


def _task_names(workload: Workload) -> Iterator[str]:
    for name in (workload.name, *(image_name(container.image) for container in (workload.spec.containers or ())[:1])):
        if (task := _TASK_NAME.search(name)) and not _CLIENT_NAME.search(name):
            yield task[2]


def _signs(workload: Workload) -> Iterator[str]:
    containers = workload.spec.containers or ()
    for container in containers:
        yield from _container_signs(container)
    for task in _task_names(workload):
        yield f'"{task}" in its name suggests work that must be done once'
    if _may_be_chat_bot(workload):
        yield "it may be a chat bot, and two would answer each message twice"
    for _, volume in workload.volumes:
        if volume.host_path is not None and _DEVICE.match(volume.host_path.path):
            yield f"it uses the device {volume.host_path.path}"
    for key, value in (workload.template.metadata.annotations or {}).items():
        if key in _ADDRESS_ANNOTATIONS or (key == _NETWORKS_ANNOTATION and _FIXED_ADDRESS.search(value)):
            yield f"{key} gives its pod a fixed address"


def _may_be_chat_bot(workload: Workload) -> bool:
    """Return whether it looks like a bot that connects to a chat itself, so that no Service divides its messages."""
    if workload.services:
        return False
    variables = [variable.name for container in workload.spec.containers or () for variable in container.env or ()]
    return any(map(_BOT_NAME.search, (workload.name, workload.namespace))) or any(map(_BOT_TOKEN.search, variables))


def _container_signs(container: Container) -> Iterator[str]:
    """Yield each sign in the container's command, image and settings that only one copy of it should run."""
    command = " ".join([*(container.command or ()), *(container.args or ())])
    if task := _TASK_COMMAND.search(command):
        yield f"it runs {task[2] or 'celery beat'}, which would start each task twice"
    if _MIGRATION_COMMAND.search(command):
        yield "it runs a migration"
    if has_trait(image := image_name(container.image), Trait.SINGLE_INSTANCE):
        yield f"it runs {image}, which is made for one pod by default"
    if image == "kube-state-metrics":
        yield "it runs kube-state-metrics, whose series every further pod repeats unless it is sharded"
    for name, value in container_settings(container):
        if _STORE_SETTING.search(name) and _IN_MEMORY.fullmatch(value):
            yield f"{name} keeps its data in memory"
