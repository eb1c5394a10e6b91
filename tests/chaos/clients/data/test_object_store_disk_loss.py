"""A real object store that loses one volume server and its disk."""

from __future__ import annotations

import pytest

from evenkeel.base.result.base_types import Verdict
from evenkeel.chaos.clients.data import catalogue
from evenkeel.chaos.clients.data.system import DataError
from evenkeel.chaos.clients.data.workload import DataWorkload
from evenkeel.chaos.history.writes import LOST
from tests.chaos.clients.data import object_store
from tests.chaos.clients.data.checking import Summary, check, wait_for_writes
from tests.chaos.clients.data.object_store import ONE_COPY, TWO_COPIES

pytestmark = pytest.mark.nightly(part="standalone")  # the store needs most of a minute to notice the loss


def check_across_disk_loss(
    copies: str, volumes: int, monkeypatch: pytest.MonkeyPatch, *, full_url: bool = False
) -> Summary:
    """Check the store while a volume server is added and the first one is killed for good.

    With `full_url`, the URL holds the endpoint and the credentials.
    """
    with object_store.started(copies, volumes) as store:
        for name, value in object_store.client_environment(store).items():
            monkeypatch.setenv(name, value)
        store.create_bucket("shop")

        def disrupt(workload: DataWorkload) -> None:
            store.add_volume_server("another")
            store.volumes[0].kill()
            wait_for_writes(workload, 20)

        url = f"s3+http://test:test@{store.url.removeprefix('http://')}/shop/orders" if full_url else "s3://shop/orders"
        summary = check(url, disrupt)
        assert "Contents" not in store.create_bucket("shop").list_objects_v2(Bucket="shop")
    return summary


def test_listed_but_unreadable_objects_are_reported_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    summary = check_across_disk_loss(ONE_COPY, 1, monkeypatch)
    assert summary.verdict is Verdict.FAIL
    assert summary.anomaly_counts.keys() == {LOST}
    assert 20 <= summary.anomaly_counts[LOST] <= summary.acknowledged - 20


def test_a_store_with_two_copies_keeps_every_object(monkeypatch: pytest.MonkeyPatch) -> None:
    summary = check_across_disk_loss(TWO_COPIES, 2, monkeypatch, full_url=True)
    assert summary.verdict is Verdict.PASS, summary.message


@pytest.mark.parametrize(
    ("url", "advice"),
    [("s3://key:secret@shop", "name a bucket"), ("s3+http://key:secret@127.0.0.1:80", "name key, host and bucket")],
)
def test_malformed_s3_url_is_rejected_with_advice(url: str, advice: str) -> None:
    with pytest.raises(DataError, match=advice):
        catalogue.find(url)
