"""Tests that users write with `chaos` pass only if their fault was in place throughout, and leave nothing behind."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator
from contextlib import closing

import pytest

from evenkeel.base.result.plan import Omission
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.chaos.prove.run.plan_run import PlanRun
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.nodes.program import checked_output
from evenkeel.model.dependencies.observation import conntrack
from evenkeel.testing import Chaos, eventually
from tests.staging.applications import manifest, pod_spec, service
from tests.staging.namespace import Staging

Failed = pytest.fail.Exception


class Shop:
    """`web` calls `store` at its start, and otherwise only for a request. `store` and `cache` have one pod each."""

    def __init__(self, staging: Staging) -> None:
        web, cache = service("web"), service("cache", replicas=1)
        settings = {"env": [], "envFrom": [{"configMapRef": {"name": "settings"}}]}
        pod_spec(web)["containers"][0] |= {"command": ["/usr/bin/python3", "/code/caller.py"], **settings}
        web[1]["spec"]["type"] = cache[1]["spec"]["type"] = "NodePort"
        staging.apply(manifest("v1", "ConfigMap", "settings", data={"MODE": "normal"}))
        staging.deploy(*service("store", replicas=1), *cache, *web)
        self.staging = staging
        self.web, self.store, self.cache = (f"{staging.name}/{name}" for name in ("web", "store", "cache"))
        self._node = staging.cluster.nodes()[0]
        node_port = "-ojsonpath={.spec.ports[0].nodePort}"
        self._ports = {name: staging.kubectl("get", "service", name, node_port) for name in ("web", "cache")}

    def get(self, name: str, path: str = "/") -> str:
        """The request starts on a node, because this machine has no route to the lab's nodes."""
        url = f"http://{self._node.address}:{self._ports[name]}{path}"
        result = self.staging.cluster.exec(self._node.name, ["curl", "-sS", "--max-time", "20", url], 30)
        return checked_output(result, url)

    def reaches(self, host: str) -> bool:
        return self.get("web", f"/call/{host}") == "True"

    def restart(self, name: str) -> None:
        self.staging.kubectl("rollout", "restart", f"deployment/{name}")
        self.staging.kubectl("rollout", "status", f"deployment/{name}", "--timeout=120s")

    def endpoint(self, name: str) -> str:
        newest = "--sort-by=.metadata.creationTimestamp", "-ojsonpath={.items[-1].status.podIP}"
        return f"{self.staging.kubectl('get', 'pods', f'--selector=app={name}', *newest)}:8080"


@pytest.fixture(scope="module")
def shop(staging_cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    name = f"library-{secrets.token_hex(2)}"
    with Staging(staging_cluster, name, tmp_path_factory.mktemp(name)).created() as staging:
        yield Shop(staging)


@pytest.fixture
def settings(shop: Shop) -> Iterator[Settings]:
    eventually(lambda: shop.reaches("store") and shop.reaches("cache"), within_s=60)
    settings = runner.settings_for(
        shop.staging.cluster, allow_disruption=True, accept_outage=True, context_named_by_user=True
    )
    yield settings
    runner.clean_up(settings)


@pytest.fixture
def chaos(settings: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(settings, request)


def test_no_pod_keeps_a_patched_setting(chaos: Chaos, shop: Shop) -> None:
    with (
        chaos.patched(f"configmap/{shop.staging.name}/settings", {"data": {"MODE": "maintenance"}}, app=shop.web),
        chaos.fault("rolling-update", app=shop.web) as update,
    ):
        update.wait_for_recovery(within_s=120)
        eventually(lambda: shop.get("web", "/mode") == "maintenance", within_s=20)
    assert {shop.get("web", "/mode") for _ in range(20)} == {"normal"}


def test_a_block_does_not_pass_if_new_pods_of_the_caller_escape_it(chaos: Chaos, shop: Shop) -> None:
    def restart_without_the_store() -> None:
        assert not shop.reaches("store")
        shop.restart("web")

    with pytest.raises(Failed, match=f"pod {shop.web}-"), chaos.fault("dependency-block", edges=[f"{shop.web}=store"]):
        restart_without_the_store()


def test_the_first_call_may_come_within_the_block(chaos: Chaos, shop: Shop) -> None:
    with chaos.fault("dependency-block", edges=[f"{shop.web}=cache"]):
        assert not shop.reaches("cache")


def test_an_inner_dependency_fault_leaves_the_outer_one_in_place(chaos: Chaos, shop: Shop) -> None:
    with chaos.fault("dependency-block", edges=[f"{shop.web}=store"]):
        with chaos.fault("dependency-block", edges=[f"{shop.web}=cache"]):
            assert (shop.reaches("store"), shop.reaches("cache")) == (False, False)
        assert (shop.reaches("store"), shop.reaches("cache")) == (False, True)
    assert shop.reaches("store")


def test_a_fault_within_a_patch_is_not_charged_with_a_later_one(chaos: Chaos, shop: Shop) -> None:
    with chaos.patched(f"deployment/{shop.web}", {"spec": {"replicas": 3}}) as scaled:
        scaled.wait_for_recovery(within_s=90)
        with chaos.client(lambda: shop.reaches("cache"), rate=5) as calls:
            with chaos.fault("pod-kill", app=shop.web, target="delete") as deletion:
                deletion.wait_for_recovery(within_s=90)
            own_failures = calls.failed
            with chaos.fault("process-freeze", app=shop.cache):
                time.sleep(3)
    assert calls.during(deletion).failed <= own_failures < calls.failed


def test_a_single_pod_does_not_survive_a_short_freeze(chaos: Chaos, shop: Shop) -> None:
    with (
        chaos.client(lambda: shop.get("cache"), timeout_s=20) as calls,
        chaos.fault("process-freeze", app=shop.cache) as freeze,
    ):
        pass
    with pytest.raises(Failed, match="still waiting"):
        assert calls.during(freeze).failed == 0


def test_a_replaced_dependency_stays_blocked_behind_its_cluster_ip(chaos: Chaos, shop: Shop) -> None:
    with chaos.fault("dependency-block", edges=[f"{shop.web}=store"]):
        shop.restart("store")
        assert not shop.reaches("store")


def test_a_block_does_not_pass_if_the_caller_reaches_a_new_endpoint_directly(chaos: Chaos, shop: Shop) -> None:
    """This is how every connection looks under Cilium's socket-level load balancing."""

    def follow_the_endpoint() -> None:
        assert not shop.reaches(shop.endpoint("store"))
        shop.restart("store")
        assert shop.reaches(shop.endpoint("store"))

    with pytest.raises(Failed, match="new endpoint"), chaos.fault("dependency-block", edges=[f"{shop.web}=store"]):
        follow_the_endpoint()


@pytest.mark.parametrize("is_tracked", [True, False])
def test_dependencies_are_not_tested_if_connections_bypass_the_tracking(
    settings: Settings, shop: Shop, monkeypatch: pytest.MonkeyPatch, is_tracked: bool
) -> None:
    if not is_tracked:  # as under Cilium; kube-proxy would not work if the table were really empty
        monkeypatch.setattr(conntrack, "SCRIPT", f"({conntrack.SCRIPT}) | grep -v src=")
    with closing(PlanRun(Scope(namespaces=[shop.staging.name], columns=["dependency"]), settings, 600)) as run:
        run.make_plan()
        unknown = {left.test.service: left.omission for left in run.untested("") if not left.test.dependency}
    assert unknown == dict.fromkeys([] if is_tracked else [shop.web, shop.store, shop.cache], Omission.NOT_MEASURED)
