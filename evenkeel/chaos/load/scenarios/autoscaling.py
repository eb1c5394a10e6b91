"""ELA-01 and ELA-02: the autoscaler scales a service up under load and down again after it.

In the schedule of the traffic, `warm`, `hold` and `cool` are the seconds before, at and after the peak rate.
"""

from __future__ import annotations

from contextlib import suppress
from itertools import pairwise
from urllib.parse import urlsplit

from msgspec.structs import replace

from evenkeel.audit.waivers import today
from evenkeel.base.profile.acceptance import accepted_by
from evenkeel.base.result.plan import Weakness, WeaknessKind
from evenkeel.base.timing import clock
from evenkeel.chaos.load import own_service, scale_down_window, scaling_confirmation
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.recording import END_OF_TIME, LoadRecording
from evenkeel.chaos.load.sampler import SampledDeployment
from evenkeel.chaos.load.scaling_objectives import read_settings, total_s
from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT, PROBES_VARIANT, LoadScenario
from evenkeel.chaos.load.surge import FAILED_BELOW_TARGET, SETTLED_S, WARMUP_S, Surge, has_settled
from evenkeel.chaos.load.traffic import LoadTraffic, RunningTraffic
from evenkeel.chaos.result import FAIL, Verdict
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import resource_path

MIN_REPLICAS = 2  # minReplicas in fixtures/applications/scaler
STABILIZATION_WINDOW_S = 10  # the autoscaler's scale-down stabilization window
# The first two pods get the whole peak until the autoscaler acts, so it must fit within their CPU limits. Beyond those,
# requests queue until the readiness probes time out too, and the autoscaler ignores pods that are not Ready.
# One request must also fit into one period of the CPU quota, or throttling decides its latency however many pods run.
POD_CPU_LIMIT = "300m"
POD_CPU_REQUEST_MILLICORES = 12  # the autoscaler's target is several times the CPU that a pod's probes use
IDLE_TIMEOUT_S = 60.0
WORK_PER_REQUEST = 6  # see loadtests/users/cpu.py
MAX_REPLICAS = 4  # more pods that start together slow down those that serve, where the nodes share two CPUs
BASE_RATE = 1.0  # requests a second
PEAK_RATE = 10.0
LATENCY_TARGET_S = 0.5  # the limit of p95 latency
SAMPLING_LAG_S = 3.0  # a change of the pods may be sampled this long after the first request that it fails
POD_TRANSITION_S = 60.0  # for how long a pod that starts or stops may explain failed requests
# For the user's own service, whose autoscaler probably has the default stabilization window of 300 s.
OWN_SERVICE_BASE_RATE = 20.0
OWN_SERVICE_PEAK_RATE = 100.0
OWN_SERVICE_WARMUP_S = 20.0
OWN_SERVICE_PEAK_DURATION_S = 240.0
OWN_SERVICE_COOLDOWN_S = 420.0


class Autoscaling(LoadScenario):
    name = "autoscaling"
    title = "A service scales up under CPU load and down after it"
    controls = ("ELA-01", "ELA-02")
    variants = {
        "reference": "pods with CPU requests, an autoscaler that scales up at once and down after 10 s",
        "no-requests": "pods without CPU requests: the autoscaler can't compute their utilization",
        OWN_SERVICE_VARIANT: "your service and its autoscaler, at --app-url or as in the policy: loaded, not changed",
        PROBES_VARIANT: "the same with more and more users of the policy's `probes` or of your locustfile",
        "hasty": "an autoscaler without a stabilization window under a load that rises and falls",
    }
    estimated_duration_s = 175
    accepts_rates = True

    def run(self, context: LoadContext) -> None:
        service, peak_start = _surge(context) if context.variant == PROBES_VARIANT else _follow_schedule(context)
        context.mark("ended", "the observation ends")
        scaling_confirmation.wait_for_removed_pods(context, service)
        scaling_confirmation.record(context, service, peak_start)

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        peak_start, _ = recording.span
        peak_end = peak_start + recording.values["hold_s"]
        peak = recording.service.samples_between(peak_start, peak_end)
        sizes = [sample.desired_replicas or 0 for sample in peak] or [0]
        _evaluate_scale_up(recording, peak_end, sizes, evaluation)
        evaluation.control = "ELA-02"
        _evaluate_scale_down(recording, peak_end, sizes[-1], evaluation)


def _surge(context: LoadContext) -> tuple[SampledDeployment, float]:
    service = _watch_own_service(context)
    latency_target_s = Evaluation("ELA-01", context.profile.budgets).limit("latency-target", LATENCY_TARGET_S)
    return service, Surge(context, service, latency_target_s).run()


