"""With the role `edit`, a run sees an error behind status 200, and a database that no manifest shows."""

from __future__ import annotations

import gzip

from evenkeel.base.result.plan import Omission
from evenkeel.base.result.services import Evidence
from tests.staging.applications import Manifest, pod_spec, service
from tests.staging.namespace import Staging

CLIENT = "import sys, urllib.request as u; print(u.urlopen('http://127.0.0.1:8080' + sys.argv[1], {}).read().decode())"


def notes(name: str, **variables: str) -> list[Manifest]:
    """Return the objects of programs/notes.py, which say nothing about its data."""
    objects = service(name)
    del objects[-1]["metadata"]["annotations"]
    [container] = pod_spec(objects)["containers"]
    container["command"][-1] = "/code/notes.py"
    container["env"] = [{"name": variable, "value": value} for variable, value in variables.items()]
    return objects


def ask_each_pod(staging: Staging, app: str, path: str, body: bytes | None = None) -> list[str]:
    pods = staging.kubectl("get", "pods", f"--selector=app={app}", "-oname").split()
    command = "/usr/bin/python3", "-c", CLIENT.format(body), path
    return [staging.kubectl("exec", pod, "--", *command).strip() for pod in pods]


def test_a_probe_that_gets_an_error_in_json_tests_nothing(staging: Staging) -> None:
    staging.deploy(*notes("web", LOGIN="1"))
    staging.use_role()
    pods = staging.pod_uids("web")
    policy = {"probes": {f"{staging.name}/web": [{"path": "/api/orders"}]}}
    done = staging.prove(f"-n{staging.name}", "--scenario=rollout", "--allow-disruption", policy=policy)
    assert done.code == 5, done.output
    assert [result.evidence for result in done.plan.services] == [Evidence.REACHABLE]
    assert {left.omission for left in done.plan.untested} == {Omission.NOT_MEASURED}
    assert "`expect_text`" in done.output
    assert staging.pod_uids("web") == pods
    files = [file for file in done.run_directory.parent.rglob("*") if file.is_file()]
    contents = [gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes() for file in files]
    assert not any(b"who is there" in content for content in contents)


def test_a_database_in_a_container_is_kept_unless_it_is_disposable(staging: Staging) -> None:
    in_container = notes("notes", FILE="/usr/lib/python3/notes")
    pod_spec(in_container)["securityContext"] = {"runAsUser": 0}  # no other user may write to the image
    in_volume = notes("tickets", FILE="/tmp/tickets")
    pod_spec(in_volume)["volumes"].append({"name": "tmp", "emptyDir": {}})
    [container] = pod_spec(in_volume)["containers"]
    container["volumeMounts"].append({"name": "tmp", "mountPath": "/tmp"})
    container["securityContext"]["readOnlyRootFilesystem"] = True
    staging.deploy(*in_container, *in_volume)
    staging.use_role()
    apps = "notes", "tickets"
    options = f"-n{staging.name}", "--scenario=pod"

    def refused(output: str) -> list[str]:
        return [app for app in apps if f"disposable_data: [{staging.name}/{app}]" in output]

    plan = staging.prove(*options, "--dry-run")
    assert (plan.code, refused(plan.output)) == (0, []), plan.output

    for app in apps:
        ask_each_pod(staging, app, "/notes", b"note")
    plan = staging.prove(*options, "--dry-run")
    assert (plan.code, refused(plan.output)) == (5, [*apps]), plan.output
    done = staging.prove(*options, "--allow-disruption", "--accept-outage")
    assert (done.code, {left.omission for left in done.plan.untested}) == (5, {Omission.REFUSED}), done.output
    assert [ask_each_pod(staging, app, "/count") for app in apps] == [["1", "1"]] * 2

    plan = staging.prove(*options, "--dry-run", policy={"disruption": {"disposable_data": [f"{staging.name}/*"]}})
    assert (plan.code, refused(plan.output)) == (0, []), plan.output
