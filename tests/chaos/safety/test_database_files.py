"""A database file that a program has written into its container is data, which a fault must not erase.

The real script runs in a directory that stands for the container. tests/staging has real containers.
"""

from __future__ import annotations

import base64
import os
import re
import sqlite3
import subprocess
import threading
from contextlib import closing
from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.safety import database_files
from evenkeel.chaos.safety.database_formats import HEAD_BYTES, database_of
from evenkeel.kube import pod_stream
from tests.chaos.fake_api import PODS
from tests.chaos.safety.test_irreversible import (
    CLAIM,
    EMPTY_DIR,
    ERASES,
    HOST_PATH,
    PINNED,
    UNKNOWN,
    as_web,
    cut_power,
    deploy,
    freeze,
    harms,
    kill,
    kill_first,
    program,
    restart,
    roll_out,
    with_sidecar,
)
from tests.programs import program as installed

__all__ = ["harms"]

pytestmark = pytest.mark.integration

HEADS = yaml.safe_load(Path(__file__).with_name("database_heads.yaml").read_text())
ROW = "Almond66"


class Containers:
    """Stands in for pods/exec. Each container's file system is a directory."""

    def __init__(self, api, directory: Path) -> None:
        self.api, self.directory = api, directory
        self.entered: list[str] = []
        self.environment = dict(os.environ)

    def start(self, restarts: int = 0) -> None:
        for pod in self.api.list_objects(PODS):
            status = {"containerID": f"containerd://{self.directory.name}-id", "restartCount": restarts}
            status["state"] = {"running": {"startedAt": "2026-01-01T00:00:00Z"}}
            pod["status"]["containerStatuses"] = [status | {"name": each["name"]} for each in pod["spec"]["containers"]]

    def file(self, path: str, pod: str = "app-1", container: str = "main") -> Path:
        file = self.directory / pod / container / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        return file

    def run(self, client, namespace, pod, container, command, timeout_s):
        self.entered.append(pod)
        root = self.directory / pod / container
        paths = ["\n".join(f"{root}{path}" for path in lines.splitlines()) for lines in command[-3:]]
        done = subprocess.run([*command[:-3], *paths], capture_output=True, text=True, env=self.environment)
        return done.returncode, done.stdout, done.stderr


@pytest.fixture
def containers(api, tmp_path, monkeypatch):
    running = Containers(api, tmp_path)
    monkeypatch.setattr(pod_stream, "run", running.run)
    monkeypatch.setattr(database_files, "_latest", {})
    return running


def write_database(file: Path, *, is_old: bool = False) -> None:
    with closing(sqlite3.connect(file)) as database, database:
        database.execute(f"create table notes as select '{ROW}'")
    if is_old:
        os.utime(file, (1, 1))


@pytest.mark.parametrize(("database", "file"), [(name, file) for name, files in HEADS.items() for file in files])
def test_a_database_is_recognized_by_its_first_bytes(database, file):
    assert database_of(bytes.fromhex(HEADS[database][file])) == database


@pytest.mark.parametrize("head", [b"", bytes(HEAD_BYTES), b"\xff" * HEAD_BYTES, b"REDIS_URL=", b"SQLite format 3\n"])
def test_other_content_is_no_database(head):
    assert database_of(head) == ""


READ_ONLY = {"securityContext": {"readOnlyRootFilesystem": True}}


@pytest.mark.parametrize(
    ("spec", "path", "fault", "is_erased"),
    [
        (UNKNOWN, "/srv/notes.db", kill, True),
        (UNKNOWN, "/srv/notes.db", roll_out, True),
        (UNKNOWN, "/srv/notes.db", restart, True),
        (UNKNOWN, "/srv/notes.db", cut_power, True),
        (UNKNOWN, "/srv/notes.db", freeze, False),
        (UNKNOWN, "/srv/notes.db", kill_first, False),  # another pod
        (UNKNOWN, "/tmp/.cache/a b/[*]/-c/.no name", kill, True),
        (program(volumes={"/srv": CLAIM}), "/srv/a/notes.db", kill, False),
        (program(volumes={"/srv/notes.db": CLAIM}), "/srv/notes.db", kill, False),
        (program(volumes={"/srv": CLAIM}), "/srv2/notes.db", kill, True),
        (program(volumes={"/tmp": EMPTY_DIR}, **READ_ONLY), "/tmp/notes.db", kill, True),
        (program(volumes={"/tmp": EMPTY_DIR}), "/tmp/notes.db", restart, False),
        (program(volumes={"/srv": CLAIM, "/srv/work": EMPTY_DIR}), "/srv/work/notes.db", kill, True),
        (program(volumes={"/srv": HOST_PATH}), "/srv/notes.db", kill, True),
        (program(volumes={"/srv": HOST_PATH}) | PINNED, "/srv/notes.db", kill, False),
    ],
)
def test_a_fault_that_would_erase_a_database_file_is_refused(api, containers, harms, spec, path, fault, is_erased):
    footprint = fault(deploy(api, spec, 2, node="worker-9"))
    containers.start()
    assert harms(footprint) == []
    write_database(containers.file(path))
    assert harms(footprint) == (ERASES if is_erased else [])
    containers.entered.clear()
    assert (harms(footprint, disposable=["reference/*"]), containers.entered) == ([], [])


def test_a_database_of_the_image_is_data_only_once_it_is_written(api, containers, harms):
    footprint = kill(deploy(api, UNKNOWN, 2))
    containers.start()
    file = containers.file("/usr/share/places.db")
    with closing(sqlite3.connect(file)) as database:
        database.executescript("pragma journal_mode=wal; create table places (name)")
    os.utime(file, (1, 1))
    with closing(sqlite3.connect(file)) as database:
        database.execute("select * from places").fetchall()
        assert harms(footprint) == []
        database.executescript("insert into places values ('only in the log')")
        assert (file.stat().st_mtime, harms(footprint)) == (1, ERASES)


