"""A deleted pod races against the removal of its endpoint, and a proxy does not wait for it."""

from __future__ import annotations

import json

import pytest

from evenkeel.audit.selectors import PolicyScope, unmatched_selectors
from evenkeel.base import profile
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Effect
from evenkeel.model.impact import matrix
from tests.model.dependencies.objects import ingress, mounting
from tests.model.impact.clusters import Manifest, container, estimate_matrix, shop_object, snapshot
from tests.model.simulation.builders import NO_SURGE, app, cell_of, estimate, nodes, pod_spec

NODES = nodes("a1 b1 c1")
SLEEPS = pod_spec(sleep_s=5)


def hook(handler: Manifest, **spec: int) -> Manifest:
    return {"containers": [container() | {"lifecycle": {"preStop": handler}}], **spec}


def rollout_under(policy: Manifest, objects: list[Manifest], *, live: bool = True) -> Cell:
    return cell_of(matrix.estimate_matrix(snapshot(*objects, live=live), profile.from_dict(policy)), "rollout")


@pytest.mark.parametrize("scenario", ["rollout", "drain", "upgrade"])
def test_without_a_sleep_requests_may_fail_within_the_default_limit(scenario: str) -> None:
    cell = estimate(scenario, *NODES, *app("web", "a1 b1 c1"))
    assert (cell.effect, cell.possible, cell.seconds, cell.fails) == (Effect.PART, True, 2, False)
    assert cell.causes[0].code is CauseCode.NO_SHUTDOWN_DELAY
    assert cell.causes[0].patch is not None
    assert estimate(scenario, *NODES, *app("web", "a1 b1 c1", SLEEPS)).effect is Effect.OK


@pytest.mark.parametrize(
    ("spec", "code"),
    [
        (pod_spec(sleep_s=1), CauseCode.NO_SHUTDOWN_DELAY),
        (hook({"httpGet": {"port": 80}}), CauseCode.NO_SHUTDOWN_DELAY),
        (hook({"exec": {"command": ["sleep", "35"]}}), CauseCode.GRACE_PERIOD_TOO_SHORT),
        (
            hook({"exec": {"command": ["sleep", "5"]}}, terminationGracePeriodSeconds=1),
            CauseCode.GRACE_PERIOD_TOO_SHORT,
        ),
        ({"containers": [*SLEEPS["containers"], {"name": "envoy", "image": "envoy:1"}]}, CauseCode.PROXY_EXITS_FIRST),
    ],
)
def test_a_hook_that_does_not_outlast_the_race_leaves_the_doubt(spec: Manifest, code: CauseCode) -> None:
    cell = estimate("rollout", *NODES, *app("web", "a1 b1 c1", spec))
    assert (cell.effect, cell.possible, cell.causes[0].code) == (Effect.PART, True, code)


def test_callers_inherit_the_race_and_a_workload_without_a_service_has_none() -> None:
    worker = [manifest for manifest in app("worker", "a1 b1") if manifest["kind"] != "Service"]
    estimates = estimate_matrix(*NODES, *app("web", "a1 b1", SLEEPS, needs="api"), *app("api", "a1 b1"), *worker)
    assert cell_of(estimates, "rollout").chain == ["shop/web", "shop/api"]
    assert cell_of(estimates, "rollout", "worker").effect is Effect.OK


def test_the_race_does_not_hide_an_unknown_cell() -> None:
    assert estimate("rollout", *NODES, *app("web", "a1 b1", {"schedulerName": "other"})).effect is Effect.UNKNOWN


def test_the_race_fails_an_objective_of_zero_until_a_declaration_settles_it() -> None:
    objects = [*NODES, *app("web", "a1 b1")]
    strict = {"tiers": {"critical": {"match": ["shop/web"]}}}
    assert rollout_under(strict, objects).fails
    assert (
        rollout_under(strict | {"behavior": {"shop/w*": {"serves_after_sigterm": "5s"}}}, objects).effect is Effect.OK
    )


def test_a_declaration_for_no_service_is_reported() -> None:
    policy = profile.from_dict({"behavior": {"shop/wbe": {"serves_after_sigterm": 5}, "shop/web": {}}})
    scope = PolicyScope({"": snapshot(*app("web", 2), live=False)})
    assert [selector.pattern for selector in unmatched_selectors(policy, scope)] == ["shop/wbe"]


