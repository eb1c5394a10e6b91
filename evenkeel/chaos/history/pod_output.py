"""Reads the logs and the warning Events of pods, and finds the lines that they did not have while undisturbed.

All results are free text: pass them through `free_text` before they are shown or saved.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress

from evenkeel.base.confidentiality import redact
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.event import Event
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path

MAX_LINES = 200  # the newest of each log
MAX_LOG_BYTES = 100_000
MAX_NEW_LINES = 6
MAX_LINE_LENGTH = 200
TIMEOUT_S = 3.0


def logs(rest: Rest, pod: Pod, period: Mapping[str, str | int]) -> Iterator[tuple[str, str]]:
    """Yield a title and the text, which is not redacted, of each current and previous container of a pod.

    `period` may have the API's `sinceTime` or `sinceSeconds`. If a log can't be read, its text says why.
    """
    path = resource_path("pods", pod.namespace, pod.name, "log")
    restarted = {status.name for status in pod.status.container_statuses or () if status.restart_count}
    for container in pod.spec.containers or ():
        previous_options = [True, False] if container.name in restarted else [False]
        for previous in previous_options:
            query: dict[str, str | int] = {
                "container": container.name,
                "previous": str(previous).lower(),
                "tailLines": MAX_LINES,
                "limitBytes": MAX_LOG_BYTES,
                **period,
            }
            try:
                text = rest.request("GET", path, query, timeout_s=TIMEOUT_S).decode(errors="replace")
            except ClusterError as error:
                text = f"not read: {error}"
            yield f"{'Previous log' if previous else 'Log'} of {pod.namespace}/{pod.name}, {container.name}", text


def warnings(rest: Rest, namespaces: Iterable[str]) -> Counter[tuple[str, str]]:
    """Count the warning Events by the UID of their object and their message. Unreadable ones are left out."""
    counts: Counter[tuple[str, str]] = Counter()
    for namespace in namespaces:
        with suppress(ClusterError):
            for event in rest.items(resource_path("events", namespace), Event, {"fieldSelector": "type=Warning"}):
                counts[event.involved_object.uid, event.message] += event.count or 1
    return counts


def lines_by_shape(texts: Iterable[str]) -> dict[str, str]:
    """Return the latest redacted line of each shape, the newest last. Lines of one shape differ only in numbers."""
    latest: dict[str, str] = {}
    for line in (line.strip() for text in texts for line in redact.lines(text).splitlines()):
        shape = re.sub(r"\w+", lambda word: "0" if re.search(r"\d", word[0]) else word[0], line)
        latest.pop(shape, None)
        latest[shape] = line
    return latest


def new_lines(texts: Iterable[str], usual_shapes: Collection[str] = ()) -> list[str]:
    new = [line for shape, line in lines_by_shape(texts).items() if line and shape not in usual_shapes]
    return [redact.application_log(line)[:MAX_LINE_LENGTH] for line in new[-MAX_NEW_LINES:]]
