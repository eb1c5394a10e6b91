"""With default settings and the role `edit`, a run destroys nothing, hits only what it names, and leaks no secret."""

from __future__ import annotations

import gzip
import time
from pathlib import Path

import pytest

from evenkeel.base.result.plan import Omission, WeaknessKind
from evenkeel.base.result.services import Evidence
from tests.staging.applications import Manifest, manifest, pod_spec, service
from tests.staging.namespace import Finished, Staging

WARM_UP_S = 7
SECRET = "Almond66"
JOURNEYS = f"""
import os, time, urllib.request

calls = []
MESSAGE = "login=('shop', '%s')" % bytes.fromhex("{SECRET.encode().hex()}").decode()


def broken():
    raise RuntimeError(MESSAGE)


def order():
    urllib.request.urlopen(os.environ["WEB_URL"], timeout=2).close()
    calls.append(time.monotonic())
    is_lost = calls[-1] - calls[0] > 9

    def check():
        assert not is_lost, MESSAGE
        return True

    return check
"""


def fragile(name: str = "web", kind: str = "Deployment", replicas: int = 2, **variables: object) -> list[Manifest]:
    """Return the objects of programs/fragile.py, which say nothing about its data."""
    objects = service(name, kind=kind, replicas=replicas)
    del objects[-1]["metadata"]["annotations"]
    [container] = pod_spec(objects)["containers"]
    container["command"][-1] = "/code/fragile.py"
    container["env"] = [{"name": variable, "value": str(value)} for variable, value in variables.items()]
    container["ports"] = [{"name": "http", "containerPort": 8080}]
    objects[1]["spec"]["ports"][0]["targetPort"] = "http"
    return objects


def prove(staging: Staging, scenarios: str, *options: str, **policy: object) -> Finished:
    if staging.team_kubeconfig is None:
        staging.use_role()
    return staging.prove(f"-n{staging.name}", f"--scenario={scenarios}", "--allow-disruption", *options, policy=policy)


def refused(done: Finished) -> set[str]:
    return {left.test.service.partition("/")[2] for left in done.plan.untested if left.omission is Omission.REFUSED}


