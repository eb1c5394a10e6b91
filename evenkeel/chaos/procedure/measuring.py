"""Starts what runs from before the fault until the experiment ends: the prober, the observer and, with `--data`, the
writer to the user's own system. Probed are the API for reading and writing, the application, and the reference target.
"""

from __future__ import annotations

import time

import msgspec

from evenkeel.chaos import access
from evenkeel.chaos.clients import defined
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import baseline, clients
from evenkeel.chaos.procedure.baseline import NotMeasuredError
from evenkeel.clusters.cluster import Cluster
from evenkeel.data.system import DataError
from evenkeel.data.writer import Writer
from evenkeel.kube.rest import RestError, resource
from evenkeel.prober.config import REFERENCE, Config, Target
from evenkeel.prober.prober import Prober, ProberError
from evenkeel.safety.ground import CONFIG_MAPS, RUN_LABEL

LONGEST_S = 1800.0  # an experiment that takes longer is not measured to its end, and can't pass
UNASKED_RATE = 30.0  # writes a second to the system that a fault names, where the user names none
READ = "/api/v1/namespaces/kube-system?resourceVersion=0"
NO_ITEMS = "?resourceVersion=0&fieldSelector=metadata.name%3Devenkeel"  # an empty list, from the cache
WRITE_EVERY_S = 0.1  # half as often as the others: each write costs every member of etcd a sync, and is removed again
APP = "/healthz"


def start(run: ExperimentRun) -> None:
    """Start measuring; returns when there is a baseline. Raises `NotMeasuredError`."""
    context, fault = run.context, run.fault
    try:
        if fault.watches_leaders:
            run.raft = (etcd.known(context), None)
        probed = [*targets(run), *fault.probes(context)]
        run.prober = Prober(
            Config(
                targets=probed, samples=str(run.samples_path), api=access.endpoint(context), max_duration_s=LONGEST_S
            )
        )
        run.prober.start()
        access.keep_fresh(context, run.prober)
        run.observer.start(context.workload().spec.selector, fault.watches(context))
        clients.start(run, LONGEST_S)
        if data := run.settings.data or fault.writes_to(context):
            rate = run.settings.data_rate if run.settings.data else UNASKED_RATE
            run.writer = Writer(data, run.settings.samples_directory(), rate)
            run.writer.start()
    except (ProberError, RestError, DataError, OSError) as error:
        raise NotMeasuredError(f"could not start measuring: {error}") from error
    baseline.find(run)


def afterglow(run: ExperimentRun) -> None:
    """Go on measuring the recovered cluster for a short time, and check that it stays healthy."""
    if run.healthy < NEVER:
        time.sleep(run.experiment.afterglow_s)
        if troubles := run.context.troubles():
            run.troubles.append(f"became unhealthy again after the recovery: {'; '.join(troubles)}")


def application(cluster: Cluster) -> str:
    """The URL at which clients outside reach the application that the provider brings along; empty: none."""
    app = cluster.entrances().app
    return f"{app}{APP}" if app else ""


def targets(run: ExperimentRun) -> list[Target]:
    """Every target that this cluster has. Each write makes an object of its own, with a key of its own.

    Reads are of what an API server has in memory, as controllers and kubelets read: they need no etcd. Every client
    that opens a connection, and every one that keeps it, is a case of its own.
    """
    context = run.context
    entrances = context.cluster.entrances()
    namespace = context.cluster.confined_to
    read = resource("pods", namespace) + NO_ITEMS if namespace else READ
    found = [
        context.api_target(read, name="api-read", kind="api-read"),
        context.api_target(read, name="api-read-reused", kind="api-read", reuse=True),
        context.api_target(
            CONFIG_MAPS,
            name="api-write",
            kind="api-write",
            method="POST",
            headers={"Content-Type": "application/json"},
            body=_write(run.id),
            reuse=True,
            interval_s=WRITE_EVERY_S,
        ),
    ]
    if namespace:  # thousands of ConfigMaps would use up the team's quota, and pod faults do not touch etcd
        found = [target for target in found if target.kind != "api-write"]
    found += [*defined.from_options(context, run.settings), *run.defined.outside]
    if entrances.control:
        found.append(Target(name=REFERENCE, kind=REFERENCE, url=entrances.control))
    return found


def _write(run: str) -> str:
    body = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"generateName": "write-", "labels": {RUN_LABEL: run}},
        "data": {"key": "{seq}"},
    }
    return msgspec.json.encode(body).decode()
