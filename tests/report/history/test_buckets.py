"""Runs in the buckets of three providers: on SeaweedFS and Azurite, with the identities that pods have."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

import pytest
import requests
import urllib3
from azure.identity import WorkloadIdentityCredential
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from evenkeel import upload
from evenkeel.base.ports import free_port
from evenkeel.base.result.model import Verdict, encode
from evenkeel.report import runs
from evenkeel.report.history import index, stores
from evenkeel.report.history.stores import StoreError
from tests import cloud_identities
from tests.chaos.clients.data import object_store
from tests.chaos.clients.data.object_store import ObjectStore
from tests.chaos.clients.data.servers import Server
from tests.cloud_identities import Identities, Request, Response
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


def assert_round_trip(url: str, home: Path) -> None:
    """Upload two runs, and a third beside them under a longer prefix, and expect to read the two."""
    nights = [nightly_run(n, controls=[replica_control(Verdict.PASS)]) for n in range(3)]
    for run, prefix in zip(nights, ("", "", "-other"), strict=True):
        directory = home / f"runs{prefix}" / "arn:aws:eks ä+%41" / run.id
        directory.mkdir(parents=True)
        runs.write_run(run, directory)
        upload.upload_runs(url + prefix, home / f"runs{prefix}")
    with index.open_index(stores.open_store(f"{url}/")) as run_index:
        assert [entry.run for entry in run_index.runs()] == [run.id for run in nights[:2]]
        assert not run_index.problems()


def test_obstore_and_boto3_agree_on_the_names_of_objects(bucket: Any, tmp_path: Path) -> None:
    assert_round_trip("s3://reports/names", tmp_path)
    bucket.put_object(Bucket="reports", Key="names/folder/", Body=b"")  # as Amazon's console makes it
    keys = [item["Key"] for item in bucket.list_objects_v2(Bucket="reports", Prefix="names/arn")["Contents"]]
    assert [file.name for file in stores.open_store("s3://reports/names").files()] == keys
    assert keys[0].startswith("names/arn:aws:eks ä+%41/")


def test_a_profile_gives_the_endpoint_and_the_credentials(
    bucket: Any, store: ObjectStore, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    for name in object_store.client_environment(store):
        monkeypatch.delenv(name)
    (tmp_path / "key.json").write_text('{"Version": 1, "AccessKeyId": "test", "SecretAccessKey": "test"}')
    settings = f"endpoint_url = {store.url}\ncredential_process = cat {tmp_path}/key.json"
    (tmp_path / "config").write_text(f"[profile own]\n{settings}\n")
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setenv("AWS_PROFILE", "own")
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    assert_round_trip("s3://reports/profile", tmp_path)


@contextmanager
def gateway(store: ObjectStore, identities: Identities, scope: str) -> Iterator[str]:
    """Yield the URL of the store for clients with this scope. Google's XML API has the same requests as S3."""

    def respond(request: Request) -> Response:
        if identities.scope_of(request) != scope:
            return 301 if scope.endswith("/s3") else 403, {"x-amz-bucket-region": scope.partition("/")[0]}, b""
        path, mark, query = request.target.partition("?")
        url = store.url + quote(unquote(path)) + mark + query.replace("+", "%20")
        signed = AWSRequest(request.method, url, data=request.body)
        S3SigV4Auth(Credentials("test", "test"), "s3", "us-east-1").add_auth(signed)
        response = urllib3.request(request.method, url, body=request.body, headers=dict(signed.headers))
        kept = {name: response.headers[name] for name in ("ETag", "Last-Modified") if name in response.headers}
        return response.status, kept, response.data

    with cloud_identities.serving(respond, identities.certificate) as url:
        yield url