def _follow_schedule(context: LoadContext) -> tuple[SampledDeployment, float]:
    service, locust = _start(context)
    traffic = locust.traffic
    context.values["hold_s"] = traffic.hold
    context.report(f"sending {traffic.base:g} requests a second to {service}")
    context.wait(
        "the load is at its peak",
        lambda: any(second.planned_requests >= traffic.peak for second in locust.seconds()),
        60,
        1.0,
    )
    peak_start = next(float(second.t) for second in locust.seconds() if second.planned_requests >= traffic.peak)
    context.mark("load", f"{traffic.peak:g} requests a second instead of {traffic.base:g}", at=peak_start)
    samples = context.samplers[service.deployment].samples
    # "least" is the `minReplicas` of the user's own autoscaler.
    minimum = int(context.values.get("least", MIN_REPLICAS))

    def has_ended() -> bool:
        rate = traffic.peak if clock.now() < peak_start + traffic.hold else traffic.base
        context.report(f"sending {rate:g} requests a second to {service}")
        return has_settled(samples, peak_start + traffic.hold, minimum)

    locust.wait(until=has_ended)
    return service, peak_start


def _start(context: LoadContext) -> tuple[SampledDeployment, RunningTraffic]:
    if context.variant == OWN_SERVICE_VARIANT:
        service = _watch_own_service(context)
        traffic = _own_traffic(context, service)
    else:
        service, traffic = _deploy_service(context)
    if context.rates is not None:
        base, peak = context.rates
        traffic = replace(traffic, base=float(base), peak=float(peak))
    return service, context.start_traffic(service.deployment, traffic)


def _deploy_service(context: LoadContext) -> tuple[SampledDeployment, LoadTraffic]:
    """Deploy a service with an autoscaler, and return it with traffic that lasts as long as its objectives need.

    The peak lasts as long as a healthy autoscaler may take to get new pods Ready. The low rate after it lasts as long
    as the autoscaler may take to remove them again.
    """
    deployment, service = context.manifest()
    container = deployment["spec"]["template"]["spec"]["containers"][0]
    container["resources"]["requests"]["cpu"] = f"{POD_CPU_REQUEST_MILLICORES}m"
    container["resources"]["limits"]["cpu"] = POD_CPU_LIMIT
    if context.variant == "no-requests":
        container["resources"] = {}
    (scaler,) = context.manifest("scaler", window=0 if context.variant == "hasty" else STABILIZATION_WINDOW_S)
    # Forbid scaling until the pods are idle, because the autoscaler would take the CPU of their start for load.
    scaler["spec"]["maxReplicas"] = MIN_REPLICAS
    sampled_service = context.deploy(deployment, service, scaler, scaler="subject")
    target_percent = scaler["spec"]["metrics"][0]["resource"]["target"]["averageUtilization"]
    _wait_until_idle(context, sampled_service, target_cores=POD_CPU_REQUEST_MILLICORES / 1000 * target_percent / 100)
    scaler["spec"]["maxReplicas"] = MAX_REPLICAS
    context.apply(scaler)
    scaling = context.scaling = read_settings(context.rest, sampled_service)
    traffic = LoadTraffic(
        user="cpu",
        shape="step",
        host=context.node_port_url(),
        peak=PEAK_RATE,
        base=BASE_RATE,
        per_user=BASE_RATE,
        parameters={"work": WORK_PER_REQUEST},
        warm=WARMUP_S,
        hold=total_s(scaling.until_ready()),
        cool=total_s(scaling.until_decision(scaling.down, steps=MAX_REPLICAS - MIN_REPLICAS)) + SETTLED_S,
    )
    if context.variant == "hasty":
        traffic = replace(traffic, shape="sawtooth", hold=120)
    return sampled_service, traffic


def _wait_until_idle(context: LoadContext, service: SampledDeployment, target_cores: float) -> None:
    samples = context.samplers[service.deployment].samples

    def is_idle() -> bool:
        return sum(pod.cpu is not None and pod.cpu < target_cores for pod in samples[-1].pods) == MIN_REPLICAS

    with suppress(LoadTestError):  # without metrics, the test shows that the autoscaler does not react
        context.wait(f"{service} is idle", is_idle, IDLE_TIMEOUT_S, every_s=0.5)


