"""Tells a running block whether the requests of its clients fail or have recovered."""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise

from evenkeel.base.result.model import EPISODE_GAP_S
from evenkeel.base.timing import clock
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.checks.ongoing_outages import LimitedCalls
from evenkeel.chaos.clients.outages import SUCCESS_THRESHOLD
from evenkeel.chaos.experiment.measuring import clients
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.experiment.steps.recovery import Clients
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe_target import OBSERVED_ONLY_KINDS
from evenkeel.chaos.history.sample import ProbeRecording, Sample, SamplesError, conclusive

logger = logging.getLogger("evenkeel.experiments")


@dataclass(frozen=True)
class ProbeStatus(Clients):
    """The state of the prober, the probe pods and the user's traffic."""

    measurement: Measurement

    def have_ended(self) -> bool:
        return bool(self.measurement.active_prober.ended_early)

    def have_recovered(self) -> bool:
        # Use old recordings too. A probe pod that stops reporting during an outage has not seen the outage end.
        inside = clients.latest_recordings(self.run, self.measurement)
        return not self._unsteady(inside, without=self.run.fault.disruption.stopped_probes)

    def are_conclusive(self, recovered: float) -> bool:
        traffic = self.measurement.traffic
        return traffic is None or traffic.is_conclusive(self.run.times.injected, recovered)

    def unsteady(self) -> Mapping[str, float]:
        return self._unsteady(clients.current_recordings(self.run, self.measurement))

    def last_api_failure(self) -> float:
        """Return the monotonic time of the last failed probe of the API, or negative infinity if none has failed."""
        return max(
            (
                sample.scheduled
                for recording in self._recordings()
                for target in recording.targets
                if target.kind.startswith("api-")
                for sample in recording.samples[target.name]
                if sample.outcome.conclusive and not sample.ok
            ),
            default=-NEVER,
        )

    def outage_over(self, limit_s: float) -> str:
        """Describe an outage of more than `limit_s` seconds, or return an empty string.

        This looks at the locustfile's requests, the prober, and the probe pods on nodes that the fault does not affect.

        Raises:
            NoProbesError: It can't be measured.
        """
        run, measurement = self.run, self.measurement
        prober = measurement.active_prober
        if prober.ended_early:
            raise ongoing_outages.NoProbesError(
                f"the process that sends the probe requests exited early ({prober.ended_early}); "
                "the outage cannot be measured"
            )
        if measurement.traffic is not None and run.times.injected < NEVER:
            outage_s, request = measurement.traffic.longest_outage(run.times.injected)
            if outage_s > limit_s:
                return f"{request} has been out for {outage_s:.1f} s"
        hit_nodes = clients.affected_nodes(run.fault, run.victim)
        now = clock.now()
        inside = [client.recording() for client in measurement.clients if client.node not in hit_nodes]
        return ongoing_outages.exceeded(
            [prober.recording(), *inside],
            limit_s,
            since=measurement.steady_since,
            now=now,
            ignored=OBSERVED_ONLY_KINDS,
            needs_app=not measurement.has_other_clients,
        )

    def limited_calls(self) -> Iterator[LimitedCalls]:
        """Yield the calls of each probe and of each request of the locustfile, with their limits."""
        run, measurement = self.run, self.measurement
        limits = measurement.limits(run)
        recordings = [*self._recordings(), *clients.latest_recordings(run, measurement)]
        for name, target in {target.name: target for recording in recordings for target in recording.targets}.items():
            calls = [sample for recording in recordings for sample in conclusive(recording.samples.get(name, ()))]
            services = [target.service] if target.service else measurement.service_names.get(target.application, ())
            yield LimitedCalls(name, calls, limits.of_probe(run.profile, target).seconds, services, target.interval_s)
        if measurement.traffic is not None:
            for name, requests in measurement.traffic.evaluated_requests().items():
                yield LimitedCalls(name, requests, measurement.traffic.limit_s)

    def _recordings(self) -> list[ProbeRecording]:
        """Return the prober's recording so far, or nothing if the prober has ended or its file can't be read."""
        if self.have_ended():
            return []
        try:
            return [self.measurement.active_prober.recording()]
        except (OSError, SamplesError) as error:  # the verdict reports this error later
            logger.debug("not measured: %s", error)
            return []

    def _unsteady(self, inside: Sequence[ProbeRecording], without: Collection[str] = ()) -> dict[str, float]:
        """Return the last failure of each target that has not recovered, except those of the kinds in `without`."""
        failures: dict[str, float] = {}
        for recording in (*self._recordings(), *inside):
            for target in recording.targets:
                samples = conclusive(recording.samples[target.name])
                if target.kind not in without and not _steady(samples):
                    last = max(sample.start for sample in samples if not sample.ok)
                    failures[target.name] = max(last, failures.get(target.name, last))
        return failures


def _steady(samples: Sequence[Sample]) -> bool:
    """Return whether a target's samples show a stable recovery.

    The latest samples must all be successes. The target also must not have started to fail more than once recently,
    because after repeated failures a few successes in a row may be luck.
    """
    recent = [sample for sample in samples if sample.scheduled > samples[-1].scheduled - EPISODE_GAP_S]
    relapses = sum(earlier.ok and not later.ok for earlier, later in pairwise(recent))
    return relapses <= 1 and all(sample.ok for sample in samples[-2 * SUCCESS_THRESHOLD :])
