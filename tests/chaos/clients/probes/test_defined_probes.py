"""The user's requests are sent as they are defined or not at all, and every result says what was sent.

The API is simulated; both probers and the applications' servers are real.
"""

from __future__ import annotations

import json
import ssl
import time
from base64 import b64decode
from pathlib import Path
from typing import Any

import msgspec
import pytest
import yaml
from msgspec.structs import replace

from evenkeel.audit.header import profile_header
from evenkeel.base import profile
from evenkeel.base.result.probe_summary import REACHABLE_ONLY
from evenkeel.base.result.services import Evidence
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.probes import health, user_probes
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import probe_status
from evenkeel.chaos.experiment.run import run
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.result import Result, parse_timestamp
from evenkeel.chaos.result_text import result_text
from evenkeel.chaos.safety import records
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.report import origin
from evenkeel.report.services import policy_advice
from tests.adversarial.secrets.authority import Authority
from tests.chaos.clients.prober.servers import Request, grpc_server, http_server, response
from tests.chaos.fake_api import FakeApi
from tests.chaos.fake_kubelet import FakeKubelet, create_service
from tests.run_files import content_of

pytestmark = pytest.mark.integration(simulated=True)


SECRET = "s3cr3t"
ORDER = {
    "method": "POST",
    "path": f"/orders?key={SECRET}",
    "headers": {"X-Key": SECRET},
    "body": SECRET,
    "bearer_token": {"env": "SHOP_TOKEN"},
    "expect_status": 201,
}


