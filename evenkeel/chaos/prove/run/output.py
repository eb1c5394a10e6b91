"""Reads the log lines and the warning Events that a fault has caused."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from math import ceil

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history import pod_output
from evenkeel.chaos.prove.judge.trial import Trial
from evenkeel.chaos.prove.plan.model import Application, PlannedFault, Service
from evenkeel.kube.clusters.cluster import ClusterError

MAX_PODS = 3  # of a service, whose logs are read


class OutputReader:
    """For one fault. All readers of a run share the `usual_shapes` of each service's log lines."""

    def __init__(self, context: ExperimentContext, usual_shapes: dict[str, set[str]]) -> None:
        self._context = context
        self._usual_shapes = usual_shapes
        self._warnings: Counter[tuple[str, str]] = Counter()

    def note_baseline(self, application: Application, fault: PlannedFault) -> None:
        """Record the existing warning Events, and the usual log lines of the services that the fault affects.

        The usual lines of a service are learned only once, because later logs contain lines that faults have caused.
        """
        self._warnings = pod_output.warnings(self._context.rest, application.namespaces)
        for name in application.affected(fault).difference(self._usual_shapes):
            self._usual_shapes[name] = set(pod_output.lines_by_shape(self._logs(application.services[name], {})))

    def read(self, application: Application, trial: Trial) -> dict[str, list[str]]:
        """Call this before a repair deletes the pods."""
        warnings = pod_output.warnings(self._context.rest, application.namespaces) - self._warnings
        output = {}
        for name in application.affected(trial.fault):
            uids = {pod.uid for pod in trial.pods_of(name)}
            events = pod_output.new_lines(f"Event: {text}" for uid, text in warnings if uid in uids)
            logs = self._logs(application.services[name], {"sinceSeconds": ceil(clock.now() - trial.injected)})
            lines = [*events, *pod_output.new_lines(logs, self._usual_shapes[name])]
            if lines and not free_text.is_quoted():
                lines = [free_text.keep("\n".join(lines), f"New Events and log lines of {name}")]
            output[name] = lines
        return output

    def _logs(self, service: Service, period: Mapping[str, int]) -> Iterator[str]:
        with suppress(ClusterError):
            pods = [] if service.unsupported_reason else self._context.about(service.app).app_pods()
            for pod in sorted(pods, key=lambda pod: not pod.ready)[-MAX_PODS:]:
                yield from (text for _, text in pod_output.logs(self._context.rest, pod, period))