@pytest.mark.parametrize(("restarts", "expected"), [(0, []), (1, ERASES)])
def test_a_volume_still_has_what_a_restarted_container_wrote(api, containers, harms, restarts, expected):
    footprint = kill(deploy(api, program(volumes={"/tmp": EMPTY_DIR}), 2))
    containers.start(restarts)
    write_database(containers.file("/tmp/notes.db"), is_old=True)
    assert harms(footprint) == expected


def test_a_sidecar_is_searched_too(api, containers, harms):
    footprint = kill(deploy(api, with_sidecar(program(), program(name="queue")), 2))
    containers.start()
    write_database(containers.file("/jobs", container="queue"))
    assert harms(footprint) == ERASES


@pytest.mark.parametrize("shell", ["dash", "bash", "busybox"])
def test_each_shell_finds_a_database_among_many_files_and_follows_no_link(api, containers, harms, tmp_path, shell):
    (tools := tmp_path / "bin").mkdir()
    for name in ("sh", "head", "readlink", "stat", "base64"):
        source = shell if name == "sh" or shell == "busybox" else name
        (tools / name).symlink_to(installed([source], source, f"**/bin/{source}").path)
    containers.environment = {"PATH": str(tools)}
    footprint = kill(deploy(api, program(volumes={"/var/run/kept": CLAIM}), 2))
    containers.start()
    write_database(containers.file("/run/kept/notes.db"))
    containers.file("/var/run").symlink_to("../run")
    containers.file("/notes.db").symlink_to("run/kept/notes.db")
    containers.file("/loop").symlink_to(".")
    os.mkfifo(containers.file("/pipe"))
    for number in range(450):
        containers.file(f"/srv/{number}.db").write_text("no database")
    assert harms(footprint) == []
    containers.file("/srv/z/CURRENT").write_text("MANIFEST-000005\n")
    assert harms(footprint) == ERASES


@pytest.mark.parametrize("obstacle", ["forbidden", "no shell", "other output", "no response"])
def test_a_container_that_cannot_be_searched_is_judged_by_its_manifest(api, containers, harms, monkeypatch, obstacle):
    ended = threading.Event()

    def run(*_):
        if obstacle == "no response":
            ended.wait()
        if obstacle == "other output":
            return 127, "not found\n", ""
        raise pod_stream.StreamError(obstacle, pod_stream.FORBIDDEN if obstacle == "forbidden" else 0)

    monkeypatch.setattr(pod_stream, "run", run)
    monkeypatch.setattr(database_files, "TIMEOUT_S", 0.1)
    replicated, single = deploy(api, UNKNOWN, 2), deploy(api, UNKNOWN, name="single")
    containers.start()
    try:
        assert (harms(kill(replicated)), harms(kill(single))) == ([], ERASES)
    finally:
        ended.set()


def test_a_search_ends_at_its_limits(api, containers, harms, monkeypatch):
    footprint = kill(deploy(api, UNKNOWN, 2))
    containers.start()
    write_database(containers.file("/srv/notes.db"))
    for limit, value in {"SEARCH_S": -1, "MAX_OUTPUT_BYTES": 10}.items():
        with monkeypatch.context() as patch:
            patch.setattr(database_files, limit, value)
            assert harms(footprint) == []
    assert harms(footprint) == ERASES


def test_dry_runs_share_a_search_but_a_real_run_looks_again(api, containers, settings):
    as_web(api, UNKNOWN, 2)
    containers.start()
    settings = replace(settings, accept_outage=True)
    experiment, fault = runner.find_experiment("rolling-update", "")
    for _ in range(2):
        assert not runner.dry_run(experiment, settings, fault).is_irreversible
    assert sorted(containers.entered) == ["web-0", "web-1"]

    write_database(containers.file("/srv/notes.db", "web-1"))
    result = runner.run("rolling-update", settings)
    assert "disposable_data: [reference/web]" in result.reason
    assert "/srv/notes.db" in result.reason
    assert ROW not in repr(result)
    assert [change for change in api.changed if "/reference/" in change] == []
    assert runner.dry_run(experiment, settings, fault).is_irreversible


IN_A_CONTAINER = """
set -e
mount -t tmpfs none "$1" && cd "$1"
mkdir -p upper work root claim/data containers/abc/volume
mount -t overlay none -o lowerdir=/usr,upperdir=upper,workdir=work root && cd root
mkdir proc dev kept && ln -s . usr && touch dev/null && mount --bind /dev/null dev/null && mount -t proc none proc
mount --bind ../claim kept && mount --bind ../containers/abc/volume kept/data
for file in share/doc/dash/deep kept/safe kept/data/in-image-volume; do echo written > $file; done
shift && exec chroot . "$@"
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may mount")
def test_a_search_of_an_overlay_enters_the_volumes_of_the_image_but_no_claim(tmp_path):
    look = database_files.Look("shop", "web", "main", "abc", mounts=("/kept",), new_files_in=("/",), all_files_in=())
    command = ["unshare", "--mount", "--pid", "--fork", "sh", "-c", IN_A_CONTAINER, "sh", tmp_path]
    output = subprocess.run([*command, *database_files.command(look)], capture_output=True, check=True).stdout
    found = re.findall(rb"==> (.*) <==\nwritten", base64.b64decode(output))
    assert sorted(found) == [b"/kept/data/in-image-volume", b"/share/doc/dash/deep"]
