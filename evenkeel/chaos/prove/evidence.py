"""Collects what helps a person to understand a weakness. None of it changes a verdict.

A `trial` is the record of one fault, and a sighting is a weakness as that fault has shown it.
"""

from __future__ import annotations

import dataclasses
import time
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from math import ceil

from msgspec.structs import replace

from evenkeel.base.confidentiality import free_text
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history import pod_output
from evenkeel.chaos.prove.model import Application, Service
from evenkeel.chaos.prove.trial import Sighting, Trial
from evenkeel.kube.clusters.cluster import ClusterError

MAX_PODS = 3  # of a service, whose logs are read


class OutputReader:
    """Finds the log lines and the warning Events that a fault has caused."""

    def __init__(self, context: ExperimentContext) -> None:
        self._context = context
        self._usual_shapes: dict[str, set[str]] = {}
        self._warnings: Counter[tuple[str, str]] = Counter()

    def note_baseline(self, application: Application) -> None:
        """Record the existing warning Events, and each service's usual log lines. Call this before each fault.

        The usual lines of a service are learned only once, because later logs contain lines that faults have caused.
        """
        self._warnings = pod_output.warnings(self._context.rest, application.namespaces)
        for name in application.services.keys() - self._usual_shapes.keys():
            self._usual_shapes[name] = set(pod_output.lines_by_shape(self._logs(application.services[name], {})))

    def read(self, application: Application, trial: Trial) -> dict[str, list[str]]:
        """Return the new Events and log lines of each disturbed service, or one line that says where they are.

        Call this before a repair deletes the pods.
        """
        warnings = pod_output.warnings(self._context.rest, application.namespaces) - self._warnings
        output = {}
        for name in application.affected(trial.fault):
            uids = {pod.uid for pod in trial.pods_of(name)}
            events = pod_output.new_lines(f"Event: {text}" for uid, text in warnings if uid in uids)
            logs = self._logs(application.services[name], {"sinceSeconds": ceil(time.monotonic() - trial.injected)})
            lines = [*events, *pod_output.new_lines(logs, self._usual_shapes[name])]
            if lines and not free_text.is_quoted():
                lines = [free_text.keep("\n".join(lines), f"New Events and log lines of {name}")]
            output[name] = lines
        return output

    def _logs(self, service: Service, period: Mapping[str, int]) -> Iterator[str]:
        """Yield the logs of up to `MAX_PODS` pods. Unready pods come last, because only the last lines are kept."""
        with suppress(ClusterError):
            pods = [] if service.unsupported_reason else self._context.about(service.app).app_pods()
            for pod in sorted(pods, key=lambda pod: not pod.ready)[-MAX_PODS:]:
                yield from (text for _, text in pod_output.logs(self._context.rest, pod, period))


def with_evidence(trial: Trial, sighting: Sighting) -> Sighting:
    """Return the sighting with its service's new Events and log lines, and with a timeline.

    The timeline has the first occurrence of each kind of event, in seconds since the injection.
    """
    first: dict[str, float] = {}
    for at, event in sorted(_events(trial, sighting), key=lambda entry: entry[0]):
        if trial.injected <= at <= trial.ended:
            first.setdefault(event, at - trial.injected)
    timeline = [f"{seconds:.1f} s: {event}" for event, seconds in first.items()]
    output = list(trial.output.get(sighting.weakness.service, ()))
    return dataclasses.replace(sighting, weakness=replace(sighting.weakness, timeline=timeline, output=output))


def _events(trial: Trial, sighting: Sighting) -> Iterator[tuple[float, str]]:
    """Yield a monotonic time and a description for each event that may belong in the sighting's timeline."""
    yield trial.injected, "the fault begins"
    yield trial.lifted, "the fault ends"
    for name in (sighting.weakness.service, sighting.weakness.dependency):
        for pod in trial.pods_of(name):
            which = f"{'a new' if pod.created > trial.injected else 'an old'} pod of {name}"
            yield pod.created, f"{which} is created"
            yield pod.deleted, f"{which} is deleted"
            yield from ((at, f"{which} is Ready") for at in pod.ready)
            yield from ((at, f"{which} turns unready") for at in pod.unready)
            yield from ((at, f"a container restarts in {which}") for at in pod.restarts)
    if sighting.requests and (failed := trial.failures(sighting.requests)):
        yield failed[0].end, f"the first call fails ({failed[0].error})"
        last = "calls still fail" if sighting.lasts else "the last call fails"
        yield min(failed[-1].end, trial.ended), f"{last} ({failed[-1].error})"