def _evaluate_scale_up(recording: LoadRecording, peak_end: float, sizes: list[int], evaluation: Evaluation) -> None:
    """Add the figures of scaling up, between the start and the end of the peak load.

    `sizes` has the desired number of replicas in each sample of the peak.
    """
    track = recording.service
    scaling = recording.scaling
    peak_start, _ = recording.span
    before = track.samples_between(end=peak_start)
    final = sizes[-1]
    initial = before[-1].total if before else MIN_REPLICAS
    decided_at = track.first_time(peak_start, lambda sample: (sample.hpa_desired_replicas or 0) > initial)
    event = "the autoscaler asked for more pods"
    evaluation.add_duration("decision", event, peak_start, decided_at, scaling.until_decision(scaling.up), "detected")
    first_ready_at = track.first_time(peak_start, lambda sample: sample.ready > initial)
    event = "a new pod was Ready"
    evaluation.add_duration("first-pod-ready", event, peak_start, first_ready_at, scaling.until_ready(), "acted")
    # Pods that were Ready only for a moment added no capacity.
    short_at = [sample.at for sample in track.samples_between(peak_start, peak_end) if sample.ready < final]
    all_ready_at = track.first_time(max(short_at, default=peak_start), lambda sample: sample.ready >= final > initial)
    until_all_ready = scaling.until_ready(len(track.scaling_steps(peak_start, peak_end)))
    evaluation.add_duration("enough-pods", f"all {final} pods were Ready", peak_start, all_ready_at, until_all_ready)
    target = evaluation.latency_target_s = evaluation.limit("latency-target", LATENCY_TARGET_S)
    recovered_at = None if all_ready_at is None else track.latency_recovery_time(peak_start, peak_end, target)
    event = f"p95 was within {target:g} s for the rest of the peak"
    evaluation.add_duration("latency-back", event, peak_start, recovered_at, until_all_ready)
    evaluation.add_errors("error-ratio", track, peak_start, peak_end, prefix="while it scaled up: ", ratio=True)
    _waive_accepted_errors(recording, evaluation, peak_start, peak_end)
    if (failed := recording.values.get(FAILED_BELOW_TARGET)) is not None:
        evaluation.add_figure(FAILED_BELOW_TARGET, f"{failed:g} requests failed below the CPU target", failed, 0)
    description = f"at most {max(sizes)} pods were asked for, and {final} in the end"
    evaluation.add_figure("overshoot", description, max(sizes) - final, 2, unit="pods")
    scaling_confirmation.evaluate(recording, evaluation, "up")


def _evaluate_scale_down(recording: LoadRecording, peak_end: float, peak_size: int, evaluation: Evaluation) -> None:
    """Add the figures of scaling down from `peak_size` replicas, after the end of the peak load.

    The service must return to its minimum in time, without too many failed requests, and without growing again. The
    sample service must also wait for its stabilization window first. If the test has shortened that window to save
    time, the skipped seconds are added to the measured time.
    """
    track = recording.service
    peak_start, ended = recording.span
    min_replicas = int(recording.values.get("least", MIN_REPLICAS))
    if peak_size <= min_replicas:
        evaluation.add_figure("shrunk", "it did not scale up, so it could not scale down", None, 0)
        return
    shrunk_at = track.first_time(peak_end + 1, lambda sample: sample.desired_replicas == sample.total == min_replicas)
    # If it is not yet at its minimum, one more step is due.
    steps = len(track.scaling_steps(peak_end)) + (shrunk_at is None)
    waits = recording.scaling.until_decision(recording.scaling.down, steps)
    if skipped_s := recording.values.get(scale_down_window.SKIPPED, 0):
        window_s = recording.scaling.down.stabilization_window_s
        description = (
            f"the scale-down window was {window_s - skipped_s:g} s instead of {window_s:g} s after the peak, "
            f"and the time to scale down is judged with the other {skipped_s:g} s added"
        )
        evaluation.add_figure(scale_down_window.SKIPPED, description, skipped_s, unit="s")
    if shrunk_at is None and ended - peak_end + skipped_s < evaluation.limit("shrunk", total_s(waits)):
        description = f"the observation ended {ended - peak_end:.0f} s after the load, before it had to scale down"
        evaluation.add_figure("shrunk", description, None, total_s(waits), unit="s")
    else:
        event = f"{'with its real window, it would be' if skipped_s else 'it was'} back at {min_replicas} pods"
        evaluation.add_duration("shrunk", event, peak_end - skipped_s, shrunk_at, waits)
        scaling_confirmation.evaluate(recording, evaluation, "down")
    evaluation.add_errors("error-ratio", track, peak_end, prefix="while it scaled down: ", ratio=True)
    _waive_accepted_errors(recording, evaluation, peak_end)
    turns = track.direction_changes(peak_start)
    evaluation.add_figure("turns", f"the number of replicas changed direction {turns} time(s)", turns, 1)
    decided_at = track.first_time(peak_end + 1, lambda sample: (sample.desired_replicas or peak_size) < peak_size)
    if decided_at is not None and "least" not in recording.values:  # the user's own window may be shorter
        waited = round(decided_at - peak_end, 2)
        description = f"it began to scale down {waited:.1f} s after the load had ended"
        evaluation.add_figure("window-kept", description, waited, STABILIZATION_WINDOW_S - 1, unit="s", at_least=True)