@pytest.fixture(autouse=True)
def token(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SHOP_TOKEN", SECRET)


def with_probes(settings: Settings, *probes: dict[str, Any], key: str = "reference/web", **values: Any) -> Settings:
    file = Path(settings.run_directory).with_name(f"profile-{time.monotonic_ns()}.yaml")  # policies are cached by path
    defaults = {"extends": "lab", "inside": ["service"], "budgets": {"F-01": {"app": 10}}}
    file.write_text(yaml.safe_dump(defaults | {"probes": {key: list(probes)} if probes else {}} | values))
    return replace(settings, app_url="", policy=str(file))


def probe_results(result: Result) -> dict[str, tuple[bool, bool]]:
    """Return, for each probe, whether it is functional and whether it exceeded its limit."""
    return {
        request.probe: (request.functional, request.verdict == "fail")
        for request in result.targets
        if request.kind == "app"
    }


@pytest.mark.integration(waits=True)
def test_a_real_request_sees_the_outage_that_a_connect_misses_and_leaks_nothing(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, tmp_path: Path
) -> None:
    api.app_outage_s = 3
    objects: dict[str, Any] = {}
    api.before_request["DELETE /api/v1/namespaces/reference/pods/web-0"] = lambda: objects.update(api.objects)
    with http_server(lambda _: response(500 if clock.now() < api.app_recovers_at else 201)) as (port, requests):
        create_service(api, "web", ports=[{"port": port}])
        result = runner.run("pod-kill", with_probes(settings, ORDER, {"type": "tcp"}, budgets={"F-01": {"app": 1}}))
    assert probe_results(result) == {"POST /orders": (True, True), "TCP connect": (False, False)}, result.reason
    assert result.verdict == "fail"
    assert result.reason.endswith("Deployment reference/web was probed with POST /orders and TCP connect.")
    assert (requests[0].line, requests[0].body) == (f"POST /orders?key={SECRET} HTTP/1.1", SECRET.encode())
    assert requests[0].headers["authorization"] == f"Bearer {SECRET}"

    visible = [b64decode(file) for manifest in objects.values() for file in manifest.get("binaryData", {}).values()]
    visible += [json.dumps(kubelet.started).encode(), msgspec.json.encode(result)]
    visible += [kubelet.log(pod, 10_000)[1].encode() for pod in kubelet.processes]
    visible += [content_of(file) for top in ("run", "state") for file in (tmp_path / top).rglob("*") if file.is_file()]
    assert SECRET.encode() not in b"".join(visible)
    record = f"/api/v1/namespaces/evenkeel/secrets/{records.SECRET_NAME}"
    assert SECRET.encode() not in b"".join(map(b64decode, objects[record]["data"].values()))
    assert [path for path in objects if "/secrets/" in path and path != record]
    assert [path for path in api.objects if "/secrets/" in path] == [record]


def test_clients_whose_log_stalls_during_an_outage_do_not_end_the_observation(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet, monkeypatch: pytest.MonkeyPatch
) -> None:
    api.app_outage_s = 5
    read_log = kubelet.log

    def stalling(pod: str, lines: int) -> tuple[int, Any]:
        stalled = api.app_recovers_at - 4 < clock.now() < api.app_recovers_at
        return (500, {"message": "the kubelet does not respond"}) if stalled else read_log(pod, lines)

    monkeypatch.setattr(kubelet, "log", stalling)
    monkeypatch.setattr(probe_status, "MAX_LAG_S", 1.0)
    chosen, fault = runner.find_experiment("pod-kill")
    with http_server(lambda _: response(500 if clock.now() < api.app_recovers_at else 201)) as (port, _):
        create_service(api, "web", ports=[{"port": port}])
        result = run(replace(chosen, observe_s=(0.8, 30)), with_probes(settings, ORDER), fault)
    assert result.injected, result.reason
    assert result.healed, result.reason
    assert parse_timestamp(result.healed) - parse_timestamp(result.injected) > 5


def test_a_probe_names_its_grpc_service_and_the_name_in_its_certificate(api: FakeApi, settings: Settings) -> None:
    create_service(api, "web", ports=[{"port": 50051}])
    probes = {"type": "grpc", "grpc_service": "shop.Cart"}, {"url": "https://127.0.0.1/", "server_name": "shop.example"}
    chosen, fault = runner.find_experiment("pod-kill")
    opened = preparation.open_run(chosen, with_probes(settings, *probes), fault)
    targets = user_probes.from_profile(opened.context, opened.profile)
    assert [probe.url.rpartition(":")[2] for probe in targets.inside] == ["50051/shop.Cart"]
    assert [probe.tls.server_name for probe in targets.outside] == ["shop.example"]


@pytest.mark.integration(waits=True)
def test_a_grpc_readiness_probe_is_used_by_default_and_shows_only_reachability(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet
) -> None:
    with grpc_server() as port:
        api.template["spec"]["containers"] = [{"readinessProbe": {"grpc": {"port": port, "service": "shop.Up"}}}]
        create_service(api, "web", ports=[{"port": port}])
        result = runner.run("pod-kill", with_probes(settings))
    assert probe_results(result) == {"gRPC health check of shop.Up": (False, False)}, result.reason
    assert REACHABLE_ONLY in result.reason
    assert REACHABLE_ONLY in " ".join(result_text(result).split())


def test_a_fault_that_nothing_measures_is_refused_until_the_advice_is_followed(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet
) -> None:
    def follow(result: Result) -> Result:
        assert (result.injected, result.verdict) == (None, "unknown"), result.reason
        policy = yaml.safe_load(policy_advice(result.services).replace("YOUR-HOST", "shop.example"))
        return runner.run("pod-kill", with_probes(settings, **policy))

    with http_server(lambda request: response(200 if request.headers["host"] == "shop.example" else 400)) as (port, _):
        create_service(api, "web", ports=[{"name": "http", "port": port}])
        assert runner.plan("pod-kill", with_probes(settings, inside=[])).refusals
        rejected = follow(runner.run("pod-kill", with_probes(settings, inside=[])))
        assert "status 400" in rejected.reason
        assert [service.evidence for service in follow(rejected).services] == [Evidence.TESTED]


def test_the_default_request_has_the_headers_of_the_readiness_probe_and_unsent_probes_are_named(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet
) -> None:
    create_service(api, "other", selector={"app": "other"})
    with http_server(lambda request: response(200 if request.headers.get("x-key") == SECRET else 400)) as (port, _):
        check = {"path": "/ready", "port": port, "httpHeaders": [{"name": "X-Key", "value": SECRET}]}
        api.template["spec"]["containers"] = [{"readinessProbe": {"httpGet": check}}]
        create_service(api, "web", ports=[{"port": port}])
        result = runner.run("pod-kill", with_probes(settings, {}, key="reference/other"))
    assert [(service.evidence, service.detail) for service in result.services] == [(Evidence.TESTED, "GET /")]
    files = [content_of(file) for file in Path(settings.run_directory).rglob("*.gz")]
    assert files
    assert SECRET.encode() not in b"".join([*files, msgspec.json.encode([result, kubelet.started])])
    assert "not sent to reference/other" in result_text(result)


@pytest.mark.rerun_if_cpu_starved(reason="expects requests of 1.3 s to finish within their timeout of 4 s")
@pytest.mark.integration(waits=True)
def test_a_slow_request_within_its_timeout_is_no_outage(api: FakeApi, settings: Settings, kubelet: FakeKubelet) -> None:
    def slowly(_: Request) -> list[bytes]:
        clock.sleep(1.3)
        return response()

    with http_server(slowly) as (port, _):
        create_service(api, "web", ports=[{"port": port}])
        result = runner.run("pod-kill", with_probes(settings, {"timeout_s": 4, "rate": 2}))
    assert [(request.verdict, request.failed) for request in result.targets if request.kind == "app"] == [
        ("pass", 0)
    ], result.reason


@pytest.mark.rerun_if_cpu_starved(reason="expects every probe to stay within its outage limit")
@pytest.mark.integration(waits=True)
def test_each_url_has_its_own_tls_and_credentials_and_none_of_the_kubeconfig(
    api: FakeApi, settings: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    trusted = Authority()
    private = Authority()

    def file(name: str, *parts: bytes) -> str:
        Path(name).write_bytes(b"".join(parts))
        return name

    def server(authority: Authority) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(file("server.pem", *authority.pair("server")))
        context.load_verify_locations(cadata=private.certificate.decode())
        context.verify_mode = ssl.CERT_OPTIONAL
        return context

    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / file("machine.pem", trusted.certificate)))
    kubeconfig = yaml.safe_load(Path(settings.kubeconfig).read_text())
    admin = file("admin.pem", *private.pair("admin"))
    kubeconfig["users"][0]["user"] = {"token": "admin", "client-certificate": admin, "client-key": admin}
    kubeconfig["clusters"][0]["cluster"]["tls-server-name"] = "kubernetes"
    Path(settings.kubeconfig).write_text(yaml.safe_dump(kubeconfig))
    create_service(api, "web")
    with (
        http_server(tls=server(trusted)) as (public_port, public),
        http_server(tls=server(private)) as (internal_port, internal),
    ):
        mutual = {
            "url": f"https://127.0.0.1:{internal_port}/mutual",
            "ca_file": file("ca.pem", private.certificate),
            "cert_file": file("client.pem", *private.pair("shop")),
            "username": "ann",
            "password": {"file": file("password", b"p@ss\n")},
        }
        settings = replace(
            with_probes(settings, {"url": f"https://127.0.0.1:{public_port}/plain"}, mutual, inside=[]),
            app_url=f"https://127.0.0.1:{internal_port}/option",
            app_ca="ca.pem",
            app_header=["@" + file("headers", b"Authorization: Bearer own\n")],
            app_rate=5,
        )
        result = runner.run("pod-kill", settings)
    assert probe_results(result) == dict.fromkeys(("GET /option", "GET /plain", "GET /mutual"), (True, False)), (
        result.reason
    )
    assert {
        (
            request.line.split()[1],
            request.headers.get("authorization"),
            request.certificate and request.certificate["subject"][0],
        )
        for request in public + internal
    } == {
        ("/plain", None, None),
        ("/option", "Bearer own", None),
        ("/mutual", "Basic YW5uOnBAc3M=", (("commonName", "shop"),)),
    }


