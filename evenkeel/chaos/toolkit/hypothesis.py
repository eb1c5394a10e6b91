"""Prepares the steady-state hypothesis of a shipped experiment for `chaos run`.

Its probes come from chaostoolkit-kubernetes, which knows nothing of Evenkeel's settings and would use the current
context of the default kubeconfig.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from evenkeel.chaos.context import application
from evenkeel.chaos.context.experiment_context import desired_replicas
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults.experiment_file import NODE_PROBE
from evenkeel.chaos.faults.toolkit.shipped import application_variables
from evenkeel.kube import official_client
from evenkeel.kube.rest import Rest


@contextmanager
def targeting(settings: Settings, hypothesis: dict[str, Any], configuration: dict[str, Any]) -> Iterator[None]:
    """Make the probes of `hypothesis` address the same cluster and application as the fault, within the block.

    The variables `app_namespace`, `app_selector` and `app_replicas` are set in Chaos Toolkit's `configuration` from the
    workload as it is now, because an autoscaler may have changed it since the last evaluation. A run that is confined
    to one namespace may not list nodes, so the node probe is removed from its hypothesis.

    Raises:
        ClusterError: The cluster can't be reached, or the application does not exist.
        ProfileError: The requested profile is invalid.
        ValueError: The application's name is malformed.
    """
    cluster = settings.open_cluster()
    rest = Rest.for_cluster(cluster)
    target = application.resolve(rest, settings.applications[0])
    configuration.update(application_variables(target.namespace, application.workload(rest, target)))
    if cluster.confined_to:
        hypothesis["probes"] = [probe for probe in hypothesis["probes"] if probe["name"] != NODE_PROBE]
    with official_client.use_cluster(cluster):
        yield


def has_ready_replicas(settings: Settings) -> bool:
    rest = Rest.for_cluster(settings.open_cluster())
    target = application.resolve(rest, settings.applications[0])
    ready = sum(pod.ready for pod in application.pods_of(rest, target))
    return ready >= max(1, desired_replicas(application.workload(rest, target)))
