"""Alertmanager sends notifications even when one of its members is killed."""

from __future__ import annotations

import time
from urllib.parse import quote

import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.kube.objects.pod import Pod
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.alertmanager import leader
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="platform")]

PEER_TIMEOUT_S = 5.0  # `--cluster.peer-timeout` in alertmanager.yaml
NOTIFIED_S = 60.0
DETECTION_TIMEOUT_S = 120.0


def test_alert_is_sent_once_when_the_notifying_member_is_killed(lab: Lab) -> None:
    """Each member gets the alert, as from Prometheus. The first one is killed before it has sent the notification."""
    with installed_system(lab, "alertmanager") as access:
        pods, first = access.pods("alertmanager"), leader(access)
        for pod in pods:
            access.rest.post(f"{path(pod)}:9093/proxy/api/v2/alerts", [{"labels": {"alertname": "Lost"}}])
        access.rest.delete(next(path(pod) for pod in pods if pod.name == first), body={"gracePeriodSeconds": 0})
        for _ in attempts(NOTIFIED_S, every_s=1.0):
            if notified(access):
                break
        time.sleep(len(pods) * PEER_TIMEOUT_S)  # so that each of the others has had its turn as well
        assert notified(access) == ["notified of Lost"]


def test_prometheus_failure_is_detected_by_its_peer_and_alerted_once(lab: Lab) -> None:
    with installed_system(lab, "alertmanager"), installed_system(lab, "prometheus") as access:
        readiness.wait_for("both Prometheus to see all members", lambda: scrape_problems(access), DETECTION_TIMEOUT_S)
        access.rest.delete(path(access.pods("prometheus")[0]), body={"gracePeriodSeconds": 0})
        for _ in attempts(NOTIFIED_S, every_s=1.0):
            if notified(access):
                break
        readiness.wait_for("the killed Prometheus", lambda: scrape_problems(access), DETECTION_TIMEOUT_S)
        time.sleep(3 * PEER_TIMEOUT_S)  # so that each member of Alertmanager has had its turn
        assert notified(access) == ["notified of MemberLost"]


def scrape_problems(access: SystemAccess) -> list[str]:
    """Return nothing once both Prometheus replicas have scraped all five targets for 20 s."""
    query = quote('min_over_time(sum(up{job="members"})[20s:1s])')
    responses = access.pod_responses(access.pods("prometheus"), 9090, f"api/v1/query?query={query}")
    seen = [answer["data"]["result"] for answer in responses]
    return [] if [one and one[0]["value"][1] for one in seen] == ["5", "5"] else [f"they see {seen}"]


def notified(access: SystemAccess) -> list[str]:
    """Return the notifications that the pager pods have logged."""
    logs = [access.rest.request("GET", f"{path(pod)}/log").decode() for pod in access.pods("pager")]
    return [line for log in logs for line in log.splitlines() if line.startswith("notified")]


def path(pod: Pod) -> str:
    return f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}"
