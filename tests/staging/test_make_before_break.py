"""With default settings and the role `edit`, no healthy pod is given up for one that would not do the same work."""

from __future__ import annotations

import json
import threading
import time
from contextlib import contextmanager

import pytest
import yaml

from evenkeel.base.result.model import Verdict
from evenkeel.base.result.plan import WeaknessKind
from evenkeel.chaos.clients.helper_pods import AGNHOST_IMAGE
from tests.lab.waiting import wait
from tests.staging.applications import manifest, pod_spec, service
from tests.staging.test_unattended_runs import fragile, prove, refused

NEW_PODS_FAIL = [WeaknessKind.NEW_PODS_FAIL]


def reading(source, name="web", **options):
    objects = fragile(name, **options)
    reference = {"Secret": "secretRef", "ConfigMap": "configMapRef"}[source["kind"]]
    pod_spec(objects)["containers"][0]["envFrom"] = [{reference: {"name": source["metadata"]["name"]}}]
    return [source, *objects]


def password(value):
    return manifest("v1", "Secret", "db", stringData={"DB_PASSWORD": value})


def pool_size(value):
    return manifest("v1", "ConfigMap", "settings", data={"POOL_SIZE": value})


def state(staging, workload="deployment/web"):
    """Return the pods of a workload, its spec, and every other pod of Evenkeel's."""
    own = staging.kubectl("get", "pods", "--selector=app.kubernetes.io/managed-by=evenkeel", "-oname")
    return staging.pod_uids(workload.partition("/")[2]), staging.kubectl("get", workload, "-ojsonpath={.spec}"), own


def kinds(done):
    return [weakness.kind for weakness in done.plan.weaknesses]


@contextmanager
def repeating(action, every_s=3):
    ended = threading.Event()

    def repeat():
        while not ended.wait(every_s):
            action()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def test_a_rotated_secret_fails_its_service_and_the_others_are_tested(staging):
    staging.deploy(*reading(password("old")), *fragile("other"))
    staging.apply(password("new"))
    before, endpoints = state(staging), set()
    ready = "-ojsonpath={.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}"
    with repeating(lambda: endpoints.update(staging.kubectl("get", "endpointslices", ready).split())):
        done = prove(staging, "rollout,pod")
    verdicts = {(each.test.service.partition("/")[2], each.verdict) for each in done.plan.tested}
    assert (done.code, kinds(done), state(staging)) == (1, NEW_PODS_FAIL, before), done.output
    assert verdicts == {("web", Verdict.FAIL), ("other", Verdict.PASS)}, done.output
    assert "Secret db" in done.plan.weaknesses[0].evidence
    assert not any(name.startswith("evenkeel") for name in endpoints)


@pytest.mark.parametrize(("page", "code"), [("", 5), ("no database", 5), ("<html>no database</html>", 1)])
def test_another_body_with_status_200_costs_no_pod(staging, page, code):
    staging.deploy(*reading(password("old"), ERROR_PAGE=page))
    staging.apply(password("new"))
    before = state(staging)
    done = prove(staging, "pod", probes={f"{staging.name}/web": [{"path": "/api"}]})
    assert (done.code, state(staging)) == (code, before), done.output


def test_a_harmless_change_is_settled_by_the_responses_of_the_canary(staging):
    staging.deploy(*reading(pool_size("10")))
    staging.apply(pool_size("20"))
    before = staging.pod_uids("web")
    done = prove(staging, "pod")
    assert (done.code, len(before - staging.pod_uids("web"))) == (0, 1), done.output


def test_the_page_of_a_canary_does_not_settle_a_change_for_the_requests_of_a_caller(staging):
    staging.deploy(*reading(pool_size("10")), *service("front", calls="web"))
    staging.apply(pool_size("20"))
    before = state(staging)
    done = prove(staging, "pod")
    assert (done.code, refused(done), state(staging)) == (5, {"web"}, before), done.output


def test_a_controller_that_applies_git_costs_no_pod(staging):
    objects = reading(pool_size("10"), LAZY=14)
    objects[-1]["spec"]["minReadySeconds"] = 1
    staging.deploy(*objects)
    staging.apply(pool_size("ten"))
    before = state(staging)
    with repeating(lambda: staging.kubectl("apply", "--field-manager=gitops", manifest=yaml.safe_dump(objects[-1]))):
        done = prove(staging, "rollout")
    assert (done.code, kinds(done), state(staging)) == (1, NEW_PODS_FAIL, before), done.output
    assert "exited with code 1" in done.output
    assert "ConfigMap settings was changed" in done.output


