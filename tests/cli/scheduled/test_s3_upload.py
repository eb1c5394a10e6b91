"""Runs are uploaded to an S3-compatible store, and failed uploads are retried by the next run."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel import upload
from evenkeel.base.confidentiality import free_text
from evenkeel.base.result.model import State
from evenkeel.report import runs
from evenkeel.report.history.stores import StoreError
from tests.cli.scheduled.bucket import Bucket, serving
from tests.cli.scheduled.test_adverse_conditions import ROOT, TIMEOUT_S, command
from tests.report.example_run import example
from tests.report.test_no_secret_leaks import MANIFEST

pytestmark = pytest.mark.integration


pytest.importorskip("boto3", reason="needs the extra s3")
STORE_URL = "s3://reports/nights"


@pytest.fixture
def bucket(monkeypatch: pytest.MonkeyPatch) -> Iterator[Bucket]:
    with serving() as found:
        for name, value in found.environment.items():
            monkeypatch.setenv(name, value)
        yield found


def night(base: Path, state: State = State.FINISHED) -> str:
    directory = runs.new_run_directory(base)
    run = example()
    run.state = state
    runs.write_run(run, directory)
    return directory.name


def kept(bucket: Bucket) -> set[str]:
    """The runs that are there."""
    return {path.partition("?")[0].split("/")[-2] for path in bucket.objects}


def test_failed_upload_is_retried_by_the_next_run(bucket: Bucket, tmp_path: Path) -> None:
    first, bucket.error_status = night(tmp_path), 503
    with pytest.raises(StoreError, match="503"):
        upload.upload_runs(STORE_URL, tmp_path)
    second, bucket.error_status = night(tmp_path), 0
    upload.upload_runs(STORE_URL, tmp_path)
    names = {path.partition("?")[0] for path in bucket.objects}
    assert names == {f"/reports/nights/{one}/run.json" for one in (first, second)}

    bucket.objects.clear()
    upload.upload_runs(STORE_URL, tmp_path)
    assert not bucket.objects, "nothing is copied twice"


def test_run_uploaded_before_it_finished_is_uploaded_again(bucket: Bucket, tmp_path: Path) -> None:
    """As when the clock jumps ahead, so that a run that goes on looks like one that was killed long ago."""
    name = night(tmp_path, State.RUNNING)
    upload.upload_runs(STORE_URL, tmp_path)
    assert not bucket.objects
    os.utime(tmp_path / name / "run.json", (0, 0))
    upload.upload_runs(STORE_URL, tmp_path)
    assert kept(bucket) == {name}

    bucket.objects.clear()
    runs.write_run(example(), tmp_path / name)
    upload.upload_runs(STORE_URL, tmp_path)
    assert kept(bucket) == {name}


@pytest.mark.parametrize("way", [signal.SIGTERM, signal.SIGKILL])
def test_interrupted_upload_is_resumed_by_the_next_run(
    way: signal.Signals, bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_RUNS", str(tmp_path))
    monkeypatch.setenv("EVENKEEL_STORE", STORE_URL)
    nights = {night(tmp_path) for _ in range(3)}
    copying = command("audit", "--fleet", "--latest")  # audits nothing, and copies what is there
    bucket.open.clear()
    process = subprocess.Popen(copying, cwd=ROOT, stderr=subprocess.PIPE, text=True)
    while not bucket.objects:
        assert process.poll() is None
        time.sleep(0.01)
    process.send_signal(way)
    output = process.communicate(timeout=TIMEOUT_S)[1]
    if way is signal.SIGTERM:
        assert "not every run was copied to $EVENKEEL_STORE: ended early by SIGTERM" in output.strip().splitlines()[-1]
    assert len(kept(bucket)) == 1

    bucket.open.set()
    subprocess.run(copying, cwd=ROOT, stderr=subprocess.DEVNULL, check=False)
    assert kept(bucket) == nights


def test_invalid_store_url_is_reported(tmp_path: Path) -> None:
    night(tmp_path)
    with pytest.raises(StoreError, match="s3://bucket/prefix"):
        upload.upload_runs("reports/nights", tmp_path)


def test_private_text_is_not_uploaded_even_from_within_a_run(
    bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = night(tmp_path)
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / name / "state"))
    assert name in free_text.keep("mysql -phunter2", "a log")
    upload.upload_runs(STORE_URL, tmp_path)
    assert {path.partition("?")[0] for path in bucket.objects} == {f"/reports/nights/{name}/run.json"}


@pytest.mark.parametrize(
    "start",
    [
        "evenkeel audit shop.yaml --controls=APP-01",
        "pytest --evenkeel -q --manifests shop.yaml --controls=APP-01",
        "pytest -p evenkeel.testing -q test_shop.py",
    ],
)
def test_each_run_in_a_directory_of_the_user_is_uploaded_under_its_id_without_their_files(
    start: str, bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_RUNS", str(tmp_path / "runs"))
    monkeypatch.setenv("EVENKEEL_STORE", STORE_URL)
    (tmp_path / "shop.yaml").write_text(MANIFEST)
    (tmp_path / "test_shop.py").write_text("def test_sum(): assert 1 + 1 == 2")
    argv = [sys.executable, "-m", *start.split(), "--run-dir=."]
    for _ in range(2):
        subprocess.run(argv, cwd=tmp_path, capture_output=True, check=False)
        folder = f"/reports/nights/{runs.read_run(tmp_path / runs.RUN_FILE).id}"
        uploaded = {path.partition("?")[0]: content for path, content in bucket.objects.items()}
        for name in ("run.json", "report.html"):
            assert uploaded[f"{folder}/{name}"] == (tmp_path / name).read_bytes()
        assert f"{folder}/shop.yaml" not in uploaded
    assert sum(name.endswith("/run.json") for name in uploaded) == 2
