"""Reading runs from a bucket in a real object store."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.result.model import Verdict, encode
from evenkeel.report.history import index, stores
from evenkeel.report.history.stores import StoreError
from tests.chaos.clients.data import object_store
from tests.chaos.clients.data.object_store import ObjectStore
from tests.report.history.synthetic_runs import nightly_run, replica_control

pytestmark = pytest.mark.integration


@pytest.fixture(scope="module")
def store() -> Iterator[ObjectStore]:
    with object_store.started() as store:
        yield store


@pytest.fixture
def bucket(store: ObjectStore, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    for name, value in object_store.client_environment(store).items():
        monkeypatch.setenv(name, value)
    return store.create_bucket("reports")


def test_the_runs_of_a_bucket_are_read_once(bucket: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    nightly_runs = [nightly_run(n, controls=[replica_control(Verdict.PASS)]) for n in range(3)]
    for run in nightly_runs:
        bucket.put_object(Bucket="reports", Key=f"prod/{run.id}/run.json", Body=encode(run))
    bucket.put_object(Bucket="reports", Key="other/run.json", Body=b"{}")
    for _ in range(2):
        with index.open_index(stores.open_store("s3://reports/prod")) as run_index:
            assert [entry.run for entry in run_index.runs()] == [run.id for run in nightly_runs]
            assert not run_index.problems()
        monkeypatch.setattr(stores.Bucket, "read", None)  # the second pass must use the index


def test_a_missing_bucket_raises_a_store_error_that_names_it(bucket: Any) -> None:
    with (
        pytest.raises(StoreError, match=r"s3://nowhere: .*NoSuchBucket"),
        index.open_index(stores.open_store("s3://nowhere")),
    ):
        pass
