"""YAML with the tags of another program is no manifest, unless it also has an object."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.sources.files import deployment, write

CASSETTE = 'interactions:\n- body: !!python/unicode \'{"kind": "a"}\'\n'
EMBEDDED = "- k8s:\n    password: !vault x\n    definition: {kind: Deployment, spec: {containers: []}}\n"


@pytest.mark.parametrize(
    ("text", "is_gap"),
    [
        (CASSETTE, False),
        (CASSETTE + "# padding\n" * 120_000, False),
        ("Resources:\n  Queue: {kind: a, name: !Ref Name}\n", False),
        ("kind: pipeline\nsteps: !reference [a]\n", False),
        (CASSETTE + "---\n" + deployment("api"), True),
        ("{apiVersion: v1, kind: Service, metadata: {name: !Ref a}}", True),
        ("kind: Deployment\nmetadata: {name: !Ref a}\n", True),
        ("a: &a {apiVersion: v1, kind: Service}\n<<: *a\nspec: !Ref a\n", True),
        (CASSETTE + "a: [\n", True),
        (EMBEDDED, True),
        ("a: [&a apiVersion, &k kind, 'kind: ']\n*a : v1\n*k : !Ref Service\n", True),
        ("!!binary YXBpVmVyc2lvbg==: v1\nkind: !Ref Service\n", True),
    ],
    ids=[
        *("cassette", "large", "template", "pipeline", "beside", "flow", "untyped", "merged", "broken", "embedded"),
        *("aliased", "binary"),
    ],
)
def test_a_file_with_tags_is_a_gap_only_if_it_may_hold_an_object(tmp_path: Path, text: str, is_gap: bool) -> None:
    write(tmp_path, {"web.yaml": deployment("web"), "other.yaml": text})
    snapshots = [environment.snapshot for environment in read_environments([tmp_path], RenderOptions())]
    assert any(snapshot.problems or snapshot.gaps for snapshot in snapshots) is is_gap
