"""Victims by label. This does not import the engine, because markers use it also without disruption."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class PodSelector:
    """A value for `on`, from `one_pod` or `all_pods`. Each fault that gets it looks for its pods anew."""

    labels: str
    namespace: str | None
    takes_all: bool

    def __post_init__(self) -> None:
        if not self.labels or not self.labels.strip():  # an empty one would match every pod
            raise ValueError(f"{self.labels!r} is no label selector: write one as for `kubectl -l`, such as 'app=web'")


def one_pod(labels: str, *, namespace: str | None = None) -> PodSelector:
    """Select the first Ready pod with these labels, by name, that no enclosing fault has hit.

    It may belong to any controller, including a custom resource. If the fault has an `app`, only its pods count.
    A pod that may never come back is not chosen: one without a controller, or whose `restartPolicy` is not `Always`.
    The test fails if no pod is left, or if the chosen one has lost the labels when the fault starts.

    Args:
        labels: A label selector as for `kubectl -l`, such as "app=db,role=primary".
        namespace: The only namespace that is searched. The default is that of a named pod in `Chaos.fault`.

    Raises:
        ValueError: `labels` is empty.
    """
    return PodSelector(labels, namespace, takes_all=False)


def all_pods(labels: str, *, namespace: str | None = None) -> PodSelector:
    """Select all pods with these labels, for `pod-kill` or `container-kill`. The arguments are those of `one_pod`.

    They are hit at once, and may have several owners, each of which must recover. Finished and terminating pods don't
    count. The test fails before anything is hit if no pod matches, or if one is not Ready or may never come back.
    Hitting all pods of a workload needs `--accept-outage`, and hitting some of them must fit its disruption budget.
    """
    return PodSelector(labels, namespace, takes_all=True)
