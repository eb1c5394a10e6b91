"""Starts what runs from before the fault until the experiment ends: the prober, the observer and, with `--data`, the
writer to the user's own system. Probed are the API for reading and writing, the application, and the reference target.
"""

from __future__ import annotations

import time

import msgspec

from evenkeel.chaos import access
from evenkeel.chaos.clients import defined
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import baseline, clients
from evenkeel.chaos.procedure.baseline import NotMeasuredError
from evenkeel.chaos.trial import Trial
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


def start(trial: Trial) -> None:
    """Start measuring; returns when there is a baseline. Raises `NotMeasuredError`."""
    scene, fault = trial.scene, trial.fault
    try:
        if fault.watches_leaders:
            trial.raft = (etcd.known(scene), None)
        probed = [*targets(trial), *fault.probes(scene)]
        trial.prober = Prober(
            Config(
                targets=probed, samples=str(trial.samples_path), api=access.endpoint(scene), max_duration_s=LONGEST_S
            )
        )
        trial.prober.start()
        access.keep_fresh(scene, trial.prober)
        trial.observer.start(scene.workload().spec.selector, fault.watches(scene))
        clients.start(trial, LONGEST_S)
        if data := trial.settings.data or fault.writes_to(scene):
            rate = trial.settings.data_rate if trial.settings.data else UNASKED_RATE
            trial.writer = Writer(data, trial.settings.samples_directory(), rate)
            trial.writer.start()
    except (ProberError, RestError, DataError, OSError) as error:
        raise NotMeasuredError(f"could not start measuring: {error}") from error
    baseline.find(trial)


def afterglow(trial: Trial) -> None:
    """Go on measuring the recovered cluster for a short time, and check that it stays healthy."""
    if trial.healthy < NEVER:
        time.sleep(trial.experiment.afterglow_s)
        if troubles := trial.scene.troubles():
            trial.troubles.append(f"became unhealthy again after the recovery: {'; '.join(troubles)}")


def application(cluster: Cluster) -> str:
    """The URL at which clients outside reach the application that the provider brings along; empty: none."""
    app = cluster.entrances().app
    return f"{app}{APP}" if app else ""


def targets(trial: Trial) -> list[Target]:
    """Every target that this cluster has. Each write makes an object of its own, with a key of its own.

    Reads are of what an API server has in memory, as controllers and kubelets read: they need no etcd. Every client
    that opens a connection, and every one that keeps it, is a case of its own.
    """
    scene = trial.scene
    entrances = scene.cluster.entrances()
    namespace = scene.cluster.confined_to
    read = resource("pods", namespace) + NO_ITEMS if namespace else READ
    found = [
        scene.api_target(read, name="api-read", kind="api-read"),
        scene.api_target(read, name="api-read-reused", kind="api-read", reuse=True),
        scene.api_target(
            CONFIG_MAPS,
            name="api-write",
            kind="api-write",
            method="POST",
            headers={"Content-Type": "application/json"},
            body=_write(trial.id),
            reuse=True,
            interval_s=WRITE_EVERY_S,
        ),
    ]
    if namespace:  # thousands of ConfigMaps would use up the team's quota, and pod faults do not touch etcd
        found = [target for target in found if target.kind != "api-write"]
    found += [*defined.from_options(scene, trial.settings), *trial.defined.outside]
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
