"""Finds advice: design choices that a fault has revealed, but that harm no request beyond the fault itself."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from evenkeel.base.result.plan import Invariant, Stage
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.chaos.clients.probes.probes import HANG_S
from evenkeel.chaos.history.pod_lives import PodLife
from evenkeel.chaos.history.sample import ERRORS, ProbeOutcome
from evenkeel.chaos.prove.judge import needs
from evenkeel.chaos.prove.judge.replacement import Replacement
from evenkeel.chaos.prove.judge.scene import Scene, summary
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan.durations import PROPAGATION_S
from evenkeel.chaos.prove.plan.model import Application, ServiceCall
from evenkeel.report.wording import count

SLOW_START = 2  # a pod that needs over this many times its usual start counts as unable to start


def of_scene(scene: Scene, violations: Collection[Occurrence]) -> Iterator[Occurrence]:
    if scene.trial.fault.kind is Stage.AWAY_AT_START:
        yield from _coupled_start(scene)
    elif scene.trial.fault.kind is Stage.BLACKHOLE:
        yield from _long_timeout(scene)
        if not any(violation.weakness.invariant is Invariant.ISOLATION for violation in violations):
            yield from _undeclared_dependency(scene)
    elif scene.trial.fault.procedure.is_planned and not any(violation.weakness.was_killed for violation in violations):
        yield from _killed_at_shutdown(scene)


def _killed_at_shutdown(scene: Scene) -> Iterator[Occurrence]:
    """A kill that has cut nothing visible is only advice: it may have hit a sidecar, or a program without work."""
    if evidence := Replacement(scene.trial, scene.service).describe_kills():
        yield scene.occurrence(None, Kind.KILLED_AT_SHUTDOWN, evidence)


def _long_timeout(scene: Scene) -> Iterator[Occurrence]:
    trial, caller = scene.trial, scene.service
    # If the caller gets no real requests, a hang shows only in the services that call the caller.
    is_visible = any(requests.may_be_real for requests in trial.of([caller]))
    witnesses = [caller] if is_visible else sorted(scene.application.callers_of(caller))
    # Ignore requests from shortly before a pod of the caller turned unready, restarted or was deleted. That may explain
    # their hang instead.
    until = scene.first_trouble(caller) - PROPAGATION_S
    if requests := next(filter(None, (needs.hanging(trial, witness, until) for witness in witnesses)), None):
        evidence = f"{requests.label} got no response within {HANG_S:g} s"
        yield scene.occurrence(None, Kind.MISSING_TIMEOUT, evidence, requests, error=ERRORS[ProbeOutcome.TIMEOUT])


def _undeclared_dependency(scene: Scene) -> Iterator[Occurrence]:
    if not scene.application.call(scene.test).expected and (requests := needs.needing(scene)):
        yield scene.occurrence(None, Kind.HIDDEN_DEPENDENCY, summary(scene.trial, requests), requests)


def _coupled_start(scene: Scene) -> Iterator[Occurrence]:
    """Yield advice if a new pod could not start without a dependency, although running pods serve without it."""
    trial, call = scene.trial, scene.application.call(scene.test)
    new_pods = started_without(trial, scene.application, call)
    if not (call.serves and new_pods):
        return
    pod = new_pods[0]
    became_ready_after_fault = bool(pod.ready) and pod.ready[0] > trial.lifted
    if not became_ready_after_fault:
        return
    crashes = sum(at < pod.ready[0] for at in pod.restarts)
    how = f"exited {count(crashes, 'time')} with code {pod.exit_code}" if crashes else "was not Ready"
    evidence = (
        f"a new pod {how} in {trial.lifted - pod.created:.0f} s, and started once the dependency was back; "
        f"running pods serve {call.serves} without it"
    )
    yield scene.occurrence(None, Kind.COUPLED_START, evidence)


def started_without(trial: Trial, application: Application, call: ServiceCall) -> list[PodLife]:
    """Return the caller's new pods that were created early enough to show how they start without the dependency."""
    needed_s = SLOW_START * application.services[call.caller].start_s if call.serves else 0.0
    return [pod for pod in trial.new_pods(call.caller) if pod.created + needed_s < trial.lifted]