@pytest.mark.parametrize("kind", ["irsa", "pod-identity"])
def test_a_pod_on_eks_finds_its_bucket_in_another_region_behind_a_private_authority(
    kind: str, bucket: Any, store: ObjectStore, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    with (
        cloud_identities.in_pod(kind, tmp_path) as identities,
        gateway(store, identities, "us-east-2/s3") as url,
        monkeypatch.context() as patch,
    ):
        patch.setenv("AWS_ENDPOINT_URL_S3", url)
        patch.setenv("AWS_REGION", "eu-west-1")
        patch.setenv("AWS_CA_BUNDLE", str(identities.certificate))
        patch.delenv("SSL_CERT_FILE")
        patch.delenv("REQUESTS_CA_BUNDLE")
        assert_round_trip(f"s3://reports/{kind}", tmp_path)


@pytest.mark.parametrize("kind", ["gke", "federation"])
def test_runs_are_stored_in_google_cloud(
    kind: str, bucket: Any, store: ObjectStore, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    scope = "https://www.googleapis.com/auth/devstorage.read_write"
    with cloud_identities.in_pod(kind, tmp_path) as identities, gateway(store, identities, scope) as url:
        monkeypatch.setenv("GOOGLE_BASE_URL", url)
        assert_round_trip(f"gs://reports/{kind}", tmp_path)


@pytest.mark.parametrize("signature", ["", "sv=1&sig=canary"])
def test_azure_gets_the_token_of_the_pod_unless_there_is_a_signature(
    signature: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    received: list[Request] = []
    with (
        cloud_identities.in_pod("aks", tmp_path) as identities,
        cloud_identities.serving(lambda request: received.append(request) or (403, {}, b"")) as url,
    ):
        monkeypatch.setenv("AZURE_STORAGE_ENDPOINT", url)
        if signature:
            monkeypatch.setenv("AZURE_STORAGE_SAS_TOKEN", signature)
        with pytest.raises(StoreError, match=r"set \$AZURE_STORAGE_ACCOUNT_NAME"):
            stores.Bucket("az://reports/prod")
        monkeypatch.setenv("AZURE_STORAGE_ACCOUNT_NAME", "shop")
        with pytest.raises(StoreError, match=r"az://reports/prod: .*403") as refusal:
            stores.Bucket("az://reports/prod").write("run.json", b"{}")
    assert received[0].target.removesuffix(f"?{signature}") == "/reports/prod/run.json"
    assert identities.scope_of(received[0]) == (None if signature else "https://storage.azure.com/.default")
    assert "canary" not in str(refusal.value)


@pytest.mark.nightly(part="standalone")  # Azurite takes 300 MB
def test_runs_are_stored_in_azurite(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    if not (azurite := shutil.which("azurite-blob")):
        if not shutil.which("npm"):
            pytest.skip("neither azurite-blob nor npm, which fetches it, is on PATH")
        install = ["npm", "install", "--ignore-scripts", "--no-audit", f"--prefix={tmp_path}", "azurite@3.37.0"]
        subprocess.run(install, check=True, capture_output=True)
        azurite = str(tmp_path / "node_modules/.bin/azurite-blob")
    port, key = free_port(), "bWFkZS11cA=="
    url = f"https://127.0.0.1:{port}/shop"
    with cloud_identities.in_pod("aks", tmp_path) as identities:
        options = ["--disableTelemetry", "--inMemoryPersistence", "--skipApiVersionCheck", "--oauth=basic"]
        options += [f"--cert={identities.certificate}", f"--key={identities.certificate}", f"--blobPort={port}"]
        server = Server(
            [azurite, "--blobHost=127.0.0.1", *options],
            {**os.environ, "AZURITE_ACCOUNTS": f"shop:{key}"},
            tmp_path,
            port,
        )
        try:
            token = WorkloadIdentityCredential().get_token("https://storage.azure.com/.default").token
            headers = {"Authorization": f"Bearer {token}"}
            requests.put(f"{url}/reports?restype=container", headers=headers, timeout=30).raise_for_status()
            monkeypatch.setenv("AZURE_STORAGE_ENDPOINT", url)
            monkeypatch.setenv("AZURE_STORAGE_ACCOUNT_NAME", "shop")
            monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
            assert_round_trip("az://reports/prod", tmp_path)
            identities.issued.clear()
            monkeypatch.setenv("AZURE_STORAGE_ACCOUNT_KEY", key)
            assert (len(list(stores.open_store("az://reports/prod").files())), identities.issued) == (2, [])
        finally:
            server.kill()


@pytest.mark.parametrize(("scheme", "extra"), [("s3", "s3"), ("gs", "gcp"), ("az", "azure")])
def test_a_missing_library_names_its_extra(scheme: str, extra: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "obstore.store", None)
    with pytest.raises(StoreError, match=rf"pip install '\.\[{extra}\]'"):
        stores.open_store(f"{scheme}://reports")


@pytest.mark.parametrize(("url", "problem"), [("az://c/p?sig=s3cret", "has a query"), ("gcs://b/p", "unknown scheme")])
def test_a_bad_url_is_refused_without_its_secret(url: str, problem: str) -> None:
    with pytest.raises(StoreError, match=problem) as refused:
        stores.open_store(url)
    assert "s3cret" not in str(refused.value)
