"""A value of the policy is shown only if its key is listed as public, in new runs and in those of earlier releases."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec import inspect

from evenkeel.audit.header import profile_header
from evenkeel.base import profile
from evenkeel.base.confidentiality import command_line, free_text, policy_values
from evenkeel.base.confidentiality.redact import HIDDEN
from evenkeel.base.result.model import Origin, Profile
from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes.shells.ssh import Ssh
from evenkeel.kube.clusters.nodes.switches.command import CommandSwitch
from evenkeel.report import runs
from tests.cli.scheduled import bucket
from tests.report.example_run import example
from tests.report.test_no_secret_leaks import MANIFEST, contents, leaks, run_evenkeel

POLICY = """
min_replicas: 3
nodes:
  ssh: sshpass -p hunter2 ssh admin@{address} sudo
  power:
    switch_off: ipmitool -H {name}-bmc -U admin -P hunter2 power off
    switch_on: virsh --connect esx://root:hunter2@vc/ start {name}
    state: vmctl hunter2 state {name}
probes:
  shop/web:
    - {path: "/hunter2?k=hunter2", method: POST, body: hunter2, expect_text: hunter2, headers: {X-Key: hunter2}}
    - {url: "https://shop.example/hunter2", username: hunter2}
grafana: {url: "https://grafana.example/hunter2", tenant: hunter2}
traffic: {host: "https://shop.example/hunter2"}
addresses: {DATABASE_URL: "postgres://me:hunter2@{shop/db}/orders"}
pods: {annotations: {example.com/key: hunter2}}
stop: {queries: ['up{key="hunter2"} == 0']}
"""
NODE = ProviderNode(name="one", role="worker", address="127.0.0.1")


def leaves(kind: inspect.Type, path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    match kind:
        case inspect.StructType():
            for field in kind.fields:
                yield from leaves(field.type, (*path, field.name))
        case inspect.DictType():
            yield from leaves(kind.value_type, (*path, "*"))
        case inspect.UnionType():
            for each in kind.types:
                yield from leaves(each, path)
        case inspect.VarTupleType():
            yield from leaves(kind.item_type, path)
        case inspect.Metadata():
            yield from leaves(kind.type, path)
        case _:
            yield path


def test_every_public_key_is_a_single_setting_of_the_policy() -> None:
    assert policy_values.PUBLIC_PATHS - set(leaves(inspect.type_info(profile.Profile))) == set()


@pytest.mark.parametrize(
    ("values", "shown"),
    [
        ({"new": 1234}, {"new": HIDDEN}),
        ({"nodes": {"shell": "ssh", "new": "a", "ssh": ""}}, {"nodes": {"shell": "ssh", "new": HIDDEN, "ssh": ""}}),
        ({"probes": {"a/b": [{"port": 80, "new": {"a": "b"}}]}}, {"probes": {"a/b": [{"port": 80, "new": HIDDEN}]}}),
        ({"min_zones": {"new": "a"}, "nodes": "a"}, {"min_zones": HIDDEN, "nodes": HIDDEN}),
    ],
)
def test_a_new_key_is_private(values: dict[str, Any], shown: dict[str, Any]) -> None:
    assert policy_values.public(values) == shown == policy_values.public(shown)


def test_a_run_holds_the_thresholds_and_no_private_value(tmp_path: Path) -> None:
    (tmp_path / "p.yaml").write_text(POLICY)
    loaded = profile.load(policy=tmp_path / "p.yaml")
    values = profile_header(loaded)["values"]
    assert (values["min_replicas"], values["probes"]["shop/web"][0]["method"]) == (3, "POST")
    assert "hunter2" not in f"{values} {loaded.nodes!r}"


@pytest.mark.parametrize(
    "text",
    [
        "nodes: {power: ipmitool -P hunter2}",
        "nodes: {shell: sshpass -p hunter2 ssh}",
        "nodes: {power: {cloud: 'esx://root:hunter2@vc'}}",
        "nodes: hunter2",
        "pods: {annotations: hunter2}",
    ],
)
def test_an_error_in_the_policy_quotes_no_private_value(text: str, tmp_path: Path) -> None:
    (tmp_path / "p.yaml").write_text(text)
    with pytest.raises(profile.ProfileError, match=r"p\.yaml:1: ") as raised:
        profile.load(policy=tmp_path / "p.yaml")
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(
    "arguments",
    [
        "--set db.pw=hunter2",
        "--set=a=hunter2",
        "--new hunter2",
        "-khunter2",
        "a.py::test_db[hunter2]",
        "--data hunter2",
    ],
)
def test_a_command_line_keeps_only_the_values_of_public_options(arguments: str) -> None:
    shown = list(command_line.public(["run", *arguments.split(), "--context", "staging"]))
    assert (shown[0], shown[-2:], "hunter2" in str(shown)) == ("run", ["--context", "staging"], False)
    assert list(command_line.public(shown)) == shown


@pytest.mark.parametrize(
    "command",
    [
        """sh -c 'echo "usage: $0" >&2; exit 255' hunter2""",
        """sh -c 'echo "usage: $0" >&2; exit 2' hunter2""",
        "PASSWORD=hunter2 tool",
        "true -p {hunter2}",
        "true -p 'hunter2",
    ],
)
def test_a_node_command_that_fails_shows_none_of_its_arguments(
    command: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path))
    switch = CommandSwitch(profile.Power(switch_off=command, switch_on=command, state=command), lambda _: "")
    for call in (switch._query, switch._send_stop, switch._send_start):
        with pytest.raises(ClusterError) as raised:
            call(NODE)
        assert "hunter2" not in str(raised.value)
    try:
        shown = Ssh(command).run(NODE, "true").stderr
    except ClusterError as error:
        shown = str(error)
    assert "hunter2" not in shown
    assert ("usage" in command) == any("usage: hunter2" in file.read_text() for file in free_text.directory().glob("*"))


def evidence(run: Path, folder: Path) -> str:
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder.parent / "key"], check=True)
    output = run_evenkeel("report", "evidence", run, "--key", folder.parent / "key", "--out", folder / "e.zip")
    return output + run_evenkeel("report", "verify", folder / "e.zip")


@pytest.mark.integration
def test_no_report_or_evidence_of_an_audit_holds_a_private_value(tmp_path: Path) -> None:
    (tmp_path / "p.yaml").write_text(POLICY)
    (tmp_path / "shop.yaml").write_text(MANIFEST)
    out = tmp_path / "out"
    printed = run_evenkeel("audit", tmp_path / "shop.yaml", "--policy", tmp_path / "p.yaml", "--run-dir", out)
    printed += evidence(out, out)
    assert leaks({**dict(contents(out)), "printed": printed.encode()}, "hunter2") == []


@pytest.mark.integration
def test_what_is_made_from_an_old_run_holds_none_of_its_private_values(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    from evenkeel import upload
    from evenkeel.report import formats

    run = msgspec.structs.replace(
        example(),
        profile=Profile(values={"min_replicas": 3, "nodes": {"ssh": "sshpass -p hunter2 ssh"}}),
        origin=Origin(command="evenkeel audit --set db.pw=hunter2"),
    )
    old = runs.new_run_directory(tmp_path / "runs")
    formats.FORMATS["html"](run, old, runs.digest(runs.write_run(run, old)))
    assert len(leaks(dict(contents(old)), "hunter2")) == 2

    out = tmp_path / "out"
    run_evenkeel("report", "join", old, "--out", out)
    evidence(old, out)
    with bucket.serving() as store:
        for name, value in store.environment.items():
            monkeypatch.setenv(name, value)
        upload.upload_runs("s3://reports", old.parent)
    uploaded = {path.partition("?")[0].rpartition("/")[2]: content for path, content in store.objects.items()}
    assert uploaded.keys() == {"report.html", "run.json"}
    assert json.loads(uploaded["run.json"])["profile"]["values"] == {"min_replicas": 3, "nodes": {"ssh": HIDDEN}}
    assert leaks(dict(contents(out)) | uploaded, "hunter2") == []
