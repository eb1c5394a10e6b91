"""The adapter for S3: each write is one object whose content is its key.

The scheme `s3` uses the endpoint, region and credentials that boto3 finds, as the aws command does. `s3+http` and
`s3+https` take them from the URL, for other object stores. Every object is read, because a listing only reflects the
store's index.
"""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.data.system import (
    TIMEOUT_S,
    DataError,
    RefusedWriteError,
    System,
)

MAX_PARALLEL_REQUESTS = 16  # objects that are read or deleted in parallel
RETRY_INTERVAL_S = 0.5


class S3(System):
    schemes = ("s3", "s3+http", "s3+https")
    extra = "s3"
    advice = "keep each object on more than one disk and machine, by copies or erasure coding"

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        import boto3
        from botocore.config import Config
        from botocore.exceptions import ClientError, ConnectTimeoutError, EndpointConnectionError

        self._client_error = ClientError
        self._connect_errors = (ConnectTimeoutError, EndpointConnectionError)
        path = [*filter(None, self.path.split("/"))]
        endpoint_options = dict[str, str]()
        if protocol := self.scheme.partition("+")[2]:
            if not (self.user and path) or self.query:
                raise DataError(
                    "invalid S3 URL: name key, host and bucket, "
                    f"as in {self.scheme}://KEY:SECRET@HOST:PORT/BUCKET/PREFIX"
                )
            self._bucket = path.pop(0)
            endpoint_options = {
                "endpoint_url": f"{protocol}://{self.hosts[0]}",
                "region_name": "us-east-1",  # only needed for the signature
                "aws_access_key_id": self.user,
                "aws_secret_access_key": self.password,
            }
        else:
            self._bucket = self.hosts[0]
            if not self._bucket or self.user or self.query:
                raise DataError(
                    "invalid S3 URL: name a bucket, as in s3://bucket/prefix; "
                    "endpoint and credentials come from the AWS configuration"
                )
        self._prefix = "/".join([*path, f"evenkeel-{run}"])
        config = Config(
            connect_timeout=TIMEOUT_S,
            read_timeout=TIMEOUT_S,
            retries={"total_max_attempts": 1},
            max_pool_connections=MAX_PARALLEL_REQUESTS,
        )
        self._client: Any = boto3.Session().client("s3", config=config, **endpoint_options)

    def connect(self) -> None:
        """Do nothing, because the client connects on demand."""

    def prepare(self) -> None:
        """Check that the bucket exists. There is nothing to create."""
        self._client.list_objects_v2(Bucket=self._bucket, Prefix=self._prefix, MaxKeys=1)

    def write(self, number: int) -> None:
        key = f"{self._prefix}/{number:012}"
        try:
            self._client.put_object(Bucket=self._bucket, Key=key, Body=key.encode())
        except self._connect_errors as error:
            raise RefusedWriteError(str(error)) from error
        except self._client_error as error:
            if _status(error) < 500:
                raise RefusedWriteError(str(error)) from error
            raise

    def stored_writes(self) -> Iterator[int]:
        """Yield the writes in key order, the only order that S3 keeps. Failed reads are retried for one timeout."""
        retry_deadline = clock.now() + TIMEOUT_S
        with ThreadPoolExecutor(MAX_PARALLEL_REQUESTS) as pool:
            for keys in self._list_keys():
                intact = dict(zip(keys, pool.map(self._is_intact, keys), strict=True))
                while None in intact.values() and clock.now() < retry_deadline:
                    clock.sleep(RETRY_INTERVAL_S)
                    failed = [key for key, is_intact in intact.items() if is_intact is None]
                    intact.update(zip(failed, pool.map(self._is_intact, failed), strict=True))
                yield from (int(key[-12:]) for key in keys if intact[key])

    def _list_keys(self) -> Iterator[list[str]]:
        for page in self._client.get_paginator("list_objects_v2").paginate(
            Bucket=self._bucket, Prefix=f"{self._prefix}/"
        ):
            yield [entry["Key"] for entry in page.get("Contents", ())]

    def _is_intact(self, key: str) -> bool | None:
        """Return whether the object exists with the expected content, or None if the store fails to read it."""
        try:
            content: bytes = self._client.get_object(Bucket=self._bucket, Key=key)["Body"].read()
        except self._client_error as error:
            return False if _status(error) == 404 else None
        return content == key.encode()

    def remove(self) -> None:
        with ThreadPoolExecutor(MAX_PARALLEL_REQUESTS) as pool:
            for keys in self._list_keys():
                list(pool.map(lambda key: self._client.delete_object(Bucket=self._bucket, Key=key), keys))

    def close(self) -> None:
        self._client.close()


def _status(error: Any) -> int:
    return int(error.response["ResponseMetadata"]["HTTPStatusCode"])
