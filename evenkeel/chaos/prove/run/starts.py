"""Waits for young pods, so that a planned fault meets the conditions under which its weaknesses show."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.context import container_starts
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.prove.plan import durations
from evenkeel.chaos.prove.plan.model import Application, PlannedFault
from evenkeel.kube.rest import RestError

NOT_STARTED = "no new pod has started; see the Events of the Pending pods"


def await_liveness_probes(
    context: ExperimentContext, application: Application, fault: PlannedFault, remaining_s: float
) -> str:
    """Wait until the liveness probes of the fault's callers have begun. Return why that is impossible, if it is.

    An earlier fault of the plan may just have replaced their pods.
    """
    if not durations.meets_liveness_probes(fault.kind):
        return ""
    apps = {application.services[test.service].app for test in fault.tests}
    try:
        pods = [pod for app in apps for pod in context.about(app).app_pods()]
    except RestError as error:
        return f"its pods can't be read: {error}"
    delay_s = container_starts.until_liveness_probes_s(pods, clock.unix_time())
    if delay_s > max(0.0, remaining_s):
        return f"a liveness probe begins only in {delay_s:.0f} s; give the run more time"
    container_starts.wait_out(delay_s)
    return ""


def await_new_pods(run: ExperimentRun) -> bool:
    """Wait until the victims' replacements have started, and count the time for their recovery only from then on.

    If they don't start, record that in `run`, and return False.
    """
    timeout_s = container_starts.START_TIMEOUT_S
    if not container_starts.await_replacements(run.context, run.victim.uids, timeout_s, run.monitor.check):
        run.problems.append(NOT_STARTED)
        run.cut_short = True
        return False
    shortest_s, longest_s = run.experiment.observe_s
    waited_s = clock.now() - run.times.injection_finished
    run.experiment = replace(run.experiment, observe_s=(shortest_s, longest_s + waited_s))
    return True
