"""How Prometheus corroborates an experiment: its queries, their resolution, and disagreements with the prober."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec
import pytest

from evenkeel.base.profile import ErrorRatio
from evenkeel.chaos.checks.corroboration import errors, recovered
from evenkeel.chaos.checks.corroboration.corroborate import agreement, recovery
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.history.metrics import ErrorCounts, QueryPeriod, ReadyPods
from evenkeel.chaos.result import PrometheusObservation, RequestResult
from evenkeel.kube.clusters.cluster import ExternalUrls
from evenkeel.prometheus.series import Series

pytestmark = pytest.mark.integration(simulated=True)


INJECTED, HEALTHY, NOW = 100.0, 112.0, 120.0
WEB = Application("Deployment", "reference", "web")
RULE = ErrorRatio(name="application", failed="bad", all="every", target="app")


def query_period(up: Sequence[Series] = ()) -> QueryPeriod:
    """Return a query period with the injection at 100 s, a healthy cluster at 112 s and the query at 120 s."""
    return QueryPeriod(
        injected=INJECTED,
        healthy=HEALTHY,
        now=NOW,
        start=95.0,
        probed_until=NOW,
        up_series=up,
        clock_error_s=0.0,
    )


def scraped(value: Callable[[float], float], *, until: float = NOW, since: float = 90.0, **labels: str) -> Series:
    times = [since + n for n in range(int(until - since) + 1)]
    return Series(labels=labels, times=times, values=[value(t) for t in times])


def evaluate_targets(*up: Series) -> PrometheusObservation:
    return recovered.targets(query_period(up))


@pytest.mark.parametrize(("only_pods", "verdict"), [(True, "pass"), (False, "fail")])
def test_a_lost_node_is_no_effect_of_a_fault_on_pods(only_pods: bool, verdict: str) -> None:
    kubelet = scraped(lambda at: int(at < 103), job="kubelet", node="worker-1")
    assert recovered.targets(query_period([kubelet]), only_pods_of=[WEB] * only_pods).verdict == verdict


def test_target_recovery_is_timed_within_two_scrapes() -> None:
    observed = evaluate_targets(
        scraped(lambda _: 1, job="etcd", node="master-1"),
        scraped(lambda t: 0 if 103 <= t < 110 else 1, job="etcd", node="master-2"),
    )
    assert (observed.verdict, observed.first_failure_s, observed.recovered_s, observed.resolution_s) == (
        "pass",
        3.0,
        10.0,
        2.0,
    )
    assert "1 of 2 were down (etcd master-2)" in observed.message


def test_a_target_still_down_is_no_recovery() -> None:
    observed = evaluate_targets(scraped(lambda t: 1 if t < 103 else 0, job="kubelet", node="worker-1"))
    assert (observed.verdict, observed.recovered_s) == ("fail", None)
    assert "kubelet 0 of 1" in observed.message


def test_a_replaced_target_of_the_same_job_is_a_recovery() -> None:
    observed = evaluate_targets(
        scraped(lambda _: 1, job="app", pod="old", until=104),
        scraped(lambda _: 1, job="app", pod="new", since=108),
    )
    assert observed.verdict == "pass"


def test_a_target_that_was_down_before_is_not_waited_for() -> None:
    observed = evaluate_targets(scraped(lambda _: 0, job="broken"), scraped(lambda _: 1, job="etcd"))
    assert observed.verdict == "pass"


def test_targets_are_unknown_when_scraping_began_after_the_fault() -> None:
    assert evaluate_targets(scraped(lambda _: 1, since=105, job="etcd")).verdict == "unknown"


def test_one_failed_last_scrape_is_not_an_outage() -> None:
    assert evaluate_targets(scraped(lambda t: 0 if t == NOW else 1, job="apiserver")).verdict == "pass"


def test_targets_are_unknown_without_samples() -> None:
    assert evaluate_targets().verdict == "unknown"


def readiness(*counters: Series) -> PrometheusObservation:
    pods = ReadyPods(app=WEB, replicas=2, query="probes", series=counters, counts_probes=True)
    return recovered.readiness(query_period(), pods)


def evaluate_readiness(**counters: Callable[[float], float]) -> PrometheusObservation:
    """Evaluate readiness from each pod's counter of successful probes."""
    return readiness(*(scraped(value, pod=pod) for pod, value in counters.items()))