@pytest.mark.parametrize(("line", "effect"), [("lameduck 5s", Effect.OK), ("# lameduck 5s", Effect.PART)])
def test_cluster_dns_needs_lameduck(line: str, effect: Effect) -> None:
    mount = mounting("corefile")
    coredns = container() | {"image": "coredns/coredns:1.12.0", "volumeMounts": mount["volumeMounts"]}
    corefile = shop_object("ConfigMap", "corefile", data={"Corefile": f".:53 {{\n health {{\n {line}\n }}\n}}"})
    objects = [*app("kube-dns", "a1 b1", {"containers": [coredns], **mount["pod"]}), corefile]
    in_system = json.loads(json.dumps(objects).replace("shop", "kube-system"))
    assert estimate("rollout", *NODES, *in_system, name="DNS").effect is effect


HTTP_PROXY = shop_object(
    "HTTPProxy", "web", "projectcontour.io/v1", spec={"routes": [{"services": [{"name": "web", "port": 80}]}]}
)


@pytest.mark.parametrize(
    ("route", "is_certain"),
    [
        (ingress("web", "nginx"), True),
        (HTTP_PROXY, True),
        (ingress("web", "nginx", {"nginx.ingress.kubernetes.io/service-upstream": "true"}), False),
        (ingress("web", "alb"), True),
        (ingress("web", "any", {"alb.ingress.kubernetes.io/target-type": "instance"}), False),
    ],
)
def test_a_proxy_that_routes_to_pods_drops_a_lone_pod_at_once(route: Manifest, is_certain: bool) -> None:
    web = app("web", 1, pod_spec(sleep_s=25))
    caller = app("caller", 2, pod_spec(sleep_s=25), needs="web")
    estimates = estimate_matrix(*web, *caller, route, live=False)
    assert (cell_of(estimates, "drain").effect, cell_of(estimates, "drain").possible) == (Effect.OUT, not is_certain)
    assert cell_of(estimates, "drain", "caller").possible, "kube-proxy falls back to the terminating pod"


@pytest.mark.parametrize(
    ("image", "arguments", "seconds"),
    [
        ("traefik:v3", [], 2),
        ("traefik:v3", ["--providers.providersThrottleDuration=4s"], 4),
        ("traefik:v3", ["--providers.providersthrottleduration=200ms"], None),
        ("traefik:v3", ["--providers.providersThrottleDuration=0s"], None),
        ("kong:3", [], None),
    ],
)
def test_traefik_may_send_requests_to_a_dead_pod_until_its_next_reload(
    image: str, arguments: list[str], seconds: float | None
) -> None:
    proxy = app("proxy", 2, {"containers": [SLEEPS["containers"][0] | {"image": image, "args": arguments}]})
    objects = [*app("web", 3, SLEEPS), *app("caller", 2, SLEEPS, needs="web"), *proxy]
    estimates = estimate_matrix(*objects, ingress("web", image.partition(":")[0]), live=False)
    cell = cell_of(estimates, "pod")
    assert (cell.seconds, cell.possible, cell.fails) == (seconds, seconds is not None, False)
    assert [cause.object for cause in cell.causes] == (["Deployment shop/proxy"] if seconds else [])
    assert cell_of(estimates, "pod", "caller").effect is Effect.OK


@pytest.mark.parametrize(("sleep_s", "effect"), [(3, Effect.PART), (4, Effect.OK)])
def test_a_sleep_must_outlast_the_endpoint_removal_and_the_reload_of_traefik(sleep_s: int, effect: Effect) -> None:
    proxy = app("proxy", 2, {"containers": [SLEEPS["containers"][0] | {"image": "traefik:v3"}]})
    objects = [*app("web", 3, pod_spec(sleep_s=sleep_s)), *proxy, ingress("web", "traefik")]
    assert cell_of(estimate_matrix(*objects, live=False), "rollout").effect is effect


def test_an_assumed_start_time_does_not_excuse_an_outage_in_every_rollout() -> None:
    objects = app("web", 10, {"containers": [container(probed=False)]}, strategy={"type": "Recreate"})
    cell = rollout_under({}, objects, live=False)
    assert (cell.effect, cell.seconds, cell.fails) == (Effect.OUT, 5, True)
    assert not rollout_under({"tiers": {"standard": {"max_outage": "30s"}}}, objects, live=False).fails


@pytest.mark.parametrize("live", [True, False])
def test_a_proxy_that_stops_long_before_its_application_fails_from_manifests_and_live_alike(live: bool) -> None:
    spec = {"containers": [*pod_spec(sleep_s=20)["containers"], {"name": "sql", "image": "cloud-sql-proxy:2"}]}
    cell = estimate("rollout", *NODES, *app("web", "a1 b1 c1", spec), live=live)
    assert (cell.causes[0].code, cell.fails) == (CauseCode.PROXY_EXITS_FIRST, True)


