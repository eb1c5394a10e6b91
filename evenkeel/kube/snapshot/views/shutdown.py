"""Reads a container's graceful shutdown settings: how long it keeps serving, and how long it drains requests."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache

from evenkeel.base.profile import Profile
from evenkeel.base.profile.behavior import declared_sigterm_delay_s
from evenkeel.kube.objects.pod import Container, Handler
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.software import config_map_entries
from evenkeel.kube.snapshot.views.workloads import Workload

SHELLS = frozenset({"sh", "bash", "ash", "dash"})
_SCRIPT_FLAG = re.compile(r"-[a-z]*c[a-z]*")
_IMAGE_WITHOUT_SHELL = re.compile(r"(distroless|chainguard/static)(?!.*debug)")
_IMAGE_WITHOUT_BASH = re.compile(r"\b(alpine|busybox)[^/]*$")
_SLEEP_COMMAND = re.compile(
    r"\bsleep\s+(\d+(?:\.\d+)?)([smhd]?)(?![\w.])(?!\s*&(?!&|.*\bwait\b))"
)  # not in the background
_STOP_COMMAND = re.compile(r"\bnginx\s+-s\s+(?:stop|quit)\b|\bkill\s+(?:-(?:SIG)?(?:TERM|QUIT|INT|KILL|15|9)\s+)?1\b")
_SHUTDOWN_SETTING = re.compile(
    r"shutdown|shut-down|drain|graceful|lame-?duck|pre-?stop|min[-_]sigterm[-_]delay", re.IGNORECASE
)
_DELAY_SETTING = re.compile(r"delay|lame-?duck|pre-?stop|wait", re.IGNORECASE)
_NON_DURATION_SETTING = re.compile(r"port|path|url|endpoint|key|file|command|enabled?$", re.IGNORECASE)
_LAMEDUCK = re.compile(r"\blameduck\s+(\w[\w.]*)")
_DURATION = re.compile(r"(\d+(?:\.\d+)?)(ms|s|m|h|)")
_SECONDS_PER_UNIT = {"ms": 0.001, "": 1.0, "s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}


@dataclass
class ShutdownConfig:
    """A container's shutdown timing, in seconds.

    `pre_stop_sleep_s` is how long its preStop hook sleeps. `shutdown_delay_s` (still accepting requests) and
    `drain_timeout_s` (finishing them) come from flags or variables, and are None if not set.
    """

    has_pre_stop_hook: bool
    pre_stop_sleep_s: float
    shutdown_delay_s: float | None = None
    drain_timeout_s: float | None = None

    @property
    def serves_after_deletion_s(self) -> float:
        """The seconds that the container keeps accepting requests after its pod is deleted."""
        return self.pre_stop_sleep_s + (self.shutdown_delay_s or 0.0)


def sigterm_delay_s(workload: Workload, profile: Profile) -> float | None:
    """Return the seconds for which the workload keeps serving after SIGTERM, or None if that is not known.

    A delay that the policy declares for the workload or its Services (`profile.behavior`) comes first. Otherwise, for
    CoreDNS, it is the longest `lameduck` duration in its Corefile.

    Source: CoreDNS documentation, the plugin "health".
    """
    if profile.behavior:
        names = ["/".join(workload.key), *("/".join(service.key) for service in workload.services)]
        if (declared_s := declared_sigterm_delay_s(profile.behavior, names)) is not None:
            return declared_s
    if not workload.spec.volumes or not any(map(_may_be_coredns, workload.spec.containers or ())):
        return None
    with suppress(Unreadable):
        corefiles = (text for _, key, text in config_map_entries(workload) if key.startswith("Corefile"))
        values = (value for text in corefiles for value in _LAMEDUCK.findall(re.sub("#.*", "", text)))
        return max(filter(None, map(parse_seconds, values)), default=None)
    return None


def _may_be_coredns(container: Container) -> bool:
    return "coredns" in container.image or any("Corefile" in argument for argument in container.args or ())


def shutdown_config(container: Container, known_delay_s: float | None = None) -> ShutdownConfig:
    """Return the shutdown timing given by a container's preStop hook, flags and environment variables.

    A hook that is likely to fail at once counts as absent. `known_delay_s` is the delay after SIGTERM according to the
    policy or a Corefile (see `sigterm_delay_s`). It takes precedence over the flags and variables.
    """
    handler = container.lifecycle.pre_stop if container.lifecycle is not None else None
    if handler is not None and hook_problem(container):
        handler = None
    config = ShutdownConfig(handler is not None, _sleep_s(handler))
    for name, value in container_settings(container):
        seconds = parse_seconds(value) if _is_shutdown_setting(name) else None
        if seconds is not None and _DELAY_SETTING.search(name):
            config.shutdown_delay_s = max(config.shutdown_delay_s or 0.0, seconds)
        elif seconds is not None:
            config.drain_timeout_s = max(config.drain_timeout_s or 0.0, seconds)
    if known_delay_s is not None:
        config.shutdown_delay_s = known_delay_s
    return config


def hook_problem(container: Container) -> str:
    """Return why the command of the container's preStop hook is likely to fail at once, or an empty string.

    The command is not run in a shell, and SIGTERM follows as soon as it has failed.

    Source: Kubernetes documentation, "Container Lifecycle Hooks"; POSIX, "sh".
    """
    hook = container.lifecycle.pre_stop if container.lifecycle is not None else None
    if hook is None or hook.exec is None or not hook.exec.command:
        return ""
    executable, *arguments = command = hook.exec.command
    program = executable.rpartition("/")[2]
    subject = f"the preStop hook of {container.name}"
    if len(executable.split()) > 1:
        return f"{subject} names no program, because its first item includes arguments"
    is_mounted = any(
        executable.startswith(f"{mount.mount_path.rstrip('/')}/") for mount in container.volume_mounts or ()
    )
    if program in (*SHELLS, "sleep") and _IMAGE_WITHOUT_SHELL.search(container.image) and not is_mounted:
        return f"{subject} needs {program}, which a distroless image lacks"
    may_lack_bash = _IMAGE_WITHOUT_BASH.search(container.image) and not is_mounted
    if program == "bash" and may_lack_bash and not _runs_bash(container):
        return f"{subject} needs bash, which an Alpine or BusyBox image lacks unless it was added"
    script = _script(command)
    if program in SHELLS and not script and arguments and len(arguments[0].split()) > 1:
        return f"{subject} gives {program} a script without -c"
    script_is_bare_sleep = script.rpartition("/")[2] == "sleep"  # as in [sh, -c, sleep, 5]
    sleep_gets_shell_syntax = program == "sleep" and not {"&&", ";", "||"}.isdisjoint(arguments)
    if script_is_bare_sleep or sleep_gets_shell_syntax:
        return f"{subject} gives sleep no valid duration: a script must be one item after sh -c"
    return ""


def _runs_bash(container: Container) -> bool:
    """Return whether the container's command or a probe shows that its image has bash."""
    probes = (container.startup_probe, container.readiness_probe, container.liveness_probe)
    commands = [container.command, *(probe.exec.command for probe in probes if probe and probe.exec)]
    return any(command[0].rpartition("/")[2] == "bash" for command in commands if command)