@pytest.mark.integration(waits=True)
def test_through_the_service_proxy_an_outage_of_the_api_is_not_that_of_the_service(
    api: FakeApi, settings: Settings
) -> None:
    create_service(api, "web", ports=[{"name": "web", "port": 80}])
    api.objects["/api/v1/namespaces/reference/services/http:web:80/proxy/cart"] = {"items": "three"}
    probe = {"service_proxy": "http", "port": "web", "path": "/cart?id=1", "expect_text": "three"}

    def interrupt_api() -> None:
        api.down = True
        clock.sleep(2)
        api.down = False

    api.before_request["DELETE /api/v1/namespaces/reference/pods/web-0"] = interrupt_api
    result = runner.run("pod-kill", with_probes(settings, probe, inside=[], budgets={"F-01": {"app": 0.5}}))
    assert [request.verdict for request in result.targets if request.kind == "app"] == ["unknown"], result.reason
    assert probe_results(result) == {"GET /cart through the API's service proxy": (True, False)}, result.reason


@pytest.mark.parametrize(
    ("probe", "values", "message"),
    [
        (
            {},
            {"key": "reference/wbe"},
            "reference/wbe, which is not a Service; correct the name. Services in reference: web",
        ),
        ({}, {"key": "refernce/web"}, "which is not a Service"),
        ({}, {"key": "web"}, "NAMESPACE/SERVICE"),
        ({}, {"inside": []}, "`inside` list leaves out service"),
        ({"port": 81}, {}, "`port` 81 is not a TCP port"),
        ({"bearer_token": {"env": "NO_SUCH_TOKEN"}}, {}, "$NO_SUCH_TOKEN is not set"),
        ({"bearer_token": SECRET}, {}, "bearer_token"),
        ({"headers": {"X": f"{SECRET}\r\nY: z"}}, {}, "HTTP does not allow"),
        ({"headers": {"Content-Length": "3"}}, {}, "Content-Length"),
        ({"body": SECRET, "pth": "/"}, {}, "unknown key 'probes.reference/web.0.pth'"),
        ({"expect_text": "x" * 256}, {}, "at most 255 bytes"),
        ({"expect_status": "2xx"}, {}, "range such as"),
        ({"type": "tcp", "path": "/orders"}, {}, "path can't be used with type tcp"),
        ({"type": "grpc", "url": "http://127.0.0.1/"}, {}, "does not match"),
        ({"ca_file": "ca.pem"}, {}, "in-cluster probes do not use TLS"),
        ({"url": "https://127.0.0.1/", "ca_file": "missing.pem"}, {}, "missing.pem is not a file"),
        ({"url": "https://127.0.0.1/", "ca_file": __file__}, {}, "can't be loaded"),
        ({"url": "http://127.0.0.1/", "ca_file": __file__}, {}, "need an https"),
        ({"url": f"ws://ann:{SECRET}@127.0.0.1/"}, {}, "can't be probed"),
        ({"service_proxy": "http", "bearer_token": {"env": "SHOP_TOKEN"}}, {}, "the cluster's TLS settings"),
        ({}, {}, "no node that this fault leaves running can run a probe pod"),
    ],
)
def test_a_probe_that_can_not_be_sent_is_refused_before_any_change(
    api: FakeApi, settings: Settings, probe: dict[str, Any], values: dict[str, Any], message: str
) -> None:
    create_service(api, "web")
    result = runner.run("pod-kill", with_probes(settings, probe, **values))
    assert (result.verdict, api.changed) == ("unknown", [])
    assert message in result.reason
    assert SECRET not in result.reason


