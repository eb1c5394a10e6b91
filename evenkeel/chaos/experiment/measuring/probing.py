"""Starts the measurements that run throughout an experiment: the prober, the probe pods and the `--data` writer.

The prober sends API reads, API writes, and requests to the application and to the reference target.
"""

from __future__ import annotations

import msgspec

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.timing import clock
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.data.system import DataError
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober, ProberError
from evenkeel.chaos.clients.probes import long_timeouts, user_probes
from evenkeel.chaos.clients.probes.api_server import api_target
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import baseline, clients, services
from evenkeel.chaos.experiment.measuring.baseline import NoBaselineError
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault_checks import SingleLeader, by_type
from evenkeel.chaos.faults.observers import probe_targets, write_url
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe_target import REFERENCE, Target
from evenkeel.chaos.safety.rollback import rollback
from evenkeel.chaos.safety.run_namespace import CONFIG_MAPS_PATH, RUN_LABEL, remove_writes
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import resource_path

MAX_DURATION_S = 1800.0  # an experiment that takes longer is not measured to its end, and can't pass
DEFAULT_WRITE_RATE = 30.0  # writes a second to the system that a fault names, if --data is not given
LIGHT_API_PROBE_INTERVAL_S = 0.4  # where the control plane is not the subject, probes must not slow its reaction
API_READ_PROBE_PATH = "/api/v1/namespaces/kube-system?resourceVersion=0"
EMPTY_LIST_QUERY = "?resourceVersion=0&fieldSelector=metadata.name%3Devenkeel"  # an empty list, from the cache


def start(run: ExperimentRun, measurement: Measurement) -> None:
    """Start the measurements and wait for a baseline.

    Raises:
        NoBaselineError: A measurement could not start, or there is no baseline.
        NotStartedError: Nothing would measure the application.
    """
    context = run.context
    fault = run.fault
    # The write probes create ConfigMaps, so record their removal in the journal before the first is sent.
    if not context.cluster.confined_to:
        removal = rollback(remove_writes, "remove what the prober wrote", context.cluster, {"run": run.id})
        run.active_session.journal.record("", removal)
    try:
        clients.try_pages(run, measurement)
        if by_type(fault.checks, SingleLeader):
            measurement.etcd_leadership = (etcd.leadership_or_none(context), None)
        probed = [*targets(run, measurement), *probe_targets(fault.observers, context)]
        measurement.prober = Prober(
            Config(
                targets=probed,
                samples=str(run.samples_path),
                api=access.endpoint(context),
                max_duration_s=MAX_DURATION_S,
            )
        )
        measurement.prober.start()
        access.refresh_credentials(context, measurement.prober)
        clients.start(run, measurement)
        if data := run.settings.data_url or write_url(fault.observers, context):
            rate = run.settings.data_rate if run.settings.data_url else DEFAULT_WRITE_RATE
            measurement.writer = DataWorkload(data, rate)
            measurement.writer.start()
    except (ProberError, ClusterError, ArtifactError, DataError, OSError) as error:
        raise NoBaselineError(f"could not start measuring availability before the fault: {error}") from error
    baseline.establish(run, measurement)
    services.require_responses(run, measurement)


def cooldown(run: ExperimentRun) -> None:
    """Go on measuring the recovered cluster for a short time, and check that it stays healthy."""
    if run.times.healthy < NEVER:
        clock.sleep(run.experiment.cooldown_s)
        if problems := run.context.health_problems():
            run.problems.append(f"became unhealthy again after the recovery: {'; '.join(problems)}")


def targets(run: ExperimentRun, measurement: Measurement) -> list[Target]:
    """Return the prober's targets for this cluster. Each write probe creates a ConfigMap with a unique key.

    Reads are served from the API server's cache, like those of controllers and kubelets, so they do not need etcd. New
    and reused connections are separate targets.
    """
    context = run.context
    external_urls = context.cluster.external_urls()
    namespace = context.cluster.confined_to
    read = resource_path("pods", namespace) + EMPTY_LIST_QUERY if namespace else API_READ_PROBE_PATH
    probed = [
        api_target(context, read, name="api-read", kind="api-read"),
        api_target(context, read, name="api-read-reused", kind="api-read", reuse=True),
        api_target(
            context,
            CONFIG_MAPS_PATH,
            name="api-write",
            kind="api-write",
            method="POST",
            headers={"Content-Type": "application/json"},
            body=_write_body(run.id),
            reuse=True,
            interval_s=context.cluster.costly_probe_interval_s,  # each write costs every member of etcd a sync
        ),
    ]
    if not run.tests_control_plane:
        probed = [msgspec.structs.replace(target, interval_s=LIGHT_API_PROBE_INTERVAL_S) for target in probed]
    if namespace:  # thousands of ConfigMaps would use up the team's quota, and pod faults do not touch etcd
        probed = [target for target in probed if target.kind != "api-write"]
    probed += [*user_probes.from_options(context, run.settings), *measurement.profile_probes.outside]
    if external_urls.control:
        probed.append(Target(name=REFERENCE, kind=REFERENCE, url=external_urls.control))
    return long_timeouts.with_copies(context, probed)


def _write_body(run: str) -> str:
    """Return the JSON of the ConfigMap that a write probe creates. The prober fills in `{seq}`."""
    body = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"generateName": "write-", "labels": {RUN_LABEL: run}},
        "data": {"key": "{seq}"},
    }
    return msgspec.json.encode(body).decode()
