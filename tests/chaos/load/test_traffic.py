"""Locust runs as an ordinary process, only against permitted hosts, and never outlives its run."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

from evenkeel.base.confidentiality import free_text
from evenkeel.chaos.load import traffic
from evenkeel.chaos.load.seconds import sum_stats
from evenkeel.chaos.load.traffic import LoadTraffic, RunningTraffic, TrafficError
from tests.chaos.clients.prober.local_server import LocalServer

pytestmark = pytest.mark.integration


def _short_traffic(host: str, **overrides: object) -> LoadTraffic:
    options = {"user": "plain", "shape": "step", "peak": 60, "base": 20, "warm": 1, "hold": 2, "cool": 1, **overrides}
    return LoadTraffic(host=host, **options)  # type: ignore[arg-type]


def test_load_is_sent_only_to_localhost_or_a_permitted_host() -> None:
    _short_traffic("http://127.0.0.1:18081").check()
    _short_traffic("https://shop.example/").check("https://shop.example")
    with pytest.raises(TrafficError, match="only sent to this machine"):
        _short_traffic("https://shop.example").check()
    with pytest.raises(TrafficError, match="only sent to this machine"):
        _short_traffic("https://127.0.0.1.shop.example").check("https://shop.example")


@pytest.mark.parametrize("bound", [{"hold": 5000}, {"peak": 9000}, {"peak": 1500, "per_user": 1}])
def test_load_is_bounded_in_time_rate_and_users(bound: dict[str, float]) -> None:
    with pytest.raises(TrafficError, match="choose a value between 0 and"):
        _short_traffic("http://127.0.0.1:1", **bound).check()


@pytest.mark.rerun_if_cpu_starved(reason="asserts the number of requests that Locust sends in 4 s")
def test_every_request_is_recorded() -> None:
    with LocalServer() as server:
        started_at = time.monotonic()
        locust = RunningTraffic(_short_traffic(server.url.rstrip("/")))
        locust.wait_started()
        locust.wait()
    stats = locust.seconds()
    assert sum(s.ok for s in stats) == server.connections, "each request has a connection of its own"
    assert 100 <= server.connections <= 180  # 20 + 2 × 60 + 20
    assert max(s.planned_requests for s in stats) == 60
    assert started_at < stats[0].t + 1
    assert stats[-1].t < time.monotonic()
    assert not psutil.pid_exists(locust.pid)
    assert locust.failure == ""


def test_failed_requests_are_counted_by_status() -> None:
    with LocalServer() as server:
        server.mode = "bad"
        locust = RunningTraffic(_short_traffic(server.url.rstrip("/")))
        locust.wait_started()
        time.sleep(1)
        locust.stop()
    stats = locust.seconds()
    assert sum(s.ok for s in stats) == 0
    assert sum(s.statuses.get(503, 0) for s in stats) == sum(s.failed for s in stats) > 0


def test_a_request_whose_connection_is_closed_is_not_sent_again() -> None:
    with LocalServer() as server:
        server.mode = "close"
        locust = RunningTraffic(LoadTraffic(host=server.url.rstrip("/"), peak=20, hold=1))
        locust.wait()
    assert sum_stats(locust.seconds()).failed == server.connections > 0


@pytest.mark.rerun_if_cpu_starved(reason="asserts the number of requests that Locust sends in 3 s")
@pytest.mark.parametrize("max_pending", [100, 1])
def test_a_service_that_hangs_is_offered_the_whole_load_and_all_of_it_fails(max_pending: int) -> None:
    with LocalServer() as server:
        server.mode = "hang"
        parameters = {"timeout": 2, "max_pending": max_pending}
        load = LoadTraffic(host=server.url.rstrip("/"), peak=20, hold=3, parameters=parameters)
        locust = RunningTraffic(load)
        locust.wait()
    total = sum_stats(locust.seconds())
    assert total.ok == 0
    assert total.failed >= 3 * 20 - 4
    assert total.failed == server.connections + sum(n for text, n in total.errors.items() if "NotSent" in text)
    assert (server.connections == total.failed) == (max_pending == 100)


def test_requests_in_flight_are_counted_when_the_traffic_is_stopped() -> None:
    with LocalServer() as server:
        server.mode = "hang"
        load = LoadTraffic(host=server.url.rstrip("/"), peak=20, hold=60, parameters={"timeout": 3})
        locust = RunningTraffic(load)
        locust.wait_started()
        time.sleep(1)
        locust.stop()
    assert sum_stats(locust.seconds()).failed == server.connections > 0


def test_the_users_own_package_and_variables_do_not_apply(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "loadtests.py").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LOAD_TIMEOUT", "never")
    with LocalServer() as server:
        locust = RunningTraffic(
            LoadTraffic(user="cpu", host=server.url.rstrip("/"), peak=10, hold=2, parameters={"work": 6})
        )
        locust.wait()
    assert sum_stats(locust.seconds()).ok > 0


def test_locust_startup_error_is_reported() -> None:
    free_text.choose(True, disposable=False)
    with pytest.raises(TrafficError, match=r"FileNotFoundError.*stairs"):
        RunningTraffic(_short_traffic("http://127.0.0.1:1", shape="stairs")).wait_started()


def test_stop_traffic_kills_only_the_recorded_process() -> None:
    sleeper = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"], start_new_session=True)
    try:
        began = psutil.Process(sleeper.pid).create_time()
        traffic.stop_traffic(None, pid=sleeper.pid, began=began - 100)  # as if the pid had been reused
        assert sleeper.poll() is None
        traffic.stop_traffic(None, pid=sleeper.pid, began=began)
        assert sleeper.wait(5) < 0
    finally:
        if sleeper.poll() is None:
            sleeper.kill()
    traffic.stop_traffic(None, pid=sleeper.pid, began=began)
    assert os.getpid() != sleeper.pid
    assert not psutil.pid_exists(sleeper.pid)