@pytest.mark.parametrize("scenario", ["rollout", "drain"])
def test_only_an_observed_start_shows_that_the_sleep_of_a_lone_pod_outlasts_it(scenario: str) -> None:
    assumed = estimate(scenario, *app("web", 1, pod_spec(sleep_s=25), strategy=NO_SURGE), live=False)
    assert (assumed.effect, assumed.possible) == (Effect.OUT, True)
    assert estimate(scenario, *NODES, *app("web", "a1", pod_spec(sleep_s=25), strategy=NO_SURGE)).effect is Effect.OK


def test_a_lone_pod_with_surge_is_updated_whatever_its_start_takes() -> None:
    assert estimate("rollout", *app("web", 1, pod_spec(sleep_s=25)), live=False).effect is Effect.OK


@pytest.mark.parametrize(("sleep_s", "seconds"), [(25, 5), (35, None)])
def test_requests_may_fail_for_the_rest_of_a_stated_deregistration_delay(sleep_s: int, seconds: int | None) -> None:
    annotations = {
        "alb.ingress.kubernetes.io/target-type": "ip",
        "alb.ingress.kubernetes.io/target-group-attributes": "deregistration_delay.timeout_seconds=30",
    }
    gates = [{"conditionType": "target-health.elbv2.k8s.aws/web"}]
    spec = pod_spec(sleep_s=sleep_s, terminationGracePeriodSeconds=75, readinessGates=gates)
    cell = estimate("rollout", *app("web", 3, spec), ingress("web", "alb", annotations), live=False)
    assert (cell.seconds, cell.possible) == (seconds, bool(seconds))
    assert [cause.code for cause in cell.causes] == [CauseCode.STOPS_BEFORE_DEREGISTRATION] * bool(seconds)


@pytest.mark.parametrize(
    ("label", "is_fixed", "effect"),
    [
        ({"helm.sh/chart": "web-0.3.0"}, False, Effect.OUT),
        ({"build": "2.4.1"}, False, Effect.OUT),
        ({"build": "2.4.1"}, True, Effect.OK),
        ({"track": "blue2"}, False, Effect.OK),
    ],
)
def test_a_service_that_selects_a_version_may_be_out_in_a_rollout(
    label: Manifest, is_fixed: bool, effect: Effect
) -> None:
    labels = {"app": "web", **label}
    deployment, service = app("web", 3, {"containers": [SLEEPS["containers"][0] | {"image": "web:v2.4.1"}]})
    deployment["spec"]["template"]["metadata"]["labels"] = service["spec"]["selector"] = labels
    if is_fixed:
        deployment["spec"]["selector"] = {"matchLabels": labels}
    cell = estimate("rollout", deployment, service, live=False)
    assert (cell.effect, cell.possible) == (effect, effect is Effect.OUT)


@pytest.mark.parametrize(
    ("command", "image", "sleeps"),
    [
        (["sleep 10"], "web:1", False),
        (["/bin/sh -c", "sleep 10"], "web:1", False),
        (["sh", "sleep 10"], "web:1", False),
        (["sh", "-c", "sleep", "10"], "web:1", False),
        (["sleep", "10", "&&", "true"], "web:1", False),
        (["sh", "-c", "sleep 10"], "gcr.io/distroless/static:nonroot", False),
        (["sh", "-c", "sleep 10"], "gcr.io/distroless/static:debug", True),
        (["/bin/bash", "-ec", "sleep 10"], "web:1", True),
        (["/usr/bin/env", "sleep", "10"], "web:1", True),
    ],
)
def test_a_hook_counts_only_if_its_command_can_run(command: list[str], image: str, sleeps: bool) -> None:
    spec = hook({"exec": {"command": command}})
    spec["containers"][0]["image"] = image
    cell = estimate("rollout", *app("web", 3, spec), live=False)
    assert (cell.effect, cell.possible) == ((Effect.OK, False) if sleeps else (Effect.PART, True))
    assert sleeps or "the preStop hook of web" in cell.causes[0].what


@pytest.mark.parametrize(("policy", "sleep_s", "seconds"), [("Local", 2, 8), ("Local", 10, None), ("Cluster", 2, None)])
def test_a_pod_must_outlast_the_health_check_of_its_node(policy: str, sleep_s: int, seconds: int | None) -> None:
    exposed = {"type": "LoadBalancer", "externalTrafficPolicy": policy}
    cell = estimate("rollout", *NODES, *app("web", "a1 b1 c1", pod_spec(sleep_s=sleep_s), exposed=exposed))
    assert (cell.seconds, cell.possible) == (seconds, seconds is not None)
