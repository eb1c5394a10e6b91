"""In-cluster clients measure an application without an external address. Incomplete measurements never pass.

The API server is fake, and the clients are the shipped prober as local processes.
"""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.prober.inside import build
from evenkeel.chaos.clients.probes import probe_pod
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import baseline
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.history import history_file
from evenkeel.chaos.result import Check, RequestResult, Result
from tests.chaos.fake_api import OWN_PODS, PODS, FakeApi
from tests.chaos.fake_kubelet import FakeKubelet, create_service
from tests.chaos.run_process import Run

pytestmark = pytest.mark.integration(simulated=True)


KILLED = f"DELETE {PODS}/web-0"
CONFIG_MAPS = "/api/v1/namespaces/evenkeel/configmaps"


@pytest.fixture
def settings(settings: Settings, tmp_path: Path) -> Settings:
    """Return settings without an application URL. They allow 10 s of outage, as the fake API server can be slow."""
    return with_outage_limit(10, settings, tmp_path)


def with_outage_limit(seconds: int, settings: Settings, folder: Path) -> Settings:
    policy = folder / f"allows-{seconds}.yaml"
    routes = "[service, headless, node-port, dns]"
    policy.write_text(f"extends: lab\ninside: {routes}\nbudgets: {{F-01: {{app: {seconds}, dns: {seconds}}}}}\n")
    return msgspec.structs.replace(settings, app_url="", policy=str(policy))


def target(result: Result, name: str) -> RequestResult:
    return next(candidate for candidate in result.targets if candidate.name == name)


def clients_check(result: Result) -> Check:
    return next(check for check in result.checks if check.name == "clients-inside")


def after_injection(api: FakeApi, action: Callable[[], None], after_s: float = 0.0) -> None:
    """Call `action` in a thread, `after_s` seconds after the injection."""

    def wait() -> None:
        deadline = clock.now() + 60
        while KILLED not in api.changed and clock.now() < deadline:
            clock.sleep(0.01)
        clock.sleep(after_s)
        action()

    threading.Thread(target=wait, daemon=True).start()


def test_outage_is_measured_without_an_external_address(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, tmp_path: Path
) -> None:
    api.app_outage_s = 2.5
    result = runner.run("pod-kill", with_outage_limit(1, settings, tmp_path))
    assert result.verdict == "fail", result.reason
    web = target(result, "service reference/web")
    assert web.longest_outage_s + web.error_bar_s >= 2.5
    assert target(result, "dns").verdict != "fail"
    assert clients_check(result).verdict == "pass"


@pytest.mark.rerun_if_cpu_starved(reason="expects a PASS, which needs outages and recovery times within their limits")
@pytest.mark.integration(waits=True)
def test_available_service_passes_and_no_client_pod_is_left(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, tmp_path: Path
) -> None:
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    assert target(result, "service reference/web").requests > 10
    assert len(kubelet.started) == 4  # the first two find no page at `/`
    assert len({pod["spec"]["nodeName"] for pod in kubelet.started}) == 2
    assert not [path for path in api.objects if path.startswith((OWN_PODS, CONFIG_MAPS))]
    assert result.history is not None
    pods = history_file.load(tmp_path / "run" / result.history).probes.pods
    assert [bool(pod.recording.samples["dns"]) for pod in pods] == [True, True]


@pytest.mark.parametrize(
    ("status", "good_status", "pod_starts"), [(200, (200, 299), 2), (302, (300, 399), 5), (404, (200, 399), 4)]
)
def test_the_pods_that_try_the_default_request_stay_if_it_is_the_right_one(
    api: FakeApi,
    settings: Settings,
    kubelet: FakeKubelet,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    status: int,
    good_status: tuple[int, int],
    pod_starts: int,
) -> None:
    respond = api.respond
    monkeypatch.setattr(
        api, "respond", lambda method, path, *rest: (status, "web") if path == "/" else respond(method, path, *rest)
    )
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    assert len(kubelet.started) == pod_starts
    for pod in history_file.load(tmp_path / "run" / result.history).probes.pods:
        [sent] = [probe for probe in pod.recording.probes if probe.name == "service reference/web"]
        assert (sent.good_status, sent.path == "/") == (good_status, status != 404)


