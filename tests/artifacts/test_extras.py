"""Optional lab images are looked up by reference, built once and complete."""

from __future__ import annotations

import json
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.installation.version import own_version
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import File, Recipe
from evenkeel.lab.artifacts.extras import catalogue, evenkeel, python
from evenkeel.lab.artifacts.extras.extra import ExtraImage, archive
from tests.kube.clusters.test_lab_spec import fake_artifacts


def extra_image(reference: str, contents: list[str], builds: list[str]) -> ExtraImage:
    def recipe(artifacts: Artifacts, scratch: Path, progress: object) -> Recipe:
        builds.append(reference)
        (scratch / "motd").write_text(contents[0])
        return Recipe(reference=reference, files={"/etc/motd": File(source=scratch / "motd")})

    return ExtraImage(reference=reference, cache_inputs=lambda _: contents, recipe=recipe)


def test_image_is_rebuilt_only_when_its_inputs_change(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))
    builds: list[str] = []
    for text in ("one", "one", "two"):
        file = archive(extra_image("example.org/a:1", [text], builds), fake_artifacts(tmp_path), lambda _: None)
        with tarfile.open(file) as tar:
            manifest = json.load(tar.extractfile("manifest.json"))  # type: ignore[arg-type]
        assert manifest[0]["RepoTags"] == ["example.org/a:1"]
    assert len(builds) == 2


def test_failed_build_leaves_no_archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))

    def failing_recipe(artifacts: Artifacts, scratch: Path, progress: object) -> Recipe:
        raise ArtifactError("no")

    with pytest.raises(ArtifactError):
        archive(
            ExtraImage(reference="example.org/a:1", cache_inputs=lambda _: (), recipe=failing_recipe),
            fake_artifacts(tmp_path),
            lambda _: None,
        )
    assert not list((tmp_path / "extras").rglob("image.tar"))


def test_unknown_image_error_lists_the_choices() -> None:
    with pytest.raises(ArtifactError, match="haproxy:lts"):
        catalogue.find("docker.io/library/nginx:1")


def test_locust_image_has_all_dependencies_of_locust() -> None:
    names = {d.name.lower() for d in python.dependency_closure("locust")}
    assert {"locust", "gevent", "greenlet", "geventhttpclient", "msgpack", "pyzmq"} <= names
    assert "kubernetes" not in names


def test_evenkeel_image_has_the_layout_of_the_installed_wheel(tmp_path: Path) -> None:
    evenkeel.install_into(tmp_path)
    code = "from evenkeel.base.installation import content, version; print(content.ROOT, version.own_version())"
    environment = {"PYTHONPATH": str(tmp_path), "PYTHONDONTWRITEBYTECODE": "1"}
    result = subprocess.run(
        [sys.executable, "-c", code], cwd=tmp_path, env=environment, capture_output=True, text=True, check=True
    )
    assert result.stdout.split() == [str(tmp_path / "evenkeel" / "files"), own_version()]
    assert (tmp_path / "evenkeel" / "files" / "suites").is_dir()
    modules = [module.relative_to(evenkeel.PACKAGE) for module in evenkeel.PACKAGE.rglob("*.py")]
    assert [module for module in modules if not (tmp_path / "evenkeel" / module).exists()] == []
    (entry_points,) = tmp_path.glob("*.dist-info/entry_points.txt")
    assert "evenkeel.lab.provider:PROVIDER" in entry_points.read_text()
