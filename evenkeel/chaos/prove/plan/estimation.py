"""Reads the cluster, and estimates the failure matrix with all that the run has learned about dependencies."""

from __future__ import annotations

import dataclasses
import datetime
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from evenkeel.base.profile import Profile, measurements, on_kind
from evenkeel.base.profile.acceptance import Acceptance
from evenkeel.base.result.dependencies import Edge, Observations
from evenkeel.base.result.dependency_outcomes import DependencyOutcome
from evenkeel.base.result.matrix import Matrix
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.chaos.prove.plan.survey import find_calls, survey
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import RecordedUsage
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.dependencies.graph import build_graph
from evenkeel.model.dependencies.workload_digest import digest_in, is_up_to_date
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.model.simulation.builders.model import build_model
from evenkeel.model.simulation.load import Load


@dataclass(frozen=True)
class Estimates:
    snapshot: Snapshot
    matrix: Matrix
    application: Application
    loads: Mapping[str, Load]  # by the reference of each workload whose usage is known

    def with_degraded(self, reasons: Mapping[str, str]) -> Estimates:
        services = {
            name: dataclasses.replace(service, degraded_reason=reasons.get(name, ""))
            for name, service in self.application.services.items()
        }
        return dataclasses.replace(self, application=dataclasses.replace(self.application, services=services))


def estimate(
    settings: Settings,
    scope: Scope,
    observations: Observations | None = None,
    outcomes: Sequence[DependencyOutcome] = (),
    peaks: Callable[[Snapshot], RecordedUsage] = lambda _: RecordedUsage(),
) -> Estimates:
    """Read the cluster, and return its estimates.

    `observations` are the dependencies that this run has observed, and `outcomes` are the dependency strengths that its
    blackholes have measured. `peaks` returns the peak CPU usage of a snapshot's workloads.

    Raises:
        ClusterError: The cluster can't be read.
        UsageError: It has no service in the scope.
    """
    snapshot = settings.read_snapshot()
    snapshot = snapshot.with_usage(peaks(snapshot))
    return of_snapshot(snapshot, settings.load_profile(), settings, scope, observations, outcomes)


def of_snapshot(
    as_written: Snapshot,
    profile: Profile,
    settings: Settings,
    scope: Scope,
    observations: Observations | None = None,
    outcomes: Sequence[DependencyOutcome] = (),
) -> Estimates:
    """Return the estimates for a cluster or for manifests, like `estimate`. This reads nothing.

    `as_written` is the snapshot without `observations`. The estimates add those, and the `outcomes` of this run's
    faults on dependencies. The calls between services are found only if the scope is not a single service. A call
    counts as measured only if its caller's workload has not changed since the measurement.
    """
    snapshot = as_written if observations is None else as_written.with_observations(observations)
    profile = profile.for_namespace(*scope.namespaces)
    today = datetime.datetime.now(datetime.UTC).date()
    entries = measurements.merge(profile.measured_dependencies, outcomes, today)
    profile = replace(profile, measured_dependencies=tuple(entries))
    matrix = estimate_matrix(snapshot, profile, scope.service)
    application = survey(snapshot, profile, scope.rows(matrix), *scope.namespaces)
    application = dataclasses.replace(application, acceptance=Acceptance.of(profile, today, settings.environment))
    application = dataclasses.replace(application, owns_cluster=on_kind.applies(settings.cluster, settings.environment))
    owners = build_model(snapshot, profile).cluster.owners if matrix.rows else ()
    loads = {owner.reference: owner.load for owner in owners if owner.load is not None}
    if scope.service:
        return Estimates(snapshot, matrix, application, loads)
    digests = {each.reference: digest_in(snapshot, each.namespace, each.spec) for each in all_workloads(snapshot)}
    recorded = {entry: Edge(entry.caller, entry.dependency, entry.strength, "") for entry in entries}
    up_to_date = [entry for entry in entries if entry.caller in digests and is_up_to_date(entry, digests[entry.caller])]
    calls = find_calls(
        application.services,
        written=build_graph(as_written, replace(profile, measured_dependencies=())).edges,
        known=[*build_model(snapshot, profile).dependencies.edges, *recorded.values()],
        measured=[recorded[entry] for entry in up_to_date],
    )
    return Estimates(snapshot, matrix, dataclasses.replace(application, calls=calls, is_whole=True), loads)
