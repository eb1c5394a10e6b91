"""Real Locust runs ordinary locustfiles against a server on loopback, alone and during a fault."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path

import msgspec
import psutil
import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.audit.header import profile_header
from evenkeel.base import profile as profiles
from evenkeel.base.confidentiality import free_text
from evenkeel.base.profile.fields import Traffic
from evenkeel.chaos.checks import call_results, locust_requests
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Check, RequestResult, timestamp
from evenkeel.chaos.result_text import result_text
from evenkeel.cli import prove
from tests.chaos.clients.traffic.shop import LOCUSTFILE, Shop, write_locustfile
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import KILLED

pytestmark = pytest.mark.integration

PRODUCT = "GET /products/{id}"
CHECKOUT = "GET checkout"


def with_task(*lines: str) -> str:
    return LOCUSTFILE + "".join(f"        {line}\n" for line in lines)


def disrupt(
    file: str, shop: Shop, fault: Callable[[], object], limit_s: float | None = 1.5
) -> tuple[dict[str, RequestResult], Check]:
    traffic = UserTraffic(Traffic(locustfile=file, host=shop.url, users=3, timeout_s=1.5), "", limit_s)
    try:
        traffic.start()
        traffic.wait_for_baseline()
        start = time.monotonic()
        fault()
        time.sleep(2.5)
        period = call_results.Period(start=start, end=time.monotonic(), format_timestamp=timestamp)
        request_results, check = locust_requests.evaluate(traffic.finish(), period, limit_s)
    finally:
        traffic.stop()
    return {request.name: request for request in request_results}, check


def locust_processes() -> list[psutil.Process]:
    children = [child for child in psutil.Process().children() if child.status() != psutil.STATUS_ZOMBIE]
    return [child for child in children if str(locustfile.SCRIPT) in child.cmdline()]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("def broken(:\n", r"SyntaxError: .*theirs.py, line 1"),
        ("\nimport missing_module\n", "ModuleNotFoundError at theirs.py:2: No module named 'missing_module'"),
        ("import locust\n", "defines no User class"),
        (LOCUSTFILE, "Customer has no http:// or https:// host: give --locust-host"),
    ],
    ids=["syntax", "import", "no-user", "no-host"],
)
def test_a_broken_locustfile_is_explained(tmp_path: Path, text: str, message: str) -> None:
    free_text.choose(True, disposable=False)
    with pytest.raises(locustfile.LocustfileError, match=message):
        locustfile.check(Traffic(locustfile=write_locustfile(tmp_path, text)), "")


def test_a_dry_run_checks_the_locustfile_without_sending_traffic(
    settings: Settings, shop: Shop, tmp_path: Path
) -> None:
    command = ["--fault", "pod-kill", "--dry-run", "--kubeconfig", settings.kubeconfig, "--context", "fake"]
    command += ["--profile", "lab", "--locust-host", shop.url.replace("//", "//ann:secret-word@"), "--locustfile"]
    valid = CliRunner().invoke(prove.app, [*command, write_locustfile(tmp_path)])
    assert (valid.exit_code, shop.requests) == (0, 0), valid.output
    assert shop.url in valid.output
    missing = CliRunner().invoke(prove.app, [*command, "missing.py"])
    assert missing.exit_code == 4
    assert "missing.py: there is no such file" in missing.output


def test_the_profile_names_a_locustfile_beside_it_and_options_override_it(tmp_path: Path) -> None:
    path = tmp_path / "profile.yaml"
    path.write_text("traffic: {locustfile: theirs.py, users: 7, spawn_rate: 2, host: 'http://ann:secret-word@shop'}")
    profile = profiles.load(policy=path)
    traffic = locustfile.configured(Settings(locust_users=9), profile)
    assert traffic is not None
    assert (traffic.locustfile, traffic.users, traffic.spawn_rate) == (str(tmp_path / "theirs.py"), 9, 2)
    assert "secret-word" not in f"{profile_header(profile)} {profile}"


@pytest.mark.parametrize(
    ("text", "failing", "message"),
    [
        (LOCUSTFILE, "/login", r"GET /login fails in on_start \(status 503\)"),
        (with_task("{}['secret-word']"), "none", "it raises KeyError at theirs.py:14$"),
        (with_task("[self.client.get('/', name=f'n{n}') for n in range(50)]"), "none", "too many request names"),
    ],
    ids=["on_start", "exception", "names"],
)
def test_traffic_that_does_not_work_has_no_baseline(
    shop: Shop, tmp_path: Path, text: str, failing: str, message: str
) -> None:
    shop.failing = failing
    with pytest.raises(locustfile.LocustfileError, match=message):
        disrupt(write_locustfile(tmp_path, text), shop, lambda: None)


@pytest.mark.parametrize("base", ["HttpUser", "FastHttpUser"])
@pytest.mark.timed
def test_a_request_that_never_ends_fails_under_its_name(shop: Shop, tmp_path: Path, base: str) -> None:
    request_results, _ = disrupt(write_locustfile(tmp_path, base=base), shop, lambda: shop.hangs.append("/pay"))
    assert {name: request.verdict for name, request in request_results.items()} == {PRODUCT: "pass", CHECKOUT: "fail"}
    assert request_results[CHECKOUT].reason == "1 × no response within 1.5 s"


@pytest.mark.parametrize("base", ["HttpUser", "FastHttpUser"])
def test_a_request_whose_connection_is_closed_fails(shop: Shop, tmp_path: Path, base: str) -> None:
    request_results, _ = disrupt(write_locustfile(tmp_path, base=base), shop, lambda: shop.drops.extend(["/pay"] * 4))
    assert request_results[CHECKOUT].failed > 0


def test_a_user_that_hangs_in_another_client_prevents_a_pass(shop: Shop, tmp_path: Path) -> None:
    file = write_locustfile(tmp_path, with_task("import requests", "requests.get(self.host + '/other')"))
    request_results, check = disrupt(file, shop, lambda: shop.hangs.append("/other"))
    assert {check.verdict, *(request.verdict for request in request_results.values())} == {"unknown"}
    assert "something other than an HTTP request" in check.message


def test_without_a_limit_the_requests_must_still_recover(shop: Shop, tmp_path: Path) -> None:
    _, check = disrupt(write_locustfile(tmp_path), shop, lambda: setattr(shop, "failing", "/pay"), limit_s=None)
    assert check.verdict == "unknown"
    assert f"{CHECKOUT} still failed at the end" in check.message


def test_a_locust_that_died_prevents_a_pass(shop: Shop, tmp_path: Path) -> None:
    request_results, check = disrupt(
        write_locustfile(tmp_path), shop, lambda: (time.sleep(1), locust_processes()[0].kill())
    )
    assert {check.verdict, *(request.verdict for request in request_results.values())} == {"unknown"}
    assert "SIGKILL" in check.message


def test_a_locust_that_is_cpu_bound_prevents_a_pass(
    shop: Shop, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.chaos.history.locust_recording.MAX_TIMER_LAG_S", 0.25)
    busy = tmp_path / "busy"
    lines = ("import os, time", f"end = time.time() + 0.4 * os.path.exists('{busy}')", "while time.time() < end: pass")
    request_results, check = disrupt(write_locustfile(tmp_path, with_task(*lines)), shop, busy.touch)
    assert {check.verdict, *(request.verdict for request in request_results.values())} == {"unknown"}
    assert "bottleneck" in check.message


@pytest.fixture
def traffic_settings(settings: Settings, shop: Shop, tmp_path: Path) -> Settings:
    host = shop.url.replace("//", "//ann:secret-word@")
    file = write_locustfile(tmp_path)
    return replace(settings, locustfile=file, locust_host=host, locust_users=3, max_outage_s=1.5)


@pytest.mark.timed
def test_an_outage_of_one_request_fails_a_fault_that_the_probes_pass(
    api: FakeApi, shop: Shop, traffic_settings: Settings
) -> None:
    api.before_request[KILLED] = lambda: setattr(shop, "failing", "/pay")
    result = runner.run("pod-kill", traffic_settings)
    assert result.verdict == "fail"
    assert [request.name for request in result.targets if request.verdict == "fail"] == [CHECKOUT]
    assert f"pass     {PRODUCT}" in result_text(result)
    assert "status 503" in result.reason
    assert "secret-word" not in msgspec.json.encode(result).decode()
    assert not locust_processes()


def test_nothing_is_disrupted_if_a_request_always_fails(api: FakeApi, shop: Shop, traffic_settings: Settings) -> None:
    shop.failing = "/pay"
    result = runner.run("pod-kill", traffic_settings)
    assert result.verdict == "unknown"
    assert f"every {CHECKOUT} at {shop.url} fails without a disruption" in result.reason
    assert KILLED not in api.changed
    assert not locust_processes()


def test_an_outage_of_the_traffic_is_a_stop_condition(api: FakeApi, shop: Shop, traffic_settings: Settings) -> None:
    api.ignores_pod_deletion = True
    api.before_request["PATCH /api/v1/nodes/worker-2"] = lambda: setattr(shop, "failing", "/pay")
    result = runner.run("node-drain", replace(traffic_settings, stop_after_outage=2))
    assert f"{CHECKOUT} has been out for" in result.stop_reason
    assert api.cordoned() == []
