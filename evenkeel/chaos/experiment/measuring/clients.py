"""Starts the clients of an experiment: the probes, the writers of `--data`, and the users of a locustfile."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.data.system import DataError
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.prober import Prober, ProberError
from evenkeel.chaos.clients.probes import default_requests, long_timeouts, routes
from evenkeel.chaos.clients.probes.default_requests import Candidates, Choice
from evenkeel.chaos.clients.probes.probe_pod import POLL_S
from evenkeel.chaos.clients.probes.probes import PodOptions, Probes
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.traffic.objectives import Objectives
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import baseline, cluster_probes, own_traffic, probe_plan, services
from evenkeel.chaos.experiment.measuring.baseline import Baseline, NoBaselineError
from evenkeel.chaos.experiment.measuring.probe_plan import ProbePlan
from evenkeel.chaos.faults.observers import further_probes, write_url
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import LONG_TIMEOUT, Probe
from evenkeel.chaos.history.sample import SamplesError, conclusive
from evenkeel.chaos.safety.rollback import rollback
from evenkeel.chaos.safety.run_namespace import remove_writes
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import POLL_TIMEOUT_S, RestError

PODS = PodOptions(probe_plan.POD_COUNT, POLL_S, POLL_TIMEOUT_S)
WARM_UP_S = 20.0  # for how long `GET /` may fail before a health check is used instead
MAX_DURATION_S = 1800.0  # an experiment that takes longer is not measured to its end, and can't pass
DEFAULT_WRITE_RATE = 30.0  # writes a second to the system that a fault names, if --data is not given


@contextmanager
def _starting() -> Iterator[None]:
    try:
        yield
    except (ProberError, ClusterError, ArtifactError, DataError, OSError) as error:
        raise NoBaselineError(f"could not start measuring availability before the fault: {error}") from error


class Clients:
    """The clients that `plan` and the settings ask for."""

    def __init__(self, run: ExperimentRun, plan: ProbePlan) -> None:
        self.run, self.plan = run, plan
        self.writer: DataWorkload | None = None
        self.traffic: UserTraffic | None = None
        self.objectives: Objectives | None = None
        self.steady_since = NEVER  # every probe succeeded between this time and the injection
        self._stack = ExitStack()
        context = run.context
        with _starting():
            wants_pods = bool(plan.defaults or plan.defined.inside)
            candidates = probe_plan.pod_placements(run) if wants_pods else []
            if plan.defined.inside and not candidates:
                raise RestError(probe_plan.NO_NODE_MESSAGE)
            self._defaults = [each if candidates else Candidates([], each.health_checks) for each in plan.defaults]
            self._choice = default_requests.assume(self._defaults)
            outside = [*cluster_probes.probes(run), *plan.from_options, *plan.defined.outside]
            self.probes = Probes(
                context,
                self._inside(self._choice) if candidates else [],
                [*long_timeouts.with_copies(context, outside), *further_probes(run.fault.observers, context)],
                candidates,
                PODS,
                samples=run.samples_path,
                max_duration_s=MAX_DURATION_S,
            )
        self._lacks_nodes = wants_pods and not candidates

    @property
    def unprobed_reasons(self) -> list[str]:
        reasons = _unserved(self.run, self.plan, self._inside(self._choice))
        if self._lacks_nodes:
            architectures = ", ".join(inside.architectures())
            reasons.append(
                f"no node can run a probe pod: each is hit by the fault, not Ready, or not one of {architectures}"
            )
        return reasons

    def _inside(self, choice: Choice) -> list[Probe]:
        named = {probe.name: probe for probe in (*choice.probes, *self.plan.defined.inside)}
        return long_timeouts.with_copies(self.run.context, list(named.values()))

    def _try_defaults(self) -> None:
        """Replace the probe pods unless their default requests were the right ones. Else the trial is baseline too."""
        if not any(each.pages for each in self._defaults):
            return
        if (choice := default_requests.choose_from(self.probes, self._defaults)) is None:
            self.probes.send_from_pods([])  # a quota may have no room for a further pod
            choice = default_requests.choose(self.run.context, self._defaults, WARM_UP_S)
        self._choice = choice
        if (probes := self._inside(choice)) != self.probes.inside:
            self.probes.send_from_pods(probes)

    def start(self, meanwhile: Callable[[], None]) -> None:
        """Start all clients, and wait for their baseline, during which `meanwhile` is called.

        Raises:
            NoBaselineError, LocustfileError, ObjectiveError: A client does not work.
            UnmeasuredError: The responses could not show the fault's effect.
        """
        run, context, plan = self.run, self.run.context, self.plan
        if not context.cluster.confined_to:
            removal = rollback(remove_writes, "remove what the prober wrote", context.cluster, {"run": run.id})
            run.active_session.journal.record("", removal)
        with _starting():
            self._stack.enter_context(running(self.probes))
            self._try_defaults()
            if data := run.settings.data_url or write_url(run.fault.observers, context):
                rate = run.settings.data_rate if run.settings.data_url else DEFAULT_WRITE_RATE
                self.writer = self._stack.enter_context(running(DataWorkload(data, rate)))
        meanwhile()
        self.await_baseline()
        if plan.applications:
            services.require_responses(run, plan.defined, self.sent())
        users = own_traffic.users(run, lambda: plan.limits.of_traffic(run.profile, context.applications[0]))
        self.traffic = self._stack.enter_context(users)
        self.objectives = own_traffic.await_objectives(run)

    def stop(self) -> None:
        self._stack.close()

    @property
    def prober(self) -> Prober:
        assert self.probes.prober is not None
        return self.probes.prober

    def await_baseline(self) -> None:
        """Wait for a baseline, unless no probe has failed since the last one. Raises `NoBaselineError`."""
        # A request is recorded when it ends, so the newest sample of a slow probe is as old as its response time.
        probes = (*self.probes.inside, *self.plan.defined.outside)
        slowest_s = max((probe.timeout_s for probe in probes if probe.kind != LONG_TIMEOUT), default=0)
        finder = Baseline(self.prober, lambda: self.probes.pods, max(baseline.MAX_SAMPLE_AGE_S, slowest_s))
        interval = finder.current()
        if self.steady_since == NEVER or self.prober.ended_early or not interval or interval.start > self.steady_since:
            self.steady_since = finder.wait(self.run.experiment.baseline_s, baseline.TIMEOUT_S)

    def sent(self) -> list[Sent]:
        recordings = [pod.recording() for pod in self.probes.pods]
        with suppress(OSError, SamplesError):  # the verdict reports these
            recordings += [self.probes.prober.recording()] if self.probes.prober else []
        return self._choice.rejected + [
            Sent(probe, conclusive(recording.samples[probe.name]))
            for recording in recordings
            for probe in recording.probes
        ]


def _unserved(run: ExperimentRun, plan: ProbePlan, probes: Iterable[Probe]) -> list[str]:
    reached = {probe.application for probe in probes}
    has_route = set(run.context.internal_routes) - {routes.DNS}
    return [f"no Service leads to {app}" for app in plan.applications if has_route and str(app) not in reached]
