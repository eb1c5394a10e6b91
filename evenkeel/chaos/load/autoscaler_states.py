"""Describes what a HorizontalPodAutoscaler sees and decides: its metrics, targets, conditions and replicas."""

from __future__ import annotations

import logging
import threading
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from evenkeel.base.result.loads import AutoscalerState
from evenkeel.base.timing import clock
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.unstructured import mapping, mappings

logger = logging.getLogger("evenkeel.loads")

POLL_S = 2.0
MAX_LINES = 20
_USUAL_CONDITIONS = {("AbleToScale", "ReadyForNewScale"), ("ScalingLimited", "DesiredWithinRange")}


def state_of(scaler: Mapping[str, Any], at: float) -> AutoscalerState:
    """Return the state of an autoscaling/v2 object. The messages of its conditions are free text, and are left out."""
    spec, status = mapping(scaler, "spec"), mapping(scaler, "status")
    current = {_name(metric): _value(metric, "current") for metric in mappings(status, "currentMetrics")}
    metrics = [
        f"{_name(metric)} {current.get(_name(metric), 'unknown')} (target {_value(metric, 'target')})"
        for metric in mappings(spec, "metrics")
    ]
    conditions = [
        f"{condition.get('type')}={condition.get('status')} ({condition.get('reason')})"
        for condition in mappings(status, "conditions")
        if (condition.get("type"), condition.get("reason")) not in _USUAL_CONDITIONS
    ]
    return AutoscalerState(
        t_s=at,
        name=mapping(scaler, "metadata").get("name", ""),
        metrics=", ".join(metrics),
        replicas=status.get("currentReplicas"),
        desired_replicas=status.get("desiredReplicas"),
        conditions=", ".join(conditions),
    )


def _source(metric: Mapping[str, Any]) -> Mapping[str, Any]:
    kind = str(metric.get("type", ""))
    return mapping(metric, kind[:1].lower() + kind[1:])


def _name(metric: Mapping[str, Any]) -> str:
    source = _source(metric)
    name = source.get("name") or mapping(source, "metric").get("name", "")
    return f"{name} of {source['container']}" if "container" in source else str(name)


def _value(metric: Mapping[str, Any], key: str) -> str:
    value = mapping(_source(metric), key)
    if "averageUtilization" in value:
        return f"{value['averageUtilization']}%"
    return str(value.get("averageValue", value.get("value", "unknown")))


def is_same(state: AutoscalerState, other: AutoscalerState) -> bool:
    return state.metrics == other.metrics and _decision(state) == _decision(other)


def _decision(state: AutoscalerState) -> tuple[object, ...]:
    return state.name, state.replicas, state.desired_replicas, state.conditions


def shortened(states: Sequence[AutoscalerState]) -> list[AutoscalerState]:
    """Beyond `MAX_LINES`, leave out some of the states in which only a metric has changed."""
    shown, latest = set[int](), dict[str, AutoscalerState]()
    for index, state in enumerate(states):
        if state.name not in latest or _decision(state) != _decision(latest[state.name]) or index == len(states) - 1:
            shown.add(index)
        latest[state.name] = state
    others = [index for index in range(len(states)) if index not in shown]
    if (room := MAX_LINES - len(shown)) > 0:
        shown.update(others[:: len(others) // (room + 1) + 1])
    return [states[index] for index in sorted(shown)]


def line(state: AutoscalerState) -> str:
    replicas = f"{state.replicas or 0} replicas, {state.desired_replicas or 0} desired"
    facts = "; ".join(filter(None, [state.metrics, replicas, state.conditions]))
    return f"{state.t_s:+8.2f} s autoscaler {state.name}: {facts}"


@contextmanager
def watching(rest: Rest, namespaces: Collection[str]) -> Iterator[list[AutoscalerState]]:
    """Yield a list that gets each new state of the namespaces' autoscalers, with the seconds since this call."""
    states, latest = list[AutoscalerState](), dict[tuple[str, str], AutoscalerState]()
    started, stopped = clock.now(), threading.Event()

    def read(namespace: str) -> None:
        path = resource_path("autoscaling/v2/horizontalpodautoscalers", namespace)
        for scaler in mappings(rest.get(path, dict, timeout_s=POLL_S), "items"):
            state = state_of(scaler, round(clock.now() - started, 2))
            if (key := (namespace, state.name)) not in latest or not is_same(state, latest[key]):
                states.append(state)
            latest[key] = state

    def watch() -> None:
        while not stopped.is_set():
            for namespace in namespaces:
                try:
                    read(namespace)
                except ClusterError as error:  # the states only explain a failure
                    logger.debug("the autoscalers of %s were not read: %s", namespace, error)
            clock.wait(stopped, POLL_S)

    threading.Thread(target=watch, name="autoscalers", daemon=True).start()
    try:
        yield states
    finally:
        stopped.set()
