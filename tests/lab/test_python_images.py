"""An image that is made of this machine's Python is complete, wherever that Python keeps its libraries."""

import shutil
import subprocess
from pathlib import Path

import pytest

from evenkeel.lab.artifacts import prepare
from evenkeel.lab.artifacts.dockersave import write_layer
from evenkeel.lab.artifacts.extras import locust


@pytest.mark.lab
@pytest.mark.usefixtures("lab")
def test_locust_runs_on_nothing_but_the_files_of_its_image(tmp_path: Path) -> None:
    recipe = locust.IMAGE.recipe(prepare(print), tmp_path / "scratch", print)
    with (tmp_path / "layer.tar").open("w+b") as layer:
        write_layer(recipe, layer)
    shutil.unpack_archive(tmp_path / "layer.tar", tmp_path / "root", filter="tar")
    command = [shutil.which("chroot"), tmp_path / "root", *recipe.entrypoint, "--version"]
    assert subprocess.check_output(command, env=recipe.env, text=True).startswith("locust ")
