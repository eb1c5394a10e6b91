"""Reads the Events and pod logs from the time of a block, as attachments for the report.

If something can't be read, the attachment says so. This never fails a test.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

import msgspec

from evenkeel.base.confidentiality import free_text, redact
from evenkeel.base.result.model import Experiment, parse_timestamp
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.pod_output import MAX_LINES, TIMEOUT_S, logs
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import resource_path

MAX_PODS = 10
# Timestamps of Events are whole seconds, and come from the clocks of other machines.
_MARGIN = timedelta(seconds=2)


class _InvolvedObject(msgspec.Struct):
    kind: str = ""
    name: str = ""


class _Series(msgspec.Struct, rename="camel"):
    last_observed_time: datetime | None = None


class _Event(msgspec.Struct, rename="camel"):
    involved_object: _InvolvedObject
    type: str = ""
    reason: str = ""
    message: str = ""
    first_timestamp: datetime | None = None
    last_timestamp: datetime | None = None
    event_time: datetime | None = None
    series: _Series | None = None

    def times(self) -> Iterator[datetime]:
        """Return all timestamps that the Event has. Which fields are set depends on the component that wrote it."""
        repeated = None if self.series is None else self.series.last_observed_time
        return filter(None, (self.first_timestamp, self.event_time, self.last_timestamp, repeated))


def read(run: ExperimentRun, result: Experiment, *, with_logs: bool) -> dict[str, str]:
    """Return what may be shown of each attachment, by its title. The result is empty if nothing was injected."""
    if result.injected is None or result.finished is None:
        return {}
    start, end = parse_timestamp(result.injected) - _MARGIN, parse_timestamp(result.finished) + _MARGIN
    texts = {"Events": _events(run, start, end)}
    if with_logs:
        try:
            for pod in _pods(run):
                for title, text in logs(run.context.rest, pod, {"sinceTime": f"{start:%Y-%m-%dT%H:%M:%SZ}"}):
                    is_private = text and not free_text.is_quoted()
                    texts[title] = free_text.keep(text, title) if is_private else redact.application_log(text)
        except ClusterError as error:
            texts["Logs"] = f"not read: {error}"
    return {title: text for title, text in texts.items() if text}


def _events(run: ExperimentRun, start: datetime, end: datetime) -> str:
    context = run.context
    namespaces = {run.victim.namespace, *(app.namespace for app in context.applications)} - {""}
    queries: dict[str, dict[str, str]] = {namespace: {} for namespace in sorted(namespaces)}
    # Events about nodes are in the namespace `default`. A run that is confined to one namespace does not read them.
    if not context.cluster.confined_to:
        queries.setdefault("default", {"fieldSelector": "involvedObject.kind=Node"})
    found = []
    problems = []
    for namespace, query in queries.items():
        try:
            events = context.rest.items(resource_path("events", namespace), _Event, query, timeout_s=TIMEOUT_S)
        except ClusterError as error:
            problems.append(f"not read: {error}")
            continue
        for event in events:
            if times := [at for at in event.times() if start <= at <= end]:
                involved = event.involved_object
                found.append((times[0], f"{event.type} {event.reason} {involved.kind} {involved.name}", event.message))
    if len(found) > MAX_LINES:
        problems.append(f"only the last {MAX_LINES} of {len(found):,} are shown")
    found.sort(key=lambda entry: entry[0])
    shown = [f"{at:%H:%M:%S} {what}" for at, what, _ in found[-MAX_LINES:]]
    whole = "\n".join(f"{at:%H:%M:%S} {what}: {message}" for at, what, message in found[-MAX_LINES:])
    if shown and not free_text.is_quoted():  # the Event of a failed probe quotes the response
        return "\n".join([*problems, *shown, f"Their messages: {free_text.keep(whole, 'Events')}"])
    return redact.application_log("\n".join([*problems, whole]))


def _pods(run: ExperimentRun) -> list[Pod]:
    context, victim = run.context, run.victim
    names = victim.names[:MAX_PODS] if victim.kind in ("Pod", "Pods") else ()
    hit = [context.rest.find(resource_path("pods", victim.namespace, name), Pod) for name in names]
    others = [pod for app in context.applications for pod in context.about(app).app_pods()]
    pods = [*filter(None, hit), *sorted(others, key=lambda pod: pod.ready)]
    return list({(pod.namespace, pod.name): pod for pod in pods}.values())[:MAX_PODS]
