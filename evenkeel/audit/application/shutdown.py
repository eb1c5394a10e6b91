"""How a container is configured to shut down: how long it serves after SIGTERM, and how long it then finishes requests.
In seconds.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache

from evenkeel.kube.objects.pod import Container, Handler

_SLEEP = re.compile(r"\bsleep\s+(\d+(?:\.\d+)?)([smhd]?)(?![\w.])")
_SUBJECT = re.compile(r"shutdown|shut-down|drain|graceful|lame-?duck|pre-?stop", re.IGNORECASE)
_DELAY = re.compile(r"delay|lame-?duck|pre-?stop|wait", re.IGNORECASE)
_OTHER = re.compile(r"port|path|url|endpoint|key|file|command|enabled?$", re.IGNORECASE)
_DURATION = re.compile(r"(\d+(?:\.\d+)?)(ms|s|m|h|)")
_UNITS = {"ms": 0.001, "": 1.0, "s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}


@dataclass
class End:
    """`hook`: there is a preStop hook, which sleeps for `hook_s` as far as can be seen. `delay_s` and `drain_s` are set
    by flags or variables; None where none sets them.
    """

    hook: bool
    hook_s: float
    delay_s: float | None = None
    drain_s: float | None = None

    @property
    def serves_s(self) -> float:
        """How long it goes on serving, as far as can be seen."""
        return self.hook_s + (self.delay_s or 0.0)


def end_of(container: Container) -> End:
    """What a container's preStop hook, flags and variables say about its shutdown."""
    handler = container.lifecycle.pre_stop if container.lifecycle is not None else None
    end = End(handler is not None, _sleep_s(handler))
    for name, value in settings(container):
        seconds = _announced(value) if _about_the_end(name) else None
        if seconds is not None and _DELAY.search(name):
            end.delay_s = max(end.delay_s or 0.0, seconds)
        elif seconds is not None:
            end.drain_s = max(end.drain_s or 0.0, seconds)
    return end


def _sleep_s(handler: Handler | None) -> float:
    """How long a preStop hook sleeps; 0 where it does something else, whose duration is unknown."""
    if handler is not None and handler.sleep is not None:
        return float(handler.sleep.seconds)
    command = (handler.exec.command if handler is not None and handler.exec is not None else None) or ()
    return sum(float(number) * _UNITS[unit] for number, unit in _SLEEP.findall(" ".join(command)))


def settings(container: Container) -> Iterator[tuple[str, str]]:
    """Name and value of each flag and each plain variable."""
    words = [*(container.command or ()), *(container.args or ())]
    for word, following in zip(words, [*words[1:], ""], strict=False):
        if word.startswith("-"):
            name, equals, value = word.lstrip("-").partition("=")
            yield name, value if equals else following
    for variable in container.env or ():
        yield variable.name, variable.value


@lru_cache(maxsize=65_536)
def _about_the_end(name: str) -> bool:
    return _SUBJECT.search(name) is not None and _OTHER.search(name) is None


def _announced(value: str) -> float | None:
    """Seconds that a shutdown setting gives; None for one that is switched off."""
    if value.lower() in ("graceful", "true"):  # such as SERVER_SHUTDOWN=graceful
        return 0.0
    match = _DURATION.fullmatch(value)
    return (float(match[1]) * _UNITS[match[2]] or None) if match else None
