"""Selectors with which a test chooses the pods of a fault by label.

This module does not import the engine, because markers use it in pytest runs without `--allow-disruption` too.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class PodSelector:
    """A value for the argument `on`, as returned by `one_pod` or `all_pods`.

    The selector holds no pods. Each fault that gets it looks up the matching pods again.
    """

    labels: str
    namespace: str | None
    takes_all: bool

    def __post_init__(self) -> None:
        if not self.labels or not self.labels.strip():  # an empty one would match every pod
            raise ValueError(f"{self.labels!r} is no label selector: write one as for `kubectl -l`, such as 'app=web'")


def one_pod(labels: str, *, namespace: str | None = None) -> PodSelector:
    """Select one Ready pod with these labels: the first by name that no enclosing fault has hit.

    The pod may belong to any controller, including a custom resource. If the fault has an `app`, only the pods of that
    application count. Evenkeel does not choose a pod that may never come back, which is a pod without a controller or
    with a `restartPolicy` other than `Always`.

    The test fails if no pod qualifies, or if the chosen pod no longer has the labels when the fault starts.

    Args:
        labels: A label selector as for `kubectl -l`, such as "app=db,role=primary".
        namespace: The namespace to search. The default is the same as for a named pod in `Chaos.fault`.

    Raises:
        ValueError: `labels` is empty.
    """
    return PodSelector(labels, namespace, takes_all=False)


def all_pods(labels: str, *, namespace: str | None = None) -> PodSelector:
    """Select all pods with these labels, for `pod-kill` or `container-kill`. The arguments are those of `one_pod`.

    The fault hits the pods at the same time. They may belong to several workloads, each of which must recover. Finished
    and terminating pods are ignored. The test fails before anything is hit if no pod matches, or if a matching pod is
    not Ready or may never come back.

    Hitting all pods of a workload needs `--accept-outage`. Hitting only some of them must fit the workload's disruption
    budget.
    """
    return PodSelector(labels, namespace, takes_all=True)
