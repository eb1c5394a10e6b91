"""Images beside those of every lab: found by their names, assembled once, with everything in them."""

from __future__ import annotations

import json
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from evenkeel.installation.version import own_version
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.artifacts.artifacts import ArtifactError
from evenkeel.lab.artifacts.dockersave import File, Recipe
from evenkeel.lab.artifacts.extras import catalogue, evenkeel, python
from evenkeel.lab.artifacts.extras.extra import Extra, archive
from tests.clusters.test_lab_plans import supply


def made(reference: str, contents: list[str], runs: list[str]) -> Extra:
    def recipe(supply: Artifacts, scratch: Path, progress: object) -> Recipe:
        runs.append(reference)
        (scratch / "motd").write_text(contents[0])
        return Recipe(reference=reference, files={"/etc/motd": File(source=scratch / "motd")})

    return Extra(reference=reference, made_of=lambda _: contents, recipe=recipe)


def test_an_image_is_assembled_once_and_again_when_what_it_is_made_of_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))
    runs: list[str] = []
    for text in ("one", "one", "two"):
        file = archive(made("example.org/a:1", [text], runs), supply(tmp_path), lambda _: None)
        with tarfile.open(file) as tar:
            manifest = json.load(tar.extractfile("manifest.json"))  # type: ignore[arg-type]
        assert manifest[0]["RepoTags"] == ["example.org/a:1"]
    assert len(runs) == 2


def test_an_image_that_could_not_be_assembled_leaves_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))

    def refuse(supply: Artifacts, scratch: Path, progress: object) -> Recipe:
        raise ArtifactError("no")

    with pytest.raises(ArtifactError):
        archive(
            Extra(reference="example.org/a:1", made_of=lambda _: (), recipe=refuse),
            supply(tmp_path),
            lambda _: None,
        )
    assert not list((tmp_path / "extras").rglob("image.tar"))


def test_an_unknown_image_is_refused_with_those_there_are() -> None:
    with pytest.raises(ArtifactError, match="haproxy:lts"):
        catalogue.find("docker.io/library/nginx:1")


def test_the_image_of_locust_has_everything_that_locust_requires() -> None:
    names = {d.name.lower() for d in python.closure_of("locust")}
    assert {"locust", "gevent", "greenlet", "geventhttpclient", "msgpack", "pyzmq"} <= names
    assert "kubernetes" not in names


def test_the_image_of_evenkeel_has_it_as_a_wheel_installs_it(tmp_path: Path) -> None:
    evenkeel.installed(tmp_path)
    code = "import evenkeel, sys; from evenkeel import content, version; print(content.ROOT, version.own_version())"
    given = {"PYTHONPATH": str(tmp_path), "PYTHONDONTWRITEBYTECODE": "1"}
    said = subprocess.run(
        [sys.executable, "-c", code], cwd=tmp_path, env=given, capture_output=True, text=True, check=True
    )
    assert said.stdout.split() == [str(tmp_path / "evenkeel" / "files"), own_version()]
    assert (tmp_path / "evenkeel" / "files" / "suites").is_dir()
