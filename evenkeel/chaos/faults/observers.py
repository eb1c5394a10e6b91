"""The observers that a fault can list in `Fault.observers`, and the functions by which the runner uses them.

Every experiment polls the application, nodes, Leases and control-plane pods, and probes the API server and the
application. Observers add to that.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.history.observer import Poller
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.recovery_step import RecoveryStep


@dataclass(frozen=True)
class Poll:
    """An observer that adds a poller to the experiment's default ones. Its changes go into the `Observation`."""

    create_poller: Callable[[ExperimentContext], Poller | None]  # None if this experiment needs none


@dataclass(frozen=True)
class Send:
    """An observer that adds probes to the experiment's default ones."""

    create_probes: Callable[[ExperimentContext], Sequence[Probe]]


@dataclass(frozen=True)
class Write:
    """An observer that writes to a database or queue, which must keep every write that it acknowledges.

    `find_url` returns an empty string if there is no such system. The user's `--data` option takes precedence.
    """

    find_url: Callable[[ExperimentContext], str]


@dataclass(frozen=True)
class Steps:
    """An observer that derives recovery steps from the observed changes, including required steps not yet seen."""

    find: Callable[[Observation], list[RecoveryStep]]


@dataclass(frozen=True)
class Until:
    """An observer that keeps the fault in place until `condition` holds, or until the observation times out."""

    condition: Callable[[Observation], bool]


FaultObserver = Poll | Send | Write | Steps | Until


def pollers(observers: Sequence[FaultObserver], context: ExperimentContext) -> list[Poller]:
    created = [observer.create_poller(context) for observer in observers if isinstance(observer, Poll)]
    return [poller for poller in created if poller is not None]


def further_probes(observers: Sequence[FaultObserver], context: ExperimentContext) -> list[Probe]:
    senders = [observer for observer in observers if isinstance(observer, Send)]
    return [probe for sender in senders for probe in sender.create_probes(context)]


def write_url(observers: Sequence[FaultObserver], context: ExperimentContext) -> str:
    return next((observer.find_url(context) for observer in observers if isinstance(observer, Write)), "")


def recovery_steps(observers: Sequence[FaultObserver], observation: Observation) -> list[RecoveryStep]:
    return [step for observer in observers if isinstance(observer, Steps) for step in observer.find(observation)]


def has_recovered(observers: Sequence[FaultObserver], observation: Observation) -> bool:
    """Return whether every `Until` condition holds and every required step was seen, so the rollback may begin."""
    if not all(observer.condition(observation) for observer in observers if isinstance(observer, Until)):
        return False
    # Only a required step names a poller.
    return all(step.at is not None for step in recovery_steps(observers, observation) if step.poller)
