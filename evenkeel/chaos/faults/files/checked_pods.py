"""Keeps the actions of chaostoolkit-kubernetes to the workloads that were checked before the run.

An action lists its pods when it runs, which may be long after the check. Workloads are compared instead of pods, so
that a file can hit the replacement of a pod that it has deleted.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import wraps
from types import SimpleNamespace
from typing import Any

import msgspec

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.chaos.safety.irreversible import workload_name
from evenkeel.kube.access import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError


def workloads(fault: Fault, context: ExperimentContext, victim: Victim) -> list[str] | None:
    """Return the workloads that `fault` may hit now, or None on a disposable cluster. Raises `RestError`."""
    if context.cluster.disposable:
        return None
    try:
        footprints = fault.disruption.footprints(context, victim)
    except RestError:
        raise
    except ClusterError:
        footprints = fault.disruption.worst_case(context, victim)
    rest = context.rest
    pods = [pod for namespace in {part.namespace for part in footprints} for pod in read_pods(rest, namespace)]
    return sorted({workload_name(pod) for pod in pods if any(part.includes(pod) for part in footprints)})


def hide_others(checked: Collection[str]) -> None:
    """Patch the library in this process, so that its actions don't see the pods of workloads other than `checked`."""
    from chaosk8s.pod import actions
    from chaoslib.exceptions import ActivityFailed
    from kubernetes.client import CoreV1Api

    select, list_all = actions._select_pods, CoreV1Api.list_pod_for_all_namespaces

    def only_checked(api: Any, response: Any) -> Any:
        pods = msgspec.convert(api.api_client.sanitize_for_serialization(response.items), list[Pod])
        names = map(workload_name, pods)
        response.items = [item for item, name in zip(response.items, names, strict=True) if name in ("", *checked)]
        return response

    def select_pods(api: Any, *arguments: Any) -> Any:
        def list_pods(namespace: str, **options: Any) -> Any:
            return only_checked(api, api.list_namespaced_pod(namespace, **options))

        selected = select(SimpleNamespace(list_namespaced_pod=list_pods), *arguments)
        if not selected and select(api, *arguments):
            raise ActivityFailed("it selects only pods of workloads that were not checked before the run")
        return selected

    @wraps(list_all)
    def list_on_node(api: Any, **options: Any) -> Any:
        response = list_all(api, **options)
        is_for_drain = str(options.get("field_selector")).startswith("spec.nodeName=") and hasattr(response, "items")
        return only_checked(api, response) if is_for_drain else response

    actions._select_pods = select_pods
    CoreV1Api.list_pod_for_all_namespaces = list_on_node
