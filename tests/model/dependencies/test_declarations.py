"""Annotations override what was detected, and the policy overrides annotations."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base import profile
from tests.model.dependencies.objects import Manifest, deployment, edges, graph, ingress, service

DB = service("db")
VARIABLES = {"DB_HOST": "db"}


def declaring(value: str) -> Manifest:
    return {"annotations": {"evenkeel.dev/depends-on": value}}


@pytest.mark.parametrize(
    ("value", "expected"),
    [("db", {"web -> db hard"}), ("shop/db=soft", {"web -> db soft"}), ("Service shop/db = none", set())],
)
def test_an_annotation_overrides_the_inferred_edge(value: str, expected: set[str]) -> None:
    on_template = deployment("web", VARIABLES)
    on_template["spec"]["template"]["metadata"] |= declaring(value)
    assert edges(DB, on_template) == expected
    assert edges(DB, deployment("web", VARIABLES, metadata=declaring(value))) == expected
    assert edges(DB, deployment("web", VARIABLES), service("web", metadata=declaring(value))) == expected


def test_a_workload_without_a_service_can_be_a_target() -> None:
    [edge] = graph(deployment("jobs/worker"), deployment("web", metadata=declaring("jobs/worker"))).edges
    assert edge.target == "Deployment jobs/worker"


def test_the_profile_overrides_an_annotation() -> None:
    objects = [DB, service("web"), deployment("web", metadata=declaring("db=soft"))]
    assert edges(*objects, declared={"shop/web": {"shop/db": "hard"}}) == {"web -> db hard"}


def test_a_declared_ingress_controller_is_still_needed_only_from_outside() -> None:
    objects = [service("web"), deployment("web"), deployment("edge/proxy", image="traefik"), ingress("web", None)]
    assert edges(*objects, declared={"shop/web": {"edge/proxy": "hard"}}) == {"web -> proxy hard external"}


def test_a_bad_entry_is_a_gap_and_the_others_still_count() -> None:
    result = graph(DB, deployment("web", metadata=declaring("db=strong, absent,\ndb=soft")))
    assert [edge.strength for edge in result.edges] == ["soft"]
    assert [gap.rpartition(": ")[2] for gap in result.gaps] == [f"entry {n} on Deployment shop/web" for n in (1, 2)]


def test_an_unknown_name_in_the_profile_is_a_gap() -> None:
    [gap] = graph(DB, declared={"shop/db": {"shop/absent": "hard"}, "shop/gone": {"shop/db": "hard"}}).gaps
    assert gap.endswith("shop/absent, shop/gone")


def test_a_profile_with_an_unknown_strength_is_refused(tmp_path: Path) -> None:
    file = tmp_path / "profile.yaml"
    file.write_text("name: mine\ndependencies: {shop/web: {shop/db: strong}}")
    with pytest.raises(profile.ProfileError, match="strong"):
        profile.load(policy=file)
