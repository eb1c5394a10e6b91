"""The probes of the API server and the reference probe, which run during every experiment."""

from __future__ import annotations

import msgspec

from evenkeel.chaos.clients.probes.api_server import api_probe
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.probe import REFERENCE, Probe
from evenkeel.chaos.safety.run_namespace import CONFIG_MAPS_PATH, RUN_LABEL
from evenkeel.kube.rest import resource_path

LIGHT_API_PROBE_INTERVAL_S = 0.4  # unless the control plane is under test, probes must not slow its reaction
API_READ_PROBE_PATH = "/api/v1/namespaces/kube-system?resourceVersion=0"
EMPTY_LIST_QUERY = "?resourceVersion=0&fieldSelector=metadata.name%3Devenkeel"  # an empty list, from the cache


def probes(run: ExperimentRun) -> list[Probe]:
    """Reads are served from the API server's cache, like those of controllers and kubelets, so they do not
    need etcd.
    """
    context = run.context
    external_urls = context.cluster.external_urls()
    namespace = context.cluster.confined_to
    read = resource_path("pods", namespace) + EMPTY_LIST_QUERY if namespace else API_READ_PROBE_PATH
    probed = [
        api_probe(context, read, name="api-read", kind="api-read"),
        api_probe(context, read, name="api-read-reused", kind="api-read", reuse=True),
        api_probe(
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
        probed = [msgspec.structs.replace(probe, interval_s=LIGHT_API_PROBE_INTERVAL_S) for probe in probed]
    if namespace:  # thousands of ConfigMaps would use up the team's quota, and pod faults do not touch etcd
        probed = [probe for probe in probed if probe.kind != "api-write"]
    if external_urls.control:
        probed.append(Probe(name=REFERENCE, kind=REFERENCE, url=external_urls.control))
    return probed


def _write_body(run: str) -> str:
    body = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"generateName": "write-", "labels": {RUN_LABEL: run}},
        "data": {"key": "{seq}"},
    }
    return msgspec.json.encode(body).decode()