def _script(command: Sequence[str]) -> str:
    """Return the script of a shell with -c, or an empty string. The items after it are only its parameters."""
    if not command or command[0].rpartition("/")[2] not in SHELLS:
        return ""
    start = next((index for index, word in enumerate(command) if _SCRIPT_FLAG.fullmatch(word)), len(command))
    return next((word for word in command[start:] if not word.startswith("-")), "")


def _sleep_s(handler: Handler | None) -> float:
    """Return the seconds that a preStop hook sleeps before it stops the server, or 0 if it does something else."""
    if handler is not None and handler.sleep is not None:
        return float(handler.sleep.seconds)
    command = (handler.exec.command if handler is not None and handler.exec is not None else None) or ()
    while_serving = _STOP_COMMAND.split(_script(command) or " ".join(command), maxsplit=1)[0]
    return sum(float(number) * _SECONDS_PER_UNIT[unit] for number, unit in _SLEEP_COMMAND.findall(while_serving))


def container_settings(container: Container) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each command-line flag and each environment variable of the container."""
    arguments = [*(container.command or ()), *(container.args or ())]
    for argument, following in zip(arguments, [*arguments[1:], ""], strict=False):
        if argument.startswith("-"):
            name, equals, value = argument.lstrip("-").partition("=")
            yield name, value if equals else following
    for variable in container.env or ():
        yield variable.name, variable.value


@lru_cache(maxsize=65_536)
def _is_shutdown_setting(name: str) -> bool:
    return _SHUTDOWN_SETTING.search(name) is not None and _NON_DURATION_SETTING.search(name) is None


def parse_seconds(value: str) -> float | None:
    """Return the seconds in the value of a setting, or None if it is disabled or not a duration.

    A duration of 0 means disabled. A value that only switches the setting on, such as `true`, gives 0 seconds.
    """
    if value.lower() in ("graceful", "true"):  # such as SERVER_SHUTDOWN=graceful
        return 0.0
    match = _DURATION.fullmatch(value)
    return (float(match[1]) * _SECONDS_PER_UNIT[match[2]] or None) if match else None
