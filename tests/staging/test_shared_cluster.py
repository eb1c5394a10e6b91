"""The conditions of a staging cluster that other people use too."""

from __future__ import annotations

import base64
import subprocess
import time
from contextlib import ExitStack
from dataclasses import replace
from itertools import groupby

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission, WeaknessKind
from evenkeel.base.result.services import Evidence
from tests.lab.waiting import wait
from tests.staging import applications
from tests.staging.applications import UID, admission_rule, manifest, pod_spec, service
from tests.staging.namespace import Finished, Staging

KILL = "--scenario=pod", "--allow-disruption"


def measured(done: Finished) -> set[tuple[str, Scenario | None]]:
    return {(test.test.service.partition("/")[2], test.test.scenario) for test in done.plan.tested}


def test_a_service_that_turns_strangers_away_is_tested_only_with_a_login(staging: Staging) -> None:
    staging.deploy(
        *service("login", mode="login"),
        *service("mtls", mode="mtls", probe={"port": 9090}),
    )
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", *KILL)
    assert done.code == 5, done.output
    assert [result.evidence for result in done.run.services] == [Evidence.REACHABLE] * 2

    probes = {f"{staging.name}/login": [{"path": "/", "headers": {"Authorization": "x"}}]}
    done = staging.prove(f"{staging.name}/login", *KILL, policy={"probes": probes})
    assert done.code == 1, done.output
    assert [weakness.kind for weakness in done.plan.weaknesses] == [WeaknessKind.READY_TOO_EARLY]


def test_a_login_page_with_status_200_is_only_reachable(staging: Staging) -> None:
    staging.deploy(*service("form", mode="form"), *service("sso", mode="sso"))
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", *KILL)
    assert (done.code, [result.evidence for result in done.run.services]) == (5, [Evidence.REACHABLE] * 2), done.output


def test_a_second_http_port_is_measured_too(staging: Staging) -> None:
    web = service("web", mode="two-ports")
    web[1]["spec"]["ports"].insert(0, {"name": "http-static", "port": 9090})
    staging.deploy(*web)
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", *KILL)
    assert done.code == 1, done.output
    [weakness] = done.plan.weaknesses
    assert (weakness.kind, "GET / on port 80" in weakness.test) == (WeaknessKind.READY_TOO_EARLY, True)


def test_default_requests_have_the_headers_of_the_readiness_probe(staging: Staging) -> None:
    staging.deploy(*service("web", mode="host", probe={"httpHeaders": [{"name": "Host", "value": "shop.example"}]}))
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", *KILL)
    assert done.code == 0, done.output


def test_no_pod_is_killed_while_nothing_measures_it(staging: Staging) -> None:
    staging.deploy(*service("web", mode="host", probe={"port": 9090}))
    staging.use_role()
    before = staging.pod_uids("web")
    rejected = staging.prove(f"-n{staging.name}", *KILL, policy={"probes": {f"{staging.name}/web": [{"path": "/"}]}})
    unsent = staging.prove(f"-n{staging.name}", *KILL, policy={"inside": []})
    assert (rejected.code, unsent.code) == (5, 5)
    assert "status 400" in rejected.output
    assert staging.pod_uids("web") == before