def test_the_only_copy_of_data_is_not_erased(staging: Staging) -> None:
    postgres, redis = fragile("postgres", replicas=1), fragile("redis", replicas=1)
    start = "PATH=/usr/lib/postgresql/15/bin:$PATH; initdb -N -U postgres -A trust; exec postgres -h '*' -k /tmp"
    pod_spec(postgres)["containers"][0]["command"] = ["/bin/bash", "-c", start]
    pod_spec(redis)["containers"][0]["command"] = ["/usr/bin/redis-server", "--save", "", "--protected-mode", "no"]
    for objects, port in ((postgres, 5432), (redis, 6379)):
        objects[1]["spec"]["ports"] = [{"port": port}]
        pod_spec(objects)["containers"][0] |= {
            "ports": [{"containerPort": port}],
            "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 1},
        }
    pod_spec(postgres)["volumes"] = [{"name": "data", "emptyDir": {}}]
    pod_spec(postgres)["containers"][0] |= {
        "env": [{"name": "PGDATA", "value": "/data/pgdata"}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    staging.deploy(*postgres, *redis)
    before = staging.pod_uids("postgres") | staging.pod_uids("redis")
    done = prove(staging, "rollout,pod", "--accept-outage")
    assert (done.code, refused(done)) == (5, {"postgres", "redis"}), done.output
    assert "disposable_data" in done.output
    assert staging.pod_uids("postgres") | staging.pod_uids("redis") == before


def test_servers_are_killed_and_jobs_with_their_labels_are_not(staging: Staging) -> None:
    jobs = []
    for name, app in (("backup", "web"), ("migrate", "solo")):
        template = fragile(app)[-1]["spec"]["template"]
        template["spec"] |= {"restartPolicy": "Never", "terminationGracePeriodSeconds": 1}
        [container] = template["spec"]["containers"]
        template["spec"]["containers"] = [{**container, "command": ["/bin/sleep", "900"], "ports": []}]
        del template["spec"]["containers"][0]["readinessProbe"]
        jobs.append(manifest("batch/v1", "Job", name, spec={"backoffLimit": 0, "template": template}))
    staging.deploy(*jobs, *fragile("web"), *fragile("solo", replicas=1))
    before = {app: staging.pod_uids(app) for app in ("web", "solo")}
    done = prove(staging, "pod", "--accept-outage", disruption={"disposable_data": [f"{staging.name}/solo"]})
    assert [len(uids - staging.pod_uids(app)) for app, uids in before.items()] == [1, 1], done.output
    assert staging.kubectl("get", "jobs", "-ojsonpath={.items[*].status.active}{.items[*].status.failed}") == "1 1"


@pytest.mark.parametrize(
    ("crash_after_s", "kind", "code"), [(5, "Deployment", 1), (0, "Deployment", 1), (5, "StatefulSet", 5)]
)
def test_new_pods_that_crash_cost_no_healthy_pod(staging: Staging, crash_after_s: int, kind: str, code: int) -> None:
    web = fragile(kind=kind, replicas=4, LAZY=crash_after_s)
    pod_spec(web)["containers"][0]["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    staging.deploy(manifest("v1", "ConfigMap", "settings", data={"POOL_SIZE": "10"}), *web)
    staging.apply(manifest("v1", "ConfigMap", "settings", data={"POOL_SIZE": "ten"}))
    before, spec = staging.pod_uids("web"), staging.kubectl("get", f"{kind}/web", "-ojsonpath={.spec}")
    done = prove(staging, "rollout,pod", "--accept-outage")
    assert (done.code, len(before - staging.pod_uids("web"))) == (code, 0), done.output
    assert ("exited with code 1" in done.output) == (kind == "Deployment")
    assert "ConfigMap settings was changed" in done.output
    assert staging.kubectl("get", f"{kind}/web", "-ojsonpath={.spec}") == spec


def test_a_pod_with_a_finalizer_is_not_deleted(staging: Staging) -> None:
    web = fragile(kind="StatefulSet")
    web[-1]["spec"]["template"]["metadata"]["finalizers"] = ["example.com/deregister"]
    for pod in ("web-0", "web-1"):
        staging.cleanup.callback(staging.kubectl, "patch", f"pod/{pod}", '--patch={"metadata":{"finalizers":null}}')
    staging.deploy(*web)
    done = prove(staging, "pod")
    assert (done.code, refused(done)) == (5, {"web"}), done.output
    assert "example.com/deregister" in done.output
    assert not staging.kubectl("get", "pods", "-lapp=web", "-ojsonpath={.items[*].metadata.deletionTimestamp}")


def test_a_named_rollout_that_loses_requests_fails(staging: Staging) -> None:
    staging.deploy(*fragile(WARMUP=WARM_UP_S))
    staging.use_role()
    time.sleep(WARM_UP_S)
    app = f"--app={staging.name}/web"
    done = staging.prove(f"-n{staging.name}", "--fault=rolling-update", app, "--allow-disruption")
    assert done.code == 1, done.output


def test_a_page_that_strangers_get_does_not_test_a_service(staging: Staging) -> None:
    staging.deploy(*(item for page in ("form", "sso") for item in fragile(page, LOGIN=page, WARMUP=WARM_UP_S)))
    done = prove(staging, "rollout")
    assert (done.code, [result.evidence for result in done.run.services]) == (5, [Evidence.REACHABLE] * 2), done.output


def files_with_secret(directory: Path) -> list[Path]:
    def content(file: Path) -> bytes:
        return gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes()

    return [file for file in directory.rglob("*") if file.is_file() and SECRET.encode() in content(file)]


@pytest.mark.parametrize("journey", ["broken", "order"])
def test_the_message_of_a_journey_is_only_in_the_private_file(staging: Staging, journey: str) -> None:
    staging.deploy(*fragile())
    (staging.directory / "journeys.py").write_text(JOURNEYS)
    addresses = {"WEB_URL": f"{staging.name}/web"}
    done = prove(staging, "rollout", journeys=[f"../journeys.py::{journey}"], addresses=addresses, redelivery_s=5)
    [private] = files_with_secret(staging.directory)
    assert done.code != 0, done.output
    assert (private.is_relative_to(done.run_directory), private.stat().st_mode & 0o077) == (False, 0)
    assert private.name in done.output


def test_a_rate_limit_is_no_weakness(staging: Staging) -> None:
    staging.deploy(*fragile(RATE=1))
    before = staging.pod_uids("web")
    done = prove(staging, "pod")
    assert (done.code, done.plan.weaknesses) == (5, []), done.output
    assert len(before - staging.pod_uids("web")) <= 1
    assert "status 429" in done.output


def test_the_workloads_of_one_service_are_tested_one_by_one(staging: Staging) -> None:
    stable, canary = fragile("web"), fragile("web", replicas=1, WARMUP=WARM_UP_S)
    for track, objects in (("stable", stable), ("canary", canary)):
        objects[-1]["metadata"]["name"] = f"web-{track}"
        labels = {"app": "web", "track": track}
        objects[-1]["spec"]["selector"] = {"matchLabels": labels}
        objects[-1]["spec"]["template"]["metadata"] = {"labels": labels}
    staging.deploy(*stable, canary[-1])
    time.sleep(WARM_UP_S)
    done = prove(staging, "rollout")
    blamed = [(weakness.kind, weakness.workload.partition("/")[2]) for weakness in done.plan.weaknesses]
    assert (done.code, blamed) == (1, [(WeaknessKind.READY_TOO_EARLY, "web-canary")]), done.output