def test_nothing_is_changed_if_the_prober_cannot_be_built(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(build, "ZIG_VERSION", "0.0.1")
    monkeypatch.setattr(build, "COMPILER_LOCK", tmp_path / "unavailable.lock")
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path / "cache"))
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "could not be built: the compiler could not be downloaded" in result.reason
    assert not api.changed


@pytest.mark.integration(waits=True)
def test_a_run_that_was_killed_leaves_no_pod(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, tmp_path: Path
) -> None:
    run = Run(api, tmp_path, options=["--policy", settings.policy])
    try:
        run.wait_for_injection()
        assert api.list_objects(OWN_PODS)
        run.process.kill()
        run.wait_until_objects_are_deleted()
        assert not api.list_objects(OWN_PODS)
        assert not api.list_objects(CONFIG_MAPS)
    finally:
        run.close()


def test_verdict_is_unknown_when_every_client_dies(api: FakeApi, settings: Settings, kubelet: FakeKubelet) -> None:
    after_injection(api, lambda: [kubelet.kill(pod["metadata"]["name"], "Evicted") for pod in kubelet.started] and None)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert "service reference/web: the client on worker-" in result.reason
    assert "did not see everything: its pod ended: Evicted" in result.reason


def test_verdict_is_unknown_when_the_clients_were_paused(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, tmp_path: Path
) -> None:
    after_injection(api, lambda: kubelet.signal(signal.SIGSTOP))
    after_injection(api, lambda: kubelet.signal(signal.SIGCONT), after_s=2.0)
    result = runner.run("pod-kill", with_outage_limit(1, settings, tmp_path))
    web = target(result, "service reference/web")
    assert (result.verdict, web.verdict) == ("unknown", "unknown"), result.reason
    assert any(hole.why == "no probe was sent" for hole in web.probe_gaps)


def test_fault_is_not_injected_when_the_service_is_unreachable_in_the_cluster(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(baseline, "TIMEOUT_S", 2.0)
    create_service(api, "web", clusterIP="127.0.0.99")
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "from inside, on worker-" in result.reason
    assert "NetworkPolicy" in result.reason
    assert KILLED not in api.changed


def test_fault_is_not_injected_when_admission_denies_the_client_pod(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet
) -> None:
    api.admit = lambda method, path, body: (
        "policy only-our-registry: no" if (method, path) == ("POST", OWN_PODS) else ""
    )
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "policy only-our-registry: no" in result.reason
    assert KILLED not in api.changed


def test_missing_permission_is_reported_before_anything_is_created(api: FakeApi, settings: Settings) -> None:
    api.forbidden = {"deletecollection pods"}
    assert "may not deletecollection pods in namespace evenkeel" in runner.run("pod-kill", settings).reason
    assert api.changed == []


def test_each_of_several_applications_is_measured(api: FakeApi, settings: Settings, kubelet: FakeKubelet) -> None:
    port = urlsplit(api.url).port
    db = {"matchLabels": {"app": "db"}}
    api.objects["/apis/apps/v1/namespaces/shop/statefulsets/db"] = {
        "metadata": {"name": "db"},
        "spec": {"replicas": 0, "selector": db, "template": {"metadata": {"labels": db["matchLabels"]}}},
    }
    api.objects["/api/v1/namespaces/shop/services/db"] = {
        "metadata": {"name": "db"},
        "spec": {"selector": {"app": "db"}, "ports": [{"port": port}], "clusterIP": "127.0.0.1"},
    }
    result = runner.run("pod-kill", msgspec.structs.replace(settings, app="service/reference/web,statefulset/shop/db"))
    assert result.verdict == "pass", result.reason
    assert result.application == "Deployment reference/web"
    assert target(result, "service shop/db").application == "StatefulSet shop/db"


def test_clients_need_only_pod_permissions_in_the_run_namespace() -> None:
    assert {str(permission) for permission in probe_pod.PERMISSIONS} == {
        "create pods in namespace evenkeel",
        "list pods in namespace evenkeel",
        "deletecollection pods in namespace evenkeel",
        "get pods/log in namespace evenkeel",
    }


@pytest.mark.parametrize(("name", "expected"), [("coredns-kill", ("dns",)), ("pod-kill", ())])
def test_a_profile_can_start_probe_pods_for_one_fault_only(
    name: str, expected: tuple[str, ...], settings: Settings
) -> None:
    experiment, fault = runner.find_experiment(name)
    run = preparation.open_run(experiment, msgspec.structs.replace(settings, policy=""), fault)
    assert run.context.internal_routes == expected
