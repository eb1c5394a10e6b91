"""A change that a test makes itself, such as `helm upgrade`. Nothing is injected, and nothing is rolled back."""

from __future__ import annotations

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.application import Application, any_owns, api_path
from evenkeel.chaos.context.experiment_context import ExperimentContext, is_rolling_out
from evenkeel.chaos.faults.changes.edit import Manifest
from evenkeel.chaos.faults.fault import BlockEnd, Evidence, Fault, Timing, UnprovenError
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Steps, Until
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.cluster_history import ClusterHistory
from evenkeel.chaos.history.follower import MAX_SETTLING_S, Follower
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, allow
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.field_managers import AUTOSCALERS
from evenkeel.kube.merging import without
from evenkeel.kube.rest import RestError

POLL_S = 0.5


class ObservedChange(Fault):
    """Watches the application's pods while the test changes the application.

    An instance runs once, and the caller must `close` it.
    """

    title = "observe a change"
    variants = {"application": "the application that the test changes"}
    is_injected = False
    requirements = Requirements(permissions=allow("list", "pods", "", APP_NAMESPACE))
    timing = Timing(observe_s=(0, MAX_SETTLING_S), healthy_within_s=60)

    def __init__(self) -> None:
        self.id = "observe"
        self.finish = self._finish
        self.observers = (Steps(self._steps), Until(self._is_over))
        self._follower: Follower | None = None
        self._before: dict[Application, Manifest] = {}
        self._began = 0.0

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        app = context.applications[0]
        return Victim(app.kind, app.name, app.namespace)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        apps = context.applications
        self._before = {app: context.rest.get(api_path(app), Manifest) for app in apps}
        members = {_key(app): any_owns(context.rest, [app]) for app in apps}
        self._follower = Follower(context.rest, ClusterHistory(members), nodes=not context.cluster.confined_to)
        self._follower.start()
        self._began = clock.now()

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Return True, so that the block can begin. The change comes later, and `finish` checks that it happened."""
        return True

    def _finish(self, context: ExperimentContext, victim: Victim, end: BlockEnd) -> None:
        """Wait until the test's change has reached the pods and has finished. An operator may delay its start.

        Raises `UnprovenError` if no pod was changed, and `ClusterError` if the change does not finish in time.
        """
        since = clock.now()
        unfinished = ""
        for _ in attempts(end.timeout_s, POLL_S):
            end.check()
            if unfinished := self._unfinished(context, since):
                continue
            if any(self._was_changed(context, app, end.next_fault) for app in context.applications):
                return
            if clock.now() > since + self.timing.verify_timeout_s:
                break
        if unfinished:
            raise ClusterError(f"timed out after {end.timeout_s:g} s waiting for the end of the change: {unfinished}")
        raise UnprovenError(
            f"the test changed no pod of {victim} (faults and autoscaling do not count); "
            "check that the change is not in place already, and that it concerns this application"
        )

    def close(self) -> None:
        if self._follower is not None:
            self._follower.stop()

    def _was_changed(self, context: ExperimentContext, app: Application, next_fault: float) -> bool:
        """Return whether the pods of `app` have changed in a way that no fault or autoscaler explains.

        Pods that stop being Ready from the time `next_fault` on belong to that later fault.
        """
        assert self._follower is not None
        with self._follower.lock:
            history = self._follower.history
            losses = [loss for loss in history.losses if loss.service == _key(app) and loss.began.at < next_fault]
        before, now = self._before[app], context.rest.get(api_path(app), Manifest)
        if _may_have_been_autoscaled(before, now):
            # Ignore what scaling explains: the replica count, and pods deleted without a rollout or an eviction.
            losses = [loss for loss in losses if loss.superseded or loss.evicted or not loss.deleted]
            before, now = (without(manifest, [("spec", "replicas")]) for manifest in (before, now))
        if losses and not context.is_hit_by_others(app):
            return True
        # A spec that still differs was changed by the test, because the rollback of a fault restores the spec.
        return history.pods_changed > self._began and now.get("spec") != before.get("spec")

    def _unfinished(self, context: ExperimentContext, since: float) -> str:
        """Return why the change is still in progress, or an empty string if the pods have settled."""
        assert self._follower is not None
        try:
            for app in context.applications:
                if is_rolling_out(context.about(app).workload()):
                    return f"{app} has not finished its rollout"
        except RestError as error:
            return str(error)
        # An enclosing fault can keep a pod from terminating.
        hit = [_key(app) for app in context.applications if context.is_hit_by_others(app)]
        return "" if self._follower.is_settled(since, ignoring=hit) else "pods are still starting or terminating"

    def _is_over(self, observation: Observation) -> bool:
        has_begun = self._follower is not None and self._follower.history.pods_changed > self._began
        return has_begun and not self._unfinished(observation.context, self._began)

    def _steps(self, observation: Observation) -> list[RecoveryStep]:
        if self._follower is None:
            return []
        with self._follower.lock:
            history = self._follower.history
            steps = [RecoveryStep("acted", at, "changed", text) for at, text in history.news if at > self._began]
            if history.pods_changed > self._began and not history.unsettled():
                steps.append(
                    RecoveryStep("recovered", history.pods_changed, "settled", "no pod is starting or terminating")
                )
        return steps


def _key(app: Application) -> str:
    return f"{app.namespace}/{app.name}"


def _may_have_been_autoscaled(before: Manifest, now: Manifest) -> bool:
    """Return whether a workload's spec was written, and an autoscaler was the last to set its replicas.

    Source: Kubernetes documentation, "Server-Side Apply", on field management.
    """
    entries = now["metadata"].get("managedFields", ())
    scalers = {entry.get("manager") for entry in entries if entry.get("subresource") == "scale"}
    was_written = now["metadata"].get("generation") != before["metadata"].get("generation")
    return was_written and not AUTOSCALERS.isdisjoint(scalers)