def test_a_controller_that_reverts_the_rollout_is_named_and_nothing_stays(staging):
    web = fragile()
    staging.kubectl("create", "--field-manager=gitops", manifest=yaml.safe_dump_all(web))
    staging.kubectl("rollout", "status", "deployment/web")
    spec = state(staging)[1]
    with repeating(lambda: staging.kubectl("replace", "--field-manager=gitops", manifest=yaml.safe_dump(web[-1]))):
        done = prove(staging, "rollout")
    assert (done.code, kinds(done), state(staging)[1]) == (5, [], spec), done.output
    assert all("gitops" in fault.interference for fault in done.run.experiments), done.output
    assert "evenkeel.dev/revision" not in staging.kubectl("get", "deployments,replicasets,pods", "-ojson")


def test_a_changed_secret_refuses_the_faults_on_a_stateful_set(staging):
    staging.deploy(*reading(password("old"), kind="StatefulSet"))
    staging.apply(password("new"))
    before = state(staging, "statefulset/web")
    done = prove(staging, "rollout,pod", "--accept-outage")
    assert (done.code, refused(done), state(staging, "statefulset/web")) == (5, {"web"}, before), done.output
    assert "Secret db" in done.output


@pytest.mark.parametrize("fate", ["never there", "just deleted", "deleted and unmounted"])
def test_a_mounted_optional_object_is_a_doubt_only_if_the_pods_have_had_it(staging, fate):
    web = fragile(kind="StatefulSet")
    pod_spec(web)["volumes"].append({"name": "settings", "configMap": {"name": "settings", "optional": True}})
    pod_spec(web)["containers"][0]["volumeMounts"].append({"name": "settings", "mountPath": "/settings"})
    was_there = fate != "never there"
    staging.deploy(*([pool_size("10")] if was_there else []), *web)
    staging.kubectl("delete", "configmap", "settings", "--ignore-not-found")
    if fate == "deleted and unmounted":
        time.sleep(2)
        staging.kubectl("annotate", "pods", "--all", "example.com/sync=now")  # the kubelet then updates the volumes
        wait("the file is gone", lambda: not staging.kubectl("exec", "web-0", "--", "ls", "/settings").strip(), 120)
    before = staging.pod_uids("web")
    done = prove(staging, "pod")
    expected = (5, {"web"}, 0) if was_there else (0, set(), 1)
    assert (done.code, refused(done), len(before - staging.pod_uids("web"))) == expected, done.output


def test_a_single_writer_that_was_given_more_memory_in_place_stays(staging):
    web = fragile(kind="StatefulSet")
    pod_spec(web)["containers"][0]["resources"]["limits"] = {"memory": "128Mi"}
    staging.deploy(*web)
    resized = {"spec": {"containers": [{"name": "app", "resources": {"limits": {"memory": "256Mi"}}}]}}
    staging.kubectl("patch", "pod", "web-1", "--subresource=resize", "--patch", json.dumps(resized))
    before = state(staging, "statefulset/web")
    done = prove(staging, "pod")
    assert (done.code, refused(done), state(staging, "statefulset/web")) == (5, {"web"}, before), done.output


def test_the_only_pod_stays_in_a_namespace_that_admits_no_new_one(staging):
    db = fragile("db", kind="StatefulSet", replicas=1)
    del pod_spec(db)["containers"][0]["securityContext"]
    staging.deploy(*db)
    staging.kubectl("label", "namespace", staging.name, "pod-security.kubernetes.io/enforce=restricted")
    before = state(staging, "statefulset/db")
    done = prove(staging, "pod", "--accept-outage", disruption={"disposable_data": [f"{staging.name}/db"]})
    assert (done.code, kinds(done), state(staging, "statefulset/db")) == (1, NEW_PODS_FAIL, before), done.output
    assert "PodSecurity" in done.plan.weaknesses[0].evidence


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_an_image_that_nobody_has_released_is_refused(staging, kind):
    tag = f"localhost/{staging.name}:1"
    nodes = [node.name for node in staging.cluster.nodes()]

    def ctr(*words):
        done = [staging.cluster.exec(node, ["ctr", "--namespace=k8s.io", "images", *words]) for node in nodes]
        assert not any(each.returncode for each in done), done
        return done[0].stdout

    # Both of these images only wait.
    pause = next(name for name in ctr("list", "--quiet").split() if "/pause:" in name)
    ctr("tag", pause, tag)
    staging.cleanup.callback(ctr, "remove", tag)
    web = fragile(kind=kind)
    pod_spec(web)["containers"].append({"name": "sidecar", "image": tag, "imagePullPolicy": "Never"})
    staging.deploy(*web)
    ctr("tag", "--force", AGNHOST_IMAGE, tag)
    time.sleep(1)
    before = state(staging, f"{kind}/web")
    done = prove(staging, "rollout,pod", "--accept-outage")
    assert (done.code, refused(done), state(staging, f"{kind}/web")) == (5, {"web"}, before), done.output
    assert "digest" in json.dumps([left.reason for left in done.plan.untested])