def _waive_accepted_errors(
    recording: LoadRecording, evaluation: Evaluation, start: float, end: float = END_OF_TIME
) -> None:
    """Waive the figure that was added last if weaknesses that the policy accepts explain all its failed requests.

    The weaknesses are pods that become Ready too early, and pods that cut off requests at shutdown.
    """
    track = recording.service
    steps = list(pairwise(track.samples_between(recording.span[0])))
    times = {
        WeaknessKind.READY_TOO_EARLY: [new.at for old, new in steps if new.ready > old.ready],
        WeaknessKind.CUT_AT_SHUTDOWN: [
            new.at for old, new in steps if (new.desired_replicas or 0) < (old.desired_replicas or 0)
        ],
    }
    # `_watch_own_service` has added a key to `values` for each of these weaknesses that the policy accepts.
    accepted = [cause for cause in times if cause in recording.values]
    changes = [at for cause in accepted for at in times[cause]]
    failures = [second.t for second in track.seconds_between(start, end) if second.failed]
    is_explained = all(
        any(-SAMPLING_LAG_S <= failed_at - changed_at <= POD_TRANSITION_S for changed_at in changes)
        for failed_at in failures
    )
    if is_explained and (errors := evaluation.figures[-1]).verdict == FAIL:
        reason = f"accepted as {' or '.join(accepted)}"
        evaluation.figures[-1] = replace(errors, budget=None, verdict=Verdict.WAIVED, why=reason)


def _watch_own_service(context: LoadContext) -> SampledDeployment:
    """Start sampling the user's own service and its HorizontalPodAutoscaler, and return it.

    For the evaluation, this records in `context.values` the autoscaler's `minReplicas` as "least", and which of two
    weaknesses the policy accepts for this service.

    Raises:
        LoadTestError: No HorizontalPodAutoscaler targets the Deployment.
        RestError: An API request failed.
    """
    app = context.settings.applications[0]
    path = resource_path("autoscaling/v2/horizontalpodautoscalers", app.namespace)
    for scaler in context.rest.items(path, HorizontalPodAutoscaler):
        target = scaler.spec.scale_target_ref
        if (target.kind, target.name) == ("Deployment", app.name):
            break
    else:
        raise LoadTestError(f"no HorizontalPodAutoscaler in {app.namespace} scales {app.name}: create one first")
    context.values["least"] = scaler.min_replicas
    service = SampledDeployment(namespace=app.namespace, deployment=app.name, scaler=scaler.name)
    context.scaling = read_settings(context.rest, service)
    deployment = context.rest.get(service.deployment_path, Deployment)
    for cause in (WeaknessKind.READY_TOO_EARLY, WeaknessKind.CUT_AT_SHUTDOWN):
        weakness = Weakness(cause, str(service), "", "", deployment.reference)
        if accepted_by(context.profile, weakness, deployment.labels, today(), context.settings.environment):
            context.values[cause.value] = 1
    context.watch(service, every_s=1.0)
    return service


def _own_traffic(context: LoadContext, service: SampledDeployment) -> LoadTraffic:
    schedule = LoadTraffic(
        shape="step",
        host="",
        peak=OWN_SERVICE_PEAK_RATE,
        base=OWN_SERVICE_BASE_RATE,
        warm=OWN_SERVICE_WARMUP_S,
        hold=OWN_SERVICE_PEAK_DURATION_S,
        cool=OWN_SERVICE_COOLDOWN_S,
    )
    if not context.settings.app_url:
        requests = own_service.from_policy(context, context.rest.get(service.deployment_path, Deployment))
        return replace(schedule, user=requests.user, host=requests.host, parameters=requests.parameters)
    url = urlsplit(context.settings.app_url)
    path = (url.path or "/") + (url.query and f"?{url.query}")
    return replace(schedule, host=f"{url.scheme}://{url.netloc}", parameters={"path": path})