def test_readiness_drops_with_a_pod_and_recovers_with_its_replacement() -> None:
    observed = readiness(
        scraped(lambda t: t, pod="a"),
        scraped(lambda t: t, pod="b", until=101),
        scraped(lambda t: t - 107, pod="c", since=108),
    )
    assert observed.verdict == "pass"
    assert observed.first_failure_s is not None
    assert observed.recovered_s is not None
    assert 1 <= observed.first_failure_s <= 1 + 5 + 1
    assert 7 <= observed.recovered_s <= 10


def test_a_pod_that_does_not_come_back_is_no_recovery() -> None:
    assert evaluate_readiness(a=lambda t: t, b=lambda t: min(t, 101)).verdict == "fail"


def test_no_readiness_exported_is_not_applicable() -> None:
    assert readiness().verdict == "not-applicable"


def evaluate_errors(failed: Callable[[float], float], recent_total: float = 200) -> PrometheusObservation:
    counts = ErrorCounts(interval_s=1, failed=[scraped(failed)], total=800, window_s=5, recent_total=recent_total)
    return errors.evaluate(query_period(), RULE, counts)


def test_errors_that_end_with_the_fault_pass() -> None:
    observed = evaluate_errors(lambda t: 7 if t < 102 else 30)
    assert (observed.verdict, observed.first_failure_s, observed.recovered_s) == ("pass", 2.0, 2.0)
    assert "23 of 800 requests failed" in observed.message


def test_errors_that_continue_fail() -> None:
    assert evaluate_errors(lambda t: max(0, t - 101)).verdict == "fail"


def test_percentage_is_omitted_when_errors_exceed_the_request_count() -> None:
    observed = evaluate_errors(lambda t: max(0, t - 101) * 100, recent_total=50)
    assert observed.verdict == "fail"
    assert "1900 requests failed, seen" in observed.message
    assert "%" not in observed.message


def test_a_few_failures_under_the_threshold_are_allowed() -> None:
    assert evaluate_errors(lambda t: 1 if t >= 118 else 0).verdict == "pass"


def test_error_ratio_is_unknown_without_requests() -> None:
    assert evaluate_errors(lambda _: 0, recent_total=0).verdict == "unknown"


def observation(**fields: Any) -> PrometheusObservation:
    return PrometheusObservation(
        **{"name": "errors of the application", "query": "q", "verdict": "pass", "message": "m"} | fields
    )


def app_target(longest: float, failed: int) -> RequestResult:
    return RequestResult(
        name="app",
        kind="app",
        budget_s=1,
        verdict="pass",
        requests=900,
        failed=failed,
        longest_outage_s=longest,
        error_bar_s=0.05,
    )


def check_agreement(observed: PrometheusObservation, probed: RequestResult, healthy: float | None = 12.0) -> Any:
    return agreement([observed], {"errors of the application": "app"}, [probed], healthy)


def test_an_outage_that_prometheus_did_not_see_is_reported_with_both_figures() -> None:
    check = check_agreement(observation(resolution_s=2.0, message="0 of 800 requests failed"), app_target(3.2, 64))
    assert (check.verdict, check.affects_verdict) == ("unknown", False)
    assert "64 of 900 probes failed, longest outage 3.20 s" in check.message
    assert "0 of 800 requests failed" in check.message


def test_outage_below_the_scrape_resolution_is_not_a_disagreement() -> None:
    assert check_agreement(observation(resolution_s=2.0), app_target(1.9, 38)).verdict == "pass"


def test_errors_that_the_prober_did_not_see_are_reported() -> None:
    check = check_agreement(
        observation(resolution_s=2.0, first_failure_s=3.0, message="9 of 800 requests failed"), app_target(0, 0)
    )
    assert check.verdict == "unknown"
    assert "0 of 900 probes failed" in check.message


def test_recovery_later_in_prometheus_than_in_the_api_is_reported() -> None:
    check = agreement(
        [observation(name="readiness", recovered_s=20.0, first_failure_s=1.0, resolution_s=2.0)], {}, [], 12.0
    )
    assert check.verdict == "unknown"
    assert "+12.0 s" in check.message
    assert "+20.0 s ± 2.0" in check.message


def test_recovery_check_fails_on_a_failed_query_result_but_not_on_an_unknown_one() -> None:
    assert recovery([observation(verdict="fail"), observation()]).verdict == "fail"
    assert recovery([observation(verdict="unknown"), observation()]).verdict == "pass"
    inconclusive = recovery([observation(verdict="unknown")])
    assert (inconclusive.verdict, inconclusive.affects_verdict) == ("not-applicable", False)