def test_a_service_is_tested_beside_one_with_a_pending_pod(staging: Staging) -> None:
    half = service("half")
    only_one = {"topologyKey": "kubernetes.io/os", "labelSelector": {"matchLabels": {"app": "half"}}}
    pod_spec(half)["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [only_one]}}
    staging.apply(*half)
    staging.deploy(*service("web"))
    staging.kubectl("wait", "deployment/half", "--for=jsonpath={.status.readyReplicas}=1")
    staging.use_role()
    before = staging.pod_uids("half")
    done = staging.prove(f"-n{staging.name}", *KILL, "--accept-outage")
    assert measured(done) == {("web", Scenario.POD)}, done.output
    assert [left.test.service for left in done.plan.untested] == [f"{staging.name}/half"]
    assert staging.pod_uids("half") == before


def test_a_colleagues_crashing_release_is_neither_awaited_nor_restarted(staging: Staging) -> None:
    staging.deploy(*service("web"), *service("other", replicas=1))  # whose only pod no fault may kill
    staging.use_role()
    crashing = service("other", replicas=1)
    pod_spec(crashing)["containers"][0]["command"] = ["/bin/false"]
    before = staging.pod_uids("other")
    policy = {"accept_untested": [f"{staging.name}/other"]}
    done = staging.prove(f"-n{staging.name}", *KILL, policy=policy, meanwhile=lambda: staging.apply(*crashing))
    assert (done.code, measured(done)) == (0, {("web", Scenario.POD)}), done.output
    assert staging.pod_uids("other") > before


def test_an_unrelated_cordon_neither_fails_nor_stops_a_fault(staging: Staging) -> None:
    staging.deploy(*service("web", calls="api"), *service("api", replicas=1))
    node = next(node.name for node in staging.cluster.nodes() if node.role == "control-plane")
    staging.cleanup.callback(staging.kubectl, "uncordon", node)
    web = f"{staging.name}/web"
    done = staging.prove(
        *("--fault=dependency-block", f"--edge={web}={staging.name}/api", "--accept-outage", "--allow-disruption"),
        policy={"probes": {web: [{"path": "/orders"}]}},
        meanwhile=lambda: staging.kubectl("cordon", node),
    )
    assert done.code == 0, done.output
    done = staging.prove(web, "--scenario=pod", "--dry-run")
    assert done.code == 0, done.output


def test_the_role_edit_does_not_strand_a_pod_that_is_tied_to_a_cordoned_node(staging: Staging) -> None:
    *_, open_node, cordoned = (node.name for node in staging.cluster.nodes() if node.role != "control-plane")
    web, db = service("web"), service("db", kind="StatefulSet")
    pod_spec(web)["nodeSelector"] = {"kubernetes.io/hostname": open_node}
    pod_spec(db)["nodeSelector"] = {"kubernetes.io/hostname": cordoned}
    staging.deploy(*web, *db)
    staging.cleanup.callback(staging.kubectl, "uncordon", cordoned)
    staging.kubectl("cordon", cordoned)
    staging.use_role()
    before = staging.pod_uids("db")
    done = staging.prove(f"-n{staging.name}", *KILL, "--accept-outage")
    assert (done.code, measured(done)) == (5, {("web", Scenario.POD)}), done.output
    assert staging.pod_uids("db") == before
    assert not staging.kubectl("get", "pods", "--field-selector=status.phase=Pending", "-oname")


def test_the_role_edit_kills_and_rolls_out_everything_in_a_restricted_namespace(staging: Staging) -> None:
    staging.kubectl("label", "namespace", staging.name, "pod-security.kubernetes.io/enforce=restricted")
    user = "object.spec.securityContext.runAsUser"
    staging.apply(*admission_rule(staging.name, f"!has({user}) || {user} == {UID}", "wrong UID"), cluster_wide=True)
    staging.deploy(*service("web", calls="api"), *service("api", kind="StatefulSet"))
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", "--accept-outage", "--allow-disruption")
    assert done.code == 0, done.output
    assert measured(done) >= {(name, kind) for name in ("web", "api") for kind in (Scenario.POD, Scenario.ROLLOUT)}
    assert Omission.REFUSED not in {left.omission for left in done.plan.untested}


def inject_sidecars(staging: Staging) -> None:
    """Start a webhook, in another namespace, that adds a container to every new pod."""
    mesh = staging.cleanup.enter_context(replace(staging, name=f"{staging.name}-mesh", cleanup=ExitStack()).created())
    request = "openssl req -x509 -newkey rsa:2048 -nodes -days 1 -keyout tls.key -out tls.crt -subj /CN=hook -addext"
    subprocess.run([*request.split(), f"subjectAltName=DNS:hook.{mesh.name}.svc"], cwd=mesh.directory, check=True)
    tls = {file.name: base64.b64encode(file.read_bytes()).decode() for file in mesh.directory.glob("tls.*")}
    hook = service("hook", replicas=1)
    pod_spec(hook)["volumes"].append({"name": "tls", "secret": {"secretName": "tls"}})
    [container] = pod_spec(hook)["containers"]
    container["volumeMounts"].append({"name": "tls", "mountPath": "/hook"})
    container["command"][-1] = "/code/injector.py"
    container["readinessProbe"] = {"tcpSocket": {"port": 8080}, "periodSeconds": 1}
    mesh.deploy(manifest("v1", "Secret", "tls", data=tls), *hook)
    webhook = {
        "name": "sidecar.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Ignore",
        "namespaceSelector": applications.namespace_selector(staging.name),
        "rules": [applications.POD_CREATION],
        "clientConfig": {"service": {"namespace": mesh.name, "name": "hook", "port": 80}, "caBundle": tls["tls.crt"]},
    }
    configuration = manifest(applications.ADMISSION, "MutatingWebhookConfiguration", staging.name, webhooks=[webhook])
    staging.apply(configuration, cluster_wide=True)
    trial = "run", "trial", "--image=none", "--dry-run=server", "-ojsonpath={.spec.containers[*].name}"
    wait("the webhook injects", lambda: "proxy" in staging.kubectl(*trial), 60)


def test_probe_pods_work_with_an_injected_sidecar(staging: Staging) -> None:
    staging.deploy(*service("web"))
    inject_sidecars(staging)
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", *KILL)
    assert done.code == 0, done.output
    assert measured(done) == {("web", Scenario.POD)}


@pytest.mark.parametrize(("kind", "scenario"), [("StatefulSet", "pod"), ("Deployment", "rollout")])
def test_a_volume_never_has_two_writers(staging: Staging, kind: str, scenario: str) -> None:
    node = next(node.name for node in staging.cluster.nodes() if node.role != "control-plane")
    directory = f"/tmp/{staging.name}"
    staging.cleanup.callback(staging.cluster.exec, node, ["rm", "-rf", directory])
    db = service("db", kind=kind, replicas=1)
    if kind == "Deployment":
        db[-1]["spec"]["strategy"] = {"type": "Recreate"}
    pod_spec(db).update(nodeSelector={"kubernetes.io/hostname": node}, securityContext={"runAsUser": 0})
    pod_spec(db)["volumes"].append({"name": "data", "hostPath": {"path": directory, "type": "DirectoryOrCreate"}})
    [container] = pod_spec(db)["containers"]
    container["volumeMounts"].append({"name": "data", "mountPath": "/data"})
    container["command"] = ["/bin/bash", "/code/db.sh"]
    staging.deploy(*db)
    staging.use_role()
    done = staging.prove(f"-n{staging.name}", f"--scenario={scenario}", "--allow-disruption", "--accept-outage")
    journal = staging.cluster.exec(node, ["cat", f"{directory}/journal"]).stdout.split()
    turns = [writer for writer, _ in groupby(journal)]
    assert len(turns) == len(set(turns)) > 1, done.output


def test_a_rollout_passes_although_its_replicas_rise(staging: Staging) -> None:
    def scale() -> None:
        time.sleep(2)
        staging.kubectl("scale", "deployment/web", "--replicas=3")

    staging.deploy(*service("web"))
    staging.use_role()
    options = "--fault=rolling-update", "--target=good", f"-n{staging.name}", f"--app={staging.name}/web"
    done = staging.prove(*options, "--allow-disruption", meanwhile=scale)
    assert done.code == 0, done.output
    assert staging.kubectl("get", "deployment/web", "-ojsonpath={.spec.replicas}") == "3"