def test_dry_run_names_the_missing_permission_to_delete_secrets(
    api: FakeApi, settings: Settings, kubelet: FakeKubelet
) -> None:
    api.forbidden = {"deletecollection secrets"}
    assert not runner.plan("pod-kill", settings).refusals
    assert "secrets" in runner.plan("pod-kill", with_probes(settings, ORDER)).refusals[0]


@pytest.mark.parametrize(
    ("url", "probe", "functional"),
    [
        ("http://shop/guestbook?cmd=set&key=a", "GET /guestbook", True),
        ("http://shop/up/?full=1", "GET /up/ (readiness path)", False),
        ("https://gateway/shop/up", "GET /shop/up (readiness path)", False),
        ("http://shop/signup", "GET /signup", True),
        ("http://shop", "GET / (liveness path)", False),
        ("http://shop/healthz", "GET /healthz (health path)", False),
        ("tcp://shop:80", "TCP connect", False),
        ("grpcs://shop", "gRPC health check", False),
    ],
)
def test_only_a_real_request_of_the_user_is_functional(url: str, probe: str, functional: bool) -> None:
    container = {"readinessProbe": {"httpGet": {"path": "up"}}, "livenessProbe": {"httpGet": {}}}
    template = msgspec.convert({"spec": {"containers": [container]}}, PodTemplate)
    request = health.classify_probe(Probe(name="app", url=url), template, by_user=True)
    assert (request.probe, request.functional) == (probe, functional)
    assert not health.classify_probe(request, template, by_user=False).functional


def test_reports_get_the_profile_and_the_command_without_secrets() -> None:
    defined = profile.from_dict({"name": "p", "probes": {"a/b": [ORDER, {"url": f"http://a:{SECRET}@b/?{SECRET}"}]}})
    assert SECRET.encode() not in msgspec.json.encode(profile_header(defined))
    assert SECRET not in origin.redacted_command(
        ["evenkeel", "--app-header", f"X: {SECRET}", f"--app-header=Y: {SECRET}"]
    )


@pytest.mark.parametrize(
    ("command", "is_real"),
    [
        ("curl -f http://localhost:8080/ || exit 1", False),
        ("wget -qO- 'http://$POD_IP:8080'", False),
        ("curl localhost:8080/ping", True),
        ("cat /tmp/ready", True),
    ],
)
def test_a_page_that_an_exec_probe_requests_is_only_a_health_check(command: str, is_real: bool) -> None:
    container = {"readinessProbe": {"exec": {"command": ["sh", "-c", command]}}}
    template = msgspec.convert({"spec": {"containers": [container]}}, PodTemplate)
    page = Probe(name="web", kind="app", url="http://127.0.0.1:80/")
    assert health.classify_probe(page, template, by_user=False).is_real == is_real