@pytest.mark.parametrize(("named_by", "verdict"), [("option", "unknown"), ("policy", "unknown"), ("provider", "pass")])
def test_an_unreachable_prometheus_prevents_a_pass_if_the_user_named_it(
    settings: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, named_by: str, verdict: str
) -> None:
    urls = {"option": "", "policy": "", "provider": "", named_by: "http://127.0.0.1:1"}
    policy = tmp_path / "policy.yaml"
    policy.write_text(f"extends: kubeadm\ninside: []\nprometheus: {{url: '{urls['policy']}'}}\n")
    provided = ExternalUrls(prometheus=urls["provider"])
    monkeypatch.setattr(type(settings.open_cluster()), "external_urls", lambda _: provided)
    settings = msgspec.structs.replace(settings, profile="", policy=str(policy), prometheus_url=urls["option"])
    result = runner.run("pod-kill", settings)
    assert "no response from Prometheus at http://127.0.0.1:1" in result.corroboration.reason
    [check] = [check for check in result.checks if check.name == "prometheus-recovery"]
    assert (check.verdict, result.verdict) == ("unknown", verdict)


def test_the_pod_of_an_earlier_fault_need_not_come_back() -> None:
    assert (
        evaluate_targets(scraped(lambda _: 1, pod="new"), scraped(lambda _: 1, pod="old", until=97)).verdict == "pass"
    )
    assert evaluate_readiness(a=lambda t: t, b=lambda t: t, old=lambda t: min(t, 99)).verdict == "pass"


def test_a_sidecar_does_not_stand_in_for_a_missing_pod() -> None:
    ends = {"a": NOW, "b": 101}
    counters = [
        scraped(lambda t: t, pod=pod, container=name, until=ends[pod]) for pod in ends for name in ("app", "proxy")
    ]
    assert readiness(*counters).verdict == "fail"


@pytest.mark.parametrize(("pod", "verdict"), [("web-5d9c-x2k4p", "fail"), ("web-admin-7f6b-q8z2m", "pass")])
def test_a_fault_on_pods_is_not_blamed_for_a_neighbour_that_goes_down(pod: str, verdict: str) -> None:
    down = scraped(lambda at: int(at < 103), job="pods", namespace="reference", pod=pod)
    assert recovered.targets(query_period([down]), only_pods_of=[WEB]).verdict == verdict


def test_scrape_targets_alone_do_not_verify_that_pods_have_recovered() -> None:
    check = recovery([evaluate_targets(scraped(lambda _: 1, job="kubelet")), readiness()], only_pods=True)
    assert (check.verdict, check.affects_verdict) == ("not-applicable", False)


@pytest.mark.parametrize(("replicas", "verdict"), [(1, "pass"), (2, "fail")])
def test_a_removed_target_must_come_back_only_if_its_pod_is_wanted(replicas: int, verdict: str) -> None:
    up = [scraped(lambda _: 1, pod="web-a-kept"), scraped(lambda _: 1, pod="web-a-removed", until=105)]
    workload = ReadyPods(app=WEB, replicas=replicas, query="", series=(), counts_probes=True)
    assert recovered.targets(query_period(up), [workload]).verdict == verdict


@pytest.mark.parametrize(("instance", "verdict"), [("10.0.0.1:80", "pass"), ("10.0.0.2:80", "fail")])
def test_a_pod_that_was_scraped_twice_is_one_target(instance: str, verdict: str) -> None:
    of_pod = scraped(lambda _: 1, job="web", instance="10.0.0.1:80", pod="web-a-1")
    unnamed = scraped(lambda _: 1, job="web", instance=instance, until=105)
    assert recovered.targets(query_period([of_pod, unnamed]), only_pods_of=[WEB]).verdict == verdict


def test_a_pod_that_is_scraped_twice_does_not_replace_a_lost_one() -> None:
    kept = scraped(lambda _: 1, job="web", instance="10.0.0.1:80", pod="web-a-1")
    lost = scraped(lambda at: int(at < 103), job="web", instance="10.0.0.2:80", pod="web-a-2")
    again = scraped(lambda _: 1, job="web", instance="10.0.0.1:80", since=110)
    assert evaluate_targets(kept, lost, again).verdict == "fail"
