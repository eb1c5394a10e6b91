"""Tells whether the requests of running clients fail or have recovered."""

from __future__ import annotations

import logging
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from itertools import pairwise

from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.timing import clock
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.checks.ongoing_outages import LimitedCalls
from evenkeel.chaos.clients.outages import SUCCESS_THRESHOLD
from evenkeel.chaos.clients.probes.probe_pod import MAX_LAG_S, ProbePod
from evenkeel.chaos.experiment.measuring.clients import Clients
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import OBSERVED_ONLY_KINDS
from evenkeel.chaos.history.sample import ProbeRecording, Sample, SamplesError, conclusive

logger = logging.getLogger("evenkeel.experiments")


def have_recovered(clients: Clients) -> bool:
    # A probe pod that stops reporting during an outage has not seen the outage end.
    return not last_failures(_recordings(clients, or_stale=True), clients.run.fault.disruption.stopped_probes)


def recovery_condition(clients: Clients) -> Callable[[], bool | None]:
    run, recovered = clients.run, NEVER

    def holds() -> bool | None:
        nonlocal recovered
        run.cut_short |= bool(clients.prober.ended_early)
        if run.cut_short or not have_recovered(clients):
            recovered = NEVER
            return False
        recovered = min(recovered, clock.now())
        # The user's own traffic may still fail, and the rollback would cut that outage short.
        return not clients.traffic or clients.traffic.is_conclusive(run.times.injected, recovered) or None

    return holds


def unsteady(clients: Clients) -> Mapping[str, float]:
    return last_failures(_recordings(clients, or_stale=False))


def last_failure(clients: Clients) -> float:
    recordings = _recordings(clients, or_stale=True)
    samples = (sample for recording in recordings for each in recording.samples.values() for sample in conclusive(each))
    return max((sample.end for sample in samples if not sample.ok), default=-NEVER)


def all_succeeded_since(clients: Clients, moment: float) -> bool:
    """Return whether each probe from this machine, such as that of API writes, has begun a successful request."""
    series = (samples for recording in _outside(clients) for samples in recording.samples.values())
    return all(any(sample.ok and sample.start >= moment for sample in samples) for samples in series)


def last_api_failure(clients: Clients) -> float:
    probed = (
        recording.samples[probe.name]
        for recording in _outside(clients)
        for probe in recording.probes
        if probe.kind.startswith("api-")
    )
    return max((sample.scheduled for each in probed for sample in conclusive(each) if not sample.ok), default=-NEVER)


def outage_over(clients: Clients, limit_s: float) -> str:
    """Describe an outage of more than `limit_s` seconds. Raises `NoProbesError` if it can't be measured."""
    run, prober = clients.run, clients.prober
    if prober.ended_early:
        raise ongoing_outages.NoProbesError(
            f"the process that sends the probe requests exited early ({prober.ended_early}); "
            "the outage cannot be measured"
        )
    if clients.traffic is not None and run.times.injected < NEVER:
        outage_s, request = clients.traffic.longest_outage(run.times.injected)
        if outage_s > limit_s:
            return f"{request} has been out for {outage_s:.1f} s"
    now = clock.now()
    recordings = [prober.recording(), *(pod.recording() for pod in _spared_pods(clients))]
    kinds = {probe.kind for recording in recordings for probe in recording.probes}
    description = ongoing_outages.exceeded(
        recordings, limit_s, since=clients.steady_since, now=now, ignored=OBSERVED_ONLY_KINDS
    )
    if not description and clients.plan.applications and "app" not in kinds:
        raise ongoing_outages.NoProbesError(
            "the application is not probed; give --app-url, "
            "or grant the permissions for the in-cluster prober (`evenkeel cluster role --fault api`)"
        )
    return description


def limited_calls(clients: Clients) -> Iterator[LimitedCalls]:
    limits, recordings = clients.plan.limits, _recordings(clients, or_stale=True)
    for name, probe in {probe.name: probe for recording in recordings for probe in recording.probes}.items():
        calls = [sample for recording in recordings for sample in conclusive(recording.samples.get(name, ()))]
        services = [probe.service] if probe.service else limits.services.get(probe.application, ())
        yield LimitedCalls(name, calls, limits.of_probe(clients.run.profile, probe).seconds, services, probe.interval_s)
    if clients.traffic is not None:
        for name, requests in clients.traffic.evaluated_requests().items():
            yield LimitedCalls(name, requests, clients.traffic.limit_s)


def _spared_pods(clients: Clients) -> list[ProbePod]:
    return [pod for pod in clients.probes.pods if pod.node not in clients.run.affected_nodes]


def _recordings(clients: Clients, *, or_stale: bool) -> list[ProbeRecording]:
    pods = _spared_pods(clients)
    current = [pod for pod in pods if clock.now() - pod.last_line_at < MAX_LAG_S]
    return [*_outside(clients), *(pod.recording() for pod in current or (pods if or_stale else ()))]


def _outside(clients: Clients) -> list[ProbeRecording]:
    try:
        return [] if clients.prober.ended_early else [clients.prober.recording()]
    except (OSError, SamplesError) as error:  # the verdict reports this error later
        logger.debug("not measured: %s", error)
        return []


def last_failures(recordings: Sequence[ProbeRecording], without: Collection[str] = ()) -> dict[str, float]:
    failures: dict[str, float] = {}
    for recording in recordings:
        for probe in recording.probes:
            samples = conclusive(recording.samples[probe.name])
            if probe.kind not in without and not _steady(samples):
                last = max(sample.start for sample in samples if not sample.ok)
                failures[probe.name] = max(last, failures.get(probe.name, last))
    return failures


def _steady(samples: Sequence[Sample]) -> bool:
    """After repeated failures a few successes in a row may be luck, so the probe may have relapsed only once lately."""
    recent = [sample for sample in samples if sample.scheduled > samples[-1].scheduled - EPISODE_GAP_S]
    relapses = sum(earlier.ok and not later.ok for earlier, later in pairwise(recent))
    return relapses <= 1 and all(sample.ok for sample in samples[-2 * SUCCESS_THRESHOLD :])
