"""Storage for run.json files: a local directory or an S3-compatible bucket."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs.limits import MAX_RESPONSE_MIB, MIB
from evenkeel.base.installation.version import install_hint
from evenkeel.report.overwriting import HTML
from evenkeel.report.runs import RUN_FILE, NoRunError, is_run_directory, read_file

INDEX_FILE = ".evenkeel-history.sqlite"


class StoreError(NoRunError):
    """The store cannot be read or written."""


class File(NamedTuple):
    """A run file in a store. `content_version` changes whenever its content does."""

    name: str
    content_version: str


def open_store(location: str) -> Store:
    """Return the store at `location`, which is a directory or `s3://bucket/prefix`.

    Raises:
        StoreError: The directory does not exist, the URL has no bucket, or boto3 is missing.
    """
    return Bucket(location) if location.startswith("s3://") else Folder(Path(location))


class Folder:
    """A directory of runs: every run.json below it, and every JSON file directly in it. `index` is the index's path."""

    def __init__(self, path: Path) -> None:
        if not path.is_dir():
            raise StoreError(f"{path}: no such folder; name a folder that contains the run.json files of several runs")
        self.path = path
        self.name = str(path)
        self.index = path / INDEX_FILE

    def files(self) -> Iterator[File]:
        """Yield the run files, in a stable order, and those that are missing beside their reports."""
        for folder, subfolders, names in os.walk(self.path):  # skips symlinks such as `latest`
            subfolders.sort()
            if RUN_FILE not in names and HTML.name in names and is_run_directory(Path(folder)):
                yield File(str(Path(folder, RUN_FILE).relative_to(self.path)), "missing")
            for name in sorted(names):
                if name == RUN_FILE or (name.endswith(".json") and Path(folder) == self.path):
                    path = Path(folder, name)
                    try:
                        stat = path.stat()
                    except OSError:
                        continue  # deleted since the listing
                    yield File(str(path.relative_to(self.path)), f"{stat.st_mtime_ns} {stat.st_size}")

    def read(self, name: str) -> bytes:
        """Return the content of a file.

        Raises:
            NoRunError: The file cannot be read or is too large.
        """
        return read_file(self.path / name)


class Bucket:
    """The runs under a prefix of an S3 bucket.

    boto3 finds the endpoint, region and credentials as the aws command does. `AWS_ENDPOINT_URL` selects a provider
    other than Amazon.
    """

    def __init__(self, url: str) -> None:
        parts = urlsplit(url)
        self.bucket = parts.netloc
        self.prefix = parts.path.lstrip("/")
        self.name = redact.address(url)
        if not self.bucket:
            raise StoreError(f"{self.name}: the URL has no bucket; name a bucket, as in s3://bucket/prefix")
        cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "evenkeel"
        self.index = cache / f"history-{hashlib.sha256(url.encode()).hexdigest()[:16]}.sqlite"
        try:
            import boto3
            from botocore.config import Config
        except ImportError:
            raise StoreError(f"{self.name}: S3 buckets need boto3: {install_hint('s3')}") from None
        config = Config(connect_timeout=10, read_timeout=60, retries={"mode": "standard", "total_max_attempts": 4})
        with self._translate_errors():
            self.client: Any = boto3.Session().client("s3", config=config)

    def files(self) -> Iterator[File]:
        """Yield the run files.

        Raises:
            StoreError: The bucket cannot be listed.
        """
        with self._translate_errors():
            for page in self.client.get_paginator("list_objects_v2").paginate(Bucket=self.bucket, Prefix=self.prefix):
                for item in page.get("Contents", ()):
                    if (
                        item["Key"].endswith(f"/{RUN_FILE}")
                        or item["Key"] == RUN_FILE
                        or self._is_top_level_json(item["Key"])
                    ):
                        yield File(item["Key"], str(item["ETag"]))

    def _is_top_level_json(self, key: str) -> bool:
        rest = key.removeprefix(self.prefix).lstrip("/")
        return rest.endswith(".json") and "/" not in rest

    def read(self, name: str) -> bytes:
        """Return the content of an object.

        Raises:
            StoreError: The object cannot be read or is too large.
        """
        max_bytes = MAX_RESPONSE_MIB.value * MIB
        with self._translate_errors():
            response = self.client.get_object(Bucket=self.bucket, Key=name)
            if response["ContentLength"] > max_bytes:
                raise StoreError(str(MAX_RESPONSE_MIB.exceeded(f"{name} is larger than")))
            body: bytes = response["Body"].read()
        return body

    def write(self, name: str, content: bytes) -> None:
        """Upload a file below the prefix.

        Raises:
            StoreError: The upload failed.
        """
        key = "/".join(part for part in (self.prefix.rstrip("/"), name) if part)
        with self._translate_errors():
            self.client.put_object(Bucket=self.bucket, Key=key, Body=content)

    @contextmanager
    def _translate_errors(self) -> Iterator[None]:
        """Convert botocore's errors to `StoreError`."""
        from botocore.exceptions import BotoCoreError, ClientError

        try:
            yield
        except (BotoCoreError, ClientError) as error:
            raise StoreError(f"{self.name}: {redact.message(str(error))}") from error


Store = Folder | Bucket
