"""Whoever may create a ReplicaSet can name any owner for it. No object may keep an audit from ending."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from evenkeel.snapshot import saved
from tests.impact.clusters import Made, named, node, pods, snapshot, web
from tests.lies.input.bounded import run

ENDLESS = """
from evenkeel.impact import matrix


def endless(snapshot, profile):
    while True:
        pass


matrix.of = endless
"""


def replica_set(name: str, owner: str) -> Made:
    made = named("ReplicaSet", name, "apps/v1")
    made["metadata"]["ownerReferences"] = [{"kind": "ReplicaSet", "name": owner, "controller": True}]
    return made


@pytest.mark.parametrize("owners", [{"web": "web"}, {"web": "a", "a": "b", "b": "a"}], ids=["itself", "each other"])
def test_replica_sets_that_own_each_other_do_not_hold_up_the_audit(owners: dict[str, str], tmp_path: Path) -> None:
    cycle = [replica_set(name, owner) for name, owner in owners.items()]
    file = tmp_path / "cluster.snapshot.json.gz"
    saved.save(snapshot(node("a"), *web(1), *cycle, *pods("a", kind="ReplicaSet")), file, (), frozenset())
    done = run("audit", "--snapshot", file, "--output", "json", EVENKEEL_CONTROL_S="2")
    assert "shop/web" in [row["name"] for row in json.loads(done.stdout)["matrix"]["rows"]]


def test_a_matrix_that_takes_too_long_names_the_limit_and_the_controls_are_judged(tmp_path: Path) -> None:
    (tmp_path / "conftest.py").write_text(ENDLESS)
    (tmp_path / "web.json").write_text(json.dumps(web(1)[0]))
    asked = ("--manifests", tmp_path / "web.json", "--suites", tmp_path, "--controls", "APP-01")
    result = json.loads(run("audit", *asked, "--output", "json", EVENKEEL_CONTROL_S="1").stdout)
    assert "EVENKEEL_CONTROL_S" in result["matrix"]["reason"]
    assert [each["verdict"] for each in result["controls"]] == ["fail"]
