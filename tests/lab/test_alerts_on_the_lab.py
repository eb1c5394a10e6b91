"""Alertmanager notifies although a member is killed."""

from __future__ import annotations

import time
from urllib.parse import quote

import pytest

from evenkeel.kube.objects.pod import Pod
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.alertmanager import leader
from evenkeel.lab.systems.system import Place
from evenkeel.timing.waiting import attempts
from tests.lab.added import added

pytestmark = [pytest.mark.lab, pytest.mark.nightly]

TURN_S = 5.0  # `--cluster.peer-timeout` in alertmanager.yaml
NOTIFIED_S = 60.0
SEEN_S = 120.0


def test_an_alert_is_notified_once_although_the_member_whose_turn_it_is_is_killed(lab: Lab) -> None:
    """Each member gets the alert, as from Prometheus. The first one is killed before it has sent the notification."""
    with added(lab, "alertmanager") as place:
        pods, first = place.pods("alertmanager"), leader(place)
        for pod in pods:
            place.rest.post(f"{path(pod)}:9093/proxy/api/v2/alerts", [{"labels": {"alertname": "Lost"}}])
        place.rest.delete(next(path(pod) for pod in pods if pod.name == first), body={"gracePeriodSeconds": 0})
        for _ in attempts(NOTIFIED_S, every_s=1.0):
            if notified(place):
                break
        time.sleep(len(pods) * TURN_S)  # so that each of the others has had its turn as well
        assert notified(place) == ["notified of Lost"]


def test_the_death_of_a_prometheus_is_noticed_by_the_other_one_and_notified_once(lab: Lab) -> None:
    with added(lab, "alertmanager"), added(lab, "prometheus") as place:
        readiness.wait_for("both Prometheus to see all members", lambda: blind(place), SEEN_S)
        place.rest.delete(path(place.pods("prometheus")[0]), body={"gracePeriodSeconds": 0})
        for _ in attempts(NOTIFIED_S, every_s=1.0):
            if notified(place):
                break
        readiness.wait_for("the killed Prometheus", lambda: blind(place), SEEN_S)
        time.sleep(3 * TURN_S)  # so that each member of Alertmanager has had its turn
        assert notified(place) == ["notified of MemberLost"]


def blind(place: Place) -> list[str]:
    """Empty when both Prometheus have seen all five members, Alertmanager's and their own, for 20 s."""
    query = quote('min_over_time(sum(up{job="members"})[20s:1s])')
    answers = place.answers(place.pods("prometheus"), 9090, f"api/v1/query?query={query}")
    seen = [answer["data"]["result"] for answer in answers]
    return [] if [one and one[0]["value"][1] for one in seen] == ["5", "5"] else [f"they see {seen}"]


def notified(place: Place) -> list[str]:
    """What the pagers have logged."""
    logs = [place.rest.request("GET", f"{path(pod)}/log").decode() for pod in place.pods("pager")]
    return [line for log in logs for line in log.splitlines() if line.startswith("notified")]


def path(pod: Pod) -> str:
    return f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}"
